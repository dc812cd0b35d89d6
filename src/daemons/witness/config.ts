/** The configuration file of a witness: its name, its address, and the logs that it cosigns. */
import path from 'node:path'
import { decodeGenesis, isRestoreName, restoreNameForm } from '../../core/approval/index.js'
import { isOrigin, type WitnessedLog } from '../../core/audit/index.js'
import {
  decodeVerifierKey,
  encodeVerifierKey,
  noteKeyTypes,
  verifierKey,
  type Json,
  type VerifierKey,
} from '../../core/signing/index.js'
import { badInput } from '../../base/failures.js'
import { DocumentFields, readDocument, readJsonBytes } from '../../domain/formats/index.js'
import { createMachine } from '../../domain/queries/index.js'

/** Logs in a configuration. Exceeded: `INPUT_INVALID`. See docs/reference/limits.md#witness-port. */
// The whole state is rewritten for each cosignature.
const logsMax = 256

export interface WitnessConfig {
  /** The name of the witness's cosigning key. */
  readonly name: string
  /** `keyFile` and `data` are absolute paths. */
  readonly keyFile: string
  readonly data: string
  /** `host:port`. Port 0 picks a free port. */
  readonly listen: string
  /** The prefix of every URL path: empty, or `/...` without a trailing slash. */
  readonly prefix: string
  readonly logs: ReadonlyMap<string, WitnessedLog>
}

/** Reads the file, resolving paths relative to it. Throws INPUT_INVALID. */
export async function readWitnessConfig(file: string): Promise<WitnessConfig> {
  const fields = new DocumentFields(await readDocument(file), '')
  const resolve = (name: string): string => path.resolve(path.dirname(file), name)
  const config = {
    name: fields.text('name'),
    keyFile: resolve(fields.text('keyFile')),
    data: resolve(fields.text('data')),
    listen: listenOf(fields.text('listen')),
    prefix: prefixOf(fields.textOrNone('prefix') ?? ''),
    logs: logsOf(fields.list('logs')),
  }
  fields.end()
  return config
}

/** A log may have several `keys`. Its `origin` defaults to the name of the first key. */
function logsOf(list: readonly Json[]): ReadonlyMap<string, WitnessedLog> {
  if (list.length > logsMax) throw badInput(`A witness can have at most ${logsMax} logs.`)
  const logs = new Map<string, WitnessedLog>()
  for (const [at, each] of list.entries()) {
    const where = `logs[${at}]`
    const fields = new DocumentFields(each, where)
    const keys = fields.texts('keys').map((text) => logKeyOf(text, `${where}.keys`))
    const origin = fields.textOrNone('origin') ?? keys[0]?.name
    const restore = fields.textOrNone('restore') ?? undefined
    fields.end()
    if (restore !== undefined && !isRestoreName(restore))
      throw badInput(`${where}.restore must have ${restoreNameForm}.`)
    if (keys.length === 0 || origin === undefined) throw badInput(`${where} has no keys.`)
    if (!isOrigin(origin)) throw badInput(`${where}.origin is not a valid log origin.`)
    if (logs.has(origin)) throw badInput(`${where}: ${origin} is listed twice.`)
    logs.set(origin, { origin, keys, ...(restore !== undefined && { restore }) })
  }
  return logs
}

/** Returns one verifier key per node, each named after the log's origin. Throws INPUT_INVALID. */
export async function readLogKeys(genesisFile: string): Promise<readonly string[]> {
  const decoded = decodeGenesis(await readJsonBytes(genesisFile))
  if (decoded.kind === 'refused') throw badInput(`${genesisFile}: ${decoded.refusal.message}`)
  const audit = createMachine(decoded.genesis, decoded.clusterId).audit()
  if (audit === null) {
    throw badInput(
      `${genesisFile}: this cluster was founded without an audit log (before feature level 3).`,
      'Give the log keys of its nodes with --log.',
    )
  }
  return audit.keys.map(({ logKey }) =>
    encodeVerifierKey(verifierKey(audit.origin, noteKeyTypes.ed25519, logKey)),
  )
}

export function logKeyOf(text: string, where: string): VerifierKey {
  const key = decodeVerifierKey(text)
  if (key.kind === 'refused') throw badInput(`${where}: ${key.why}.`)
  if (key.value.type === noteKeyTypes.ed25519) return key.value
  throw badInput(`${where}: a log key must have type 0x01 (Ed25519).`)
}

export function listenOf(text: string): string {
  if (/^(\[[0-9a-f:.]+\]|[^:[\]\s]+):\d{1,5}$/i.test(text)) return text
  throw badInput(`"${text}" is not host:port.`)
}

function prefixOf(text: string): string {
  if (/^(\/[A-Za-z0-9._~-]+)*$/.test(text)) return text
  throw badInput(`prefix: "${text}" must look like /w1, with no slash at the end.`)
}
