/**
 * Periodically verifies the newest snapshot, the state, the log and the audit log. Corruption or tampering is then
 * found while the other nodes can still help, not on the day the data is needed. Damage stops the node, which repairs
 * itself at its next start. Audit log leaves are the exception: no vote depends on them, so they are fetched again
 * while the node runs.
 *
 * The audit log, and files that are too large to check at startup, are checked soon after it.
 */
import type { Logger } from 'pino'
import { CountersignError } from '../../../base/errors.js'
import { logIndex, type LogIndex } from '../../../core/raft/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type {
  AuditLogStore,
  SnapshotStore,
  VerifiableLog,
  VerifiableState,
} from '../../storage/index.js'
import { Pause } from '../clock.js'
import type { Clock } from '../ports/index.js'

const hourMs = 3_600_000

/** Entries read at once, and the pause after them, which leaves the disk to the log writer. */
const entriesAtOnce = 64
const pauseMs = 50
const recordsAtOnce = 128
/** Snapshot parts read at once, 256 KiB each. */
const partsAtOnce = 4
/** Delay before the first check, so that the node can catch up first. */
const afterStartMs = 30_000

interface ScrubOptions {
  readonly snapshotStore: SnapshotStore
  readonly stateStore: Pick<VerifiableState, 'verify'>
  readonly machine: Pick<Machine, 'verifyStored'>
  /** True if startup skipped checking the snapshot or the files of the state store. */
  readonly isUnchecked: boolean
  readonly logStore: VerifiableLog
  readonly auditLog: Pick<AuditLogStore, 'verify'>
  /** Called when damaged leaves have left a gap in the audit log. */
  readonly leavesLost: () => void
  readonly clock: Clock
  /** 0 turns the periodic scrub off. */
  readonly everyHours: number
  readonly log: Pick<Logger, 'info' | 'error'>
  readonly failed: (thrown: unknown) => void
}

export class Scrub {
  readonly #options: ScrubOptions
  readonly #pause: Pause
  #cancel: () => void = () => undefined
  #isRunning = false
  #run: Promise<void> = Promise.resolve()
  #stopped = false

  constructor(options: ScrubOptions) {
    this.#options = options
    this.#pause = new Pause(options.clock)
  }

  start(): void {
    const { clock, isUnchecked, everyHours } = this.#options
    if (!isUnchecked && everyHours === 0) return
    this.#cancel = clock.after(afterStartMs, () => {
      this.#run = this.#scrub(async () => {
        if (isUnchecked) await this.#verifyFiles()
        // A start reads only its right edge, and a node may never run for `everyHours`.
        if (everyHours > 0) await this.#verifyLeaves()
      })
    })
  }

  #plan(): void {
    const { clock, everyHours } = this.#options
    if (everyHours === 0 || this.#stopped) return
    this.#cancel = clock.after(everyHours * hourMs, () => {
      this.#run = this.#scrub()
    })
  }

  /** Starts a scrub at once. Called when a read found damage, because there may be more. */
  now(): void {
    if (this.#isRunning || this.#stopped) return
    this.#cancel()
    this.#run = this.#scrub()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#cancel()
    this.#pause.end()
    await this.#run
  }

  async #scrub(verify = () => this.#verifyAll()): Promise<void> {
    this.#isRunning = true
    try {
      await verify()
    } catch (thrown) {
      if (!this.#stopped) this.#options.failed(thrown)
      return
    } finally {
      this.#isRunning = false
    }
    this.#plan()
  }

  async #verifyAll(): Promise<void> {
    await this.#verifyFiles()
    await this.#verifyRecords()
    await this.#verifyLog()
    await this.#verifyLeaves()
  }

  async #verifyFiles(): Promise<void> {
    const { stateStore, log } = this.#options
    await this.#verifySnapshot()
    await stateStore.verify(() => this.#rest())
    log.info('state files verified')
  }

  async #rest(): Promise<void> {
    if (!this.#stopped) await this.#pause.for(pauseMs)
    if (this.#stopped) throw new CountersignError('NODE_STOPPING', 'The scrub ends here.')
  }

  async #verifySnapshot(): Promise<void> {
    const { snapshotStore, log } = this.#options
    const latest = snapshotStore.latest()
    if (latest === null) return
    const { index } = latest
    let records = 0
    let parts = 0
    for await (const portion of snapshotStore.records(index)) {
      records += portion.length
      if (++parts % partsAtOnce === 0) await this.#rest()
    }
    log.info({ index, records }, 'snapshot verified')
  }

  async #verifyRecords(): Promise<void> {
    const { machine, log } = this.#options
    let steps = 0
    for (const _step of machine.verifyStored()) {
      if (++steps % recordsAtOnce === 0) await this.#rest()
    }
    log.info('state verified')
  }

  async #verifyLog(): Promise<void> {
    const { logStore, log } = this.#options
    let next: LogIndex | null = logIndex(1)
    let portions = 0
    while (next !== null && !this.#stopped) {
      next = await logStore.verify(next, entriesAtOnce)
      portions += 1
      if (next !== null) await this.#pause.for(pauseMs)
    }
    if (next === null) log.info({ portions }, 'log verified')
  }

  async #verifyLeaves(): Promise<void> {
    const { auditLog, leavesLost, log } = this.#options
    const damage = await auditLog.verify(() => this.#rest())
    if (damage === null) {
      log.info('audit log verified')
      return
    }
    const { code, message, details } = damage
    log.error({ code, ...details }, `${message} Fetching everything from there on again`)
    leavesLost()
  }
}
