/** What checks and trials share: the loop over open changes, the values to try, and the result to sign. */
export { laterAdvice, readLaterValues } from './later-values.js'
export { runJobs, type DueJobs, type JobKind } from './loop.js'
export { openWithAwaited, type RunnerValues } from './open-change.js'
export { coveringPaths, readLatestValues } from './read-values.js'
export { appendFindings, coverageOf } from './result.js'
export type { RunnerJob, RunnerPace } from './schedule.js'
export {
  isRead,
  tryVariants,
  type VariantSubject,
  type TriedWrites,
  type Variant,
} from './variants.js'
