/** The models have their own entry point, because the state machine imports risk/index.ts and must not reach them. */
export { assessChange, assessDeployment, type DeploymentAssessment } from './assess-change.js'
export type { ChangeFeature, Features, FeatureReason } from './features.js'

// These are for callers that read changes from another source, such as a git repository.
export { ChangeMemory, type PastTouch, type TouchedFile } from './change-memory.js'
