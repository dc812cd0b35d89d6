/** The file that says what a witness is called, where it listens, and which logs it knows. */
import path from 'node:path'
import { isOrigin, type WitnessedLog } from '../../audit/index.js'
import {
  decodeVerifierKey,
  noteKeyTypes,
  type Json,
  type VerifierKey,
} from '../../signing/index.js'
import { badInput } from '../../base/failures.js'
import { Fields } from '../../formats/documents/fields.js'
import { readDocument } from '../../formats/documents/read-document.js'
import { logsMax } from './limits.js'

export interface WitnessConfig {
  /** Name of the cosigner's key. */
  readonly name: string
  /** Absolute paths. */
  readonly keyFile: string
  readonly data: string
  /** host:port; port 0 takes a free one. */
  readonly listen: string
  /** Before every address: '' or '/...' without a slash at the end. */
  readonly prefix: string
  readonly logs: ReadonlyMap<string, WitnessedLog>
}

/** Throws INPUT_INVALID; paths in the file are relative to it. */
export async function readWitnessConfig(file: string): Promise<WitnessConfig> {
  const fields = new Fields(await readDocument(file), '')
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

/** Several keys of one log are several lines of `keys`; without `origin` it is the name of the first. */
function logsOf(list: readonly Json[]): ReadonlyMap<string, WitnessedLog> {
  if (list.length > logsMax) throw badInput(`A witness can have at most ${logsMax} logs.`)
  const logs = new Map<string, WitnessedLog>()
  for (const [at, each] of list.entries()) {
    const where = `logs[${at}]`
    const fields = new Fields(each, where)
    const keys = fields.texts('keys').map((text) => logKeyOf(text, `${where}.keys`))
    const origin = fields.textOrNone('origin') ?? keys[0]?.name
    fields.end()
    if (keys.length === 0 || origin === undefined) throw badInput(`${where} has no keys.`)
    if (!isOrigin(origin)) throw badInput(`${where}.origin is not a valid log origin.`)
    if (logs.has(origin)) throw badInput(`${where}: ${origin} is listed twice.`)
    logs.set(origin, { origin, keys })
  }
  return logs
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
