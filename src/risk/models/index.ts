/** The side door of models: apply must not reach them, and so not through src/risk/index.ts either. */
export { assessChange, assessDeployment, type DeploymentAssessment } from './assess-change.js'
export type { ChangeFeature, Features, Reason } from './features.js'

// For code that reads changes from elsewhere, such as a clone.
export { ChangeMemory, type PastTouch, type TouchedFile } from './change-memory.js'
