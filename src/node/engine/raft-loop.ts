/**
 * The loop that carries out what the consensus core decides. This is the contract; breaking it
 * loses acknowledged data.
 *
 * 1. One inbox. A drain steps every event that has gathered through the core, then takes one
 *    output. Nobody else touches the core.
 * 2. `send` leaves at once, before and beside the disk: these messages promise nothing about it.
 *    So a leader sends while it writes. Only the news of a commit may wait (peer-sender.ts).
 * 3. `persist` goes to the one writer, first in, first out: one synced batch, then the guard
 *    record. No write overtakes another.
 * 4. `thenSend` leaves only after its write, and every write before it, is durable. These are the
 *    votes and acknowledgements of this node; their type fits nowhere else. The core hears of the
 *    durable write after they left, as one more event.
 * 5. `restore`, then `apply`: what is committed *and* durable here, in log order. The core hears
 *    how far it came. A snapshot is fetched outside the core, which hears when it is synced.
 * 6. What was handed out to be applied is never truncated, whatever the core says: its leaves are in
 *    the audit log for ever. The node halts before such a write.
 * 7. Whatever throws ends the node: a broken invariant, a failed write. After that nothing is
 *    stepped, written, sent or answered; `failed` is called once.
 *
 * Written against ports, so that a simulator can run it with its own disk, network and clock.
 */
import { CountersignError } from '../../base/errors.js'
import type {
  Entry,
  Event,
  NodeId,
  Output,
  PersistEffect,
  Raft,
  SnapshotMeta,
} from '../../raft/index.js'
import type { LogBatch, LogStore } from '../../storage/index.js'
import type { Clock, Defer, Peers } from '../ports/index.js'
import { PeerSender } from './peer-sender.js'
import type { FaultPoint } from './rare-sites.js'

interface RaftLoopPorts {
  /** `Raft`, or a test's stand-in. */
  readonly core: Pick<Raft, 'step' | 'takeOutput'>
  readonly logStore: Pick<LogStore, 'write'>
  /** Takes the messages of one drain to one peer, in order. */
  readonly peers: Pick<Peers, 'send'>
  readonly clock: Pick<Clock, 'monotonicMs' | 'after'>
  readonly defer: Defer
  /** Index of the last entry that an earlier life has applied. */
  readonly applied: number
  /** So long a write of these entries took until it was durable. */
  readonly written?: (entries: readonly Entry[], ms: number) => void
  /** The state is replaced by this snapshot of the store; reports back as `apply` does. */
  readonly restore: (snapshot: SnapshotMeta) => void
  /** Reports back with a `snapshotFetched` event, or not at all. */
  readonly fetchSnapshot: (wish: { from: NodeId; snapshot: SnapshotMeta }) => void
  /** Committed and durable entries, in order; reports back with an `applied` event. */
  readonly apply: (entries: readonly Entry[]) => void
  /** Outcomes, leadership, configuration and trace of one drain; called last. */
  readonly report: (output: Output) => void
  /** After each step; for checks that may throw. */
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

  /** One event for the core. What gathers until the next drain is written and sent together. */
  readonly push = (event: Event): void => {
    if (this.#stopped) return
    this.#inbox.push(event)
    if (this.#isDrainDue) return
    this.#isDrainDue = true
    this.#ports.defer(() => {
      this.#drainInbox()
    })
  }

  /** Somebody waits for the followers to apply what is committed. */
  tellCommit(): void {
    this.#sender.tellCommit()
  }

  /** Ends the loop for a fault of this process; the first one counts. */
  readonly fail = (thrown: unknown): void => {
    if (this.#stopped) return
    this.#halt()
    this.#ports.failed(thrown)
  }

  /** Takes nothing in any more; resolves when what was handed to the disk is durable. */
  async stop(): Promise<void> {
    this.#halt()
    await this.#writer.idle()
  }

  /** For how long the write under way has been; 0 when there is none. */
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
 * The single writer of the log. Effects leave in the order in which they came; those that gather while a write is
 * under way become one write, as long as none of them truncates or installs a snapshot. Purging may wait for the end
 * of the group: it takes away what nobody needs.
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

  /** Resolves when nothing is left to write. */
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
      // What a failed write left behind is unknown: nothing is acknowledged from here on.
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

/**
 * Watches over what leaves the consensus core: no write may truncate what was handed out to be applied.
 * The core has that as an invariant of its own; this one does not rest on anything inside of it.
 */
export class AppliedGuard {
  #applied: number

  /** Index of the last entry that was applied before. */
  constructor(applied: number) {
    this.#applied = applied
  }

  /** Throws RAFT_SAFETY_VIOLATION with the evidence. */
  check({ persist, apply, restore }: Pick<Output, 'persist' | 'apply' | 'restore'>): void {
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
