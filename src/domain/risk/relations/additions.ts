/** Finds a new value that lacks the partner which the values beside it have. */
import { relatedName, shownAt, weights, type Break } from './breaks.js'
import {
  isLabel,
  isMatched,
  isRefused,
  nameOfField,
  outranks,
  partnersMax,
  selects,
} from './links.js'
import type { Occurrences } from './occurrences.js'
import { defines, type Occurrence } from './read-occurrences.js'
import { siblingsOf } from './places.js'
import { covers } from './terms.js'

const { likely, sure } = weights

export function findUnmatchedAdditions(index: Occurrences): readonly Break[] {
  const added = index.changed.filter(({ state }) => state === 'added')
  const names = added.filter((one) => one.kind === 'name' && one.isWhole && !defines(one))
  return [
    ...added.flatMap((one) => unmatched(index, one)),
    ...names.flatMap((one) => unlabelled(index, one) ?? []),
  ]
}

/** Every old term of a field was defined, listed or contained in one other field, and a new one is not. */
function unmatched(index: Occurrences, one: Occurrence): readonly Break[] {
  if (defines(one) || one.kind === 'port' || !one.isWhole || index.counterpartOf(one)) return []
  const earlier = index
    .inSameField(one)
    .filter(
      ({ state, isWhole, isVariable }) =>
        state !== 'added' && isWhole && isVariable === one.isVariable,
    )
    .slice(0, partnersMax)
  const [first] = earlier
  if (first === undefined || isRefused(one) || one.value.includes('*')) return []
  const providersOf = (each: Occurrence): readonly Occurrence[] =>
    index
      .relatedTo(each)
      .filter(
        (provider) =>
          provider.state === 'kept' &&
          provider.fieldPath !== one.fieldPath &&
          covers(provider, each) &&
          (provider.value !== each.value || outranks(index, provider, each)),
      )
  const providers = earlier.map(providersOf)
  const provider = providers[0]
    ?.slice(0, partnersMax)
    .find(({ fieldPath }) =>
      providers.every((some) => some.some((each) => each.fieldPath === fieldPath)),
    )
  if (
    provider === undefined ||
    provider.node.parent === first.node.parent ||
    isMatched(index, one, provider)
  )
    return []
  const isPattern =
    one.kind === 'host' ||
    (one.kind !== 'file' && earlier.some(({ value }) => value !== first.value))
  return [
    {
      ruleId: 'reference.dangling',
      node: one.node,
      other: provider.node,
      weight: isPattern ? sure : likely,
      what: `${shownAt(one.value, one.node)} is not in ${nameOfField(provider, one)}, as the earlier values are`,
      advice: 'Check the spelling, or add it there in the same change.',
    },
  ]
}

/** A selector matched some labels, and gains a condition that none of them meets. */
function unlabelled(index: Occurrences, one: Occurrence): Break | undefined {
  const { node } = one
  if (node.before !== undefined || node.isItem || !selects(one)) return undefined
  const labelsOf = (term: Occurrence): readonly Occurrence[] =>
    index
      .relatedTo(term)
      .filter((each) => each.usage !== 'key' && isLabel(each) && each.node.key === term.node.key)
  const [met] = siblingsOf(index.tree, node)
    .flatMap((condition) => index.at(condition))
    .flatMap((term) => (term.state === 'kept' && term.usage !== 'key' ? labelsOf(term) : []))
  const other = met?.node.parent
  if (other === undefined || labelsOf(one).length > 0) return undefined
  const what = `${shownAt(one.value, node)} is not in ${relatedName(other, node)}, which it selected`
  return { ruleId: 'reference.mismatch', node, other, weight: sure, what }
}
