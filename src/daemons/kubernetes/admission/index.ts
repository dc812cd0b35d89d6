/** A validating webhook for Kubernetes that admits only approved images (docs/operating/kubernetes-admission.md). */
export { startAdmission, type AdmissionEvent, type AdmissionOptions } from './admission.js'
export { admissionLimits } from './limits.js'
export { listedObjects } from './listed-objects.js'
export { momentText, readPolicy, type Policy } from './policy.js'
export { policySchema } from './policy-schema.js'
export { readOnce } from './read-once.js'
export { checkRunning, type RunningFinding, type RunningReport } from './running.js'
export type { AdmissionState } from './state.js'
