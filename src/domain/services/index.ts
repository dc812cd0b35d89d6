/** Says what each service runs in each environment. */
export { runningByTarget, unitArtifactText, type RunningAtTarget } from './running-artifacts.js'
export { cellFacts, unitValuesPhrase, type CellFact } from './service-facts.js'
export {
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
