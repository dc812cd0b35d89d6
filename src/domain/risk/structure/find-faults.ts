/** The rules about collections, records, texts and targets (docs/reference/findings.md). */
import { differencesOf } from '../changes/compare.js'
import type { Differences, DifferencePlace } from '../changes/differences.js'
import type { ComparedTree } from '../changes/tree.js'
import type { Finding } from '../subject.js'
import { findResizedCollections } from './collection-sizes.js'
import { findDamagedTexts } from './damaged-texts.js'
import { findDuplicates } from './duplicates.js'
import { findIrreversibleSteps } from './irreversible.js'
import { findOddRecords } from './record-shapes.js'
import { findRemovedSettings } from './removed-settings.js'
import { findShadowedRules } from './rule-order.js'
import { findBroaderSelections } from './selections.js'
import { findWrongTargets } from './targets.js'
import { findUnfilledValues } from './unfilled-values.js'

export function findStructuralFaults(subject: ComparedTree): readonly Finding[] {
  const all = withoutDocuments(differencesOf(subject))
  const differences = { ...all, leaves: all.leaves.slice(0, leavesMax) }
  return [
    ...unread(all),
    ...findDamagedTexts(differences),
    ...findShadowedRules(differences),
    ...findBroaderSelections(differences),
    ...findResizedCollections(differences),
    ...findDuplicates(differences),
    ...findUnfilledValues(differences, subject.edits),
    ...findRemovedSettings(differences),
    ...findOddRecords(differences, subject.configuration),
    ...findWrongTargets(differences),
    ...findIrreversibleSteps(differences),
  ]
}

/** The rules read this many single values of a change, and every collection. */
const leavesMax = 5000

/** Each limit is a finding, so that a proposer cannot lower the tier by padding a change. */
function unread({ leaves, texts }: Differences): readonly Finding[] {
  const advice = 'Split it, or let a required check validate it.'
  const finding = { ruleId: 'extent.many-values', severity: 'medium', advice } as const
  const unopened = texts
    .filter(({ isTooLong, before, after }) => isTooLong && before && after)
    .map(({ path }) => ({ ...finding, path, message: 'It changes more YAML than is compared.' }))
  if (leaves.length <= leavesMax) return unopened
  const message = `It changes ${leaves.length} single values. Some rules read only the first ${leavesMax}.`
  return [...unopened, { ...finding, message }]
}

/** Documents under /sys/ have rules of their own. */
function withoutDocuments({ leaves, lists, records, texts, types }: Differences): Differences {
  const isValue = ({ path }: DifferencePlace): boolean => !`${path}/`.startsWith('/sys/')
  return {
    leaves: leaves.filter(isValue),
    lists: lists.filter(isValue),
    records: records.filter(isValue),
    texts: texts.filter(isValue),
    types: types.filter(isValue),
  }
}
