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
export type * from '../rollouts/types.js'
export { adoptionOf, firstOf } from '../rollouts/adoption.js'
export { hasUnheardPlaces } from '../rollouts/places.js'
export { lastStepOf, Reach } from '../rollouts/reach.js'
export { selectionOf, selectionOfPending } from '../rollouts/selection.js'
export type { StandsIn } from '../rollouts/entries.js'
export {
  countingReporters,
  distinctReporters,
  membersOf,
  type Documents,
} from '../rollouts/reporters.js'
export {
  silenceMsOf,
  UnitRegistry,
  type RegistryOptions,
  type Taken,
} from '../rollouts/registry.js'
export { relayCycleMs, reportClockSkewMsMax, unitForgottenAfterMs } from '../rollouts/limits.js'
export { countsAgainst, suspectsOf, type History } from '../rollouts/blame.js'
export { recoveryOf, settled, survivorsOf } from '../rollouts/recovery.js'
export type { SignalProblem } from '../rollouts/stage-wait.js'
export { explainArrival } from '../rollouts/arrival.js'
export { TurnTimes } from '../rollouts/turn-times.js'
export { findStageWarnings } from '../rollouts/stage-warnings.js'
export { isUnwell, standingsOf, stragglerOf, type Standing } from '../rollouts/standing.js'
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
} from '../rollouts/verdicts.js'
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
export { firstHarmOf, isFailing, isLost, recoveredWithinMs } from '../rollouts/accidents.js'
export { findingOf, hadRunWell, isHealthyWith, type Finding } from '../rollouts/evidence.js'
export { namesForServices } from '../rollouts/coverage.js'
export { curedAfterMs, isCure, isCured } from '../rollouts/cure.js'
export {
  findOutsideCauses,
  reportedServiceOf,
  type OutsideCause,
} from '../rollouts/outside-causes.js'
export { isOutweighed, type Register } from '../rollouts/weight.js'
export {
  announcedMs,
  queueKeyOf,
  queueOf,
  turnAt,
  type Queue,
  type QueuedChange,
} from '../rollouts/queue.js'
export { leftOutBy } from '../rollouts/left-out.js'
export {
  declaredServiceOf,
  driftedSince,
  isOnlySignalled,
  isOnlyWritten,
  isRestartDue,
  isWaiting,
  serviceOf,
  whyUnready,
} from '../rollouts/own-labels.js'
