/** Programs under a supervisor, which starts them again, deploys and scales. Each has a real replica. */
import type { SeededRandom } from '../../../support/random.js'
import { SimProcess, type Surroundings } from '../replicas/sim-process.js'
import type { Behaviour, Load } from '../replicas/sim-program.js'
import type { SimLink } from './sim-link.js'
import { everyMs } from './sim-replicas.js'

export interface Habits extends Pick<Behaviour, 'symptom' | 'failsAfterMs' | 'startMs'> {
  readonly names: 'last' | 'change'
  readonly restartMs: number
  /** False for a program that reports by itself, and takes all values at once. */
  readonly takesTurns: boolean
  /** True for a release that makes no comparisons. */
  readonly isOlder?: boolean
  /** The receipts of this many replicas, from the first on, allow no attempt. */
  readonly declining?: number
  /** How long a node takes to answer a question about the past. */
  readonly lookUpMs?: number
}

export interface Identity {
  readonly service: string
  readonly person: string
  readonly prefix: string
  /** Says whether a replica that starts with these changes fails. */
  readonly isBad: (changes: readonly string[], replica: Replica) => boolean
  /** Says whether a replica that runs with these values fails at the moment. */
  readonly failsNow?: (load: Load) => boolean
  readonly answers?: Behaviour['answers']
}

/** A place in the fleet, which one process after another fills. */
export interface Replica {
  readonly number: number
  process: SimProcess | null
  startsAtMs: number
  /** It fails whatever its values are. */
  isBroken: boolean
}

/** Each value is the id of its change. */
export const hasChange = (load: Load | undefined, changeId: string): boolean =>
  [...(load?.settings.values() ?? [])].includes(changeId)

export class SimFleet {
  readonly replicas: Replica[] = []
  readonly #habits: Habits
  readonly #random: SeededRandom
  readonly #link: SimLink
  readonly #identity: Identity
  #added = 0
  #runs = 0
  #index = 0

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
    replica.process?.end('leaves')
    replica.startsAtMs = atMs
  }

  /** The process ends without a word, as with its host. */
  kill(replica: Replica, atMs: number): void {
    replica.process?.end('is silent')
    replica.startsAtMs = atMs
  }

  /** True if the replica runs, with values that work for it. */
  isServing({ process, isBroken }: Replica): boolean {
    const { running, loading } = process?.program ?? {}
    return (
      running === loading &&
      running?.isBad === false &&
      !isBroken &&
      this.#identity.failsNow?.(running) !== true
    )
  }

  step(nowMs: number): void {
    const { index } = this.#link.log
    for (const replica of this.replicas) {
      if (index > this.#index) void replica.process?.follow()
      replica.process?.program.examine()
      replica.process?.program.serve()
      if (replica.process === null && nowMs >= replica.startsAtMs) this.#start(replica)
    }
    this.#index = index
  }

  #start(replica: Replica): void {
    const { service, person, prefix, isBad } = this.#identity
    const { names, takesTurns, restartMs, isOlder = false, declining = 0, lookUpMs } = this.#habits
    const link = this.#link
    const around: Surroundings = {
      run: `run-${++this.#runs}`,
      name: `${service}-${names === 'last' ? replica.number : this.#runs}`,
      service,
      everyMs,
      log: link.log,
      timers: link.clock,
      share: replica.number / this.#added,
      turn: takesTurns ? (question) => link.turn({ ...question, person }) : undefined,
      rollbackUntil: isOlder
        ? undefined
        : (changeId) => (replica.number < declining ? 0 : link.rollbackUntil(changeId)),
      ...(lookUpMs !== undefined && {
        lookUp: () => new Promise<void>((resolve) => link.clock.after(lookUpMs, resolve)),
      }),
      send(report) {
        link.send(person, report)
      },
      ended() {
        replica.process = null
        replica.startsAtMs = link.clock.nowMs + restartMs
      },
    }
    replica.process = new SimProcess(around, {
      ...this.#habits,
      kind: takesTurns ? 'exec' : 'library',
      prefix,
      switchMs: 0,
      harms: (settings) => isBad([...settings.values()], replica),
      isBroken: (load) => replica.isBroken || this.#identity.failsNow?.(load) === true,
      answers: (load) => this.#identity.answers?.(load),
    })
    void replica.process.start()
  }
}
