export { medianOf, type Direction, type Sample } from './statistics.js'

export { explain, type Verdict } from './detection/verdict.js'
export { Detector, settingsFor } from './detection/detector.js'
export {
  alertOf,
  healthProblemOf,
  silenceOf,
  SourceWatch,
  unitsAlertOf,
  type ComparedSource,
  type HealthProblem,
  type SignalAlert,
  type SignalState,
} from './signal-alert.js'
export type * from './units/types.js'
export { adoptionOf, firstOf } from './units/adoption.js'
export { hasUnheardPlaces } from './units/places.js'
export { lastStepOf, Reach } from './units/reach.js'
export { selectionOf, selectionOfPending } from './units/selection.js'
export type { StandsIn } from './units/entries.js'
export {
  countingReporters,
  distinctReporters,
  membersOf,
  type Documents,
} from './units/reporters.js'
export { silenceMsOf, UnitRegistry, type RegistryOptions, type Taken } from './units/registry.js'
export { relayCycleMs, reportClockSkewMsMax, unitForgottenAfterMs } from './units/limits.js'
export { countsAgainst, suspectsOf, type History } from './units/blame.js'
export { recoveryOf, settled, survivorsOf } from './units/recovery.js'
export type { SignalProblem } from './units/stage-wait.js'
export { explainArrival } from './units/arrival.js'
export { TurnTimes } from './units/turn-times.js'
export { findStageWarnings } from './units/stage-warnings.js'
export { isUnwell, standingsOf, stragglerOf, type Standing } from './units/standing.js'
export {
  allOf,
  countsOf,
  failureOf,
  filterEach,
  runningSince,
  isEvidence,
  lackOf,
  lacksUnit,
  reportersOf,
  type Criteria,
  type Failure,
  type Reporters,
} from './units/verdicts.js'
export { HarmRecord } from './harm-record.js'
export { compareSides, type Comparison } from './compare-sides.js'
export { UnitComparison, type Round, type UnitsVerdict } from './unit-comparison.js'

export {
  chooseAction,
  findCulprit,
  type Culprit,
  type CandidateChange,
  type BlameRecord,
} from './find-culprit.js'
export { blame } from './blame/blame.js'
export { callGraph, type Call, type Series } from './blame/incident.js'
export { readEvidence, sparkline, type Evidence, type EvidenceSource } from './evidence.js'

export {
  breakWindowMs,
  chooseSuccessor,
  examine,
  HealthRecord,
  majorityValue,
  pauseWindowMs,
  type LinkVitals,
  type NodeDuty,
  type NodeHealth,
  type Vitals,
} from './node-health.js'
export {
  checkClocks,
  ClockRecord,
  hasJumped,
  type CheckedClock,
  type ClockReading,
  type ClockVerdict,
  type ClockSample,
  type OwnClocks,
} from './clocks.js'
export { firstHarmOf, isFailing, isLost, recoveredWithinMs } from './units/accidents.js'
export { findingOf, hadRunWell, isHealthyWith, type Finding } from './units/evidence.js'
export { namesForServices } from './units/coverage.js'
export { curedAfterMs, isCure, isCured } from './units/cure.js'
export { findOutsideCauses, reportedServiceOf, type OutsideCause } from './units/outside-causes.js'
export { isOutweighed, type Register } from './units/weight.js'
export {
  announcedMs,
  queueKeyOf,
  queueOf,
  turnAt,
  type Queue,
  type QueuedChange,
} from './units/queue.js'
export { leftOutBy } from './units/left-out.js'
export {
  declaredServiceOf,
  driftedSince,
  isOnlySignalled,
  isOnlyWritten,
  isRestartDue,
  isWaiting,
  serviceOf,
  whyUnready,
} from './units/own-labels.js'
