/** Decides which of the due jobs runs next, and when. */
import { doubledDelayMs } from '../../base/doubled-delay.js'
import { troubledTrialsMax, type DueTrial, type TriedRevision } from '../../wire/index.js'

/** Time for which a replica tries one author's changes without a pause. Exceeded: they get a quarter of the time. See docs/reference/limits.md#trials. */
export const busyMsMax = 120_000
const restFactor = 4
/** Even a job that is cut short starts processes. */
const chargedMsMin = 1000
const retryMsMax = 300_000
const inconclusiveMs = { minMs: 15_000, maxMs: 6 * 60 * 60 * 1000 }
const rememberedMax = 2000

interface Tried extends TriedRevision {
  readonly endedAtMs: number
  /** Both count the latest jobs in a row. */
  readonly troubles: number
  readonly repeats: number
}

/** One revision of an open change that lacks a current result. */
export type RunnerJob = Pick<DueTrial, 'changeId' | 'revision' | 'author'> & Partial<DueTrial>

export interface RunnerPace {
  readonly parallel: number
  /** The wait after a job has broken off. It doubles each time. */
  readonly retryMs: number
  /** True for jobs that may share their machine with a live service. They get a part of the time, so urgent ones go first. */
  readonly isRationed: boolean
}

export class Schedule {
  readonly #pace: RunnerPace
  /** By change id, the most recent last. */
  readonly #tried = new Map<string, Tried>()
  /** The authors of the jobs so far, the most recent last. */
  readonly #served = new Set<string>()
  /** When each account will have rested for all of its jobs. */
  readonly #restedAtMs = new Map<string, number>()

  constructor(pace: RunnerPace) {
    this.#pace = pace
  }

  /** Lists the latest changes whose job broke off. */
  get troubled(): readonly string[] {
    const troubled = [...this.#tried.values()].filter(({ troubles }) => troubles > 0)
    return troubled.slice(-troubledTrialsMax).map(({ changeId }) => changeId)
  }

  /** Returns the job to start now, or the time until one more is ready. */
  next<Due extends RunnerJob>(
    due: readonly Due[],
    nowMs: number,
    running: readonly RunnerJob[] = [],
  ): { readonly job: Due } | { readonly waitMs: number } {
    const { parallel, isRationed } = this.#pace
    if (running.length >= parallel) return { waitMs: Infinity }
    const waiting = due.filter((one) => running.every(({ changeId }) => changeId !== one.changeId))
    for (const { changeId, revision } of waiting)
      if (this.#tried.get(changeId)?.revision !== revision) this.#tried.delete(changeId)
    // No author gets the last of several places while holding all the others.
    const allowed = waiting.filter(
      ({ author }) =>
        running.filter((one) => one.author === author).length < Math.max(1, parallel - 1),
    )
    const ready = allowed.filter((one) => this.#notBeforeMs(one) <= nowMs)
    // The author who has waited longest goes first, so that the slow changes of one cannot starve the others.
    const served = [...this.#served]
    const [job] = (isRationed ? this.#mostUrgent(ready) : ready).sort(
      (a, b) => served.indexOf(a.author) - served.indexOf(b.author),
    )
    if (job === undefined) {
      const atMs = allowed.reduce((least, one) => Math.min(least, this.#notBeforeMs(one)), Infinity)
      return { waitMs: atMs - nowMs }
    }
    this.#served.delete(job.author)
    this.#served.add(job.author)
    return { job }
  }

  ended(
    job: RunnerJob,
    run: { readonly beganAtMs: number; readonly endedAtMs: number; readonly isTrouble: boolean },
  ): void {
    const { changeId, revision, reason } = job
    const { beganAtMs, endedAtMs, isTrouble } = run
    const account = this.#accountOf(job)
    const fromMs = Math.max(this.#restedAtMs.get(account) ?? 0, beganAtMs)
    this.#restedAtMs.set(
      account,
      fromMs + restFactor * Math.max(endedAtMs - beganAtMs, chargedMsMin),
    )
    const { troubles = 0, repeats = 0 } = this.#tried.get(changeId) ?? {}
    this.#tried.delete(changeId)
    this.#tried.set(changeId, {
      changeId,
      revision,
      endedAtMs,
      troubles: isTrouble ? troubles + 1 : 0,
      repeats: reason === 'inconclusive' ? repeats + 1 : 0,
    })
    const [oldest = changeId] = this.#tried.keys()
    if (this.#tried.size > rememberedMax) this.#tried.delete(oldest)
  }

  #mostUrgent<Due extends RunnerJob>(ready: Due[]): Due[] {
    const untried = ready.filter(
      ({ changeId, reason }) => reason === 'missing' && !this.#tried.has(changeId),
    )
    const emergencies = untried.filter(({ isEmergency }) => isEmergency)
    const lastAuthor = [...this.#served].at(-1)
    const ranks = [
      // Anybody's emergency goes first, but not twice in a row while another author waits.
      emergencies.filter(({ author }) => author !== lastAuthor),
      [...emergencies, ...untried],
      ready.filter(({ isEmergency = false, isRequired }) => isEmergency || isRequired),
    ]
    return ranks.find(({ length }) => length > 0) ?? ready
  }

  #notBeforeMs(job: RunnerJob): number {
    const restedAtMs = this.#restedAtMs.get(this.#accountOf(job)) ?? 0
    const allowedAtMs = this.#pace.isRationed ? restedAtMs - (restFactor - 1) * busyMsMax : 0
    const troubleMs = { minMs: this.#pace.retryMs, maxMs: retryMsMax }
    const tried = this.#tried.get(job.changeId)
    if (tried === undefined) return allowedAtMs
    const { endedAtMs, troubles, repeats } = tried
    return Math.max(
      allowedAtMs,
      troubles > 0 ? endedAtMs + doubledDelayMs(troubleMs, troubles - 1) : 0,
      job.reason === 'inconclusive' ? endedAtMs + doubledDelayMs(inconclusiveMs, repeats) : 0,
    )
  }

  /** Repeats have accounts of their own, so that a busy prefix does not use up the time for new proposals. */
  #accountOf({ changeId, author, reason, isEmergency, isRequired }: RunnerJob): string {
    if (reason !== 'missing' || this.#tried.has(changeId))
      return isRequired ? 'required repeats' : 'other repeats'
    return isEmergency ? `emergencies of ${author}` : author
  }
}
