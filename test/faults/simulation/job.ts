/** One seed as a job for a worker thread, and its result. Both are plain data, so that they can cross threads. */
import { isDeepStrictEqual } from 'node:util'
import { failureKind, levels, type LevelName, type Options, type RunReport } from './level.js'
import { OracleViolation } from './oracles.js'
import { shrink } from './shrink.js'

export interface Job {
  readonly level: LevelName
  readonly seed: number
  readonly change: Options
  readonly shrinks: boolean
  /** Runs the seed twice and requires identical reports. */
  readonly isTwice?: boolean
}

export interface Failure {
  readonly message: string
  readonly stack: string
  readonly kind: string
  /** Every option of the run that failed. */
  readonly options: Options
  /** The option overrides for the smallest run found that fails in the same way. */
  readonly shrunk: Options
  readonly shrinkRuns: number
}

export type JobResult = { readonly job: Job } & (
  | { readonly kind: 'passed'; readonly report: RunReport }
  | { readonly kind: 'failed'; readonly failure: Failure }
)

export async function work(job: Job): Promise<JobResult> {
  const level = levels[job.level]
  const { seed, change } = job
  try {
    const report = await level.run(seed, change)
    if (job.isTwice === true) mustBeSame(report, await level.run(seed, change))
    return { job, kind: 'passed', report }
  } catch (thrown) {
    const kind = failureKind(thrown)
    const cause = thrown instanceof Error ? (thrown.cause ?? thrown) : thrown
    const shrunk = job.shrinks
      ? await shrink(level, seed, { change, kind })
      : { change, kind, runs: 0 }
    return {
      job,
      kind: 'failed',
      failure: {
        message: thrown instanceof Error ? thrown.message : String(thrown),
        stack: cause instanceof Error ? (cause.stack ?? '') : '',
        kind,
        options: level.options(seed, change),
        shrunk: shrunk.change,
        shrinkRuns: shrunk.runs,
      },
    }
  }
}

/** Checks determinism, without which no failure could be replayed. */
function mustBeSame(first: RunReport, second: RunReport): void {
  if (isDeepStrictEqual(first, second)) return
  throw new OracleViolation('a seed gives the same events each time', { first, second })
}
