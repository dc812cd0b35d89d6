/** The approval model: pure functions over signed bodies and the documents under `/sys/`. */
export { partIds, partOf } from './change-parts.js'
export { firstOf, linkedId, linkMark, markIn } from './linked-change.js'
export type * from './types.js'
export type * from './report-types.js'
export type * from './documents/types.js'
export {
  autopilotPath,
  type Autopilot,
  type IsolatedNode,
  type LearnedAction,
} from './documents/autopilot.js'
export type { FederatedCluster } from './documents/federation.js'
export type { Freeze } from './documents/freeze.js'
export { findWidenings, passedRestrictionsOf, registerAfter } from './access.js'
export { isOpen, openStates } from './change-state.js'
export { changeLimits, commandBytesMaxFor, type ChangeLimits } from './bodies/sizes.js'
export { limits } from './limits.js'

// Signed bodies.
export { deploymentsPrefix, digestSegmentStart, isDeploymentPath } from './deployment-path.js'
export { isAccount } from './forms/account.js'
export { isTicket, ticketFormText } from './forms/ticket.js'
export { decodeBody, type SignedBody } from './bodies/decode-body.js'
export { validateCheckReport } from './bodies/check.js'
export { decodeReadToken, decodeReport, decodeSamples } from './bodies/unlogged.js'
export { decodePlainReport, reasonOf, textBytesOf } from './bodies/report.js'
export {
  artifactOf,
  attemptHealths,
  detailNames,
  durationBoundsMs,
  unwrittenEnd,
} from './bodies/report-details.js'
export { fitReadMode, isReadMode, parseReadMode, placesOf } from './bodies/read-mode.js'
export {
  clockPath,
  featureLevelMax,
  featureLevelPath,
  predates,
  features,
  hasFeature,
  requireKnownLevel,
  type OldFeature,
} from './bodies/features.js'
export {
  decodeDocument,
  decodeDocuments,
  kindOfPath,
  isServiceOfPerson,
  kindWritten,
  pathOf,
  locateDocument,
  type GovernedDocument,
} from './documents/registry.js'
export { isWeakening, overlay } from './documents/transition.js'

// Governed documents.
export { decodePolicy } from './documents/policy.js'
export { service } from './documents/service.js'
export {
  couriersGroup,
  federationPath,
  findLackedSecrets,
  followedSince,
  pathHere,
} from './documents/federation.js'
export { schemaDocument, findSchemaFaults } from './schemas/check-schema.js'
export type { StoredFile } from './schemas/file-tree.js'
export { validateAgainst, type SchemaFault, type SchemaReport } from './schemas/check-value.js'
export { isPlaceholder } from './placeholders.js'
export { readBareText } from './schemas/bare-text.js'
export { defaultsKeyword, defaultsOf, withDefaults } from './schemas/chart-defaults.js'
export { validateFile } from './schemas/check-file.js'
export { describesMapping, fileGlobsOf, foldersAround } from './schemas/file-schema.js'
export { findMissingNeighbours } from './schemas/outline.js'
export { schemasOver, workOfEntry } from './schemas/check-entry.js'
export { isAddress } from './documents/node.js'
export {
  governedBy,
  wrapTables,
  isActiveHuman,
  isMember,
  membersOf,
  findAccountOwners,
  possibleApprovers,
  type Governed,
  type NamedPolicy,
} from './governed.js'

// Rules.
export {
  boundBy,
  effectiveRules,
  isFrozenBy,
  matchPolicy,
  rulesDigest,
  rulesText,
  rulesThatBind,
  ruleMatches,
} from './rules/effective.js'
export { Effect, findMembers, findMembersAt, type Inside } from './rules/effect.js'
export { layoutRefusal, ruleAroundLayout } from './rules/layouts.js'
export {
  isVetoed,
  evaluateQuorum,
  linesAt,
  matchRules,
  isGlobal,
  linesOfApprovals,
  ratifyingRules,
  ratifyWithinMs,
  requiredGroups,
  listRequiredApprovals,
  type Quorum,
} from './rules/quorum.js'
export { nextOpening, windowEnd } from './rules/windows.js'
export { offsetAt, zoneText } from './forms/zone.js'
export type { Zone } from './documents/types.js'
export { ticketRefusal } from './rules/tickets.js'
export { canSignChecks, requiredChecks } from './rules/checks.js'
export { isTrialOf, pathsToTry, reachOf } from './rules/trials.js'
export {
  asksForStages,
  isPlanAllowed,
  isRolledOut,
  requiredPlan,
  stagingRules,
} from './rules/required-plan.js'
export type { HealthRecord } from './health-record.js'
export { isExcepted } from './documents/promote.js'
export {
  promotionsFrom,
  requiredPromotions,
  type Promotion,
  type SourceTerms,
} from './rules/promotion.js'
export { checkAuthorByRules } from './rules/author.js'

// The wording of stages, which refusals record.
export { planText } from './plan-text.js'

// Values that only named services can read.
export {
  isRecipient,
  recipientMark,
  placeStanza,
  readAgeHeader,
  listedInHeader,
  listServices,
  mayBeSummary,
  readSealedFor,
  servicesStanza,
  sealedPlace,
  writeSealedFor,
} from './sealing.js'
export { binaryMark, isBinary, isSealedBinary } from './sealed-binary.js'
export { isSealedJson, jsonMark } from './sealed-json.js'

// Staged rollouts.
export {
  deliveredAt,
  makeDeliveryCheck,
  rolloutPosition,
  seedOf,
  type Delivery,
} from './delivery.js'
export { replicaReportsTrigger } from './stages.js'

// Paths, globs, ids and durations.
export {
  globCovers,
  globMatches,
  globsOverlap,
  isAtOrBelow,
  isPath,
  isSystemPath,
  parsedGlobs,
  parseGlob,
  type ParsedGlob,
} from './forms/path.js'
export { pathAdvice } from './forms/path-advice.js'
export { isId } from './forms/shape.js'
export { durationMs, durationText, later, parseDuration } from './forms/duration.js'
export { lengthInWords } from './forms/length-in-words.js'
export { parseMetricSelector, type MetricSelector } from './documents/signal.js'

// Genesis and the state after a change.
export { changesRedactedBy, isChangePath, isRedaction, pathOfChange } from './redaction.js'
export { isPartOf } from './readership.js'
export { groupsClaimOf, isSameProvider, loginReaders } from './documents/login-readers.js'
export { privacy } from './documents/readers.js'
export { foundingLevelOf, ownerOfNode, understatedLevel } from './founding-level.js'
export { computeClusterId, decodeGenesis, genesisDocuments } from './genesis.js'
export { mayBindTogether } from './rules/inspection.js'
export { checkRulesSatisfiable } from './rules/satisfiable.js'

// Deadlines, windows, and whether a decision counts.
export {
  appliedByDefault,
  combineReports,
  abortOnlyPlan,
  decideGrantTerms,
  isAbortOnly,
  keepsOldSecret,
  type GrantRule,
  type ReportTerms,
} from './rules/terms.js'
export { asksForDeviceBound, isKeyAdmitted } from './rules/approvals.js'

// A restored cluster.
export {
  epochStartIndex,
  decodeRecovery,
  epochPath,
  checkRecovery,
  checkRecoveryByGenesis,
  logOriginName,
  readOldCluster,
  restoreId,
  restoreProofId,
  restoreName,
  restoreNameForm,
  isRestoreName,
  isDrill,
  isDrillName,
  isOfDrill,
  stateOldCluster,
  type RecoveryCheck,
  type OldCluster,
  type RecoverBody,
} from './recovery.js'
export { auditFromPath, noiseAcknowledgedPath } from './documents/cluster-settings.js'
export { isPlanSummary, planActions, type PlanAction, type PlanSummary } from './plan-summary.js'
export {
  isRestrictedBy,
  overlapsSome,
  restrictionsAgainst,
  documentsAgainst,
  type ReadRules,
  everyMember,
  isPrivacy,
  type Restriction,
} from './read-rights.js'
export {
  defaultPrefixesIn,
  ownsPlace,
  readsOfDefaultPrefixes,
  sharesPlace,
  serviceRecordOf,
  serviceRecordsOf,
  type ServiceRecord,
} from './service-record.js'
export {
  differInOneName,
  isFolderGlob,
  isTrialKey,
  isReadByService,
  isWithin,
  reportersGroup,
  serviceScopeOf,
  trialName,
} from './service-scope.js'
export {
  folderOfLayout,
  isLayoutPath,
  isPositionPath,
  layoutPathOf,
  positionsPrefixOf,
} from './layout-path.js'
export { listOfPart, partsName, pathOfPart } from './part-path.js'
export {
  emptyLayout,
  inOrder,
  namesOfPlace,
  layoutValue,
  parseLayout,
  saysNothing,
  placeIn,
  type Layout,
  type Quote,
} from './layouts/layout.js'
export {
  boundMark,
  isAmbiguousName,
  layoutPathsOver,
  LayoutPlace,
  looksLikeOtherType,
  looksWhole,
  placeOf,
  stepsTo,
  type Layouts,
  type NameStep,
} from './layouts/place.js'
export {
  compareRanks,
  isPositionMark,
  marksOfPosition,
  parsePosition,
  positionedNames,
  type Position,
  type Rank,
} from './layouts/positions.js'
export { nameOfSegment, pathOfName, segmentsOfName } from './layouts/names.js'
export { votersOf } from './documents/node.js'
export { flattenPath } from './forms/flat-name.js'
export { pathsAlong, pathsNamedBy, Readership } from './readership.js'
export { replacedAt, replacedBy, replacesPath } from './replaced-change.js'
export { removedBy, whoLosesRights } from './rules/lost-rights.js'
export { standingWrittenBy } from './documents/standing.js'
export type { AllowedValues, ArtifactForm, FlagSteps, StandingApproval } from './documents/types.js'
export { isStepOn, shareRuleOf, withShare } from './rules/flag-steps.js'
export {
  allowsValue,
  checkCovered,
  coversOps,
  mayUse,
  minimumForStanding,
  pathsOfStanding,
  quorumOfForm,
  sharesPath,
  spelledValues,
  stepsFor,
  stepsIn,
} from './rules/standing.js'
export { isStandingPath, standingPathOf, standingPrefix } from './standing-path.js'
export { usualPromotionOf } from './usual-promotion.js'
export { asDocument, documentIn, documentPutBy, documentsIn } from './documents/stored.js'
