/** Finds terms that were equal to another, a member of it or contained in it, and that a change separates. */
import { isScalar } from '../changes/differences.js'
import { isChanged, type Tree } from '../changes/tree.js'
import { isDenial, isSelector, vocabulary } from '../structure/meanings.js'
import { isMisspelling } from '../structure/removed-settings.js'
import { wordsOf } from '../values/names.js'
import { relatedName, shownAt, weights, type Break } from './breaks.js'
import type { Occurrences } from './occurrences.js'
import { defines, type Occurrence } from './read-occurrences.js'
import {
  areInSimilarEntries,
  areSameSetting,
  siblingsOf,
  divergingAncestors,
  isInSameService,
  keysOf,
  placeText,
  wordsAt,
} from './places.js'
import { covers, isDistinctive, isLocal, termsOf } from './terms.js'

const { none, possible, likely, sure } = weights
/** A term with more partners is too common to tie any two of them together. */
export const partnersMax = 24

export function findBrokenLinks(index: Occurrences): readonly Break[] {
  return index.changed.flatMap((one) => (remains(one) ? [] : leftBehind(index, one)))
}

const remains = ({ state }: Occurrence): boolean => state !== 'removed'
export const selects = ({ node }: Occurrence): boolean => isSelector(wordsAt(node, 3))
/** Returns true under `labels` or `podLabels`, unless that is part of a selector. */
export const isLabel = (one: Occurrence): boolean =>
  /labels$/i.test(one.node.parent?.key ?? '') && !selects(one)
export const isRefused = ({ node }: Occurrence): boolean => isDenial(wordsAt(node, 1))

const areVariables = (one: Occurrence, other: Occurrence): boolean =>
  one.isVariable === true && other.isVariable === true && one.node.key === other.node.key

/** One line of a script writes into the folder that another line reads. */
const areSteps = (one: Occurrence, other: Occurrence): boolean =>
  one.kind === 'file' &&
  !one.isWhole &&
  !other.isWhole &&
  one.value !== other.value &&
  one.node.parent === other.node.parent

function areAlternatives({ tree }: Occurrences, one: Occurrence, other: Occurrence): boolean {
  return one.fieldPath === other.fieldPath || areSameSetting(tree, one.node, other.node)
}

/** Returns true if, after the change, the field of `provider` has a term that fits `one`. */
export function isMatched(index: Occurrences, one: Occurrence, provider: Occurrence): boolean {
  return index.relatedTo(one).some((other) => {
    const isProvider =
      other.fieldPath === provider.fieldPath ||
      (other.node.key === provider.node.key &&
        other.usage === provider.usage &&
        (other.state === 'added' || areAlternatives(index, other, provider)))
    return remains(other) && isProvider && covers(other, one)
  })
}

/** One end of a link is replaced or removed, and the other stays. */
function leftBehind(index: Occurrences, old: Occurrence): readonly Break[] {
  const now = index.counterpartOf(old)
  if (isRefused(old)) return []
  // A folder or a network may move together with what is in it, and still lose it.
  const movesToo = (other: Occurrence): boolean =>
    other.state === 'removed' && !covers(old, other) && index.counterpartOf(other) !== undefined
  const partners = index
    .relatedTo(old)
    .filter((other) => (other.state === 'kept' || movesToo(other)) && !isRefused(other))
  return partners.slice(0, partnersMax).flatMap((other) => {
    const [branch, otherBranch] = divergingAncestors(old.node, other.node)
    // Variants of a text, such as its translations, are filled in from the same variables.
    const isBound = areVariables(old, other) || areSteps(old, other)
    const isFree = !isBound && areAlternatives(index, old, other)
    if (branch === otherBranch || isFree) return []
    const provides = old.value === other.value ? outranks(index, old, other) : covers(old, other)
    const link = { old, now, other, provides }
    if (survives(index, link) && !isHalfRenamed(index, link)) return []
    return {
      ...wordingOf(
        other.state === 'kept' ? link : { ...link, other: index.counterpartOf(other) ?? other },
      ),
      node: old.node,
      other: other.node,
      weight: weightOf(index, link),
      ...(other.usage === 'reference' &&
        old.usage === 'reference' && { holds: linkTest(old, other) }),
    }
  })
}

/** The change replaces a name in several kinds of places, and leaves a single use of it. */
function isHalfRenamed(index: Occurrences, { old, now, other }: Link): boolean {
  if (now === undefined || other.usage !== 'reference' || !isDistinctive(old.value)) return false
  const same = index.relatedTo(old).filter(({ value }) => value === old.value)
  const isRenamed = (each: Occurrence): boolean =>
    !remains(each) &&
    index.counterpartOf(each)?.value === now.value &&
    !areAlternatives(index, old, each)
  return (
    same.includes(other) &&
    same.every((each) => each === other || !remains(each)) &&
    same.some(isRenamed)
  )
}

/** A use may go, or turn to another entry. What provides a term may go if something else still provides it. */
function survives(index: Occurrences, { old, now, other, provides }: Link): boolean {
  if (now !== undefined && covers(now, other)) return true
  if (!provides) return now === undefined || isMatched(index, now, other)
  const standsIn = (each: Occurrence): boolean =>
    old.usage === 'key'
      ? each.usage === 'key'
      : isLabel(old) && isLabel(each) && each.node.depth > old.node.depth
  return (
    isMatched(index, other, old) ||
    index.relatedTo(other).some((each) => remains(each) && standsIn(each))
  )
}

function wordingOf({ old, now, other, provides }: Link): Pick<Break, 'ruleId' | 'what'> {
  const [was, is, its] = [old, now ?? old, other].map(({ value }) =>
    shownAt(value, old.node, other.node),
  )
  const step = now ? `${was} -> ${is}` : `${was} is removed`
  const end = relatedName(other.node, old.node)
  const what = `${step}, but ${end} still has ${its}`
  if (old.kind === 'port') return { ruleId: 'quantity.port', what }
  const ruleId = 'reference.dangling'
  if (old.value !== other.value) {
    return {
      ruleId,
      what: `${step}${provides ? ', which leaves out' : ' is outside'} ${its} of ${end}`,
    }
  }
  if (old.usage === 'reference' && other.usage === 'reference')
    return { ruleId: 'reference.mismatch', what }
  return {
    ruleId,
    what: provides ? what : `${step} is not in ${nameOfField(other, old)}, unlike before`,
  }
}

/** Names the field without list positions: `routes.host`, not `routes[2].host`. */
export function nameOfField({ node, usage }: Occurrence, from: Occurrence): string {
  return relatedName(usage === 'key' ? (node.parent ?? node) : node, from.node).replace(
    / \[\d+\]$|\[\d+\]/g,
    '',
  )
}

/** A definition ranks above an item of a list, and that above a reference. */
function rankOf(one: Occurrence): number {
  if (one.kind === 'port') return Number(one.usage === 'listItem')
  // A volume and its mount both have a `name`. The definition is the one further out.
  if (one.usage === 'entryName') return 2 + 1 / one.node.depth
  return one.usage === 'key' ? 3 : Number(one.usage === 'listItem' || isLabel(one))
}

/** Returns true if `one` provides the value that `other` uses. */
export function outranks(index: Occurrences, one: Occurrence, other: Occurrence): boolean {
  // A text that mentions a name needs the setting that has it.
  const isGone = one.state === 'removed' && one.node.after === undefined
  if (
    isGone &&
    one.isWhole &&
    !one.isVariable &&
    !other.isWhole &&
    one.kind === 'name' &&
    isDistinctive(one.value)
  )
    return true
  if (one.usage === 'entryName' && rankOf(one) === rankOf(other)) {
    // A list of volumes defines the names that a list of mounts uses, because it had all of them.
    const [own = [], its = []] = [one, other].map((each) =>
      index.inSameField(each).filter(({ state }) => state !== 'added'),
    )
    return own.length > 1 && its.every(({ value }) => own.some((each) => each.value === value))
  }
  if (!one.node.isItem || !other.node.isItem || rankOf(one) !== rankOf(other))
    return rankOf(one) > rankOf(other)
  // A list provides for another if it had all of its members, or if the change gives them their first common one.
  const [own = [], its = []] = [one, other].map(({ node }) =>
    siblingsOf(index.tree, node).flatMap(({ before }) => placeText(before) || []),
  )
  const common = its.filter((member) => own.includes(member)).length
  return common === its.length || (common === 0 && own.length > 0)
}

function linkTest(one: Occurrence, other: Occurrence): NonNullable<Break['holds']> {
  return (own, its) =>
    termsOf(own, one.node.key).some(
      (a) =>
        a.kind === one.kind &&
        termsOf(its, other.node.key).some((b) => covers(a, b) || covers(b, a)),
    )
}

interface Link {
  readonly old: Occurrence
  readonly now: Occurrence | undefined
  readonly other: Occurrence
  /** True if the changed end defines, lists or contains the other. */
  readonly provides: boolean
}

function weightOf(index: Occurrences, link: Link): number {
  const { old, now, other, provides } = link
  const { tree } = index
  if (old.kind === 'port') return weightOfPorts(tree, old, other)
  const [provider, user] = provides ? [old, other] : [other, old]
  if (user.usage === 'key') return none
  if (areSteps(old, other) || isHalfRenamed(index, link)) return sure
  if (now?.isVariable && areVariables(old, other) && index.relatedTo(now).length === 0) return sure
  // Entries of one kind refer to each other only by their names.
  if (!defines(provider) && areInSimilarEntries(tree, old.node, other.node)) return possible
  // The two sides of a mount are free to differ.
  const isMapping =
    old.value === other.value &&
    old.node.parent === other.node.parent &&
    old.node.parent?.isItem === true
  if (old.kind === 'file' && (isMapping || old.node.key === other.node.key)) return possible
  if (old.value !== other.value) return old.kind === 'file' && !provider.isWhole ? likely : sure
  if (now !== undefined && isMisspelling(old.value, now.value)) return sure
  if (old.kind === 'name') return weightOfNames(index, link)
  if (old.kind === 'file' || (old.kind === 'network' && old.value.includes('/'))) return sure
  if (provider.usage !== 'reference') return sure
  // The reference turns from one part of a record to another, as from `primary` to `replicas`.
  if (
    now &&
    index
      .relatedTo(now)
      .some(
        ({ node }) =>
          divergingAncestors(other.node, node)[0] === other.node && node.path !== old.node.path,
      )
  )
    return sure
  // One of two clients may well move to another server. A server that moves leaves its clients behind.
  return (old.isWhole && !other.isWhole) || isShared(old, other) ? sure : likely
}

/** Two parties agree on one setting, as a producer and its consumer do on a topic. */
function isShared({ node }: Occurrence, other: Occurrence): boolean {
  const [own, its] = [node, other.node].map(({ key }) => wordsOf(key).at(-1)?.replace(/s$/, ''))
  return node.parent !== other.node.parent && own === its
}

function weightOfNames(index: Occurrences, { old, now, other, provides }: Link): number {
  const [provider, user] = provides ? [old, other] : [other, old]
  const isRare = isDistinctive(old.value)
  const isDropped = old.usage === 'listItem' && now === undefined
  if (isLabel(provider) && selects(user) && old.node.key === other.node.key) return sure
  if (!old.isWhole || !other.isWhole) {
    const weight = weightInText(index, old, other)
    if (weight !== undefined) return weight
  }
  if (isLabel(user) || isLabel(provider) || (selects(provider) && !isDropped)) return possible
  // An object, its container and its Service often share a name without referring to each other.
  if (user.usage === 'entryName' && ![provider, user].every(({ node }) => node.parent?.isItem))
    return possible
  if (selects(user) && provider.node.parent?.key === 'metadata') return possible
  if (user.node.parent?.key === user.value) return possible
  if (provider.usage === 'reference') {
    if (!isRare) return possible
    // Another service may note the team or region of this one without depending on it.
    const isNoted = other.isWhole && !isInSameService(old.node, other.node)
    if (isNoted && !isChanged(divergingAncestors(other.node, old.node)[0])) return likely
    return old.isWhole && (!other.isWhole || isShared(old, other)) ? sure : likely
  }
  if (provider.node.parent === user.node.parent && provider.usage === 'entryName') return possible
  if (provides) return user.isWhole || isRare || provider.usage === 'entryName' ? sure : likely
  if (!user.isWhole || (now && index.isDefined(now))) return possible
  // A plain word may equal a key or a lone name by chance, as in `type: s3` beside `s3: {...}`.
  const isTable =
    provider.usage === 'key'
      ? provider.node.inside !== '' &&
        provider.node.parent !== user.node.parent &&
        !isScalar(provider.node.after) &&
        provider.node.parent?.isItem === false
      : provider.usage === 'listItem' || provider.node.parent?.isItem === true
  return isRare || isTable || user.usage === 'entryName' ? sure : likely
}

/** A word of a text is tied to a setting if nothing else has it. Returns undefined if that does not decide. */
function weightInText(index: Occurrences, old: Occurrence, other: Occurrence): number | undefined {
  const isRare = isDistinctive(old.value)
  const rest = index.relatedTo(old).filter(remains)
  if (!old.isWhole) {
    const now = index.counterpartOf(old)
    const leadsNowhere =
      now !== undefined && other.usage !== 'key' && index.relatedTo(now).length === 0
    return (isRare || leadsNowhere) && rest.length === 1 && other.isWhole ? sure : possible
  }
  const isLast = !rest.some(({ isWhole, usage }) => isWhole && usage !== 'key')
  if (isLast && (old.usage !== 'key' || old.node.key.includes(' '))) return sure
  return isRare ? undefined : possible
}

const followsPort = vocabulary(
  'target container probe health healthcheck check upstream backend scrape annotation ingress egress',
)
const usualPorts = /^(80|443|3000|3306|5432|6379|8000|8080|8443|9090)$/

/** Returns the host of a port: `db` for `db:5432`, or for `db_port` beside `db_host: db`. */
function hostOf(tree: Tree, { host, node }: Occurrence): string | undefined {
  const stem = wordsOf(node.key).slice(0, -1).join()
  const field = siblingsOf(tree, node).find(
    ({ key }) => /(host|hostname|address)$/i.test(key) && wordsOf(key).slice(0, -1).join() === stem,
  )
  const name = host ?? placeText(field?.before)
  return isLocal(name) ? undefined : name
}

/** Many programs use the same port, so two ports are linked only if they can be those of one host. */
function weightOfPorts(tree: Tree, one: Occurrence, other: Occurrence): number {
  const host = hostOf(tree, one)
  const otherHost = hostOf(tree, other)
  // A mapping's outer port is free to differ from its target.
  const [isOuter, isOtherOuter] = [one, other].map(({ node }) =>
    siblingsOf(tree, node).some(({ key }) => /^(target|container).?port$/i.test(key)),
  )
  if (host !== undefined && !placeText(one.node.after).includes(one.host ?? '')) return none
  if (host !== undefined && otherHost !== undefined) return host === otherHost ? likely : none
  const named = host ?? otherHost
  if (named !== undefined) {
    const { node } = host === undefined ? one : other
    if (/^(target|container)/i.test(node.key)) return possible
    const words = wordsAt(node, node.depth)
    const isThere = wordsOf(named.split('.')[0] ?? '').some((word) => words.includes(word))
    return isThere || words.includes('egress') || !usualPorts.test(one.value) ? sure : possible
  }
  const [calls, isCalled] = [one, other].map(({ node }) => keysOf(node, 4).includes('backend'))
  if (isOuter === true || isOtherOuter === true) return calls === isCalled ? none : sure
  if (
    keysOf(one.node, 3).join() === keysOf(other.node, 3).join() ||
    areInSimilarEntries(tree, one.node, other.node)
  )
    return possible
  const isFollowed = [one, other].some(
    ({ node, host }) => host !== undefined || followsPort(wordsAt(node, 3)),
  )
  return isFollowed || !usualPorts.test(one.value) ? sure : likely
}
