/** Pure code that prepares a change for review before signing, shared by the terminal, the page and MCP. */
export { planBatch, whyNotRoutine, type Batch, type Skipped } from './batch.js'
export {
  contestedAmong,
  currentAmong,
  emergencyText,
  markDeployments,
  markReleases,
  overtakenWarning,
  overtakerName,
  proposalEvidenceIn,
  type DeployingChange,
  type Emergency,
  type MarkedDeployment,
  type MarkedReleases,
} from './deployment-marks.js'
export { groupSameEdits } from './same-edits.js'
export {
  groupLinked,
  groupWaiting,
  linkedPlace,
  linkedTitle,
  linkText,
  partTitle,
  whyStranded,
} from './linked-changes.js'
export { replacementOf, strandedComment, withdrawalComment } from './withdrawals.js'
export { mayGoBackText, newerVersionText, unorderedText } from './order-texts.js'
export { escapeJson, escapeLine, escapeLines, escapeSentence, revealingJson } from './escape.js'
export {
  writtenAt,
  contentLine,
  exactLine,
  fieldLines,
  retypedText,
  sealedReaders,
  valueIn,
  valueLines,
  isSameWritten,
  type WrittenContent,
} from './content.js'
export {
  compareContents,
  compareValues,
  wholeContent,
  type ContentDifference,
} from './compare-contents.js'
export { differenceLine, flagLine, type LineWrite } from './difference-line.js'
export type { DiffLine, DiffPart, LeftOut } from './compare-lines.js'
export {
  refuseUnread,
  unverifiedText,
  withoutProof,
  type ClaimedDiff,
  type ShownDiff,
} from './shown-diff.js'
export {
  contentMove,
  endorses,
  movedSince,
  questionOf,
  questions,
  type Move,
  type ShownChange,
} from './moved-since.js'
export { compareWithCurrent, openChange, type RequestedChange } from './open-change.js'
export { consequenceOf, earlyEndText, suspensionText, type Consequence } from './consequence.js'
export {
  clusterText,
  rulesText,
  signatoryText,
  type ShownSignatory,
  type Signatory,
} from './signature.js'
export {
  restoredBase,
  rollbackWrites,
  skipsEndedValues,
  type RollbackWrites,
} from './rollback-writes.js'
export {
  basisFacts,
  briefVerdictText,
  raisedRiskText,
  severityText,
  signedLabel,
  signedRating,
  unevaluatedTexts,
  verdictText,
} from './risk-texts.js'
export {
  adoptionText,
  isExplainedByUnits,
  nextStepTexts,
  isWorthShowing,
  livenessOf,
  stragglerStateText,
  waitsForText,
  type Liveness,
} from './adoption-texts.js'
export { buildText, differentBuildsLines, groupByBuild } from './builds.js'
export { readerName, selectFindings, weightOf } from './reader-verdict.js'
export {
  compareStates,
  evaluateCluster,
  isFullyHealthy,
  type ClusterVerdict,
} from './cluster-verdict.js'
export { isBackupOverdue, lastBackupText, mergeBackups } from './backup-verdict.js'
export { findShortage } from './disk-verdict.js'
export type { WarningKind } from './maintenance-verdict.js'
export { isProgressKnown, roleWord, silentAfterMs } from './node-texts.js'
export {
  measuredText,
  endedByText,
  isCleanRollback,
  recoveredText,
  recoveryTimeText,
  tookText,
  triggerText,
} from './incident-texts.js'
export { revokedKeyText } from './revoked-keys.js'
export { shownComments } from './shown-comments.js'
export { shownReport } from './shown-report.js'
export {
  clockTerms,
  conditionTerms,
  fieldTerms,
  originTerms,
  type Term,
  type TermContext,
} from './signed-terms.js'
export { plainText, renderPhrase, type Mark, type Phrase } from './phrase.js'
export { setOption } from './set-option.js'
export {
  cellName,
  cellsOf,
  explainTrouble,
  isUnwellCell,
  recentHours,
} from './trouble/explain-trouble.js'
export type {
  ChangeFacts,
  Circumstances,
  NamedCell,
  RecentEvent,
  Trouble,
  TroubleFacts,
  TroubleStep,
} from './trouble/types.js'
export {
  accountOfEmail,
  accountsOfLogin,
  hasEmail,
  hasLogin,
  loginKeyIn,
  ownersOfEmail,
  ownersOfLogin,
  unconfirmedVerdict,
  confirmedBy,
  confirmedVerdict,
  type LoginHolder,
  type LoginKey,
  type LoginVerdict,
  type Confirmed,
} from './login-verdict.js'
export { newNodeCheck, newRecipientCheck, nodeCode, recipientCode } from './short-codes.js'
export {
  quotedText,
  curedText,
  nextStagePhrase,
  rolloutPhrase,
  type RolloutProgress,
  selectionText,
  stageText,
  waivedStageText,
  waiverNeedsText,
  waiverText,
  wordText,
} from './rollout-texts.js'
export {
  describeRollback,
  levelStaysText,
  onlyAlarms,
  staysForSecretText,
  raisesLevel,
  isDependedOn,
  isRollbackFrozen,
  rollbackNeedsText,
  ungrantedPlanText,
} from './rollback-texts.js'
export {
  lacksApprovals,
  rejectersOf,
  meaningOf,
  possibleActions,
  type ChangeContext,
  type ChangeAction,
} from './possible-actions.js'
export { deploymentFacts, newKeyCheck } from './document-facts.js'
export { deliveredEdits, withDoubt, withEffects } from './delivery.js'
export { flagSentencesOf, planDiff, repeats, sentencesOf, type WrittenDiff } from './sentences.js'
export {
  approvedImages,
  approvedImagesText,
  foldedText,
  releaseContext,
  shownRelease,
  sourceCaveat,
  unverifiedReleaseText,
  type ReleaseContext,
  type ShownRelease,
} from './shown-releases.js'
export type { ShownField, ShownObject } from './release-objects.js'
export { sourceFacts, type SourceFact } from './source-links.js'
export { reviewLimits } from './limits.js'
export { numbersIn } from './numbers.js'
export { placeFindings, type PlacedFindings } from './place-findings.js'
export { awaitedChanges, obstacleText, waitsFor } from './obstacle-text.js'
export {
  checkAdvice,
  checkPhrase,
  checkSummaryText,
  isCheckObstacle,
  refuseUnrequired,
  resultPhrase,
  shownChecks,
  findingsOfChecks,
  type ShownCheck,
  type ShownResult,
} from './checks.js'
export {
  checksBesideTrials,
  findingsOfTrials,
  hasFailedTrial,
  shownTrials,
  type ShownTrial,
} from './trials.js'
export {
  foldTrials,
  speaksAgainst,
  summariesBesideTrials,
  trialAdvice,
  trialGist,
  trialSummaryText,
  trialsUnfoldedMax,
  trialWarning,
  type TrialRow,
} from './trial-texts.js'
export { plainReason } from './plain-reason.js'
export { plainWords } from './plain-words.js'
export { outlookText } from './outlook.js'
export { groupApprovals, needText, lackingText } from './approvals.js'
export { approvedText } from './approved-text.js'
export { whyNotCounted } from './why-not-counted.js'
export {
  compareRevisions,
  differenceText,
  earlierDecision,
  hasFields,
  isSameContent,
  isSpelledOut,
  pathText,
  type RevisionDifference,
  type TermDifference,
  type WriteDifference,
} from './compare-revisions.js'
export {
  commentLine,
  isClosedAsTwin,
  objectionIn,
  reasonLine,
  revocationIn,
  withReason,
  setsPath,
  verifiedComment,
  type Objection,
} from './objections.js'
export {
  changeStates,
  isDescribed,
  isRolledBack,
  isShownAsDiff,
  nextEventPhrase,
  shownCounts,
  shownState,
} from './change-state.js'
export {
  arrivalTexts,
  endText,
  keptText,
  standingStateText,
  isStandingValid,
  standingWarning,
  unusableText,
  switchBackText,
  switchWarning,
} from './standing-state.js'
export { relatedLines, type RelatedLine } from './related-texts.js'
export { findSourceFailure, stoodSentences } from './source-texts.js'
export { whyRulesApply } from './why-rules-apply.js'
export { currentFiles, type CurrentFile } from './files/current-files.js'
export { foldFile, type FileRow, type Fold } from './files/fold-file.js'
export { splitIntoFiles, summarizeFile, type ShownFile } from './files/shown-files.js'
export { editNeighbours, withSurroundings, type Neighbour } from './shown-diff.js'
export {
  checkFindingsMax,
  checkLabel,
  findingLevels,
  isOfCheck,
  readFindings,
  writeFinding,
  type CheckFinding,
  type FindingPlace,
  type ReportedFinding,
} from './check-findings.js'
export {
  blockedUndoAdvice,
  ratifyAdvice,
  rolloutAdvice,
  rolloutCommand,
  steeringAdvice,
  undoAdvice,
} from './next-commands.js'
export { ongoingIncidentsIn } from './ongoing-incidents.js'
export { findingsOfMarks, overwriteMarks, writerName } from './overwrite-marks.js'
export { timelyResult, timingText } from './timing.js'
export {
  comparisonText,
  environmentText,
  healthReasonText,
  needsAttention,
  serviceHealthText,
  serviceHealthTones,
  serviceRolloutText,
  unitStateText,
  unitStateTones,
  type ServiceTone,
} from './service-texts.js'
export { runningByTarget, unitArtifactText, type RunningAtTarget } from './running-artifacts.js'
export { cellFacts, unitValuesPhrase, type CellFact } from './service-facts.js'
export {
  diffRollbackPlan,
  nextRevisionOf,
  openCheckResult,
  openComment,
  openEvidence,
  openReport,
  openRevision,
  openRisk,
  type OpenedCheckResult,
  type OpenedRisk,
} from './open-messages.js'
export { claimOf, groupMembers } from './shown-diff.js'
export {
  decodeOrThrow,
  diffOps,
  mismatch,
  openParts,
  type CurrentEntries,
  type OpenedRevision,
} from './signed-content.js'
export { shownSimulations } from './simulation-texts.js'
export { forecastTexts } from './forecast-texts.js'
export {
  requestFindingText,
  requestGroupNames,
  requestRows,
  requestTones,
} from './request-texts.js'
export { canLoseText, spareVoters } from './protection-verdict.js'
export { missingApprovals } from './plain-words.js'
export type { Fact, TimeText } from './phrase.js'
