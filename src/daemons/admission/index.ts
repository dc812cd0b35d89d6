/** A validating webhook for Kubernetes that admits only approved images (docs/kubernetes-admission.md). */
export { startAdmission, type AdmissionEvent, type AdmissionOptions } from './admission.js'
export { admissionLimits } from './limits.js'
export { momentText, readPolicy } from './policy.js'
export { policySchema } from './policy-schema.js'
