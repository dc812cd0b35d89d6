import {
  findApprovalGaps,
  findConflicts,
  findDeprecatedNames,
  findImpact,
  findPlanRisks,
  findSealed,
  findWeakenings,
  previewRollback,
  checkExtent,
  recallEarlierChanges,
  type Analyses,
  type KnownSecret,
} from '../../risk/index.js'
import { assessChange } from '../../risk/models/index.js'
import {
  checkValues,
  gatherBasis,
  findQuantityFaults,
  findSecurityFaults,
  findStructuralFaults,
  withoutRepeats,
} from '../../risk/rules.js'

/** Lists the checks (docs/risk.md). `secrets` are the scanner's findings in the values that the change writes. */
export const analysesWith = (secrets: readonly KnownSecret[]): Analyses => ({
  find: [
    checkExtent,
    findApprovalGaps,
    findDeprecatedNames,
    findPlanRisks,
    findSealed,
    findStructuralFaults,
    findWeakenings,
    recallEarlierChanges,
    (subject) =>
      withoutRepeats(
        [...checkValues(subject), ...findSecurityFaults(subject, secrets)],
        findQuantityFaults(subject),
      ),
    (subject) => findConflicts(subject),
    (subject) => findImpact(subject),
    (subject) => previewRollback(subject).findings,
  ],
  predict: assessChange,
  explain: gatherBasis,
})
