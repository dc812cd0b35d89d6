/** Finds an amount that was no greater than another of its dimension, and that a change takes past it. */
import type { Node } from '../changes/differences.js'
import { memoized } from '../memoized.js'
import { inSameUnit, type Quantity } from '../quantities/read-quantity.js'
import { isReservation, quantityAt, type RelatedAmount, type Amounts } from './amounts.js'
import { relatedName, weights, type Break } from './breaks.js'
import { areBounds, knownOrders, isUpperBound } from './known-orders.js'
import { areInSimilarEntries, divergingAncestors, sharedWords } from './places.js'
import { findExceededTotals } from './totals.js'

/** These bound the work for one report. */
const changedMax = 2000
const passedMax = 8

export function findBrokenOrders(index: Amounts, changed: readonly Node[]): readonly Break[] {
  const moved = changed
    .flatMap((node) => index.at(node) ?? [])
    .filter(({ before, after }) => before?.number !== after.number || before.unit !== after.unit)
    .slice(0, changedMax)
  const services = new Set(moved.map((one) => [...index.around(one)].at(-1) ?? []))
  return [
    ...moved.flatMap((one) => {
      const named = known(index, one)
      return named.length > 0 ? named : (bounds(index, one) ?? passed(index, one))
    }),
    ...[...services].flatMap((amounts) => findExceededTotals(index.tree, amounts)),
  ]
}

type Test = (own: number, other: number) => boolean
const atMost: Test = (own, other) => own <= other
const reversed =
  (test: Test): Test =>
  (own, other) =>
    test(other, own)

/** Returns undefined if the two cannot be compared. */
function fits(
  test: Test,
  own: Quantity | undefined,
  other: Quantity | undefined,
): boolean | undefined {
  // A percentage is no count, although both may be plain numbers.
  if ((own?.amounts.share === undefined) !== (other?.amounts.share === undefined)) return undefined
  const amounts = own && other && inSameUnit(own, other)
  return amounts && test(amounts[0], amounts[1])
}

/** Places far apart may be unrelated, unless the relation held before. */
function breaks(test: Test, one: RelatedAmount, other: RelatedAmount): boolean {
  if (fits(test, one.after, other.after) !== false) return false
  return (
    fits(test, one.before, other.before) ??
    one.node.depth - divergingAncestors(one.node, other.node)[0].depth < 2
  )
}

const written = (quantity: Quantity | undefined): string =>
  quantity === undefined ? '(not set)' : `${quantity.number}${quantity.unit}`

function broken(
  one: RelatedAmount,
  other: RelatedAmount,
  relation: string,
  effect?: string,
): Break {
  const end = `${relatedName(other.node, one.node)}, which is ${written(other.after)}`
  return {
    ruleId: 'quantity.relation',
    node: one.node,
    other: other.node,
    weight: weights.sure,
    what: `${written(one.before)} -> ${written(one.after)} ${relation} ${end}${effect === undefined ? '' : `: ${effect}`}`,
  }
}

const patterns = knownOrders.flatMap(({ less, more }) => [less, more])
const patternsOf = memoized((name) => patterns.filter((pattern) => pattern.test(name)))
const isNamed = ({ names }: RelatedAmount, pattern: RegExp): boolean =>
  names.some((name) => patternsOf(name).includes(pattern))

/** Returns the amounts with such a name in the nearest record that has one. */
function nearest(index: Amounts, one: RelatedAmount, name: RegExp): readonly RelatedAmount[] {
  for (const amounts of index.around(one)) {
    const found = amounts.filter((other) => other !== one && isNamed(other, name))
    if (found.length > 0) return found.slice(0, passedMax)
  }
  return []
}

function known(index: Amounts, one: RelatedAmount): readonly Break[] {
  if (one.names.every((name) => patternsOf(name).length === 0)) return []
  return knownOrders.flatMap(({ less, more, holds = atMost, effect }) => {
    const isLess = isNamed(one, less)
    if (!isLess && !isNamed(one, more)) return []
    const [own, its, test] = isLess ? [less, more, holds] : [more, less, reversed(holds)]
    // The other end may have a nearer partner, as the limit of another container has.
    return nearest(index, one, its)
      .filter((each) => breaks(test, one, each) && nearest(index, each, own).includes(one))
      .map((other) => broken(one, other, 'does not fit', effect))
  })
}

function bounds(index: Amounts, one: RelatedAmount): Break | undefined {
  const beside = index.boundsBeside(one).slice(0, passedMax)
  for (const other of beside.flatMap((node) => index.at(node) ?? [])) {
    const [own] = one.names
    const [its] = other.names
    if (areBounds(own, its) && breaks(atMost, one, other)) return broken(one, other, 'is above')
    if (areBounds(its, own) && breaks(reversed(atMost), one, other))
      return broken(one, other, 'is below')
  }
  return undefined
}

/** Durations and sizes have an order whatever they are called. Plain numbers may count anything. */
function passed(index: Amounts, one: RelatedAmount): readonly Break[] {
  const { before, after, node } = one
  if (before === undefined || !isOrdered(one)) return []
  const rises = fits(atMost, before, after) === true
  const test = rises ? atMost : reversed(atMost)
  const comparable = index.comparableTo(one)
  return comparable
    .filter(
      (other) =>
        other.names[1] !== one.names[1] &&
        other.before !== undefined &&
        (breaks(test, one, other) || closesGap(one, other)),
    )
    .slice(0, passedMax)
    .filter((other) => isOrdered(other) && !areInSimilarEntries(index.tree, node, other.node))
    .map((other) => ({
      ...broken(
        one,
        other,
        closesGap(one, other) ? 'leaves no margin to' : rises ? 'rises above' : 'falls below',
      ),
      weight: rises
        ? weightOf(one, other, comparable.length)
        : weightOf(other, one, comparable.length),
      advice: 'Check whether one has to stay within the other.',
      holds: (own, its) => fits(test, quantityAt(node, own), quantityAt(other.node, its)) === true,
    }))
}

/**
 * An amount that was kept just short of a similarly named one was leaving room, as the packets of a tunnel do
 * for its header.
 */
function closesGap(one: RelatedAmount, other: RelatedAmount): boolean {
  const isClose: Test = (own, its) => own !== its && Math.abs(own - its) <= its / 10
  const isSameTimeout = one.node.key === other.node.key && /^timeout/i.test(one.node.key)
  return (
    !isSameTimeout &&
    sharedWords(one.node, other.node, 1) > 0 &&
    fits(isClose, one.before, other.before) === true &&
    fits((own, its) => own === its, one.after, other.after) === true
  )
}

const isOrdered = ({ names: [name] }: RelatedAmount): boolean =>
  !isReservation(name) && !/(port|id|version|user|group)s?$/.test(name)

/**
 * Two amounts are more likely meant to fit if they were close, share a word or are among few amounts, or if
 * the greater is a bound.
 */
function weightOf(less: RelatedAmount, more: RelatedAmount, all: number): number {
  const [a = 0, b = 0, dimension] =
    (less.before && more.before && inSameUnit(less.before, more.before)) ?? []
  const isAlike = sharedWords(less.node, more.node, 1) > 0
  const isBound = isUpperBound(more.names[0])
  // Equal amounts do not show which of them is the bound.
  if (a === b && (!isBound || isUpperBound(less.names[0]))) return weights.possible
  if (dimension === 'count')
    return isAlike ? weights.likely + Number(isBound || (b <= a * 2 && a > 10)) : weights.none
  // Among many amounts, one of another file is passed by chance.
  const isAcrossFiles = all <= 5 && less.node.path !== more.node.path && more.node.inside !== ''
  // One file has many timeouts that are independent, so that word alone ties none of them.
  const isCommon =
    all > 4 &&
    less.node.path === more.node.path &&
    dimension === 'time' &&
    sharedWords(less.node, more.node, 1) === 1 &&
    /timeout|interval/.test(less.names[0])
  const signs = [b <= a * 2, isAlike && !isCommon, all <= 3, isBound || isAcrossFiles]
  return Math.min(weights.possible + signs.filter(Boolean).length, weights.sure)
}
