/** Decides from the replicas' reports when a stage passes or fails, and which replica restarts next. */
export type * from './types.js'
export type * from './requests/types.js'
export { usualRequestsMin } from './requests/change-requests.js'
export {
  blamedRequestsText,
  errorShareText,
  requestCountsText,
  requestSummaryText,
} from './requests/explain.js'
export { forecastErrorRate, msUntilNoticed } from './requests/forecast.js'
export { HarmTests } from './requests/harm-tests.js'
export { intervalMs, ReplicaTraffic, warmUpMs } from './requests/replica-traffic.js'
export { trafficOf, type Traffic } from './requests/traffic.js'
export { forecastFor, type PlannedChange } from './requests/watchers.js'
export { evidenceMax, SequentialTest } from './requests/sequential-test.js'
export { adoptionOf, firstOf } from './adoption.js'
export { hasUnheardPlaces } from './places.js'
export { lastStepOf, Reach } from './reach.js'
export { selectionOf } from './selection.js'
export type { StandsIn } from './entries.js'
export {
  countingReporters,
  distinctReporters,
  membersOf,
  type ReporterDocuments,
} from './reporters.js'
export { silenceMsOf, ReplicaRegistry, type RegistryOptions, type Taken } from './registry.js'
export { relayCycleMs, reportClockSkewMsMax, replicaForgottenAfterMs } from './limits.js'
export { countsAgainst, type History } from './blame.js'
export { recoveryOf, settled, survivorsOf } from './recovery.js'
export type { MetricProblem } from './stage-wait.js'
export { explainArrival } from './arrival.js'
export { TurnTimes } from './turn-times.js'
export { findStageWarnings } from './stage-warnings.js'
export {
  isUnwell,
  progressOfReplicas,
  stragglerOf,
  type ReplicaProgress,
} from './replica-progress.js'
export {
  allOf,
  countsOf,
  failureOf,
  filterEach,
  runningSince,
  isEvidence,
  lackOf,
  lacksReplica,
  reportersOf,
  type Criteria,
  type StageFailure,
  type Reporters,
} from './stage-evidence.js'
export { firstHarmOf, isFailing } from './accidents.js'
export { explainVerdict, rollbackObstacleText } from './verdict/explain.js'
export type { ComparisonSymptom } from './verdict/comparison.js'
export type { SurveySight } from './verdict/survey.js'
export type { Ruling } from './verdict/ruling.js'
export { Verdicts } from './verdict/verdicts.js'
export { namesForServices, namesInNeed } from './coverage.js'
export { curedAfterMs, isCure, isCured } from './cure.js'
export { findOutsideCauses, isHeldByCallers } from './outside-causes.js'
export { isOutweighed, type WeightRegister } from './weight.js'
export {
  announcedMs,
  queueKeyOf,
  queueOf,
  turnAt,
  type Queue,
  type QueuedChange,
} from './restart-order.js'
export { leftOutBy } from './left-out.js'
export {
  driftedSince,
  serviceOf,
  shownProblemOf,
  takesAtRestart,
  whyUnready,
} from './known-replica.js'
export { detailsOf } from './report-labels.js'
export { isProblemOlder } from './blame.js'
export { isReached } from './replica-progress.js'
