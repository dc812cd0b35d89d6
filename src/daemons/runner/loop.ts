/** Follows the open changes: it starts the jobs that are due, cancels outdated ones, and repeats those that broke off. */
import { Backoff, pause } from '../../base/backoff.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { Schedule, type RunnerJob, type RunnerPace } from './schedule.js'

/** Checks are one kind of job, and trials the other. */
export interface JobKind<Due extends RunnerJob> {
  readonly pace: RunnerPace
  /** Asks the cluster what is due. The signal aborts when the answer is no longer wanted. */
  ask(progress: Progress<Due>, signal: AbortSignal): Promise<DueJobs<Due>>
  /** Resolves when it has signed a result. The signal aborts if the change is closed or revised. */
  run(job: Due, signal: AbortSignal): Promise<void>
  /** Hears of each job that was not cancelled, after the next answer. It has an error if it broke off. */
  ended(job: Due, error: Error | undefined, hasFailedBefore: boolean): void
  /** Hears once of each outage or kind of refusal. If it throws, the loop ends. */
  unanswered(error: CountersignError): void
}

interface Progress<Due> {
  readonly running: readonly Due[]
  /** The ids of the changes whose last job broke off. */
  readonly troubled: readonly string[]
  /** True if nothing has happened here since the last answer, so that the next may wait for news. */
  readonly mayWait: boolean
}

export interface DueJobs<Due> {
  /** Oldest first. */
  readonly due: readonly Due[]
  readonly isObsolete: (running: Due) => boolean
  /** Whether the cluster still lacks the result of a job that has ended. */
  readonly isUnsigned?: (ended: Due) => boolean
  readonly askAgainMs: number
}

interface Run {
  readonly stop: AbortController
  readonly beganAtMs: number
  readonly ended: Promise<void>
  endedAtMs?: number
  error?: Error
}

/** Runs until the signal aborts and the last job has ended. */
export async function runJobs<Due extends RunnerJob>(
  kind: JobKind<Due>,
  signal: AbortSignal,
): Promise<void> {
  const schedule = new Schedule(kind.pace)
  const runs = new Map<Due, Run>()
  const outages = new Backoff({ minMs: 500, maxMs: 5000, random: Math.random })
  const refusals = new Backoff({ minMs: 2000, maxMs: 60_000, random: Math.random })
  let waiting = new AbortController()
  let timer: NodeJS.Timeout | undefined
  let reported: string | undefined
  let mayWait = false

  /** Ends the current request or pause. */
  function wake(): void {
    mayWait = false
    waiting.abort()
  }

  function stopAll(): void {
    for (const { stop } of runs.values()) stop.abort()
    clearTimeout(timer)
    wake()
  }

  function start(job: Due): void {
    const stop = new AbortController()
    const ended = kind
      .run(job, stop.signal)
      .catch((thrown: unknown) => {
        run.error = thrown instanceof Error ? thrown : new Error(String(thrown))
      })
      .then(() => {
        run.endedAtMs = performance.now()
        wake()
      })
    const run: Run = { stop, beganAtMs: performance.now(), ended }
    runs.set(job, run)
  }

  function settle({ isObsolete, isUnsigned }: DueJobs<Due>): void {
    for (const [job, { stop, beganAtMs, endedAtMs, error }] of runs) {
      if (isObsolete(job)) stop.abort()
      if (endedAtMs === undefined) continue
      // A job that has signed nothing counts as trouble, or it would be repeated without a pause.
      const trouble =
        error ?? (isUnsigned?.(job) ? new Error('It has signed no result.') : undefined)
      const counts = !stop.signal.aborted
      if (counts) kind.ended(job, trouble, schedule.troubled.includes(job.changeId))
      schedule.ended(job, { beganAtMs, endedAtMs, isTrouble: counts && trouble !== undefined })
      runs.delete(job)
      // The cluster must hear how this job ended before the next one begins.
      wake()
    }
  }

  /** Returns the time until the next request, as `backOff` does. */
  function act(answer: DueJobs<Due>): number {
    reported = undefined
    mayWait = true
    outages.reset()
    refusals.reset()
    clearTimeout(timer)
    settle(answer)
    while (!waiting.signal.aborted) {
      const next = schedule.next(answer.due, performance.now(), [...runs.keys()])
      if ('waitMs' in next) {
        if (next.waitMs < Infinity) timer = setTimeout(wake, next.waitMs)
        break
      }
      start(next.job)
    }
    return answer.askAgainMs
  }

  function backOff(error: CountersignError): number {
    const isOutage = errorTable[error.code].retryable
    const cause = isOutage ? 'outage' : error.code
    if (reported !== cause) kind.unanswered(error)
    reported = cause
    mayWait = false
    return (isOutage ? outages : refusals).nextMs()
  }

  signal.addEventListener('abort', stopAll)
  try {
    while (!signal.aborted) {
      const { signal: woken } = (waiting = new AbortController())
      const progress = { running: [...runs.keys()], troubled: schedule.troubled, mayWait }
      // An answer from before the end of a job may lack its result.
      const waitMs = await kind.ask(progress, woken).then(
        (answer) => (woken.aborted ? 0 : act(answer)),
        (thrown: unknown) => (woken.aborted ? 0 : backOff(CountersignError.from(thrown))),
      )
      await pause(waitMs, woken)
    }
  } finally {
    signal.removeEventListener('abort', stopAll)
    stopAll()
    await Promise.all([...runs.values()].map(({ ended }) => ended))
  }
}
