import { isBinary } from '../../core/approval/index.js'
import { readBounded } from '../../base/read-bounded.js'
import { findChangeId, findPromotable, readRecipients } from '../../client/changes/index.js'
import { openRevision, readCurrent, type ProposedOp } from '../../client/api/index.js'
import type { Json } from '../../core/signing/index.js'
import { writtenAt, type WrittenContent } from '../../domain/differences/index.js'
import { readBytes } from '../../domain/formats/index.js'
import { badInput, cancelled, usage } from '../../base/failures.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import {
  readGivenSecret,
  sealGivenSecret,
  secretBytesMax,
  secretTypeOf,
  type SecretType,
} from '../../tasks/file-sync/index.js'

export interface SealOptions {
  readonly seal?: readonly string[]
  readonly for?: readonly string[]
  /** The change that is copied or revised. */
  readonly like?: string
  readonly promote?: readonly string[]
}

export async function sealOps(
  options: SealOptions,
  session: Session,
): Promise<readonly ProposedOp[]> {
  const { seal = [], for: names = [] } = options
  if (seal.length === 0) return []
  const next = 'Write --seal <path> --for <service>.'
  const ops: ProposedOp[] = []
  const places = parseSealPlaces(seal)
  const recipients = await readRecipients(session, session.output.warn)
  const replaced = await readReplaced(
    session,
    places.map(({ path }) => path),
    options,
  )
  for (const { path, from } of places) {
    const targets = await (names.length > 0 ? recipients.named(names) : recipients.at(path))
    if (targets.length === 0) throw usage(`No service was invited to read ${path}.`, next)
    const secret = await readSecret(session, path, from, secretTypeOf(replaced.get(path)))
    if ((secret instanceof Uint8Array || typeof secret === 'string') && isBinary(secret)) {
      session.output.warn(
        `the secret for ${escapeLine(path)} is binary. The file agent can write it as a file of its own. For a variable or a template, seal it as base64.`,
      )
    }
    ops.push({ action: 'put', path, sealed: await sealGivenSecret(path, secret, targets) })
  }
  return ops
}

/** Returns the value for which each secret stands: that of the earlier change, of the path, or of the promotion's source. */
async function readReplaced(
  session: Session,
  paths: readonly string[],
  { like, promote = [] }: SealOptions,
): Promise<ReadonlyMap<string, WrittenContent | undefined>> {
  const client = await session.client()
  const { clusterId } = await session.cluster()
  const replaced = new Map<string, WrittenContent | undefined>()
  for (const given of promote) {
    const { candidates } = await findPromotable(client, clusterId, given)
    for (const { path, after } of candidates) replaced.set(path, after)
  }
  const { entries } = await readCurrent(client, paths)
  for (const [path, { content }] of entries) replaced.set(path, content)
  if (like === undefined) return replaced
  const { value: change } = await client.getChange(await findChangeId(client, like))
  const { body, values } = openRevision(change, { clusterId })
  for (const [path, content] of writtenAt(body.ops, values))
    if (secretTypeOf(content) !== undefined) replaced.set(path, content)
  return replaced
}

export function parseSealPlaces(
  seal: readonly string[],
): readonly { readonly path: string; readonly from?: string | undefined }[] {
  const places = seal.map((text) => {
    const at = text.indexOf('=')
    return at < 0 ? { path: text } : { path: text.slice(0, at), from: text.slice(at + 1) }
  })
  if (places.filter(({ from }) => from === undefined || from === '-').length > 1) {
    throw usage(
      'Only one secret can come from stdin.',
      'Read the others from files: --seal <path>=<file>.',
    )
  }
  return places
}

/**
 * Reads a secret, which is never taken from the command line. `from` is a file or `-` for stdin. If stdin is a
 * terminal, it prompts.
 */
export async function readSecret(
  session: Session,
  path: string,
  from: string | undefined,
  type: SecretType | undefined,
): Promise<Uint8Array | Json> {
  const question = `Secret for ${path}${type === undefined ? '' : ` (${type}, as JSON)`}: `
  return readGivenSecret(path, await readSecretBytes(session, question, from), type)
}

async function readSecretBytes(
  { environment, resolve }: Session,
  question: string,
  from: string | undefined,
): Promise<Uint8Array> {
  if (from !== undefined && from !== '-') {
    return readBytes(resolve(from), secretBytesMax)
  }
  const tooLarge = `The secret is larger than ${secretBytesMax} bytes.`
  if (environment.stdinIsTerminal) {
    const typed = (await environment.askSecret(question, secretBytesMax)) ?? ''
    if (/^\n*$/.test(typed)) throw cancelled('No secret was given. Nothing was sent.')
    const bytes = new TextEncoder().encode(typed)
    if (bytes.length > secretBytesMax) throw badInput(tooLarge)
    const lines = typed.replace(/\n$/, '').split('\n').length
    // It belongs to the prompt, so it is shown with --json too.
    environment.stderr.write(`Read ${lines === 1 ? '1 line' : `${lines} lines`}.\n`)
    return bytes
  }
  const piped = await readBounded(environment.stdin, secretBytesMax)
  if (piped === null) throw badInput(tooLarge)
  if (piped.length === 0)
    throw badInput('The secret on stdin is empty.', 'Pipe it in, or use --seal <path>=<file>.')
  return new Uint8Array(piped)
}
