/** The job that keeps one change for each pull request, and activates it on the merge. */
export { proseBytesMax, summaryOf } from './plain-report.js'
export { quotableTrials } from './quotable-trials.js'
export type { JobDialog } from './dialog.js'
export { runPullRequestJob, type JobResult } from './run-job.js'
