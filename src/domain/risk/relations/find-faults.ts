/** Finds what held between the values around a change, and reports what the change breaks (docs/reference/findings.md). */
import { isSystemPath } from '../../../core/approval/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { differencesOf } from '../changes/compare.js'
import type { Tree } from '../changes/tree.js'
import { findingAt } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import { findUnmatchedAdditions } from './additions.js'
import { Amounts } from './amounts.js'
import { weights, type Break } from './breaks.js'
import { findClashes } from './clashes.js'
import { findBrokenCopies } from './copies.js'
import { findBrokenUses } from './entries.js'
import { evidenceOf, type RelationSource } from './evidence.js'
import { weighPairing } from './pairing.js'
import { findBrokenLinks } from './links.js'
import { findLoops } from './loops.js'
import { findBrokenMemberships } from './memberships.js'
import { Occurrences } from './occurrences.js'
import { findBrokenOrders } from './orders.js'
import { findBrokenSequences } from './sequences.js'

/** These bound the work for one report. */
const changedMax = 10_000
const pairedMax = 8
const weighedMax = 50

const byWeight = (a: Break, b: Break): number => b.weight - a.weight

/** A place gets one finding, for the surest of its relations. */
export function findBrokenRelations(subject: RelationSource): readonly Finding[] {
  const evidence = evidenceOf(subject)
  const weighed = breaksOf(subject)
    .map((found, at) =>
      at < weighedMax ? { ...found, weight: found.weight + evidence(found) } : found,
    )
    .filter(({ weight }) => weight >= weights.likely)
    .sort(byWeight)
  return [...groupedBy(weighed, ({ node }) => node).values()]
    .flatMap((found) => found.slice(0, 1))
    .map(({ node, ruleId, weight, what, advice = 'Change both together.' }) =>
      findingAt(node, {
        ruleId,
        severity: weight >= weights.sure ? 'medium' : 'low',
        what,
        advice,
      }),
    )
}

const known = new WeakMap<Tree, readonly Break[]>()

/** Also returns the breaks that are too doubtful to report. The surest comes first. */
export function breaksOf(subject: RelationSource): readonly Break[] {
  const { tree, nodes } = differencesOf(subject)
  const earlier = known.get(tree)
  if (earlier !== undefined) return earlier
  const changed = nodes.filter(({ path }) => !isSystemPath(`${path}/`)).slice(0, changedMax)
  const terms = new Occurrences(tree, changed)
  const found = [
    ...findLoops(terms),
    ...findBrokenLinks(terms),
    ...findUnmatchedAdditions(terms),
    ...findClashes(terms),
    ...findBrokenMemberships(terms),
    ...findBrokenCopies(terms),
    ...findBrokenUses(terms, changed),
    ...findBrokenSequences(terms),
    ...findBrokenOrders(new Amounts(tree), changed),
  ]
    .filter(({ weight }) => weight > weights.none)
    .sort(byWeight)
    .map((each, at) =>
      at < pairedMax && /mismatch|relation/.test(each.ruleId)
        ? { ...each, weight: each.weight + weighPairing(terms, each) }
        : each,
    )
    .sort(byWeight)
  known.set(tree, found)
  return found
}
