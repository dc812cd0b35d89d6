/** Programs under a supervisor, which starts them again, deploys and scales. They report as `exec` does. */
import type { UnitReport } from '../../../../src/approval/index.js'
import type { SeededRandom } from '../../../support/random.js'
import { everyMs, reads } from './sim-units.js'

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
}

/** What the cluster offers to one name. */
export interface Offer {
  /** The latest delivery, or 0 if it has no values. */
  readonly revision: number
  readonly isBad: boolean
}

interface Process {
  readonly name: string
  readonly run: string
  loading: Offer & { readonly readyMs: number }
  running: Offer
  problem?: UnitReport['problem']
  reportMs: number
}

/** A place in the fleet, which one process after another fills. */
export interface Replica {
  readonly number: number
  process: Process | null
  startsAtMs: number
  /** It fails whatever its values are. */
  isBroken: boolean
}

const nothing: Offer = { revision: 0, isBad: false }

export class SimFleet {
  readonly replicas: Replica[] = []
  readonly #habits: Habits
  readonly #random: SeededRandom
  readonly #send: (report: UnitReport) => void
  #added = 0
  #runs = 0

  constructor(habits: Habits, random: SeededRandom, send: (report: UnitReport) => void) {
    this.#habits = habits
    this.#random = random
    this.#send = send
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
    if (replica.process !== null) this.#send({ ...reportOf(replica.process), presence: 'left' })
    replica.process = null
    replica.startsAtMs = atMs
  }

  step(nowMs: number, offerTo: (name: string) => Offer): void {
    for (const replica of this.replicas) {
      if (replica.process === null && nowMs < replica.startsAtMs) continue
      const process = (replica.process ??= this.#start(replica))
      const offer = offerTo(process.name)
      if (offer.revision !== process.loading.revision) {
        process.loading = { ...offer, readyMs: nowMs + this.#habits.startMs }
      }
      const { loading } = process
      if (process.running !== loading && nowMs >= loading.readyMs) {
        process.running = loading
        process.reportMs = nowMs
        if (!loading.isBad && !replica.isBroken) process.problem = undefined
      }
      if (nowMs >= process.reportMs) {
        process.reportMs = nowMs + everyMs
        this.#send(reportOf(process))
      }
      const isDue = nowMs >= loading.readyMs + this.#habits.failsAfterMs
      if (isDue && (loading.isBad || replica.isBroken)) this.#fail(replica, process, nowMs)
    }
  }

  #start({ number }: Replica): Process {
    const run = `run-${++this.#runs}`
    const name = this.#habits.names === 'last' ? `shop-${number}` : `shop-${this.#runs}`
    return { name, run, loading: { ...nothing, readyMs: Infinity }, running: nothing, reportMs: 0 }
  }

  #fail(replica: Replica, process: Process, nowMs: number): void {
    const { symptom, restartMs } = this.#habits
    if (symptom !== 'hangs')
      process.problem ??= { kind: 'failing', revision: process.running.revision }
    if (symptom === 'is unwell') return
    if (symptom === 'crashes') this.#send(reportOf(process))
    if (symptom === 'crashes' || symptom === 'is killed') replica.process = null
    this.restart(replica, nowMs + restartMs)
  }
}

function reportOf({ name, run, running, problem }: Process): UnitReport {
  return { unit: name, reads, run, revision: running.revision, ...(problem && { problem }) }
}
