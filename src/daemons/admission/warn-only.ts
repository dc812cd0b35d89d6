/** Turns each denial into warnings in the namespaces that the policy lists under `warnOnly`. */
import { decide, type Decision } from './decide.js'
import { onlyWarns } from './policy.js'
import type { Review } from './review.js'
import type { AdmissionState } from './state.js'

export interface FinalDecision extends Decision {
  /** The reason of the denial that became a warning. */
  readonly wouldDeny?: Decision['reason']
}

/** Without a valid policy no namespace is known to only warn, so the denial stands. */
export function decideOrWarn(review: Review, current: AdmissionState): FinalDecision {
  const decision = decide(review, current)
  const { state, policyPath } = current
  if (decision.allowed || state.kind !== 'active' || !onlyWarns(state.policy, review.namespace)) {
    return decision
  }
  // Kubernetes drops a warning that has a line break.
  const warnings = [
    `This would be denied, but ${policyPath} only warns here.`,
    ...decision.message.split('\n'),
    ...decision.warnings,
  ]
  const wouldDeny = decision.reason
  return { ...decision, allowed: true, reason: 'warn-only', wouldDeny, message: '', warnings }
}
