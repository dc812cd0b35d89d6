/** Explains the documents under `/sys/`, and finds the edits that weaken them. Nothing here is replicated. */
export { describeDocuments, type DocumentEdit } from './describe.js'
export { describeWidenings } from './people/access.js'
export { keyKindText } from './people/identities.js'
export {
  findApprovalGaps,
  type ApprovalGap,
  type WaitingApprover,
} from './policies/approval-gaps.js'
export { describeLostPowers, describeNarrowedRollbacks } from './policies/lost-powers.js'
export { schemaFaults } from './policies/policy-schema.js'
export { describeLogin } from './restrictions.js'
export { warnOfIdleParts } from './schemas/idle-schema.js'
export { shorterForms } from './schemas/shorten-schema.js'
export { uncheckedIn, type UncheckedKeyword } from './schemas/unchecked-keywords.js'
export {
  actionsText,
  allowedText,
  choosersText,
  powerText,
  standingText,
  stepsTexts,
} from './standing.js'
export { isTrueCopyText, trueCopyText } from './true-copy.js'
