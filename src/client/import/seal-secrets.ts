/** Seals the secrets of an import, and says what can be known of those that are sealed already. */
import { badInput } from '../../base/failures.js'
import { findUndeliverable } from '../../formats/settings/deliver.js'
import type { DiffView, EntryView } from '../../queries/index.js'
import { canonicalText, type Json } from '../../signing/index.js'
import { sealJson, type SealTarget } from '../index.js'
import type { Setting } from './read-settings.js'
import { pathsWithSecrets, secretBytesMax } from './secrets.js'

export interface Sealing {
  /** Finds the services to seal secrets for. If there are none, secrets stay in plain text. */
  readonly sealFor: () => Promise<readonly SealTarget[]>
  /** Leaves plain what was approved as plain and is unchanged, unless `secret` names it. */
  readonly keepsApproved?: boolean
  /** Paths with secrets that only the nodes' scanner found. */
  readonly alsoSecret?: ReadonlySet<string>
  /** Paths that the author marks as false alarms. They are not sealed. */
  readonly notSecret?: ReadonlySet<string>
  /** Paths that the author names as secrets. They are sealed, also in place of an earlier sealed value. */
  readonly secret?: ReadonlySet<string>
}

/** Seals new secrets, and also active plain-text secrets that match the files. `again` counts the latter. */
export async function sealSecrets(
  differences: readonly DiffView[],
  settings: readonly Setting[],
  entries: readonly EntryView[],
  {
    sealFor,
    keepsApproved = false,
    alsoSecret = new Set(),
    notSecret = new Set(),
    secret = new Set(),
  }: Sealing,
  below = '/',
): Promise<{
  readonly differences: readonly DiffView[]
  readonly again: number
  readonly remarks: readonly string[]
}> {
  const different = new Set(differences.map(({ path }) => path))
  const inFiles = new Map(settings.map(({ path, value }) => [path, value]))
  const unchanged = entries.flatMap(({ path, content, modRevision }): readonly DiffView[] => {
    const value = inFiles.get(path)
    if (value === undefined || different.has(path) || content.kind === 'sealed') return []
    const after = { kind: 'value', value: content.value } as const
    return [{ path, modRevision, before: content, after }]
  })
  const found = pathsWithSecrets([...differences, ...unchanged])
  const isSecret = (path: string): boolean =>
    secret.has(path) || ((found.has(path) || alsoSecret.has(path)) && !notSecret.has(path))
  const again = unchanged.filter(({ path }) => (keepsApproved ? secret.has(path) : isSecret(path)))
  const all = [...differences, ...again].sort((a, b) => (a.path < b.path ? -1 : 1))
  const targets = all.some(({ path }) => isSecret(path)) ? await sealFor() : []
  if (targets.length === 0) {
    if (secret.size === 0) return { differences, again: 0, remarks: [] }
    throw badInput(
      'No service was invited to read this prefix, so nothing can be sealed.',
      'Name one with --seal-secrets SERVICE, or run `countersign invite NAME --reads PREFIX`.',
    )
  }
  const sealed: DiffView[] = []
  for (const item of all) {
    const { path, after } = item
    const isPlain = after?.kind === 'value' && isSecret(path)
    sealed.push(
      isPlain ? { ...item, after: await sealedContent(path, after.value, targets) } : item,
    )
  }
  const hidden = all.filter(({ path }) => isSecret(path))
  const remarks = [
    ...hidden.flatMap((item) => hiddenFaultLines(item, below)),
    ...hidden.flatMap(wholeSealLines),
  ]
  return { differences: sealed, again: again.length, remarks }
}

/** The nodes cannot look into a sealed mapping, so only its author can be told what `exec` would refuse in it. */
function hiddenFaultLines({ path, after }: DiffView, below: string): readonly string[] {
  if (after?.kind !== 'value' || typeof after.value !== 'object') return []
  const reading = { from: below, as: 'environment' } as const
  const fault = findUndeliverable(reading, new Map([[path, after.value]]))
  if (fault === null) return []
  return [
    `warning: a service under exec could not start with ${path}, and approvers cannot see why: ${fault.message}`,
  ]
}

function wholeSealLines({ path, after }: DiffView): readonly string[] {
  const value = after?.kind === 'value' ? after.value : null
  const isText = typeof value === 'string' && value.includes('\n') && !value.startsWith('-----')
  if (!isText && !Array.isArray(value)) return []
  return [
    `${path} is a ${isText ? 'text' : 'list'} with a secret, so all of it is sealed. To have the rest reviewed, move the secret out of it. If it has none, add --not-secret.`,
  ]
}

/** Nobody here can open a sealed value, but its length is visible. Another length proves that the file differs. */
export function editedSecretLines(sealed: readonly DiffView[]): readonly string[] {
  return sealed.flatMap(({ path, before, after }) => {
    if (before?.kind !== 'sealed' || after?.kind !== 'value') return []
    const bytes = sealedBytes(before.ciphertext)
    if (bytes === undefined || bytes === Buffer.byteLength(secretText(after.value))) return []
    return `warning: the file has another value than the sealed one, which stays. To replace it, import with --secret ${path}`
  })
}

/** After the header of an age file come a nonce and, for up to 64 KiB, one tag. Each has 16 bytes. */
function sealedBytes(ciphertext: string): number | undefined {
  const file = Buffer.from(ciphertext, 'base64').toString('latin1')
  const header = /^age-encryption[^]*?\n--- \S+\n/.exec(file)?.[0]
  return header === undefined ? undefined : file.length - header.length - 32
}

const secretText = (value: Json): string =>
  typeof value === 'string' ? value : canonicalText(value)

async function sealedContent(
  path: string,
  value: Setting['value'],
  sealFor: readonly SealTarget[],
): Promise<NonNullable<DiffView['after']>> {
  if (Buffer.byteLength(secretText(value)) > secretBytesMax) {
    throw badInput(
      `The secret at ${path} is larger than ${secretBytesMax} bytes, the most that can be sealed.`,
      'Leave out --levels, so that each key becomes its own path.',
    )
  }
  return { kind: 'sealed', ...(await sealJson(path, value, sealFor)) }
}
