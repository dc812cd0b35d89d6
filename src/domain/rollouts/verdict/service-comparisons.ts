/** The comparisons of one service: which change is tested next, what has come out, and what each replica is told. */
import type { Hex16, Ms } from '../../../core/approval/index.js'
import { maxOf } from '../../../base/lists.js'
import { isDown } from '../accidents.js'
import type { KnownUnit, Turn } from '../types.js'
import {
  advanceComparison,
  beginComparison,
  chooseReplica,
  chooseSecond,
  findAttempt,
  type Comparison,
  type Outcome,
} from './comparison.js'
import type { Context } from './decide.js'

/** A second cause may have spoilt a comparison, so it is repeated after this time if the replicas still fail. */
const repeatAfterMs = 120_000
/** A replica whose program crashes offers an attempt only for a moment after each crash. */
const offerCountsMs = 60_000
/** The replica with the earlier values keeps them for this long, so that the rollback needs no further restart. */
const rollbackComesMs = 60_000
/** A large service asks not much more often than a small one. */
const askAgainMs = { min: 500, perReplica: 4, max: 5000 }

const runOf = ({ unit, startedAt }: KnownUnit): string => `${startedAt} ${unit}`

export const noComparison: Turn = { state: 'stopped', askAgainMs: askAgainMs.max }

/** A change that the service has. */
export interface Candidate {
  readonly changeId: Hex16
  /** When it can no longer be rolled back. */
  readonly until: Ms
  /** The replicas that it has reached. */
  readonly replicas: readonly KnownUnit[]
}

export class ServiceComparisons {
  #running: Comparison | undefined
  readonly #results = new Map<Hex16, { readonly outcome: Outcome; readonly at: Ms }>()
  /** For each change, the run that has last declined it. */
  readonly #declinedBy = new Map<Hex16, string>()
  #offeredAt: Ms = -Infinity
  #order: { readonly unit: string; readonly turn: Turn } | undefined
  /** The replica whose attempt has shown nothing, until another comparison is ordered. */
  #voided: string | undefined
  #size = 0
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
  noteOffers({ replicas }: Candidate): void {
    const declined = new Set(this.#declinedBy.values())
    for (const unit of replicas)
      if (unit.comparison && !declined.has(runOf(unit)) && unit.problem?.kind !== 'silent')
        this.#offeredAt = Math.max(this.#offeredAt, unit.heardAt)
  }

  /** Follows the attempts in the reports. */
  observe(candidates: readonly Candidate[], nowMs: Ms): void {
    if (!candidates.some(({ changeId }) => changeId === this.#running?.changeId))
      this.#running = undefined
    this.#size = maxOf([0, ...candidates.map(({ replicas }) => replicas.length)])
    this.#order = undefined
    for (const candidate of candidates) this.#observeChange(candidate, nowMs)
  }

  #observeChange({ changeId, until, replicas }: Candidate, nowMs: Ms): void {
    const first = findAttempt(this.#willing(changeId, replicas).filter(isDown), 'earlier', changeId)
    // An attempt shows in the reports for a while after its outcome.
    const isSettled = nowMs < (this.#results.get(changeId)?.at ?? -Infinity) + repeatAfterMs
    if (first !== undefined && !isSettled && this.#voided !== first.unit)
      this.#running ??= beginComparison(first, replicas, { changeId, until, nowMs })
    if (this.#running?.changeId !== changeId) return
    const next = advanceComparison(this.#running, replicas, nowMs)
    if (typeof next === 'object') {
      this.#running = next
      this.#tell(chooseSecond(next, replicas), { compared: changeId })
      return
    }
    const { first: tried } = this.#running
    if (next === 'void') this.#voided = tried.unit
    // One replica may have a bad node or bad luck, so a second is asked before the nodes decide without a comparison.
    else if (next === 'declined' && !this.#declinedBy.has(changeId))
      this.#declinedBy.set(changeId, runOf(tried))
    else {
      this.#results.set(changeId, { outcome: next, at: nowMs })
      this.#declinedBy.delete(changeId)
    }
    this.#running = undefined
  }

  #willing(changeId: Hex16, replicas: readonly KnownUnit[]): readonly KnownUnit[] {
    const declined = this.#declinedBy.get(changeId)
    return declined === undefined ? replicas : replicas.filter((one) => runOf(one) !== declined)
  }

  keep(changeIds: ReadonlySet<Hex16>): void {
    for (const memory of [this.#results, this.#declinedBy])
      for (const id of memory.keys()) if (!changeIds.has(id)) memory.delete(id)
  }

  /** A result from long before the present failure says nothing about it. */
  stateOf(changeId: Hex16, harmedAt: Ms, nowMs: Ms): Context['comparison'] {
    if (this.#running?.changeId === changeId) return 'running'
    const results = [...this.#results].filter(([, { at }]) => at + repeatAfterMs >= harmedAt)
    const own = results.find(([id]) => id === changeId)?.[1].outcome
    if (own === 'declined') return 'none'
    const isAble = this.isRunning || results.length > 0 || nowMs < this.#offeredAt + offerCountsMs
    return own ?? (isAble ? 'offered' : 'none')
  }

  /** Orders the next comparison. The changes that have waited longest for one go first, and of those the newest. */
  orderOneOf(suspects: readonly Candidate[], nowMs: Ms): void {
    const testedAt = ({ changeId }: Candidate): Ms => this.#results.get(changeId)?.at ?? 0
    const [next] = suspects.toReversed().sort((a, b) => testedAt(a) - testedAt(b))
    if (next === undefined || this.isRunning) return
    this.#wanted = next.changeId
    if (this.#results.has(next.changeId) && nowMs < testedAt(next) + repeatAfterMs) return
    const isBusy = next.replicas.some((unit) => {
      if (unit.presence === 'left') return false
      const { kind, health } = unit.comparison ?? {}
      return (
        kind === 'earlier' &&
        (health === 'starting' || health === 'healthy') &&
        unit.problem?.kind === 'failing'
      )
    })
    if (isBusy) return
    this.#voided = undefined
    this.#tell(chooseReplica(this.#willing(next.changeId, next.replicas)), {
      compared: next.changeId,
      triesEarlier: true,
    })
  }

  /** `unit` is undefined if the replica's offer has not arrived yet. */
  answerTo(unit: KnownUnit | undefined, nowMs: Ms): Turn {
    if (unit !== undefined && this.#order?.unit === unit.unit) return this.#order.turn
    const { min, perReplica, max } = askAgainMs
    const { kind, changeId } = unit?.comparison ?? {}
    if (changeId === undefined) {
      if (!this.isExpected) return noComparison
      return { state: 'wait', askAgainMs: Math.min(max, min + perReplica * this.#size) }
    }
    const { outcome, at = 0 } = this.#results.get(changeId) ?? {}
    const isNeeded =
      this.#running?.changeId === changeId
        ? kind === 'approved' || this.#running.first.unit === unit?.unit
        : outcome === 'confirmed' && nowMs < at + rollbackComesMs
    return isNeeded ? { state: 'wait', askAgainMs: min } : noComparison
  }

  #tell(unit: KnownUnit | undefined, order: Pick<Turn, 'compared' | 'triesEarlier'>): void {
    const turn = { state: 'go', askAgainMs: askAgainMs.min, ...order } as const
    this.#order = unit && { unit: unit.unit, turn }
  }
}
