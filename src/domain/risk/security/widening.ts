/**
 * Reports a change that widens access. One more host or customer on a list is daily work, and only remarked on. An entry
 * that takes in an old one and more, a wildcard, or a further right raises the tier.
 */
import { isScalar, type DifferencePlace, type ComparedScalar } from '../changes/differences.js'
import { findingAt } from '../changes/wording.js'
import { memoized } from '../memoized.js'
import type { Finding, Severity } from '../subject.js'
import { finding, hasAny, listed, nameAbove, wordSet, type ChangedField } from './changed-fields.js'
import { containsNetwork, parseNetwork, type Network } from './networks.js'

export function findWidening(field: ChangedField): Finding | null {
  const role = roleOf(field)
  // A deleted list falls back to the program's default, which is unknown here.
  if (field.after === undefined && role !== 'denies') return null
  const old = entriesOf(field.before)
  const now = entriesOf(field.after)
  // An entry that leaves a deny list gains access.
  const [before, after] = role === 'denies' ? [now, old] : [old, now]
  const lists = { before, after }
  const isNetworks = [...before, ...after].every((entry) => parseNetwork(entry) !== null)
  if (isNetworks) return widerNetworks(field, role, lists)
  // The lines of a script or of prose are no entries.
  const isText = [...before, ...after].some((entry) => /\s\S{1,80}\s\S{1,80}\s/.test(entry))
  return role === undefined || isText ? null : widerNames(field, role, lists)
}

/** What a list does to those on it. */
type Role = 'denies' | 'admits' | 'grants'

const denyWords = wordSet(
  'deny denied denylist block blocked blocklist blacklist disallow disallowed drop',
  'forbid forbidden ban banned reject rejected',
)
const admitWords = wordSet(
  'allow allowed allowlist whitelist permit permitted trust trusted authorized access acl',
  'origin origins cors group groups members principal principals',
)
const grantWords = wordSet(
  'role roles scope scopes grant grants privilege privileges capabilities cap permissions admins verbs',
)
const granteeWords = wordSet('principal principals members')
const exemptWords = wordSet('exclude excluded except exempt skip bypass ignore ignored public')
const guardWords = wordSet('auth authentication authorization csrf waf mfa')
const networkWords = wordSet('source sources ingress inbound cidr cidrs bind listen')
const outboundWords = wordSet('egress outbound destination route routes')

function roleOf(place: DifferencePlace): Role | undefined {
  const { name, words } = place
  const near = [...nameAbove(place), ...name]
  if (hasAny(name, exemptWords)) {
    if (hasAny(words.slice(-6), guardWords)) return 'admits'
    return hasAny(near, admitWords) || name.includes('except') ? 'denies' : undefined
  }
  // `cidr_block` and `ipBlock` are nouns.
  const verbs = near.filter(
    (word, at) => word !== 'block' || !/^(cidr|ip)$/.test(near[at - 1] ?? ''),
  )
  if (hasAny(verbs, denyWords) && !hasAny(name, admitWords)) return 'denies'
  const isStatement = words.includes('statement') && /^(action|resource)s?$/.test(name.join())
  const isAdmins = name.includes('admin') && /^(users|groups|emails)$/.test(name.at(-1) ?? '')
  const isGrant = hasAny(name, grantWords) || near.join().endsWith('capabilities,add')
  const role =
    isStatement || isAdmins || isGrant ? 'grants' : hasAny(near, admitWords) ? 'admits' : undefined
  return role !== undefined && isInDenyRule(place) ? 'denies' : role
}

/** Returns true inside a record such as `{action: deny, source: ...}`. */
function isInDenyRule({ record, parent }: DifferencePlace): boolean {
  return [record, parent?.record].some((sides) =>
    ['action', 'Action', 'effect', 'Effect', 'access', 'policy'].some((key) => {
      const value = sides?.after?.[key]
      return isScalar(value) && /^(deny|drop|reject|block)$/i.test(String(value))
    }),
  )
}

function entriesOf(values: readonly ComparedScalar[] = []): readonly string[] {
  return values.filter((value) => typeof value === 'string').filter((text) => text !== '')
}

interface Lists<Entry> {
  readonly before: readonly Entry[]
  readonly after: readonly Entry[]
}

interface Gain<Entry> {
  /** The new entries that no old one covers. */
  readonly added: readonly Entry[]
  /** Those of them that cover an old one. */
  readonly wider: readonly Entry[]
  /** Whether all old entries remain. Otherwise the list may have been replaced by an unrelated one. */
  readonly keepsAll: boolean
}

/** Each new entry is compared with all old ones, so only this many are, the broadest first. */
const comparedMax = 50

function gainOf(
  { before, after }: Lists<string>,
  covers: (outer: string, inner: string) => boolean,
  breadthOf: (entry: string) => number,
): Gain<string> {
  const old = new Set(before)
  const now = new Set(after)
  const added = [...now]
    .filter((entry) => !old.has(entry))
    .map((entry) => ({ entry, breadth: breadthOf(entry) }))
    .sort((a, b) => b.breadth - a.breadth)
    .map(({ entry }) => entry)
    .filter((entry, at) => at >= comparedMax || !before.some((known) => covers(known, entry)))
  return {
    added,
    wider: added.slice(0, comparedMax).filter((entry) => before.some((one) => covers(entry, one))),
    keepsAll: before.every((entry) => now.has(entry)),
  }
}

function widerNetworks(
  field: ChangedField,
  named: Role | undefined,
  lists: Lists<string>,
): Finding | null {
  if (named !== 'denies' && isInDenyRule(field)) return null
  const read = (text: string): Network => parseNetwork(text) as Network
  const { added, wider, keepsAll } = gainOf(
    lists,
    (outer, inner) => containsNetwork(read(outer), read(inner)),
    (entry) => -read(entry).prefix,
  )
  const broadest = added[0] === undefined ? undefined : read(added[0])
  if (broadest === undefined) return null
  const say = (severity: Severity, what: string): Finding =>
    finding(field, {
      ruleId: 'security.wider-network',
      severity,
      what,
      advice: 'Allow only the networks that need access.',
    })
  const isNew = lists.before.length === 0 && named !== 'denies'
  if (broadest.prefix === 0) {
    // Outgoing traffic is open unless a rule says otherwise, and a container usually listens on every address.
    const isUsual = isNew && (broadest.bare || hasAny(field.words, outboundWords))
    return say(isUsual ? 'low' : broadest.bare ? 'medium' : 'high', 'allows every address')
  }
  // Widening a network grants access, whatever the field is called. Adding servers to a list does not.
  if (wider.length > 0) return say('medium', 'allows more addresses than before')
  if (isNew || !keepsAll || (named === undefined && !hasAny(field.words, networkWords))) return null
  const isLarge = broadest.prefix <= (broadest.bits === 32 ? 12 : 32)
  const isGrave = isLarge || (named === 'denies' && isMostly(added, lists))
  return say(isGrave ? 'medium' : 'low', 'allows more addresses than before')
}

/** Returns true if a deny list loses at least half of its entries. */
function isMostly(added: readonly string[], { after }: Lists<string>): boolean {
  return added.length * 2 >= after.length
}

function widerNames(field: ChangedField, role: Role, lists: Lists<string>): Finding | null {
  const { before, after } = lists
  const covers = (outer: string, inner: string): boolean => takesIn(outer, inner, role)
  const isAll = (entry: string): boolean => isEverybody(entry, role)
  const { added, wider, keepsAll } = gainOf(lists, covers, (entry) =>
    isAll(entry) ? 2 : Number(entry.includes('*')),
  )
  const ruleId = 'security.wider-access'
  const advice = 'List only those who need access, with the fewest permissions that work.'
  const isNew = before.length === 0 && role !== 'denies'
  if (added.some((entry) => (isNew ? isAnybody(entry) : isAll(entry)))) {
    const what = 'allows everybody or everything'
    // A new grant to anybody exposes at once, unless a condition narrows it. Other new wildcards are often defaults.
    const isPublic =
      hasAny([...nameAbove(field), ...field.name], granteeWords) &&
      ![field, field.parent].some((place) => place?.record.after?.['Condition'] !== undefined)
    return finding(field, {
      ruleId,
      severity: isNew && !isPublic ? 'medium' : 'high',
      what,
      advice,
    })
  }
  if (wider.length > 0) {
    return finding(field, { ruleId, severity: 'medium', what: 'allows more than before', advice })
  }
  if (added.length === 0 || isNew || !keepsAll) return null
  const isGrave = role === 'grants' || (role === 'denies' && isMostly(added, { before, after }))
  const what = `${role === 'denies' ? 'no longer denies' : 'also allows'} ${listed(field, added)}`
  return findingAt(field, { ruleId, severity: isGrave ? 'medium' : 'low', what, advice })
}

/** Roles and permissions from the least to the most powerful. An unlisted name covers only itself. */
const ranks: readonly ReadonlySet<string>[] = [
  wordSet('none nobody deny'),
  wordSet('read reader readonly view viewer guest get list'),
  wordSet('write writer readwrite edit editor maintainer update'),
  wordSet('admin administrator clusteradmin sysadmin root owner superuser sudo all any everyone'),
]
const highest = ranks.length - 1

/** `*.example.com` covers `www.example.com`, `repo:write` covers `repo:read`, and `admin` covers every role. */
function takesIn(outer: string, inner: string, role: Role): boolean {
  if (outer === inner || matchesStar(outer, inner) || isEverybody(outer, role)) return true
  const a = splitRight(outer)
  const b = splitRight(inner)
  return a.scope === b.scope && b.rank >= 0 && a.rank > b.rank
}

/** Returns true for a wildcard, or a cloud's name for the public. */
function isAnybody(name: string): boolean {
  return /^((https?:\/\/)?\.?\*|\*:\*|\/\*\*?|all(authenticated)?users)$/i.test(name)
}

/** An `admin` on a list of users is only one more user. */
function isEverybody(name: string, role: Role): boolean {
  if (isAnybody(name) || /^(all|any|everyone)$/i.test(name)) return true
  if (role !== 'grants') return false
  const { scope, rank } = splitRight(name)
  return rank === highest && /^(roles\/)?$/.test(scope)
}

function matchesStar(pattern: string, name: string): boolean {
  const at = pattern.indexOf('*')
  if (at < 0) return false
  const before = pattern.slice(0, at)
  const after = pattern.slice(at + 1)
  const longEnough = name.length >= before.length + after.length
  return longEnough && name.startsWith(before) && name.endsWith(after)
}

const splitRight = memoized((name): { readonly scope: string; readonly rank: number } => {
  const at = Math.max(name.lastIndexOf(':'), name.lastIndexOf('/'), name.lastIndexOf('.'))
  const right = name
    .slice(at + 1)
    .toLowerCase()
    .replace(/[-_ ]/g, '')
  return { scope: name.slice(0, at + 1), rank: ranks.findIndex((words) => words.has(right)) }
})
