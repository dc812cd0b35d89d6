/**
 * Reports a change that widens access. A list of networks, names or permissions is wider than another if it covers
 * everything in the other and more. Replacing one network by an unrelated one is not reported.
 */
import type { Finding, Severity } from '../subject.js'
import { finding, hasAny, type ChangedField, type Scalar } from './changed-fields.js'

export function findWidening(field: ChangedField): Finding | null {
  return widerMode(field) ?? widerNetwork(field) ?? widerNames(field)
}

const modeWords = ['mode', 'chmod', 'perm', 'perms', 'permission', 'permissions', 'umask']

function widerMode(field: ChangedField): Finding | null {
  if (!hasAny(field.name, modeWords)) return null
  const rights = (values: readonly Scalar[] | undefined): number | null => {
    const mode = values?.length === 1 ? parseMode(values[0] ?? null) : null
    // A umask lists the permissions that are removed.
    return mode !== null && field.name.includes('umask') ? ~mode & 0o777 : mode
  }
  const after = rights(field.after)
  if (after === null) return null
  // Without an old mode, assume 2775, so that only setuid and write access for all are reported.
  const before = rights(field.before) ?? 0o2775
  const gained = after & ~before & 0o6077
  if (gained === 0) return null
  const everyone = (gained & 0o002) !== 0
  return finding(field, {
    rule: 'security.wider-mode',
    severity: everyone || gained > 0o777 ? 'high' : 'medium',
    what: everyone ? 'lets every user of the machine write' : 'gives permissions to more users',
    advice: 'Give the permissions only to the user or group that needs them.',
  })
}

const accessWords = [
  ...['allow', 'allowed', 'allowlist', 'whitelist', 'permit', 'permitted', 'trust', 'trusted'],
  ...[
    'access',
    'acl',
    'source',
    'sources',
    'ingress',
    'cidr',
    'cidrs',
    'origin',
    'origins',
    'cors',
  ],
  ...['bind', 'listen', 'role', 'roles', 'group', 'groups', 'scope', 'scopes', 'grant', 'grants'],
  ...[
    'privilege',
    'privileges',
    'capabilities',
    'principal',
    'principals',
    'admins',
    'permissions',
  ],
]
const denyWords = [
  ...['deny', 'denied', 'denylist', 'block', 'blocked', 'blocklist', 'blacklist'],
  ...['forbid', 'forbidden', 'ban', 'banned', 'exclude', 'excluded', 'reject', 'rejected'],
]

function widerNetwork(field: ChangedField): Finding | null {
  const lists = readLists(field, (value) =>
    typeof value === 'string' ? parseNetwork(value) : null,
  )
  if (lists === null || !isAbove(lists, containsNetwork)) return null
  const { before, after } = lists
  const all = after.some(({ prefix }) => prefix === 0)
  // Adding servers to a list grants no access. Widening a network does, whatever the field is called.
  const wider = after.some((now) =>
    before.some((old) => now.prefix < old.prefix && containsNetwork(now, old)),
  )
  if (!all && !wider && !hasAny(field.words, [...accessWords, ...denyWords])) return null
  if (before.length === 0 && !all && !isDenial(field)) return null
  return finding(field, {
    rule: 'security.wider-network',
    severity: severityOfNetworks(after, all),
    what: all ? 'allows every address' : 'allows more addresses than before',
    advice: 'Allow only the networks that need access.',
  })
}

function severityOfNetworks(after: readonly Network[], all: boolean): Severity {
  if (!all) return 'medium'
  return after.some(({ prefix, bare }) => prefix === 0 && !bare) ? 'high' : 'medium'
}

function widerNames(field: ChangedField): Finding | null {
  if (!hasAny(field.words, [...accessWords, ...denyWords])) return null
  const lists = readLists(field, (value) =>
    typeof value === 'string' && value !== '' ? value : null,
  )
  if (lists === null || !isAbove(lists, takesIn)) return null
  const { before, after } = lists
  const all = after.some((name) => isEverybody(name) && !before.includes(name))
  if (before.length === 0 && !all && !isDenial(field)) return null
  const found = finding(field, {
    rule: 'security.wider-access',
    severity: all ? 'high' : 'medium',
    what: all ? 'allows everybody or everything' : 'allows more than before',
    advice: 'List only those who need access, with the fewest permissions that work.',
  })
  const group = /^\/sys\/groups\/([^/]+)$/.exec(field.path)?.[1]
  if (group === undefined || field.inside !== 'members') return found
  // The default message truncates long lists, and could hide the new member.
  const added = after.filter((name) => !before.includes(name))
  return { ...found, message: `adds ${added.join(', ')} to the group ${group}` }
}

interface Lists<T> {
  readonly before: readonly T[]
  readonly after: readonly T[]
}

/** Parses the old and new lists, or returns null if any item cannot be parsed. They are swapped for a deny list. */
function readLists<T>(field: ChangedField, read: (value: Scalar) => T | null): Lists<T> | null {
  const all = (values: readonly Scalar[] | undefined): readonly T[] | null => {
    const known = (values ?? []).map(read).filter((value) => value !== null)
    return known.length === (values ?? []).length ? known : null
  }
  const [before, after] = [all(field.before), all(field.after)]
  if (before === null || after === null) return null
  if (isDenial(field)) return { before: after, after: before }
  // A deleted list falls back to the program's default, which is unknown here.
  return field.after === undefined ? null : { before, after }
}

function isDenial({ name }: ChangedField): boolean {
  return hasAny(name, denyWords)
}

function isAbove<T>({ before, after }: Lists<T>, covers: (outer: T, inner: T) => boolean): boolean {
  const keepsAll = before.every((old) => after.some((now) => covers(now, old)))
  return keepsAll && after.some((now) => !before.some((old) => covers(old, now)))
}

/** An IP network (RFC 4632, RFC 4291). */
interface Network {
  readonly bits: 32 | 128
  readonly address: bigint
  readonly prefix: number
  /** True if written as a single address, without a prefix length. */
  readonly bare: boolean
}

/** Returns null if the text is not a network. A bare `0.0.0.0` or `::` means every address, as in a listen address. */
function parseNetwork(text: string): Network | null {
  const [written = '', length, ...more] = text.split('/')
  if (more.length > 0) return null
  const bits = written.includes(':') ? 128 : 32
  const address = bits === 32 ? parseV4(written) : parseV6(written)
  if (address === null) return null
  if (length === undefined) {
    return { bits, address, prefix: address === 0n ? 0 : bits, bare: true }
  }
  const prefix = /^\d{1,3}$/.test(length) ? Number(length) : bits + 1
  return prefix <= bits ? { bits, address, prefix, bare: false } : null
}

function containsNetwork(outer: Network, inner: Network): boolean {
  if (outer.bits !== inner.bits || outer.prefix > inner.prefix) return false
  const host = BigInt(outer.bits - outer.prefix)
  return outer.address >> host === inner.address >> host
}

function parseV4(text: string): bigint | null {
  const parts = text.split('.')
  if (parts.length !== 4) return null
  let address = 0n
  for (const part of parts) {
    if (!/^\d{1,3}$/.test(part) || Number(part) > 255) return null
    address = (address << 8n) | BigInt(part)
  }
  return address
}

function parseV6(text: string): bigint | null {
  const halves = text.split('::')
  if (halves.length > 2) return null
  const [head, tail] = halves.map((half) => (half === '' ? [] : half.split(':')))
  const written = [...(head ?? []), ...(tail ?? [])]
  const missing = 8 - written.length
  if (tail === undefined ? missing !== 0 : missing < 1) return null
  const groups = [...(head ?? []), ...new Array<string>(missing).fill('0'), ...(tail ?? [])]
  let address = 0n
  for (const group of groups) {
    if (!/^[0-9a-f]{1,4}$/i.test(group)) return null
    address = (address << 16n) | BigInt(`0x${group}`)
  }
  return address
}

/** Roles and permissions from the least to the most powerful. An unlisted name covers only itself. */
const ranks: readonly (readonly string[])[] = [
  ['none', 'nobody', 'deny'],
  ['read', 'reader', 'readonly', 'view', 'viewer', 'guest', 'get', 'list'],
  ['write', 'writer', 'readwrite', 'edit', 'editor', 'maintainer', 'update'],
  ['admin', 'administrator', 'root', 'owner', 'superuser', 'sudo', 'all', 'any', 'everyone'],
]
const highest = ranks.length - 1

/** `*.example.com` covers `www.example.com`, `repo:write` covers `repo:read`, and `admin` covers every role. */
function takesIn(outer: string, inner: string): boolean {
  if (outer === inner || matchesStar(outer, inner)) return true
  const [a, b] = [splitRight(outer), splitRight(inner)]
  if (a.rank === highest && a.scope === '') return true
  return a.scope === b.scope && b.rank >= 0 && a.rank > b.rank
}

/** Returns true for a wildcard or a role of the highest rank. */
function isEverybody(name: string): boolean {
  return name === '*' || splitRight(name).rank === highest
}

function matchesStar(pattern: string, name: string): boolean {
  const at = pattern.indexOf('*')
  if (at < 0) return false
  const [before, after] = [pattern.slice(0, at), pattern.slice(at + 1)]
  const longEnough = name.length >= before.length + after.length
  return longEnough && name.startsWith(before) && name.endsWith(after)
}

function splitRight(name: string): { readonly scope: string; readonly rank: number } {
  const at = Math.max(name.lastIndexOf(':'), name.lastIndexOf('/'), name.lastIndexOf('.'))
  const right = name
    .slice(at + 1)
    .toLowerCase()
    .replace(/[-_ ]/g, '')
  return { scope: name.slice(0, at + 1), rank: ranks.findIndex((words) => words.includes(right)) }
}

/** Parses a 12-bit file mode. `0640`, `0o640`, 640 and `rw-r-----` are equivalent. Returns null for anything else. */
function parseMode(value: Scalar): number | null {
  if (typeof value === 'number') return parseOctal(String(value))
  if (typeof value !== 'string') return null
  return parseLetters(value) ?? parseOctal(value.replace(/^0o/i, ''))
}

/** YAML 1.2 reads 640 as a decimal number, but its author means the octal digits. */
function parseOctal(digits: string): number | null {
  return /^[0-7]{3,5}$/.test(digits) ? parseInt(digits, 8) & 0o7777 : null
}

function parseLetters(text: string): number | null {
  const letters = text.length === 10 ? text.slice(1) : text
  if (!/^([r-][w-][xsS-]){2}[r-][w-][xtT-]$/.test(letters)) return null
  let mode = 0
  for (const letter of letters) mode = (mode << 1) | (letter === '-' ? 0 : 1)
  if (/[sS]/.test(letters.slice(0, 3))) mode |= 0o4000
  if (/[sS]/.test(letters.slice(3, 6))) mode |= 0o2000
  return mode
}
