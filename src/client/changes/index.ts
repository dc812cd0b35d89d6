/** Reads and composes changes with verified diffs, for the command line and the MCP server. */
export { previousOf } from '../proposals/previous-versions.js'
export {
  mergeRequests,
  type Author,
  type ChangeRequest,
  type Deployment,
} from './change-request.js'
export { readPolicies } from '../proposals/policies.js'
export { earlierTierOf } from '../proposals/request.js'
export { adoptionIfKnown } from './adoption-if-known.js'
export { awaitTrials } from './await-trials.js'
export { standingIfKnown } from './standing-if-known.js'
export { prepareComment } from './prepare-comment.js'
export { composeChange, type ComposedChange } from './compose-change.js'
export { isDrillFolder, refuseProductionChange } from './drill.js'
export { compareEnvironments, environmentsOf } from './environments.js'
export { findPromotable, type Candidate, type Promotable } from './promotable.js'
export { needPreview, previewMessage, refuseUnchanged, refuseUntimely, tierIn } from './preview.js'
export { findChangeId, findChangeIds, readChange, type OpenChange } from './read-change.js'
export { readTimeline, timeOfWrite, type HistoryRequest } from './read-timeline.js'
export { readTrouble, type TroubleQuery, type TroubleSource } from '../read-trouble.js'
export { readUnits, type UnitsOfChange } from './read-units.js'
export {
  deliveredDiff,
  verifiedDiff,
  verifiedSheet,
  type ClusterAccess,
  type Reviewed,
} from './verified-diff.js'
export type { PreviousVersion } from '../proposals/previous-versions.js'
export { signedReason } from '../proposals/request.js'
export { refusalOfSecrets } from '../proposals/plain-secrets.js'
export { recipientsIn, resealValue } from '../sealing.js'
export { claimOf } from '../shown-diff.js'
export { WhatIf } from './what-if.js'
export { Reasons } from '../proposals/reasons.js'
export { mayQuote, readReadership, readRestrictions } from '../restrictions.js'
export { quoteSources } from './promoted-reasons.js'
export { isReplaceable } from './replacement.js'
export {
  ordinaryInstead,
  ordinaryInsteadText,
  requestOfUndoneRollback,
} from '../proposals/inverse.js'
export { readByMajority } from './majority-read.js'
export { rebaseLayouts } from '../proposals/rebase-layouts.js'
export {
  findUses,
  readStandingApprovals,
  requestOfUse,
  type NamedStanding,
} from '../proposals/standing.js'
export { requestOfExtension } from '../proposals/extension.js'
export { composeRoutine, isChoice } from './compose-routine.js'
export {
  readTemporaryValues,
  temporaryChangeText,
  type TemporaryValue,
} from './temporary-values.js'
export { copyAsEmergency } from './emergency-copy.js'
export {
  findLeftOut,
  leftOutTexts,
  promotedIn,
  promotionLink,
  type LeftOut,
} from '../proposals/left-out.js'
