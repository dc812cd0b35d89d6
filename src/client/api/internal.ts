/** What our own tools use of the client. A name in index.ts would be an export of the package for good. */
export type { ClusterReads, ListedChange } from './cluster-reads.js'
export { entriesAt, requireLevel } from './current-entries.js'
export { manyEntriesAt } from './many-entries.js'
export {
  readAhead,
  withDelivery,
  type DeliverySource,
  type EntrySource,
  type ReadAhead,
} from './delivery.js'
export type { ProposalAuthor } from './proposals/compose.js'
export { withoutOrdinaryTerms } from './proposals/emergency-terms.js'
export { leavesAsItIs, requestOfExtension } from './proposals/extension.js'
export {
  ordinaryInstead,
  ordinaryInsteadText,
  requestOfUndoneRollback,
} from './proposals/inverse.js'
export {
  findLeftOut,
  leftOutTexts,
  warnOfLeftOut,
  type LeftOutWrite,
} from './proposals/left-out.js'
export { withUsersKept } from './proposals/kept-users.js'
export { refuseMalformedFlags } from './proposals/malformed-flags.js'
export { among, isReordered, mergeOrder } from './proposals/merge-order.js'
export { refusalOfSecrets } from './proposals/plain-secrets.js'
export { hasNoService } from './proposals/skipped-stages.js'
export { readPolicies } from './proposals/policies.js'
export {
  previousOf,
  previousVersions,
  type PreviousVersion,
} from './proposals/previous-versions.js'
export { warnOfOtherVersions } from './proposals/other-versions.js'
export { Reasons } from './proposals/reasons.js'
export { rebaseLayouts } from './proposals/rebase-layouts.js'
export { earlierTierOf, signedReason, withDeletions } from './proposals/request.js'
export {
  findSecretTexts,
  secretTextsFailure,
  secretTextsMessage,
  type WrittenTexts,
} from './proposals/secret-texts.js'
export {
  findUses,
  readStandingApprovals,
  requestOfUse,
  type NamedStanding,
} from './proposals/standing.js'
export { readFlagAt, readStoredFlag, type FlagSource } from './proposals/stored-flag.js'
export { readTrouble, type TroubleQuery, type TroubleSource } from './read-trouble.js'
export { recipientsIn, resealValue, sealWithKey } from './secrets/sealing.js'
export { isPrivateCluster } from './read-token.js'
