/**
 * Nodes without consensus: several NodePorts over one real state machine. The test names the leader, and can script
 * what a node does with its next commands.
 */
import type { ReceiptOptions } from '../../src/server/node/ports/reading.js'
import type { WatchAudience } from '../../src/domain/queries/values/watch.js'
import type { Command, CommandResult } from '../../src/core/state-machine/index.js'
import { prefixesIn } from '../../src/base/prefixes.js'
import { CountersignError } from '../../src/base/errors.js'
import { logIndex, term } from '../../src/core/raft/index.js'
import { verifyStrict, type Json } from '../../src/core/signing/index.js'
import type {
  AppliedListener,
  ConfigReads,
  Consistency,
  NodePort,
  NodeStatus,
  PresentState,
  Subscription,
  WatchBatch,
  WatchRequest,
  WatchSubscription,
} from '../../src/server/node/ports/index.js'
import { refuseLost } from '../../src/server/node/engine/reads.js'
import { StateMachineHarness, type HarnessOptions } from './state-machine/harness.js'

interface Watcher {
  readonly prefixes: readonly string[]
  readonly reader: WatchAudience | undefined
  readonly next: (batch: WatchBatch) => void
  delivered: number
  isLive: boolean
}

export interface FakeClusterOptions extends HarnessOptions {
  readonly size?: number
  /** An existing harness to use instead of a new one. */
  readonly harness?: StateMachineHarness
}

export class FakeCluster {
  readonly harness: StateMachineHarness
  readonly nodes: readonly FakeNode[]
  leader: string | null = 'node-1'
  term = 1
  /** Revisions below this one are compacted. */
  compactedBelow = 0
  readonly #watchers = new Set<Watcher>()

  constructor(options: FakeClusterOptions = {}) {
    this.harness = options.harness ?? new StateMachineHarness(options)
    // Clients sign by the wall clock.
    if (options.harness === undefined) this.harness.tickTo(Date.now())
    const ids = Array.from({ length: options.size ?? 3 }, (_, i) => `node-${i + 1}`)
    this.nodes = ids.map((id) => new FakeNode(this, id))
  }

  get first(): FakeNode {
    return this.node('node-1')
  }

  node(id: string): FakeNode {
    const found = this.nodes.find((one) => one.id === id)
    if (found === undefined) throw new Error(`no ${id}`)
    return found
  }

  elect(id: string | null): void {
    this.leader = id
    this.term += 1
  }

  get appliedIndex(): number {
    return this.harness.machine.status().appliedIndex
  }

  get watching(): number {
    return this.#watchers.size
  }

  run(command: Command): CommandResult {
    const checked = this.harness.machine.check(command, verifyStrict)
    if (checked.kind === 'noise') {
      return { kind: 'refused', refusal: checked.refusal, index: 0, repeated: false }
    }
    if (checked.kind === 'known') return checked.result
    return this.apply(command)
  }

  /** Applies a command without the leader's admission check. */
  apply(command: Command): CommandResult {
    const { result } = this.harness.apply(command)
    this.deliver()
    if (result === null) throw new Error('a command has a result')
    return result
  }

  /** Applies a Tick, which may activate several changes at one index. */
  tick(ms: number): void {
    this.harness.tick(ms)
    this.deliver()
  }

  watch(request: WatchRequest, next: (batch: WatchBatch) => void): WatchSubscription {
    refuseLost(this.harness.machine.reads.lost(), request)
    const after = request.afterRevision ?? this.appliedIndex
    if (after + 1 < this.compactedBelow) {
      throw new CountersignError('COMPACTED', 'No longer kept.', {
        details: { oldest: this.compactedBelow },
      })
    }
    const watcher = {
      prefixes: prefixesIn(request),
      reader: request.everyStage === true ? ('every-stage' as const) : request.reader,
      next,
      delivered: after,
      isLive: false,
    }
    this.#watchers.add(watcher)
    setImmediate(() => {
      this.#catchUp(watcher)
    })
    return {
      close: () => {
        this.#watchers.delete(watcher)
      },
      delivered: () => (watcher.isLive ? watcher.delivered : watcher.delivered - 1),
    }
  }

  deliver(): void {
    for (const watcher of [...this.#watchers]) this.#catchUp(watcher)
  }

  #catchUp(watcher: Watcher): void {
    const { prefixes, reader, delivered } = watcher
    for (const batch of this.harness.machine.writtenSince(delivered, prefixes, reader)) {
      if (!this.#watchers.has(watcher)) return
      watcher.next(batch)
    }
    watcher.delivered = Math.max(watcher.delivered, this.appliedIndex)
    watcher.isLive = true
  }
}

export type ScriptedAnswer = (command: Command, run: () => CommandResult) => Promise<CommandResult>

export class FakeNode implements NodePort {
  readonly removal = new AbortController().signal
  refuseClients = (): void => undefined
  readonly id: string
  readonly #cluster: FakeCluster
  isReady = true
  clientAddress = ''
  /** Scripted handlers for the next commands, one each. */
  readonly scripted: ScriptedAnswer[] = []
  /** Every command that arrived, in order. */
  readonly received: Command[] = []
  reads = 0

  constructor(cluster: FakeCluster, id: string) {
    this.#cluster = cluster
    this.id = id
  }

  get present(): PresentState {
    const { machine, clusterId } = this.#cluster.harness
    const { reads } = machine
    return {
      clusterId: () => clusterId,
      revision: () => machine.status().appliedIndex,
      get: (path, viewer) => reads.get(path, viewer),
      list: (prefix, page, viewer) => reads.list(prefix, page, viewer),
      filterFor: (person) => reads.filterFor(person),
    }
  }

  async submit(command: Command): Promise<CommandResult> {
    this.received.push(command)
    await Promise.resolve()
    const answer = this.scripted.shift()
    const run = (): CommandResult => this.#cluster.run(command)
    if (answer !== undefined) return answer(command, run)
    this.#mustLead()
    return run()
  }

  async read<T>(
    consistency: Consistency,
    query: (reads: ConfigReads) => T,
  ): Promise<{ readonly value: T; readonly revision: number }> {
    await Promise.resolve()
    this.reads += 1
    if (consistency === 'linearizable') this.#mustLead()
    const value = query(this.#cluster.harness.machine.reads)
    return { value, revision: this.#cluster.appliedIndex }
  }

  watch(request: WatchRequest, next: (batch: WatchBatch) => void): WatchSubscription {
    return this.#cluster.watch(request, next)
  }

  previewRisk(): Promise<Json> {
    return Promise.resolve({ tier: 'low' })
  }

  async receipt(changeId: string, { level, consistency }: ReceiptOptions): Promise<Uint8Array> {
    await this.read(consistency, () => undefined)
    return new TextEncoder().encode(`${level} receipt of ${changeId}`)
  }

  onApplied(_listener: AppliedListener): Subscription {
    throw new Error('not asked for by the API')
  }

  onLatency(): Subscription {
    throw new Error('not asked for by the API')
  }

  get audit(): never {
    throw new Error('not asked for by the API')
  }

  leaderSilent(_clientAddress: string): Promise<void> {
    return Promise.resolve()
  }

  status(): NodeStatus {
    const { leader, term: currentTerm } = this.#cluster
    const machine = this.#cluster.harness.machine.status()
    const index = logIndex(machine.appliedIndex)
    return {
      nodeId: this.id,
      incarnation: '0'.repeat(32),
      version: 'test',
      startedAt: 0,
      ready: this.isReady,
      isolated: [],
      clientAddress: this.clientAddress,
      leaderClientAddress: this.#leaderAddress(),
      raft: {
        id: this.id,
        role: leader === this.id ? 'leader' : 'follower',
        term: term(currentTerm),
        votedFor: null,
        leader,
        voters: this.#cluster.nodes.map(({ id }) => id),
        configuration: {
          voters: this.#cluster.nodes.map(({ id }) => id),
          outgoing: [],
          learners: [],
          target: null,
        },
        configurationIndex: logIndex(0),
        configurationCommitted: true,
        firstIndex: logIndex(1),
        snapshotIndex: logIndex(0),
        lastIndex: index,
        durableIndex: index,
        commitIndex: index,
        appliedIndex: index,
        logBytes: 0,
        uncommittedBytes: 0,
        pendingReads: 0,
        peers:
          leader === this.id
            ? [
                {
                  id: 'node-2',
                  state: 'replicate',
                  matchIndex: logIndex(1),
                  nextIndex: logIndex(2),
                  inflightMessages: 0,
                  inflightBytes: 0,
                  fedIndex: null,
                  silentTicks: 7,
                  votes: true,
                  catchUp: null,
                },
              ]
            : [],
        transferTarget: null,
        timing: {
          electionTicksMin: 100,
          electionTicksMax: 200,
          staggerTicks: 2,
          restTicks: 0,
          doubtTicks: 0,
          refusalTicksMax: 4,
          yields: false,
        },
        graceTicks: 0,
        counters: {
          electionsStarted: 0,
          electionsWon: 0,
          electionsLost: 0,
          preVotesRefused: 0,
          proposalsRefused: 0,
        },
      },
      machine,
      links: [],
      members: this.#cluster.nodes.map(({ id, clientAddress }) => ({
        id,
        role: 'voter',
        address: clientAddress,
      })),
      removed: false,
      snapshot: {
        index: 0,
        bytes: 0,
        isSaving: false,
        fetching: null,
        sentBytes: 0,
        lastRestoreMs: null,
      },
      log: { entries: index, bytes: 0, oldestAgeMs: null },
      audit: null,
      witnesses: [],
      health: [],
      setBack: [],
      copies: [],
      handovers: 0,
      failures: [],
      measuredLinks: [],
      clocks: { clocks: [], problem: null },
      diskStalled: false,
      timeHeldBack: null,
      clock: { wallAheadMs: 0, heldBackSince: null },
      misplaced: [],
      certificates: [],
      proposalsRefused: { notLeader: 0, bytesWaiting: 0, commandsWaiting: 0 },
      watchers: this.#cluster.watching,
      configuration: {},
    }
  }

  notLeader(): CountersignError {
    const clientAddress = this.#leaderAddress()
    return new CountersignError('NOT_LEADER', 'Another node leads.', {
      details: {
        leaderId: this.#cluster.leader,
        term: this.#cluster.term,
        ...(clientAddress === null ? {} : { clientAddress }),
      },
    })
  }

  #mustLead(): void {
    if (this.#cluster.leader !== this.id) throw this.notLeader()
  }

  #leaderAddress(): string | null {
    const { leader } = this.#cluster
    return leader === null ? null : this.#cluster.node(leader).clientAddress
  }
}
