/**
 * Carries out the output of the Raft core. Breaking the following contract loses acknowledged data.
 *
 * 1. There is one inbox. A drain steps all queued events through the core, then takes one output. No other code
 *    touches the core.
 * 2. `send` goes out at once, in parallel with the disk write: these messages promise nothing about the disk. So a
 *    leader sends while it writes. Only commit notices may be delayed (peer-sender.ts).
 * 3. `persist` goes to the single writer, first in, first out: one synced batch, then the guard record (a
 *    separate copy of term, vote and log end). No write overtakes another.
 * 4. `thenSend` goes out only after its write and all earlier writes are durable. It holds this node's votes and
 *    acknowledgements, whose type fits no other field. After they are sent, the core gets a `persisted` event.
 * 5. `restore`, then `apply`, get what is committed *and* durable here, in log order, and report their progress to
 *    the core. A snapshot is fetched outside the core, which gets an event once it is synced.
 * 6. An entry passed to `apply` is never truncated, even if the core asks for it: its leaves are in the audit log
 *    forever. The node halts before such a write.
 * 7. Any exception, such as a broken invariant or a failed write, stops the node. After that nothing is stepped,
 *    written, sent or answered, and `failed` is called once.
 *
 * The loop uses ports, so that the simulator can run it with its own disk, network and clock.
 */
import { CountersignError } from '../../../base/errors.js'
import type {
  Entry,
  Event,
  NodeId,
  RaftOutput,
  PersistEffect,
  Raft,
  SnapshotMeta,
} from '../../../core/raft/index.js'
import type { LogBatch, LogStore } from '../../storage/index.js'
import type { Clock, Defer, Peers } from '../ports/index.js'
import { PeerSender } from './peer-sender.js'
import type { FaultPoint } from './rare-sites.js'

interface RaftLoopPorts {
  readonly core: Pick<Raft, 'step' | 'takeOutput'>
  readonly logStore: Pick<LogStore, 'write'>
  /** Sends the messages of one drain to one peer, in order. */
  readonly peers: Pick<Peers, 'send'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
  readonly defer: Defer
  /** Index of the last entry applied before this start. */
  readonly applied: number
  /** Called with the time that a write took to become durable. */
  readonly written?: (entries: readonly Entry[], ms: number) => void
  /** Replaces the state by a snapshot from the store. Reports back with an `applied` event. */
  readonly restore: (snapshot: SnapshotMeta) => void
  /** Reports back with a `snapshotFetched` event if the fetch succeeds. */
  readonly fetchSnapshot: (request: { from: NodeId; snapshot: SnapshotMeta }) => void
  /** Applies committed and durable entries, in order. Reports back with an `applied` event. */
  readonly apply: (entries: readonly Entry[]) => void
  /** Gets the outcomes, leadership, configuration and trace of a drain. Called last. */
  readonly report: (output: RaftOutput) => void
  /** Called after each step, for checks that may throw. */
  readonly stepped?: (event: Event) => void
  readonly rare?: FaultPoint
  readonly failed: (thrown: unknown) => void
}

export class RaftLoop {
  readonly #ports: RaftLoopPorts
  readonly #writer: LogWriter
  readonly #guard: AppliedGuard
  readonly #sender: PeerSender
  #inbox: Event[] = []
  #isDrainDue = false
  #stopped = false

  constructor(ports: RaftLoopPorts) {
    this.#ports = ports
    this.#guard = new AppliedGuard(ports.applied)
    this.#sender = new PeerSender(ports)
    this.#writer = new LogWriter(ports, {
      durable: (effect) => {
        this.#durable(effect)
      },
      failed: this.fail,
    })
  }

  /** Queues an event for the core. Events queued before the next drain are written and sent together. */
  readonly push = (event: Event): void => {
    if (this.#stopped) return
    this.#inbox.push(event)
    if (this.#isDrainDue) return
    this.#isDrainDue = true
    this.#ports.defer(() => {
      this.#drainInbox()
    })
  }

  /** Sends delayed commit notices now, because a client waits for the followers to apply the entry. */
  announceCommit(): void {
    this.#sender.announceCommit()
  }

  /** Stops the loop after a fatal error. Only the first error is reported. */
  readonly fail = (thrown: unknown): void => {
    if (this.#stopped) return
    this.#halt()
    this.#ports.failed(thrown)
  }

  /** Stops accepting events. Resolves when the pending writes are durable. */
  async stop(): Promise<void> {
    this.#halt()
    await this.#writer.idle()
  }

  /** Duration of the write in progress; 0 if there is none. */
  get writingForMs(): number {
    return this.#writer.writingForMs
  }

  #halt(): void {
    this.#stopped = true
    this.#inbox = []
    this.#sender.stop()
  }

  #drainInbox(): void {
    this.#isDrainDue = false
    const events = this.#inbox
    this.#inbox = []
    const { rare } = this.#ports
    if (rare?.('drive: each event is a drain of its own') !== true) this.#drain(events)
    else for (const event of events) this.#drain([event])
  }

  #drain(events: readonly Event[]): void {
    if (this.#stopped) return
    const { core, stepped, report, apply, restore, fetchSnapshot } = this.#ports
    try {
      for (const event of events) {
        core.step(event)
        stepped?.(event)
      }
      const output = core.takeOutput()
      if (output === null) return
      this.#sender.send(output.send)
      this.#guard.check(output)
      if (output.persist !== null) this.#writer.add(output.persist)
      if (output.restore !== null) restore(output.restore)
      if (output.apply.length > 0) apply(output.apply)
      if (output.fetchSnapshot !== null) fetchSnapshot(output.fetchSnapshot)
      report(output)
    } catch (thrown) {
      this.fail(thrown)
    }
  }

  #durable(effect: PersistEffect): void {
    if (this.#stopped) return
    this.#sender.send(effect.thenSend)
    this.push({ kind: 'persisted', token: effect.token })
  }
}

/**
 * The single writer of the log. Effects complete in order. Those that queue up during a write are merged into one
 * write, and an effect that truncates or installs a snapshot starts a new group. A purge can wait for the end of its
 * group, because it removes only entries that are no longer needed.
 */
class LogWriter {
  readonly #ports: RaftLoopPorts
  readonly #durable: (effect: PersistEffect) => void
  readonly #failed: (thrown: unknown) => void
  #queue: PersistEffect[] = []
  #writingSinceMs: number | null = null
  #isRunning = false
  #run: Promise<void> = Promise.resolve()
  #dead = false

  constructor(
    ports: RaftLoopPorts,
    loop: {
      /** Called once for each effect, in order, when it and all before it are durable. */
      readonly durable: (effect: PersistEffect) => void
      readonly failed: (thrown: unknown) => void
    },
  ) {
    this.#ports = ports
    this.#durable = loop.durable
    this.#failed = loop.failed
  }

  add(effect: PersistEffect): void {
    if (this.#dead) return
    this.#queue.push(effect)
    if (this.#isRunning) return
    this.#isRunning = true
    this.#run = this.#writeAll()
  }

  async idle(): Promise<void> {
    await this.#run
  }

  get writingForMs(): number {
    const { clock } = this.#ports
    return this.#writingSinceMs === null ? 0 : clock.monotonicMs() - this.#writingSinceMs
  }

  async #writeAll(): Promise<void> {
    const { rare, defer } = this.#ports
    try {
      while (this.#queue.length > 0 && !this.#dead) {
        const isSingle = rare?.('log-writer: a group is written one by one') === true
        const group = isSingle ? this.#queue.slice(0, 1) : takeGroup(this.#queue)
        this.#queue = this.#queue.slice(group.length)
        if (group.some(hasSomethingToWrite)) await this.#write(merge(group))
        if (rare?.('log-writer: a durable write is told late') === true) {
          await new Promise<void>((resolve) => {
            defer(resolve)
          })
        }
        for (const effect of group) this.#durable(effect)
      }
    } catch (thrown) {
      // The state of the disk after a failed write is unknown, so nothing more is acknowledged.
      this.#dead = true
      this.#queue = []
      this.#failed(thrown)
    } finally {
      this.#isRunning = false
    }
  }

  async #write(batch: LogBatch): Promise<void> {
    const { clock, logStore, written } = this.#ports
    const sinceMs = clock.monotonicMs()
    this.#writingSinceMs = sinceMs
    try {
      await logStore.write(batch)
      written?.(batch.entries, clock.monotonicMs() - sinceMs)
    } finally {
      this.#writingSinceMs = null
    }
  }
}

function takeGroup(queue: readonly PersistEffect[]): readonly PersistEffect[] {
  const next = queue.findIndex(
    (effect, at) => at > 0 && (effect.truncateAfter !== null || effect.install !== null),
  )
  return next === -1 ? queue : queue.slice(0, next)
}

function hasSomethingToWrite(effect: PersistEffect): boolean {
  const { install, purgeTo, hardState, truncateAfter, entries } = effect
  return (
    entries.length > 0 || [install, purgeTo, hardState, truncateAfter].some((part) => part !== null)
  )
}

function merge(group: readonly PersistEffect[]): LogBatch {
  const last = group.at(-1)
  return {
    install: group[0]?.install ?? null,
    hardState: group.findLast((effect) => effect.hardState !== null)?.hardState ?? null,
    truncateAfter: group[0]?.truncateAfter ?? null,
    entries: group.length === 1 ? (last?.entries ?? []) : group.flatMap((each) => each.entries),
    purgeTo: group.findLast((effect) => effect.purgeTo !== null)?.purgeTo ?? null,
  }
}

/** Checks that no write truncates an entry passed to `apply`, independently of the core's own check. */
export class AppliedGuard {
  #applied: number

  constructor(applied: number) {
    this.#applied = applied
  }

  /** Throws RAFT_SAFETY_VIOLATION. */
  check({ persist, apply, restore }: Pick<RaftOutput, 'persist' | 'apply' | 'restore'>): void {
    const after = persist?.truncateAfter ?? null
    if (after !== null && after < this.#applied) {
      const [first] = persist?.entries ?? []
      throw new CountersignError(
        'RAFT_SAFETY_VIOLATION',
        `Refused to truncate the log after entry ${after}: entry ${this.#applied} is already ` +
          'applied. Nothing was written.',
        {
          details: {
            truncateAfter: after,
            applied: this.#applied,
            next: first ? { index: first.index, term: first.term } : null,
            term: persist?.hardState?.term ?? null,
          },
        },
      )
    }
    this.#applied = Math.max(this.#applied, restore?.index ?? 0, apply.at(-1)?.index ?? 0)
  }
}
