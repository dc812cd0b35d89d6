/** The comparisons of one service: which change is tested next, what has come out, and what each replica is told. */
import type { Hex16, Ms } from '../../../core/approval/index.js'
import { maxOf } from '../../../base/lists.js'
import type { KnownReplica, Turn } from '../types.js'
import {
  advanceComparison,
  beginComparison,
  chooseReplica,
  chooseSecond,
  findAttempt,
  isRestarting,
  offersAmong,
  symptomOf,
  type RolloutComparison,
  type ComparisonOutcome,
  type ComparisonSymptom,
} from './comparison.js'
import type { VerdictContext } from './decide.js'

/** A second cause may have spoilt a comparison, so it is repeated after this time if the replicas still fail. */
const repeatAfterMs = 120_000
/** A replica whose program crashes offers an attempt only for a moment after each crash. */
const offerCountsMs = 60_000
/** The replica with the earlier values keeps them for this long, so that the rollback needs no further restart. */
const rollbackComesMs = 60_000
/** A large service asks not much more often than a small one. */
const askAgainMs = { min: 500, perReplica: 4, max: 5000 }

const runOf = ({ unit, startedAt }: KnownReplica): string => `${startedAt} ${unit}`

export const noComparison: Turn = { state: 'stopped', askAgainMs: askAgainMs.max }

/** A change that the service has. */
export interface ComparisonCandidate {
  readonly changeId: Hex16
  /** When it can no longer be rolled back. */
  readonly until: Ms
  /** The replicas that it has reached. */
  readonly replicas: readonly KnownReplica[]
  /** Set if their requests surely do worse than before it. */
  readonly raisedSince: Ms | undefined
}

interface Result {
  readonly outcome: ComparisonOutcome
  readonly symptom: ComparisonSymptom
  readonly at: Ms
}

/** True while a replica still has earlier values. */
function isAnyTrying(replicas: readonly KnownReplica[]): boolean {
  return replicas.some(({ presence, problem, comparison }) => {
    const isUnderWay = comparison?.health === 'starting' || comparison?.health === 'healthy'
    const isFailing = presence !== 'left' && problem?.kind === 'failing'
    return comparison?.kind === 'earlier' && isUnderWay && isFailing
  })
}

/** A restart must not turn some errors into an outage. So another replica must serve, and no other may be restarting. */
function maySpareOne(replicas: readonly KnownReplica[]): boolean {
  const isBusy = ({ presence, turn, comparison }: KnownReplica): boolean =>
    presence === 'reporting' &&
    (turn !== undefined || comparison?.changeId !== undefined || comparison?.kind === 'returning')
  return offersAmong(replicas, 'requests').length > 1 && !replicas.some(isBusy)
}

export class ServiceComparisons {
  #running: RolloutComparison | undefined
  readonly #results = new Map<Hex16, Result>()
  /** For each change, the run that has last declined it. */
  readonly #declinedBy = new Map<Hex16, string>()
  readonly #offeredAt: Record<ComparisonSymptom, Ms> = { failure: -Infinity, requests: -Infinity }
  #order: { readonly unit: string; readonly turn: Turn } | undefined
  /** The replica whose attempt has shown nothing, until another comparison is ordered. */
  #voided: string | undefined
  #size = 0
  #isAnyRestarting = false
  /** The change of which a comparison was last wanted, while that is possible. */
  #wanted: Hex16 | undefined

  /** True if a replica whose program has ended should wait a moment for an order. */
  get isExpected(): boolean {
    return this.#wanted !== undefined || this.isRunning
  }

  get isRunning(): boolean {
    return this.#running !== undefined
  }

  /** The change can no longer be tested. */
  drop(changeId: Hex16): void {
    if (this.#wanted === changeId) this.#wanted = undefined
  }

  /** An offer shows that the replicas can compare, even while no change may be tested. */
  noteOffers({ replicas }: ComparisonCandidate): void {
    const declined = new Set(this.#declinedBy.values())
    const able = replicas.filter(
      (replica) =>
        replica.comparison && !declined.has(runOf(replica)) && replica.problem?.kind !== 'silent',
    )
    const { length: raised } = offersAmong(able, 'requests')
    for (const replica of able) {
      const symptom = symptomOf(replica)
      if (symptom === 'failure' || raised > 1)
        this.#offeredAt[symptom] = Math.max(this.#offeredAt[symptom], replica.heardAt)
    }
  }

  /** Follows the attempts in the reports. */
  observe(candidates: readonly ComparisonCandidate[], nowMs: Ms): void {
    if (!candidates.some(({ changeId }) => changeId === this.#running?.changeId))
      this.#running = undefined
    this.#size = maxOf([0, ...candidates.map(({ replicas }) => replicas.length)])
    this.#isAnyRestarting = candidates.some(({ replicas }) => replicas.some(isRestarting))
    this.#order = undefined
    for (const candidate of candidates) this.#observeChange(candidate, nowMs)
  }

  #observeChange(candidate: ComparisonCandidate, nowMs: Ms): void {
    const { changeId, replicas } = candidate
    const first = findAttempt(this.#willing(changeId, replicas), 'earlier', changeId)
    // An attempt shows in the reports for a while after its outcome.
    const isNew = first && !this.#isSettled(changeId, symptomOf(first), nowMs)
    if (isNew && this.#voided !== first.unit)
      this.#running ??= beginComparison(first, replicas, { ...candidate, nowMs })
    if (this.#running?.changeId !== changeId) return
    const next = advanceComparison(this.#running, replicas, nowMs)
    if (typeof next === 'object') {
      this.#running = next
      this.#tell(chooseSecond(next, replicas), { compared: changeId })
      return
    }
    const { first: tried, symptom } = this.#running
    if (next === 'void' && symptom === 'failure') this.#voided = tried.unit
    // One replica may have a bad node or bad luck, so a second is asked before the nodes decide without a comparison.
    else if (next === 'declined' && !this.#declinedBy.has(changeId))
      this.#declinedBy.set(changeId, runOf(tried))
    else {
      // Each attempt restarts a replica that serves, so one that has shown nothing is not repeated at once either.
      const outcome = next === 'void' ? 'declined' : next
      this.#results.set(changeId, { outcome, symptom, at: nowMs })
      this.#declinedBy.delete(changeId)
    }
    this.#running = undefined
  }

  #testedAt(changeId: Hex16, symptom: ComparisonSymptom): Ms | undefined {
    const result = this.#results.get(changeId)
    return result?.symptom === symptom ? result.at : undefined
  }

  #isSettled(changeId: Hex16, symptom: ComparisonSymptom, nowMs: Ms): boolean {
    const at = this.#testedAt(changeId, symptom)
    return at !== undefined && nowMs < at + repeatAfterMs
  }

  #willing(changeId: Hex16, replicas: readonly KnownReplica[]): readonly KnownReplica[] {
    const declined = this.#declinedBy.get(changeId)
    return declined === undefined ? replicas : replicas.filter((one) => runOf(one) !== declined)
  }

  keep(changeIds: ReadonlySet<Hex16>): void {
    for (const memory of [this.#results, this.#declinedBy])
      for (const id of memory.keys()) if (!changeIds.has(id)) memory.delete(id)
  }

  /** A result from long before the present harm says nothing about it, and nor does one about the other symptom. */
  stateOf(
    changeId: Hex16,
    symptom: ComparisonSymptom,
    harmedAt: Ms,
    nowMs: Ms,
  ): VerdictContext['comparison'] {
    if (this.#running?.changeId === changeId && this.#running.symptom === symptom) return 'running'
    const results = [...this.#results].filter(
      ([, result]) => result.symptom === symptom && result.at + repeatAfterMs >= harmedAt,
    )
    const own = results.find(([id]) => id === changeId)?.[1].outcome
    if (own === 'declined') return 'none'
    const isAble =
      this.isRunning || results.length > 0 || nowMs < this.#offeredAt[symptom] + offerCountsMs
    return own ?? (isAble ? 'offered' : 'none')
  }

  /** Orders the next comparison. The changes that have waited longest for one go first, and of those the newest. */
  orderOneOf(
    suspects: readonly ComparisonCandidate[],
    symptom: ComparisonSymptom,
    nowMs: Ms,
  ): void {
    const testedAt = ({ changeId }: ComparisonCandidate): Ms =>
      this.#testedAt(changeId, symptom) ?? 0
    const [next] = suspects.toReversed().sort((a, b) => testedAt(a) - testedAt(b))
    if (next === undefined || this.isRunning) return
    this.#wanted = next.changeId
    if (this.#isSettled(next.changeId, symptom, nowMs) || isAnyTrying(next.replicas)) return
    if (symptom === 'requests' && !maySpareOne(next.replicas)) return
    this.#voided = undefined
    this.#tell(chooseReplica(this.#willing(next.changeId, next.replicas), symptom), {
      compared: next.changeId,
      triesEarlier: true,
    })
  }

  /** `unit` is undefined if the replica's offer has not arrived yet. */
  answerTo(replica: KnownReplica | undefined, nowMs: Ms): Turn {
    if (replica !== undefined && this.#order?.unit === replica.unit) return this.#order.turn
    const { min, perReplica, max } = askAgainMs
    const { kind, changeId } = replica?.comparison ?? {}
    if (replica === undefined || changeId === undefined) {
      if (!this.isExpected) return noComparison
      return { state: 'wait', askAgainMs: Math.min(max, min + perReplica * this.#size) }
    }
    const { outcome, at = 0 } = this.#results.get(changeId) ?? {}
    const isNeeded =
      this.#running?.changeId === changeId
        ? kind === 'approved' || this.#running.first.unit === replica.unit
        : outcome === 'confirmed' && nowMs < at + rollbackComesMs
    // To go back is a restart too.
    const mustServe =
      kind === 'earlier' && symptomOf(replica) === 'requests' && this.#isAnyRestarting
    return isNeeded || mustServe ? { state: 'wait', askAgainMs: min } : noComparison
  }

  #tell(replica: KnownReplica | undefined, order: Pick<Turn, 'compared' | 'triesEarlier'>): void {
    const turn = { state: 'go', askAgainMs: askAgainMs.min, ...order } as const
    this.#order = replica && { unit: replica.unit, turn }
  }
}
