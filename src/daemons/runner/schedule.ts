/** Decides which of the due changes a unit tries next, and when. It shares its machine with the live service. */
import { troubledTrialsMax, type DueTrial, type TriedRevision } from '../../wire/index.js'
import { nextInTurn } from './next-in-turn.js'

/** Time for which a unit tries one author's changes without a pause. Exceeded: they get a quarter of the time. See docs/reference/limits.md#trials. */
export const busyMsMax = 120_000
const restFactor = 4
/** Even a trial that is cut short starts processes. */
const chargedMsMin = 1000
const troubleMs = { first: 2000, most: 300_000 }
const inconclusiveMs = { first: 15_000, most: 6 * 60 * 60 * 1000 }
const rememberedMax = 2000

interface Tried extends TriedRevision {
  readonly endedAtMs: number
  /** Both count the latest trials in a row. */
  readonly troubles: number
  readonly repeats: number
}

export type Next = { readonly trial: DueTrial } | { readonly waitMs: number }

export class Schedule {
  /** By change id, the most recent last. */
  readonly #tried = new Map<string, Tried>()
  /** The authors of the trials so far, the most recent last. */
  readonly #served = new Set<string>()
  /** When each account will have rested for all of its trials. */
  readonly #restedAtMs = new Map<string, number>()

  /** Lists the latest changes whose trial broke off. */
  get troubled(): readonly string[] {
    const troubled = [...this.#tried.values()].filter(({ troubles }) => troubles > 0)
    return troubled.slice(-troubledTrialsMax).map(({ changeId }) => changeId)
  }

  next(due: readonly DueTrial[], nowMs: number): Next {
    const revised = due.filter((one) => this.#tried.get(one.changeId)?.revision !== one.revision)
    for (const { changeId } of revised) this.#tried.delete(changeId)
    const ready = due.filter((one) => this.#notBeforeMs(one) <= nowMs)
    const served = [...this.#served]
    const untried = ready.filter(
      ({ changeId, reason }) => reason === 'missing' && !this.#tried.has(changeId),
    )
    const emergencies = untried.filter(({ isEmergency }) => isEmergency)
    const ranks = [
      // Anybody's emergency goes first, but not twice in a row while another author waits.
      emergencies.filter(({ author }) => author !== served.at(-1)),
      [...emergencies, ...untried],
      ready.filter(({ isEmergency, isRequired }) => isEmergency || isRequired),
      ready,
    ]
    const first = ranks.find(({ length }) => length > 0) ?? []
    const trial = nextInTurn({ due: first, running: [], served, parallel: 1 })
    if (trial !== undefined) return { trial }
    return {
      waitMs: due.reduce((least, one) => Math.min(least, this.#notBeforeMs(one)), Infinity) - nowMs,
    }
  }

  ended(
    trial: DueTrial,
    run: { readonly beganAtMs: number; readonly endedAtMs: number; readonly isTrouble: boolean },
  ): void {
    const { changeId, revision, author, reason } = trial
    const { beganAtMs, endedAtMs, isTrouble } = run
    const account = this.#accountOf(trial)
    const fromMs = Math.max(this.#restedAtMs.get(account) ?? 0, beganAtMs)
    this.#restedAtMs.set(
      account,
      fromMs + restFactor * Math.max(endedAtMs - beganAtMs, chargedMsMin),
    )
    this.#served.delete(author)
    this.#served.add(author)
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

  #notBeforeMs(trial: DueTrial): number {
    const restedAtMs = this.#restedAtMs.get(this.#accountOf(trial)) ?? 0
    const allowedAtMs = restedAtMs - (restFactor - 1) * busyMsMax
    const tried = this.#tried.get(trial.changeId)
    if (tried === undefined) return allowedAtMs
    const { endedAtMs, troubles, repeats } = tried
    return Math.max(
      allowedAtMs,
      troubles > 0 ? endedAtMs + doubled(troubleMs, troubles - 1) : 0,
      trial.reason === 'inconclusive' ? endedAtMs + doubled(inconclusiveMs, repeats) : 0,
    )
  }

  /** Repeats have accounts of their own, so that a busy prefix does not use up the time for new proposals. */
  #accountOf({ changeId, author, reason, isEmergency, isRequired }: DueTrial): string {
    if (reason !== 'missing' || this.#tried.has(changeId))
      return isRequired ? 'required repeats' : 'other repeats'
    return isEmergency ? `emergencies of ${author}` : author
  }
}

function doubled({ first, most }: typeof troubleMs, times: number): number {
  return Math.min(first * 2 ** times, most)
}
