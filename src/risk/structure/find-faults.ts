/** The rules about collections, records, texts and targets (docs/risk.md). */
import { differencesOf, type Compared } from '../changes/compare.js'
import type { Differences, Place } from '../changes/differences.js'
import type { Finding } from '../subject.js'
import { findResizedCollections } from './collection-sizes.js'
import { findDamagedTexts } from './damaged-texts.js'
import { findDuplicates } from './duplicates.js'
import { findIrreversibleSteps } from './irreversible.js'
import { findOddRecords } from './record-shapes.js'
import { findBrokenReferences } from './references.js'
import { findRemovedSettings } from './removed-settings.js'
import { findShadowedRules } from './rule-order.js'
import { findBroaderSelections } from './selections.js'
import { findBrokenSequences } from './sequences.js'
import { findWrongTargets } from './targets.js'
import { findUnfilledValues } from './unfilled-values.js'

export function findStructuralFaults(subject: Compared): readonly Finding[] {
  const differences = withoutDocuments(differencesOf(subject))
  return [
    ...findDamagedTexts(differences),
    ...findShadowedRules(differences),
    ...findBrokenSequences(differences),
    ...findBroaderSelections(differences),
    ...findResizedCollections(differences),
    ...findDuplicates(differences),
    ...findUnfilledValues(differences, subject.edits),
    ...findRemovedSettings(differences),
    ...findOddRecords(differences),
    ...findWrongTargets(differences),
    ...findBrokenReferences(differences),
    ...findIrreversibleSteps(differences),
  ]
}

/** Documents under /sys/ have rules of their own. */
function withoutDocuments({ leaves, lists, records, texts, types }: Differences): Differences {
  const isValue = ({ path }: Place): boolean => !`${path}/`.startsWith('/sys/')
  return {
    leaves: leaves.filter(isValue),
    lists: lists.filter(isValue),
    records: records.filter(isValue),
    texts: texts.filter(isValue),
    types: types.filter(isValue),
  }
}
