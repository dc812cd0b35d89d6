/** Detects bad metrics and unhealthy nodes, and finds the change that probably caused an incident. */
export { medianOf, type Direction, type Sample } from './statistics.js'

export { explain, type DetectorVerdict } from './detection/verdict.js'
export { Detector, settingsFor } from './detection/detector.js'
export {
  alertOf,
  healthProblemOf,
  silenceOf,
  SourceWatch,
  replicasAlertOf,
  type ComparedSource,
  type HealthProblem,
  type MetricAlert,
  type MetricState,
} from './metric-alert.js'
export { HarmRecord } from './harm-record.js'
export { compareSides, type SidesComparison } from './compare-sides.js'
export { ReplicaComparison, type ReplicasVerdict } from './replica-comparison.js'
export type { Round } from './usual-values.js'

export {
  chooseAction,
  findCulprit,
  type Culprit,
  type CandidateChange,
  type BlameRecord,
} from './find-culprit.js'
export { blame } from './blame/blame.js'
export { callGraph, type BlamedCall, type BlameSeries } from './blame/incident.js'
export { readEvidence, sparkline, type IncidentEvidence, type EvidenceSource } from './evidence.js'

export {
  breakWindowMs,
  chooseSuccessor,
  examine,
  SymptomRecord,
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
export {
  endingText,
  ongoingText,
  quotedCounts,
  requestHarmText,
  rollbackHarmText,
} from './state-texts.js'
