/** Finds an amount that was no greater than another of its dimension, and that a change takes past it. */
import type { Node } from '../changes/differences.js'
import { memoized } from '../memoized.js'
import { inSameUnit, type Quantity } from '../quantities/read-quantity.js'
import { isReservation, quantityAt, type Amount, type Amounts } from './amounts.js'
import { nameOf, weights, type Break } from './breaks.js'
import { areBounds, knownOrders, knownProducts, type KnownOrder } from './known-orders.js'
import { areInTwins, forkOf } from './places.js'

/** These bound the work for one report. */
const changedMax = 2000
const passedMax = 8

export function findBrokenOrders(index: Amounts, changed: readonly Node[]): readonly Break[] {
  return changed
    .flatMap((node) => index.at(node) ?? [])
    .filter(({ before, after }) => before?.number !== after.number || before.unit !== after.unit)
    .slice(0, changedMax)
    .flatMap(
      (one) =>
        known(index, one) ??
        bounds(index, one) ??
        knownProducts.flatMap((names) => product(index, one, names) ?? [])[0] ??
        passed(index, one),
    )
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
  const amounts = own && other && inSameUnit(own, other)
  return amounts && test(amounts[0], amounts[1])
}

/** Places far apart may be unrelated, unless the relation held before. */
function breaks(test: Test, one: Amount, other: Amount): boolean {
  if (fits(test, one.after, other.after) !== false) return false
  return (
    fits(test, one.before, other.before) ??
    one.node.depth - forkOf(one.node, other.node)[0].depth < 2
  )
}

const written = (quantity: Quantity | undefined): string =>
  quantity === undefined ? '(not set)' : `${quantity.number}${quantity.unit}`

function broken(one: Amount, other: Amount, relation: string, effect?: string): Break {
  const end = `${nameOf(other.node, one.node)}, which is ${written(other.after)}`
  return {
    ruleId: 'quantity.relation',
    node: one.node,
    other: other.node,
    weight: weights.sure,
    what: `${written(one.before)} -> ${written(one.after)} ${relation} ${end}${effect === undefined ? '' : `: ${effect}`}`,
  }
}

const patterns = [...knownOrders.flatMap(({ less, more }) => [less, more]), ...knownProducts.flat()]
const patternsOf = memoized((name) => patterns.filter((pattern) => pattern.test(name)))
const isNamed = ({ names }: Amount, pattern: RegExp): boolean =>
  names.some((name) => patternsOf(name).includes(pattern))

/** Returns the amounts with such a name in the nearest record that has one. */
function nearest(index: Amounts, one: Amount, name: RegExp): readonly Amount[] {
  for (const amounts of index.around(one)) {
    const found = amounts.filter((other) => other !== one && isNamed(other, name))
    if (found.length > 0) return found.slice(0, passedMax)
  }
  return []
}

function known(index: Amounts, one: Amount): Break | undefined {
  if (one.names.every((name) => patternsOf(name).length === 0)) return undefined
  const check = ({ less, more, holds = atMost, effect }: KnownOrder): Break | undefined => {
    const isLess = isNamed(one, less)
    if (!isLess && !isNamed(one, more)) return undefined
    const [own, its, test] = isLess ? [less, more, holds] : [more, less, reversed(holds)]
    // The other end may have a nearer partner, as the limit of another container has.
    const other = nearest(index, one, its).find(
      (each) => breaks(test, one, each) && nearest(index, each, own).includes(one),
    )
    return other && broken(one, other, 'does not fit', effect)
  }
  return knownOrders.flatMap((order) => check(order) ?? [])[0]
}

function bounds(index: Amounts, one: Amount): Break | undefined {
  const beside = index.boundsBeside(one).slice(0, passedMax)
  for (const other of beside.flatMap((node) => index.at(node) ?? [])) {
    const [[own], [its]] = [one.names, other.names]
    if (areBounds(own, its) && breaks(atMost, one, other)) return broken(one, other, 'is above')
    if (areBounds(its, own) && breaks(reversed(atMost), one, other))
      return broken(one, other, 'is below')
  }
  return undefined
}

function product(index: Amounts, one: Amount, names: readonly RegExp[]): Break | undefined {
  const own = names.find((name) => isNamed(one, name))
  if (own === undefined) return undefined
  const [counts = [], [each] = [], totals = []] = names.map((name) =>
    name === own
      ? [one]
      : nearest(index, one, name).toSorted((a, b) => b.after.number - a.after.number),
  )
  const [count] = counts
  if (count?.before === undefined || each === undefined) return undefined
  const [was, is] = [count.before.number, count.after.number]
  const total = totals.find(
    ({ before, after }) =>
      fits((part, all) => part * was <= all, each.before, before) === true &&
      fits((part, all) => part * is <= all, each.after, after) === false,
  )
  const effect = `${is} times ${written(each.after)} are needed`
  return total && broken(one, total === one ? each : total, 'does not fit', effect)
}

/** Durations and sizes have an order whatever they are called. Plain numbers may count anything. */
function passed(index: Amounts, one: Amount): readonly Break[] {
  const { before, after, node } = one
  if (
    before === undefined ||
    (after.amounts.time ?? after.amounts.size ?? after.amounts.rate) === undefined
  )
    return []
  const rises = fits(atMost, before, after) === true
  const test = rises ? atMost : reversed(atMost)
  const comparable = [...new Set([...index.around(one)].flat())].filter(
    (other) =>
      other.node.key !== node.key && (inSameUnit(after, other.after)?.[2] ?? 'count') !== 'count',
  )
  return comparable
    .filter((other) => ![one, other].some(({ names }) => isReservation(names[0])))
    .filter((other) => other.before !== undefined && breaks(test, one, other))
    .slice(0, passedMax)
    .filter((other) => !areInTwins(index.tree, node, other.node))
    .map((other) => ({
      ...broken(one, other, rises ? 'rises above' : 'falls below'),
      weight: weightOf(one, other, comparable.length),
      advice: 'Check whether one has to stay within the other.',
      holds: (own, its) => fits(test, quantityAt(node, own), quantityAt(other.node, its)) === true,
    }))
}

const unitWord = /^(.{1,3}|millis|seconds|minutes|hours|days|bytes)$/

/** Two amounts are more likely meant to fit if they were close, share a word, or have few rivals. */
function weightOf(one: Amount, other: Amount, rivals: number): number {
  const [a = 0, b = 0] = (one.before && other.before && inSameUnit(one.before, other.before)) ?? []
  // Equal amounts do not show which of them is the bound.
  if (a === b) return weights.possible
  const words = one.names[0].split(' ').filter((word) => !unitWord.test(word))
  const signs = [
    Math.max(a / b, b / a) <= 2,
    other.names[0].split(' ').some((word) => words.includes(word)),
    rivals <= 2,
  ]
  return weights.possible + signs.filter(Boolean).length
}
