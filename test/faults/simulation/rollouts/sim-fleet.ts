/** Programs under a supervisor, which starts them again, deploys and scales. They report as `exec` does. */
import { withTurn, type UnitReport } from '../../../../src/approval/index.js'
import type { TurnTaker } from '../../../../src/unit/turn-taker.js'
import type { SeededRandom } from '../../../support/random.js'
import type { SimLink } from './sim-link.js'
import { everyMs } from './sim-units.js'

/**
 * What a bad value does. `crashes` says so in a last report, and `is killed` does not. `exits` ends with 0, and `hangs`
 * is stopped by a probe: both look like leaving in good order. `is unwell` goes on, and fails its health check.
 */
export const symptoms = ['crashes', 'is killed', 'exits', 'hangs', 'is unwell'] as const

export interface Habits {
  readonly names: 'last' | 'change'
  readonly symptom: (typeof symptoms)[number]
  readonly failsAfterMs: number
  readonly startMs: number
  readonly restartMs: number
  /** False for a program that reports by itself, and takes all values at once. */
  readonly takesTurns: boolean
}

export interface Identity {
  readonly service: string
  readonly person: string
  readonly reads: readonly string[]
}

/** What the cluster offers to one name. */
export interface Offer {
  /** The latest delivery, or 0 if it has no values. */
  readonly revision: number
  readonly isBad: boolean
  /** Two offers with the same values need no restart. */
  readonly values: string
  readonly rolledBackAt: number
}

interface Process {
  readonly name: string
  readonly run: string
  loading: Offer & { readonly readyMs: number }
  running: Offer
  problem?: UnitReport['problem']
  reportMs: number
  turns?: TurnTaker
}

/** A place in the fleet, which one process after another fills. */
export interface Replica {
  readonly number: number
  process: Process | null
  startsAtMs: number
  /** It fails whatever its values are. */
  isBroken: boolean
}

const nothing: Offer = { revision: 0, isBad: false, values: '', rolledBackAt: 0 }
/** How long `exec` waits for a restarted program to become healthy. */
const patienceMs = 30_000

export class SimFleet {
  readonly replicas: Replica[] = []
  readonly #habits: Habits
  readonly #random: SeededRandom
  readonly #link: SimLink
  readonly #identity: Identity
  #added = 0
  #runs = 0

  constructor(habits: Habits, random: SeededRandom, link: SimLink, identity: Identity) {
    this.#habits = habits
    this.#random = random
    this.#link = link
    this.#identity = identity
  }

  add(nowMs: number): void {
    const startsAtMs = nowMs + this.#random.int(0, 1000)
    this.replicas.push({ number: this.#added++, process: null, startsAtMs, isBroken: false })
  }

  remove(replica: Replica): void {
    this.restart(replica, Infinity)
    this.replicas.splice(this.replicas.indexOf(replica), 1)
  }

  restart(replica: Replica, atMs: number): void {
    if (replica.process !== null) this.#send(replica.process, { presence: 'left' })
    this.kill(replica, atMs)
  }

  /** The process ends without a word, as with its host. */
  kill(replica: Replica, atMs: number): void {
    replica.process?.turns?.cancel()
    replica.process = null
    replica.startsAtMs = atMs
  }

  /** True if the replica runs, with values that work for it. */
  isServing({ process, isBroken }: Replica): boolean {
    return (
      process !== null && process.running === process.loading && !process.running.isBad && !isBroken
    )
  }

  step(nowMs: number, offerTo: (name: string, replica: Replica) => Offer): void {
    for (const replica of this.replicas) {
      if (replica.process === null && nowMs < replica.startsAtMs) continue
      const process = (replica.process ??= this.#start(replica))
      const offer = offerTo(process.name, replica)
      if (offer.revision !== process.loading.revision) this.#take(process, offer, nowMs)
      const { loading } = process
      const { symptom, failsAfterMs } = this.#habits
      const isFailing = loading.isBad || replica.isBroken
      const isDue = isFailing && nowMs >= loading.readyMs + failsAfterMs
      const isNew = process.running !== loading && nowMs >= loading.readyMs
      // A program that never becomes healthy has no verdict until `exec` loses patience.
      const isUndecided =
        isNew && isDue && symptom === 'is unwell' && nowMs < loading.readyMs + patienceMs
      const hasVerdict =
        isNew && !isUndecided && !(isDue && (symptom === 'is killed' || symptom === 'hangs'))
      if (hasVerdict) process.running = loading
      if (process.running === loading && !isFailing) process.problem = undefined
      if (isDue && !isUndecided) this.#fail(replica, process, nowMs)
      if (replica.process !== process) continue
      if (hasVerdict) process.turns?.settle()
      if (!hasVerdict && nowMs < process.reportMs) continue
      process.reportMs = nowMs + everyMs
      this.#send(process)
    }
  }

  /** Decides as `exec` does. */
  #take(process: Process, offer: Offer, nowMs: number): void {
    const { turns, loading, running } = process
    if (turns !== undefined && running !== nothing) {
      const isRollback = offer.rolledBackAt > loading.revision
      if (offer.values === loading.values) {
        turns.cancel()
        if (running === loading)
          process.running = process.loading = { ...loading, revision: offer.revision }
        return
      }
      if (running !== loading && !isRollback) return
      const isFailing = (): boolean =>
        process.problem !== undefined || process.running !== process.loading
      const update = { running: running.revision, revision: offer.revision, isRollback, isFailing }
      if (!turns.mayTake({ ...update, wake: () => undefined })) return
    }
    process.loading = { ...offer, readyMs: nowMs + this.#habits.startMs }
  }

  #start({ number }: Replica): Process {
    const { service, person } = this.#identity
    const run = `run-${++this.#runs}`
    const name = `${service}-${this.#habits.names === 'last' ? number : this.#runs}`
    const process: Process = {
      name,
      run,
      loading: { ...nothing, readyMs: Infinity },
      running: nothing,
      reportMs: 0,
    }
    if (this.#habits.takesTurns)
      process.turns = this.#link.takeTurns(person, () => this.#reportOf(process))
    return process
  }

  #fail(replica: Replica, process: Process, nowMs: number): void {
    const { symptom, restartMs } = this.#habits
    if (symptom !== 'hangs')
      process.problem ??= { kind: 'failing', revision: process.running.revision }
    if (symptom === 'is unwell') return
    if (symptom === 'crashes') this.#send(process)
    if (symptom === 'crashes' || symptom === 'is killed') this.kill(replica, nowMs + restartMs)
    else this.restart(replica, nowMs + restartMs)
  }

  #send(process: Process, last: Pick<UnitReport, 'presence'> = {}): void {
    this.#link.send(this.#identity.person, { ...this.#reportOf(process), ...last })
  }

  #reportOf({ name, run, running, problem, turns }: Process): UnitReport {
    const { service, reads } = this.#identity
    const labels = [{ name: 'countersign/reads', value: `environment service=${service}` }]
    const report = {
      unit: name,
      labels,
      reads,
      run,
      revision: running.revision,
      ...(problem && { problem }),
    }
    return withTurn(report, turns?.reported)
  }
}
