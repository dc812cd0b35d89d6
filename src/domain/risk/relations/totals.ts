/** Finds parts that fitted into a total, each as often as it has instances, and that no longer do. */
import { groupedBy } from '../../../base/grouped-by.js'
import { isChanged, type Tree } from '../changes/tree.js'
import { rounded } from '../quantities/changed-setting.js'
import { inSameUnit } from '../quantities/read-quantity.js'
import type { RelatedAmount } from './amounts.js'
import { relatedName, weights, type Break } from './breaks.js'
import { instances } from './known-orders.js'
import { areInSimilarEntries, divergingAncestors } from './places.js'

/** This bounds the work for one service. */
const pairsMax = 400

/** Only what is used up adds up: `pool size` and `max connections`, `heap` and `memory limit`, `cpu`, rates and sizes. */
function resourceOf({ names: [, name], after }: RelatedAmount): string | undefined {
  if (/(pool( max)?( size)?|conn(ection)?s?( limit)?)$/.test(name)) return 'connections'
  // A limit on the size of messages holds for each one, so it is no total.
  if (/message|body|packet|request (size|bytes)/.test(name)) return undefined
  if (/(xm[sx]|heap)$/.test(name)) return 'mem'
  return (
    /(cpu|gpu|mem)\w*( \w+)?$/.exec(name)?.[1] ??
    (after.amounts.rate ? 'rate' : after.amounts.size && !after.amounts.time ? 'size' : undefined)
  )
}

/** `amounts` are those of one service. The largest of a resource is taken for its total. */
export function findExceededTotals(
  tree: Tree,
  amounts: readonly RelatedAmount[],
): readonly Break[] {
  const counts = amounts.filter(({ names, after }) => after.unit === '' && instances.test(names[0]))
  return [...groupedBy(amounts, resourceOf)].flatMap(([resource, same]) => {
    if (resource === undefined || same.length * counts.length > pairsMax) return []
    const total = same.reduce((a, b) => (!a.before || shareOf(b, a, 'before') > 1 ? b : a))
    // The limit of a container holds for each of its instances, and for no other container.
    const isShared = !isOfContainer(total)
    const parts = same.filter(
      (each) =>
        each !== total &&
        (isShared || !isOfContainer(each)) &&
        !areInSimilarEntries(tree, each.node, total.node),
    )
    const factors = counts.filter(
      ({ names }) => isShared || !/replica|instance|desired/.test(names[0]),
    )
    const groups = groupedBy(parts, ({ names }) => names[0])
    return [...groups.values()].flatMap((group) => exceeded(total, group, factors) ?? [])
  })
}

/** Returns true for `resources limits memory` or `mem limit`, and not for the quota `hard limits cpu`. */
const isOfContainer = ({ names }: RelatedAmount): boolean =>
  /resources|guarantee|(mem|memory|cpu) limit$|^limits |(?<!(hard|quota) )(limits|requests) (cpu|memory)$/.test(
    names[2],
  )

function shareOf(part: RelatedAmount, total: RelatedAmount, side: 'before' | 'after'): number {
  const [own = 0, all = 1] =
    (part[side] && total[side] && inSameUnit(part[side], total[side])) ?? []
  return own / all
}

function exceeded(
  total: RelatedAmount,
  parts: readonly RelatedAmount[],
  counts: readonly RelatedAmount[],
): Break | undefined {
  const nearness = (one: RelatedAmount, other: RelatedAmount): number =>
    divergingAncestors(one.node, other.node)[0].depth
  // A count multiplies the parts that are nearest to it, unless each instance has the total to itself.
  const factors = parts.map((part) =>
    counts.filter((count) =>
      [total, ...parts].every(
        (each) => nearness(count, part) >= nearness(each === total ? part : count, each),
      ),
    ),
  )
  const [was = 0, is = 0] = (['before', 'after'] as const).map((side) =>
    parts.reduce((sum, part, at) => {
      const times = factors[at]?.reduce(
        (most, count) => Math.max(most, count[side]?.number ?? 1),
        1,
      )
      return sum + shareOf(part, total, side) * (times ?? 1)
    }, 0),
  )
  const terms = [...parts, ...factors.flat()]
  const node = [...terms, total].find((each) => isChanged(each.node))?.node
  const other = (node === total.node ? parts[0] : total)?.node
  if (terms.length < 2 || was === 0 || was > 1 || is <= 1.001 || !node || !other) return undefined
  return {
    ruleId: 'quantity.relation',
    node,
    other,
    weight: weights.sure,
    what: `no longer fits ${relatedName(other, node)}: together they need ${rounded(is * total.after.number)}${total.after.unit} of ${total.after.number}${total.after.unit}`,
  }
}
