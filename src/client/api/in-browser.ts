/** The part of the client that the web page uses to compose what a person signs. Nothing here uses the network. */
export {
  composeAck,
  composeAction,
  composeComment,
  composeDecision,
  composeStage,
  type Composed,
  type ProposedOp,
} from './messages.js'
export { readTrouble, type TroubleSource } from './read-trouble.js'
export { createWriteCheck } from './check-writes.js'
export { readAhead, withDelivery, type DeliverySource } from './delivery.js'
export { verifyOldValues, type ClaimedWrite } from './old-values.js'
export { composeProposal, type Proposal } from './proposals/compose.js'
export { earlierObjections, type ObjectionSource } from './proposals/earlier-objections.js'
export { warnOfLeftOut } from './proposals/left-out.js'
export { warnOfOtherVersions } from './proposals/other-versions.js'
export { readPolicies } from './proposals/policies.js'
export { previousVersions, type VersionSource } from './proposals/previous-versions.js'
export {
  ordinaryInstead,
  ordinaryInsteadText,
  requestOfInverse,
  requestOfUndoneRollback,
} from './proposals/inverse.js'
export {
  earlierTierOf,
  requestOf,
  titleOf,
  titleOfEdits,
  type ProposalRequest,
} from './proposals/request.js'
export { findSecretTexts, secretTextsMessage, type WrittenTexts } from './proposals/secret-texts.js'
export { composeReadClaim, lifeMs as readTokenLifeMs } from './read-token.js'
export {
  fitsKeyReference,
  recipientsOf,
  sealJson,
  sealValue,
  verifiedDocuments,
} from './secrets/sealing.js'
export {
  chooseRecipients,
  recordsAmong,
  verifyRecipients,
  type RecipientChoice,
} from './secrets/secret-recipients.js'
export { clocksDifferMs, notAfterBy } from './signing-time.js'
export {
  diffRollbackPlan,
  nextRevisionOf,
  openComment,
  openRevision,
  type OpenedRevision,
} from '../../domain/changes/index.js'
export { readCurrent } from './current-entries.js'
export { Reasons } from './proposals/reasons.js'
export { rebaseLayouts } from './proposals/rebase-layouts.js'
export {
  findUses,
  readStandingApprovals,
  requestOfUse,
  type NamedStanding,
} from './proposals/standing.js'
export { requestOfExtension } from './proposals/extension.js'
export { readFlagAt, readStoredFlag } from './proposals/stored-flag.js'
export { readTypedJson } from './typed-json.js'
