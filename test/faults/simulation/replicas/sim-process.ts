/** One run of a replica: the real loop, mirror, reporter and stored record around a simulated program, in virtual time. */
import type { ReplicaReport } from '../../../../src/core/approval/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { rangeOf } from '../../../../src/base/prefixes.js'
import type { Turn, TurnQuestion } from '../../../../src/domain/rollouts/index.js'
import type { Clock as Timers } from '../../../../src/server/node/ports/index.js'
import {
  trimForCache,
  recordOf,
  Reporter,
  storedOf,
  Replica,
  type Ledger,
  type MirrorSnapshot,
  type StoredRecord,
  type ReplicaRecord,
} from '../../../../src/client/replica/index.js'
import { SimFeed } from './sim-feed.js'
import type { SimLog } from './sim-log.js'
import { SimProgram, type Behaviour, type Ending } from './sim-program.js'

export interface Disk {
  /** The record as JSON. */
  text?: string
  seen?: number
}

export interface Surroundings {
  readonly name: string
  readonly service: string
  readonly run: string
  readonly log: SimLog
  readonly timers: Pick<Timers, 'wallMs' | 'after'>
  readonly everyMs: number
  /** Its share of a random delay. */
  readonly share: number
  readonly disk?: Disk
  readonly revertAfterMs?: number | undefined
  readonly turn: ((question: TurnQuestion) => Promise<Turn>) | undefined
  /** Set if it takes part in comparisons. It returns what the change's receipt allows. */
  readonly rollbackUntil?: ((changeId: string) => number) | undefined
  send(report: ReplicaReport): void
  ended(): void
  isConnected?(): boolean
  isCompacted?(): boolean
  /** Asked between any two steps. */
  crashes?(): boolean
  /** Resolves when a node has answered a question about the past, and rejects if none does. */
  lookUp?(): Promise<void>
  /** The replica gets a new snapshot from a node that has this index. */
  heard?(index: number): void
  /** It has done what it can with that snapshot. */
  digested?(): void
  failedToStart?(): void
}

export const unreachable = new CountersignError('UNREACHABLE', 'No node answers.')

export class SimProcess {
  readonly unit: Replica
  readonly program: SimProgram
  lastReport: ReplicaReport | undefined
  readonly #around: Surroundings
  readonly #behaviour: Behaviour
  readonly #prefixes: readonly string[]
  readonly #reporter: Reporter
  readonly #feed: SimFeed
  #ending: Ending | undefined
  #snapshot: MirrorSnapshot | undefined
  #isFollowing = false

  constructor(around: Surroundings, behaviour: Behaviour) {
    const { disk, turn, revertAfterMs: afterMs } = around
    const { kind, prefix, shared = [] } = behaviour
    this.#prefixes = [prefix, ...shared]
    this.#around = around
    this.#behaviour = behaviour
    const stored = disk?.text === undefined ? undefined : (JSON.parse(disk.text) as StoredRecord)
    const record = recordOf(stored, this.now())
    const reporter = (this.#reporter = this.#newReporter())
    this.#feed = new SimFeed(record.running, disk?.seen ?? 0)
    this.unit = new Replica({
      ...rangeOf(this.#prefixes),
      record,
      reporter,
      keep: (changed) => {
        this.#keep(changed)
        return undefined
      },
      ledger: this.#newLedger(),
      askTurn: turn && reporter.turnsAt({ turn }, kind === 'library'),
      askOrder: turn && around.rollbackUntil && reporter.ordersAt({ turn }),
      contact: afterMs === undefined ? undefined : { afterMs, reach: () => this.#reach() },
      restarts: kind !== 'library',
      mayStop: kind === 'exec',
      clock: this,
      random: () => around.share,
    })
    this.program = new SimProgram(behaviour, this)
    if (kind === 'library') this.unit.runsWith(stored?.revision ?? 0)
  }

  async start(): Promise<void> {
    const { unit } = this
    await this.follow()
    this.#reporter.start()
    const isCutOff = unit.record.unconfirmed !== undefined && !(await this.#reach())
    const { target } = await unit.start(this.program, { isCutOff })
    if (target !== undefined || unit.isWaiting || this.#ending !== undefined) return
    this.#around.failedToStart?.()
    if (this.#behaviour.kind !== 'agent') this.end('reports')
  }

  /** A node sends what the replica has missed, or confirms that it has all. */
  async follow(): Promise<void> {
    const around = this.#around
    const { log, name } = around
    if (this.#isFollowing) return
    this.#isFollowing = true
    for (let index = -1; index < log.index && this.#isConnected();) {
      index = log.index
      const all = log.deliveriesTo(name, this.#prefixes)
      for (const snapshot of this.#feed.catchUp(all, index, around.isCompacted?.() === true)) {
        if (snapshot === undefined || this.#ending !== undefined) continue
        if (snapshot !== this.#snapshot) around.heard?.(index)
        this.#snapshot = snapshot
        await this.unit.update(snapshot)
        if (this.program.loading !== undefined && this.survives()) around.digested?.()
      }
    }
    this.#isFollowing = false
  }

  end(how: Ending): void {
    if (this.#ending !== undefined) return
    this.#ending = how
    void this.unit.stop()
    void this.#reporter.stop({ hasLeft: how === 'leaves' })
    this.#around.ended()
  }

  get compares(): boolean {
    return this.#around.turn !== undefined && this.#around.rollbackUntil !== undefined
  }

  survives(): boolean {
    if (this.#ending === undefined && this.#around.crashes?.() === true) this.end('is silent')
    return this.#ending === undefined
  }

  now(): number {
    return this.#around.timers.wallMs()
  }

  after(ms: number, callback: () => void): () => void {
    return this.#around.timers.after(ms, () => {
      if (this.#ending === undefined) callback()
    })
  }

  pause(ms: number, signal?: AbortSignal): Promise<void> {
    if (signal?.aborted === true) return Promise.resolve()
    return new Promise((resolve) => {
      const cancel = this.after(ms, end)
      signal?.addEventListener('abort', end)
      function end(): void {
        cancel()
        signal?.removeEventListener('abort', end)
        resolve()
      }
    })
  }

  #isConnected(): boolean {
    return this.#ending !== 'is silent' && this.#around.isConnected?.() !== false
  }

  async #reach(): Promise<boolean> {
    if (!this.#isConnected()) await this.pause(this.#around.revertAfterMs ?? 0)
    return this.#isConnected()
  }

  #keep(record: ReplicaRecord): void {
    const { disk } = this.#around
    if (disk === undefined || !this.survives()) return
    const stored = storedOf(this.#behaviour.kind === 'agent' ? record : trimForCache(record))
    if (stored === undefined) return
    disk.text = JSON.stringify(stored)
    disk.seen = Math.max(disk.seen ?? 0, this.#feed.revision)
    this.survives()
  }

  #newLedger(): Ledger {
    const { log, name } = this.#around
    const answer = async <T>(read: () => T): Promise<T> => {
      await this.#around.lookUp?.()
      return read()
    }
    return {
      history: (path, before, limit) => answer(() => log.history(path, before, limit)),
      writesOf: (changeId) => answer(() => log.writesOf(changeId, name)),
      automaticRollbackUntil: (changeId) =>
        answer(() => this.#around.rollbackUntil?.(changeId) ?? 0),
      recentPaths: () => answer(() => log.standing.flatMap(({ writes }) => [...writes.keys()])),
    }
  }

  #newReporter(): Reporter {
    const { name, service, run, everyMs } = this.#around
    return new Reporter({
      client: {
        report: (request) => {
          const [report] = 'units' in request ? request.units : []
          if (report === undefined || !this.#isConnected()) return Promise.reject(unreachable)
          // The reporter draws the name of its run at random, and a seed must repeat.
          const requests = this.program.requests()
          this.#around.send((this.lastReport = { ...report, run, ...(requests && { requests }) }))
          return Promise.resolve()
        },
      },
      reader: { unit: name },
      readMode: { kind: 'environment', service, hasIdentity: false },
      reads: this.#prefixes,
      key: undefined,
      everyMs,
      health: undefined,
      hide: (why) => Promise.resolve(why),
      refused: (error) => {
        this.program.problem(error)
      },
      clock: this,
    })
  }
}
