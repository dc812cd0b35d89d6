/** Reads and composes changes with verified diffs, for the command line and the MCP server. */
export {
  earlierTierOf,
  findSecretTexts,
  hasNoService,
  leftOutTexts,
  ordinaryInstead,
  ordinaryInsteadText,
  previousOf,
  readPolicies,
  readStandingApprovals,
  readTrouble,
  Reasons,
  rebaseLayouts,
  recipientsIn,
  refusalOfSecrets,
  refuseMalformedFlags,
  requestOfExtension,
  resealValue,
  secretTextsFailure,
  secretTextsMessage,
  signedReason,
  type ClusterReads,
  type LeftOutWrite,
  type NamedStanding,
  type PreviousVersion,
  type TroubleQuery,
  type TroubleSource,
  type WrittenTexts,
} from '../api/internal.js'
export {
  mergeRequests,
  type Author,
  type ChangeRequest,
  type RequestedDeployment,
  type TypedWord,
} from './change-request.js'
export { adoptionIfKnown } from './adoption-if-known.js'
export { awaitTrials } from './await-trials.js'
export { standingIfKnown } from './standing-if-known.js'
export { prepareComment } from './prepare-comment.js'
export { composeChange, wholeReason, type ComposedChange } from './compose-change.js'
export { isDrillFolder, refuseProductionChange } from './drill.js'
export { compareEnvironments, environmentsOf } from './environments.js'
export { findFlagWord, listedValueOf, readFlagFor, withFlagWords } from './flag-words.js'
export { findPromotable, findPromotionTargets, type PromotionCandidate } from './promotable.js'
export {
  checkPromotion,
  findOmissions,
  isTakenByName,
  keptTexts,
  planPromotion,
  withPromotion,
  type PromotionChoice,
  type PromotionPlan,
  type WhyKept,
} from './promotion.js'
export {
  type RedactedCopies,
  checkRedactable,
  copyText,
  searchCopies,
  findKept,
  findStoppedBackups,
  isPathOfRedaction,
  remainsText,
  requestOfRedaction,
} from './redaction.js'
export { relatedIfKnown } from './related-if-known.js'
export { requestOfUndoing, stagesAgainText } from './undo-rollback.js'
export { askPreview, previewMessage, refuseUnchanged, refuseUntimely, tierIn } from './preview.js'
export {
  changesAtOnce,
  findChangeId,
  findChangeIds,
  readChange,
  withPrefetched,
  type OpenChange,
} from './read-change.js'
export { readTimeline, timeOfWrite, type HistoryRequest } from './read-timeline.js'
export { readReplicas, type ReplicasOfChange } from './read-replicas.js'
export {
  deliveredDiff,
  verifiedDiff,
  verifiedSheet,
  type ClusterAccess,
  type Reviewed,
} from './verified-diff.js'
export { WhatIf, type AffectedChange } from './what-if.js'
export {
  mayQuote,
  readReadership,
  type Redaction,
  readRedactions,
  readRestrictions,
} from './restrictions.js'
export { isReplaceable } from './replacement.js'
export { readByMajority } from './majority-read.js'
export { composeRoutine, isChoice } from './compose-routine.js'
export {
  readTemporaryValues,
  temporaryChangeText,
  type TemporaryValue,
} from './temporary-values.js'
export { copyAsEmergency, isMidRollout, mayRepeatValues, titleOfHurry } from './emergency-copy.js'
export { exactOps, withLocalSecrets } from './imported.js'
export { quotableReason } from './promoted-reasons.js'
export { lookUpDerivedId } from './derived-id.js'
export type { AuthorAccess, Warn } from './author-access.js'
export { explainUnsatisfiable, type Requesters } from './requesters.js'
export { onBaseOf } from './on-base.js'
export { previewingAuthor } from './previewing-author.js'
export { withdrawOwn } from './withdraw-own.js'
export { sealStatusOf, type SealedValue, type SealStatus } from './recipients/seal-status.js'
export { inBatches } from './batches.js'
export { readService, readServiceRecords } from './recipients/read-service.js'
export { readRecipients, whatMakesRoom, type Recipients } from './recipients/recipients.js'
export { planReseal, readTargets, refuseUnverified } from './recipients/plan-reseal.js'
export { loadLoginCheck, withLoginVerdict } from './login-review.js'
export {
  defaultDays,
  defaultPerDay,
  readChoosers,
  readTerms,
  titleOfTerms,
  type TermOptions,
} from './standing/terms.js'
export { isDuration, jsonOrString, parseLasts, readTyped } from './typed-input.js'
export { plainHistoryWarnings, replacesSecret } from './rotation.js'
export {
  flagsWrittenBy,
  planSwitches,
  switchNameOf,
  usualPercents,
  type PlannedSwitch,
} from './standing/flag-switches.js'
