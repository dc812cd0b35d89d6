import {
  findApprovalGaps,
  findConflicts,
  findDeprecatedNames,
  findImpact,
  findPlanRisks,
  findSealed,
  findUnread,
  findWeakenings,
  findOneWayPaths,
  checkExtent,
  recallEarlierChanges,
  type Analyses,
  type Finding,
  type KnownSecret,
  type Subject,
} from '../../../domain/risk/index.js'
import { assessChange } from '../../../domain/risk/models/index.js'
import {
  checkValues,
  gatherBasis,
  findBrokenRelations,
  findQuantityFaults,
  findReleaseFaults,
  findSecurityFaults,
  findStructuralFaults,
  withoutImageApprovals,
  withoutMoves,
  withoutRepeats,
  withReleaseFaults,
  withReleasesAsSettings,
} from '../../../domain/risk/rules.js'

/** Lists the checks (docs/reference/findings.md). `secrets` are the scanner's findings in the values that the change writes. */
export const analysesWith = (secrets: readonly KnownSecret[]): Analyses => ({
  find: [
    (subject) => checkExtent(withoutMoves(withoutImageApprovals(subject))),
    findApprovalGaps,
    findDeprecatedNames,
    findPlanRisks,
    findSealed,
    findUnread,
    findWeakenings,
    (subject) => recallEarlierChanges(withoutImageApprovals(subject)),
    (subject) =>
      withReleaseFaults(
        compareValues(withoutMoves(withoutImageApprovals(subject)), secrets),
        findReleaseFaults(subject),
      ),
    (subject) => findConflicts(subject),
    (subject) => findImpact(subject),
    findOneWayPaths,
  ],
  predict: assessChange,
  explain: (subject, plan) =>
    gatherBasis(withReleasesAsSettings(subject), plan && withReleasesAsSettings(plan)),
})

function compareValues(subject: Subject, secrets: readonly KnownSecret[]): readonly Finding[] {
  const single = [...checkValues(subject), ...findSecurityFaults(subject, secrets)]
  const related = withoutRepeats(single, findBrokenRelations(subject))
  return [...findStructuralFaults(subject), ...withoutRepeats(related, findQuantityFaults(subject))]
}
