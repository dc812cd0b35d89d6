/** Finds terms that were apart, and that a change makes equal or overlap. */
import { isDenial, isDestructive, vocabulary } from '../structure/meanings.js'
import { relatedName, shownAt, weights, type Break } from './breaks.js'
import type { Occurrences } from './occurrences.js'
import type { Occurrence } from './read-occurrences.js'
import {
  areInSimilarEntries,
  divergingAncestors,
  sharedWords,
  placeText,
  wordsAt,
} from './places.js'
import { covers } from './terms.js'

const othersMax = 16

export function findClashes(index: Occurrences): readonly Break[] {
  return index.changed.flatMap((one) => {
    if (one.state !== 'added' || one.usage === 'key') return []
    const old = index.counterpartOf(one)
    const others = index
      .relatedTo(one)
      .filter(({ state, usage }) => state === 'kept' && usage !== 'key')
    return others.slice(0, othersMax).flatMap((other) => {
      if (old !== undefined && (covers(old, other) || covers(other, old))) return []
      const ruleId = ruleOf(index, one, other)
      if (ruleId === undefined) return []
      const [own, its] = [one, other].map(({ value }) => shownAt(value, one.node, other.node))
      const relation = one.value === other.value ? 'is also the value' : `overlaps ${its}`
      return {
        ruleId,
        node: one.node,
        other: other.node,
        weight: weights.sure,
        what: `${own} ${relation} of ${relatedName(other.node, one.node)}`,
        advice: 'Keep the two apart, as they were.',
      }
    })
  })
}

function ruleOf(index: Occurrences, one: Occurrence, other: Occurrence): string | undefined {
  if (one.kind === 'published')
    return one.node.path === other.node.path || one.node.inside.startsWith('[')
      ? 'quantity.port'
      : undefined
  if (one.kind === 'port') return isTaken(index, one, other) ? 'quantity.port' : undefined
  if (one.kind === 'file' && takesOver(index, one, other)) return 'reference.same-target'
  if (!one.isWhole || !other.isWhole) return undefined
  const [refuses, isRefused] = [one, other].map(({ node }) => isDenial(wordsAt(node, 1)))
  if (refuses === true) {
    const blocks = one.usage === 'listItem' && isRefused === false && covers(one, other)
    return blocks && one.node.parent?.before !== undefined ? 'reference.same-target' : undefined
  }
  if (one.kind === 'network' && one.value.includes('/')) {
    return wereDisjoint(index, one, other) ? 'network.overlap' : undefined
  }
  return (one.value === other.value || one.kind === 'file') && mustDiffer(index, one, other)
    ? 'reference.same-target'
    : undefined
}

/**
 * A folder that moves over another one hides, serves or cleans up its files. A backup that moves into its
 * source is read twice.
 */
function takesOver({ tree }: Occurrences, one: Occurrence, other: Occurrence): boolean {
  const own = wordsAt(one.node, 3)
  const its = wordsAt(other.node, 3)
  if (one.node.before === undefined) return false
  if (isDestructive(own)) return covers(one, other) && !isDestructive(its)
  if (one.value === other.value || !one.isWhole || !other.isWhole || isAccessList(own)) return false
  if (areInSimilarEntries(tree, one.node, other.node)) return false
  return (
    covers(one, other) ||
    (isSecondary(wordsAt(one.node, 2)) &&
      sharedWords(one.node, other.node, 1) > 0 &&
      !its.includes('mount'))
  )
}

const isAccessList = vocabulary(
  'allow allowed allowlist whitelist trusted source ingress egress acl from',
)

/** A network that already holds others is the whole of which they are parts. */
function wereDisjoint(index: Occurrences, one: Occurrence, other: Occurrence): boolean {
  if (!other.value.includes('/') || [one, other].some(({ node }) => isAccessList(wordsAt(node, 3))))
    return false
  const isOld = ({ state }: Occurrence): boolean => state !== 'added'
  if (
    index
      .relatedTo(other)
      .some(
        (each) =>
          isOld(each) &&
          each.value !== other.value &&
          each.value.includes('/') &&
          covers(other, each),
      )
  )
    return false
  if (one.fieldPath === other.fieldPath || one.node.parent === other.node.parent) return true
  // If the other items repeat networks from elsewhere in this field, the field holds references.
  const earlier = index.inSameField(one).filter(isOld).slice(0, othersMax)
  const refers = (each: Occurrence): boolean =>
    index.relatedTo(each).some((provider) => isOld(provider) && provider.value === each.value)
  return earlier.length > 0 && !(one.value === other.value && earlier.some(refers))
}

const connects = vocabulary(
  'target probe health healthcheck check upstream backend service annotation to from ingress egress',
)

/** Two listeners of one program or pod cannot share a port. */
function isTaken({ tree }: Occurrences, one: Occurrence, other: Occurrence): boolean {
  const ends = [one, other]
  const keys = one.node.parent === other.node.parent ? 2 : 3
  // A port with a host (`db:5432`, but not `0.0.0.0:80`) or a key such as `probe` is called, and not listened on.
  if (ends.some(({ node, host = '' }) => /[a-z1-9]/.test(host) || connects(wordsAt(node, keys))))
    return false
  const [branch] = divergingAncestors(one.node, other.node)
  if (branch.isItem) return branch.key === 'containers'
  const isMapping = ends.some(({ node }) => /^(container|host)/i.test(node.key))
  const isNear = ends.every(({ node }) => node.depth - branch.depth < 2)
  return (
    isNear &&
    !isMapping &&
    one.node.before !== undefined &&
    !areInSimilarEntries(tree, one.node, other.node)
  )
}

const isSecondary = vocabulary(`
  standby secondary fallback backup failover replica mirror dr deadletter dlq destination dest dst target to new
  output sink upstream archive origin forwarder liveness`)

/** The standby becomes the primary, or the destination becomes the source. */
function mustDiffer(index: Occurrences, one: Occurrence, other: Occurrence): boolean {
  const old = index.counterpartOf(one)
  if (old === undefined || one.usage !== 'reference' || other.usage !== 'reference') return false
  const isBeside = one.node.parent === other.node.parent
  if (
    (!isBeside && one.node.key !== other.node.key) ||
    /(type|class|size|mode|level|policy)$/i.test(one.node.key)
  )
    return false
  const [own, its] = divergingAncestors(one.node, other.node).map((node) =>
    isSecondary(wordsAt(node, 1)),
  )
  // Two URLs with a path, such as `postgres://db/shop`, are not meant to be equal side by side.
  return own !== its || (one.kind === 'url' && /\w\/\w/.test(placeText(one.node.after)) && isBeside)
}
