/**
 * Who and what is let in, as a lattice: a list of networks, names or rights is above another when it
 * takes in everything that the other does. A change that moves up is a widening; one that moves aside
 * (another network in the place of the old one) is no finding here.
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
    // A umask names the rights that are taken away.
    return mode !== null && field.name.includes('umask') ? ~mode & 0o777 : mode
  }
  const after = rights(field.after)
  if (after === null) return null
  // What a new file gives to its owner and group is its author's business.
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
  // A longer list of servers lets nobody in; a wider network does, whatever it is called.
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
  // A long list is cut short, and the newcomer may be in the part that is left out.
  const added = after.filter((name) => !before.includes(name))
  return { ...found, message: `adds ${added.join(', ')} to the group ${group}` }
}

interface Lists<T> {
  readonly before: readonly T[]
  readonly after: readonly T[]
}

/** Null when one value does not belong to the order. What is denied is read the other way round. */
function readLists<T>(field: ChangedField, read: (value: Scalar) => T | null): Lists<T> | null {
  const all = (values: readonly Scalar[] | undefined): readonly T[] | null => {
    const known = (values ?? []).map(read).filter((value) => value !== null)
    return known.length === (values ?? []).length ? known : null
  }
  const [before, after] = [all(field.before), all(field.after)]
  if (before === null || after === null) return null
  if (isDenial(field)) return { before: after, after: before }
  // Without its list, a program goes by its own default: nobody can tell here which that is.
  return field.after === undefined ? null : { before, after }
}

function isDenial({ name }: ChangedField): boolean {
  return hasAny(name, denyWords)
}

/** Takes in all that stood there, and something that did not. */
function isAbove<T>({ before, after }: Lists<T>, covers: (outer: T, inner: T) => boolean): boolean {
  const keepsAll = before.every((old) => after.some((now) => covers(now, old)))
  return keepsAll && after.some((now) => !before.some((old) => covers(old, now)))
}

/** An IP network (RFC 4632, RFC 4291). */
interface Network {
  readonly bits: 32 | 128
  readonly address: bigint
  readonly prefix: number
  /** One address, written without a prefix. */
  readonly bare: boolean
}

/** Null for anything else. `0.0.0.0` and `::` alone mean every address, as where a server listens. */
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

/** Roles and rights by what they allow. A name that is not here is equal to itself only. */
const ranks: readonly (readonly string[])[] = [
  ['none', 'nobody', 'deny'],
  ['read', 'reader', 'readonly', 'view', 'viewer', 'guest', 'get', 'list'],
  ['write', 'writer', 'readwrite', 'edit', 'editor', 'maintainer', 'update'],
  ['admin', 'administrator', 'root', 'owner', 'superuser', 'sudo', 'all', 'any', 'everyone'],
]
const highest = ranks.length - 1

/** `*.example.com` takes in `www.example.com`, `repo:write` takes in `repo:read`, `admin` any role. */
function takesIn(outer: string, inner: string): boolean {
  if (outer === inner || matchesStar(outer, inner)) return true
  const [a, b] = [splitRight(outer), splitRight(inner)]
  if (a.rank === highest && a.scope === '') return true
  return a.scope === b.scope && b.rank >= 0 && a.rank > b.rank
}

/** Whether nothing is left outside of it. */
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

/**
 * Rights on files, nine bits and three above them: `0640`, `0o640`, 640 and `rw-r-----` are the same. Null for
 * what is no mode.
 */
function parseMode(value: Scalar): number | null {
  if (typeof value === 'number') return parseOctal(String(value))
  if (typeof value !== 'string') return null
  return parseLetters(value) ?? parseOctal(value.replace(/^0o/i, ''))
}

/** A number in YAML 1.2 is decimal: who writes 640 there means the digits. */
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
