/** Says what each service runs in each environment. */
export { runningByTarget, replicaArtifactText, type RunningAtTarget } from './running-artifacts.js'
export { cellFacts, replicaValuesPhrase, type CellFact } from './service-facts.js'
export {
  environmentText,
  healthReasonText,
  needsAttention,
  serviceHealthText,
  serviceHealthTones,
  serviceRolloutText,
  replicaStateText,
  replicaStateTones,
  type ServiceTone,
} from './service-texts.js'
