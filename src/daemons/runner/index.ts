/** What checks and trials share: the loop over open changes, the values to try, and the result to sign. */
export { laterAdvice, readLaterValues } from './later-values.js'
export { runJobs, type DueJobs, type JobKind } from './loop.js'
export { openWithAwaited, type Values } from './open-change.js'
export { coveringPaths, readLatestValues } from './read-values.js'
export { appendFindings, coverageOf } from './result.js'
export type { Job, Pace } from './schedule.js'
export { isRead, tryVariants, type Subject, type TriedWrites, type Variant } from './variants.js'
