/** One node: the real core, and a manually driven stand-in for the process around it. */
import {
  InvariantChecker,
  Raft,
  logIndex,
  type Entry,
  type Event,
  type LogIndex,
  type MembershipOutcome,
  type Message,
  type NodeId,
  type RaftOutput,
  type ProposalOutcome,
  type RaftFacts,
  type RaftOptions,
  type ReadOutcome,
  type SnapshotMeta,
} from '../../../../src/core/raft/index.js'
import { InvariantViolation } from '../../../../src/base/invariant.js'
import type { Disk } from './disk.js'
import type { Oracles } from './oracles.js'
import { applyTo, machineFrom, machineOf, type StateMachine } from './state-machine.js'
import { StoredLog } from './stored-log.js'

/** A node's interface to the rest of the cluster. */
export interface ReplicaContext {
  readonly oracles: Oracles
  readonly post: (messages: readonly Message[]) => void
  /** Returns the contents of a peer's snapshot, or null if the peer is down or does not have it. */
  readonly snapshotOf: (peer: NodeId, index: LogIndex) => readonly string[] | null
}

/** The core's options, except those that come from the disk. */
export type ReplicaOptions = Omit<
  RaftOptions,
  'id' | 'snapshot' | 'anchor' | 'hardState' | 'entries' | 'applied' | 'trace'
>

interface Instance {
  readonly raft: Raft
  readonly checker: InvariantChecker
  readonly log: StoredLog
  facts: RaftFacts
}

export class Replica {
  readonly id: NodeId
  readonly disk: Disk
  readonly proposals = new Map<number, ProposalOutcome>()
  readonly reads = new Map<number, ReadOutcome>()
  readonly changes = new Map<number, MembershipOutcome>()
  /** For each read, the highest commit index in the cluster when it arrived. */
  private readonly readSince = new Map<number, LogIndex>()
  /** The message of the invariant violation that stopped this node. */
  failure: string | null = null
  paused = false
  applyHeld = false
  fetchHeld = false
  fetching: RaftOutput['fetchSnapshot'] = null
  private waitingApply: { readonly restore: SnapshotMeta | null; readonly entries: Entry[] }[] = []
  private readonly options: ReplicaOptions
  private readonly context: ReplicaContext
  private machine: StateMachine
  private instance: Instance | null = null

  constructor(id: NodeId, options: ReplicaOptions, disk: Disk, context: ReplicaContext) {
    this.id = id
    this.options = options
    this.disk = disk
    this.context = context
    this.machine = machineOf(disk)
  }

  get alive(): boolean {
    return this.instance !== null
  }

  /** Throws when the node is not alive. */
  get core(): Raft {
    return this.liveInstance().raft
  }

  get log(): StoredLog {
    return this.liveInstance().log
  }

  get commands(): readonly string[] {
    return this.machine.commands
  }

  /** The state machine restarts from the snapshot, because later state was never synced. */
  start(): void {
    this.machine = machineOf(this.disk)
    const { hardState, log, snapshot } = this.disk
    this.guarded(() => {
      const raft = new Raft({
        ...this.options,
        id: this.id,
        snapshot: snapshot.meta,
        anchor: log.anchor,
        hardState,
        entries: log.entries,
        applied: this.machine.applied,
        trace: false,
      })
      const facts = raft.facts()
      const checker = new InvariantChecker()
      checker.check(facts)
      this.instance = { raft, checker, log: new StoredLog(log.anchor, log.entries), facts }
    })
    if (this.instance !== null) this.drain()
  }

  crash(synced: number): void {
    this.liveInstance()
    this.disk.crash(synced)
    this.stop()
  }

  /** Fails the pending write. Nothing in it is acknowledged, and the process exits. */
  failWrite(): void {
    this.disk.crash(0)
    this.stop()
  }

  private stop(): void {
    this.instance = null
    this.fetching = null
    this.fetchHeld = false
    this.applyHeld = false
    this.paused = false
    this.waitingApply = []
  }

  step(event: Event): void {
    if (this.instance === null) return
    if (event.kind === 'read') this.readSince.set(event.id, this.context.oracles.commitMax)
    this.stepCore(event)
    this.drain()
  }

  /** Syncs up to `count` writes, and reports their completion in the order `reported` (1 is the oldest). */
  write(count: number, reported: readonly number[]): void {
    const effects = Array.from({ length: count }, () => this.disk.writeNext())
    for (const position of reported) {
      const effect = effects[position - 1] ?? null
      if (effect === null) throw new Error(`no write ${position} was under way`)
      this.stepCore({ kind: 'persisted', token: effect.token })
      if (this.instance === null) return
      this.context.post(effect.thenSend)
    }
    this.drain()
  }

  releaseDisk(): void {
    this.disk.held = false
    this.writeAll()
    this.drain()
  }

  releaseApply(): void {
    this.applyHeld = false
    for (const item of this.waitingApply.splice(0)) this.apply(item.restore, item.entries)
    this.drain()
  }

  /** Completes the running fetch. Nothing is installed if the peer lacks the snapshot by now. */
  completeFetch(): void {
    const { fetching } = this
    if (fetching === null) throw new Error(`node ${this.id} fetches no snapshot`)
    this.fetching = null
    const commands = this.context.snapshotOf(fetching.from, fetching.snapshot.index)
    if (commands === null) return
    this.disk.staged = { meta: fetching.snapshot, commands }
    this.step({ kind: 'snapshotFetched', snapshot: fetching.snapshot })
  }

  failFetch(): void {
    if (this.fetching === null) throw new Error(`node ${this.id} fetches no snapshot`)
    this.fetching = null
  }

  /** Saves a snapshot of the state machine, which must have applied exactly `index`. */
  saveSnapshot(index: LogIndex): void {
    const { machine } = this
    if (machine.applied !== index) {
      throw new Error(`node ${this.id} has applied ${machine.applied}`)
    }
    const snapshotTerm = this.log.termAt(index)
    if (snapshotTerm === null) throw new Error(`entry ${index} is in no log any more`)
    const { configuration, configurationIndex } = machine
    const meta = { index, term: snapshotTerm, configuration, configurationIndex }
    this.disk.save({ meta, commands: [...machine.commands] })
    this.step({ kind: 'snapshotSaved', snapshot: meta })
  }

  private liveInstance(): Instance {
    if (this.instance === null) throw new Error(`node ${this.id} is not alive`)
    return this.instance
  }

  /** An invariant violation in the core stops this node. The scenario must expect that. */
  private guarded(work: () => void): void {
    try {
      work()
    } catch (thrown) {
      if (!(thrown instanceof InvariantViolation)) throw thrown
      this.failure = thrown.message
      this.disk.crash(0)
      this.stop()
    }
  }

  private stepCore(event: Event): void {
    this.guarded(() => {
      const { raft, checker } = this.liveInstance()
      raft.step(event)
      checker.check(raft.facts())
    })
  }

  private drain(): void {
    while (this.instance !== null) {
      const output = this.takeOutput(this.instance)
      if (output === null) return
      this.carryOut(this.instance, output)
    }
  }

  private takeOutput(instance: Instance): RaftOutput | null {
    let output: RaftOutput | null = null
    this.guarded(() => {
      output = instance.raft.takeOutput()
    })
    return output
  }

  private carryOut(instance: Instance, output: RaftOutput): void {
    if (output.persist !== null) this.remember(instance, output)
    this.observe(instance)
    this.context.post(output.send)
    for (const outcome of output.proposals) this.proposals.set(outcome.id, outcome)
    for (const outcome of output.memberships) this.changes.set(outcome.id, outcome)
    for (const outcome of output.reads) this.answer(outcome)
    if (output.fetchSnapshot !== null) this.fetching = output.fetchSnapshot
    if (output.restore !== null || output.apply.length > 0) {
      if (this.applyHeld) {
        this.waitingApply.push({ restore: output.restore, entries: [...output.apply] })
      } else this.apply(output.restore, output.apply)
    }
    if (!this.disk.held) this.writeAll()
    if (this.fetching !== null && !this.fetchHeld) this.completeFetch()
  }

  private remember(instance: Instance, { persist }: RaftOutput): void {
    if (persist === null) return
    instance.log.follow(persist)
    for (const entry of persist.entries) {
      this.context.oracles.appended(this.id, entry, instance.log.termAt(entry.index - 1) ?? 0)
    }
    this.disk.queue.push(persist)
  }

  private observe(instance: Instance): void {
    const before = instance.facts
    instance.facts = instance.raft.facts()
    this.context.oracles.observe({
      id: this.id,
      before,
      after: instance.facts,
      log: instance.log,
      configuration: instance.raft.status().configuration,
    })
  }

  private answer(outcome: ReadOutcome): void {
    this.reads.set(outcome.id, outcome)
    if (outcome.kind !== 'ready') return
    const since = this.readSince.get(outcome.id) ?? logIndex(0)
    this.context.oracles.answered(this.id, String(outcome.id), outcome.index, since)
  }

  private writeAll(): void {
    while (this.instance !== null && this.disk.queue.length > 0) this.write(1, [1])
  }

  private apply(restore: SnapshotMeta | null, entries: readonly Entry[]): void {
    const { machine } = this
    if (restore !== null) {
      const stored = [this.disk.staged, this.disk.snapshot].find(
        (snapshot) => snapshot?.meta.index === restore.index,
      )
      if (!stored) throw new Error(`snapshot ${restore.index} is not on this node`)
      this.machine = machineFrom(stored.meta, stored.commands)
      this.stepCore({ kind: 'applied', index: restore.index })
    }
    for (const entry of entries) {
      this.context.oracles.applied(this.id, entry)
      applyTo(restore === null ? machine : this.machine, entry)
    }
    const last = entries.at(-1)
    if (last !== undefined) this.stepCore({ kind: 'applied', index: last.index })
  }
}
