/** Connects the Raft loop to the parts that act on its output. cluster-node.ts is the node's outer interface. */
import {
  InvariantChecker,
  logIndex,
  membersOf,
  type Event,
  type Leadership,
  type NodeId,
  type RaftOutput,
  type SnapshotMeta,
} from '../../../core/raft/index.js'
import { batchesOf, type Machine } from '../../../domain/queries/index.js'
import type { Applied, Command } from '../../../core/state-machine/index.js'
import type { ServedAuditLog } from '../recovery/peer-answers.js'
import { Backfill } from '../certification/backfill.js'
import { NodeAudit } from '../certification/node-audit.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import { Readiness } from '../health/health-watch.js'
import { GovernedMembership } from '../membership/governed-membership.js'
import { Removal } from '../membership/removal.js'
import type { Clock } from '../ports/index.js'
import { Snapshots } from '../snapshots/snapshots.js'
import { AppliedFeed } from './applied-feed.js'
import { ApplyLoop } from './apply-loop.js'
import { DiskLatency } from './disk-latency.js'
import { Latencies } from './latencies.js'
import { LeaderHint, LeadershipTracker, LeaderWait } from './leadership.js'
import { LogClock } from './log-clock.js'
import { OldestTick } from './stamps.js'
import { RaftLoop } from './raft-loop.js'
import { Reads } from './reads.js'
import { Submissions } from './submissions.js'
import { TimedCore } from './timed-core.js'
import { WatchHub } from './watch-hub.js'

interface NodeEngineParts {
  readonly options: ClusterNodeOptions
  /** The time of day by the majority's clocks. `options.clock` is for Raft and log time. */
  readonly clock: Clock
  /** True once the node accepts no new requests. */
  readonly isStopping: () => boolean
  /** Called on a fatal error. After it nothing is stepped, written or answered. */
  readonly failed: (thrown: unknown) => void
}

export class NodeEngine {
  readonly loop: RaftLoop
  readonly submissions: Submissions
  readonly reads: Reads
  readonly watches: WatchHub
  readonly feed: AppliedFeed
  readonly leadership: LeadershipTracker
  readonly hint: LeaderHint
  readonly leaderWait: LeaderWait
  readonly readiness = new Readiness()
  readonly latencies: Latencies
  readonly disk: DiskLatency
  readonly snapshots: Snapshots
  readonly backfill: Backfill
  readonly membership: GovernedMembership
  readonly removal: Removal
  readonly logClock: LogClock
  readonly audit: NodeAudit
  readonly oldestTick: OldestTick
  readonly #options: ClusterNodeOptions
  readonly #core: TimedCore
  readonly #applyLoop: ApplyLoop
  #stopTimingIterations: (() => void) | undefined

  constructor({ options, clock, isStopping, failed }: NodeEngineParts) {
    const { raft, identity, limits, machine, log } = options
    this.#options = options
    this.leadership = new LeadershipTracker(raft.status())
    this.hint = new LeaderHint(options)
    this.latencies = new Latencies(options.clock, options.tracing ?? null)
    this.disk = new DiskLatency(options.clock, () => this.loop.writingForMs)
    this.oldestTick = new OldestTick(raft)
    this.#core = new TimedCore(options)
    this.loop = this.#createLoop(failed)
    const { push, fail } = this.loop
    const appliedIndex = (): number => this.feed.appliedIndex
    this.logClock = createNodeLogClock({
      options,
      leadership: this.leadership,
      appliedIndex,
      propose: (tick) => {
        this.submissions.proposeTick(tick)
      },
      push,
    })
    const leaderWait = new LeaderWait({
      leadership: this.leadership,
      clock: options.clock,
      parkedMax: limits.commandsInFlightMax,
      isStopping,
      wanted: () => push({ kind: 'leaderWanted' }),
    })
    this.leaderWait = leaderWait
    const shared = { options, leaderWait, hint: this.hint, appliedIndex, isStopping, push }
    this.submissions = new Submissions({
      ...shared,
      leadership: this.leadership,
      logClock: this.logClock,
      latencies: this.latencies,
    })
    this.watches = new WatchHub({
      catchUp: (...args) => machine.catchUp(...args),
      appliedIndex,
      timeSlices: options.timeSlices,
      watchersMax: limits.watchersMax,
    })
    const removal = new Removal(options)
    this.removal = removal
    this.reads = new Reads({ ...shared, removal, watches: this.watches })
    this.feed = new AppliedFeed({
      appliedIndex: machine.status().appliedIndex,
      submissions: this.submissions,
      latencies: this.latencies,
      watches: this.watches,
      log,
    })
    this.snapshots = new Snapshots({
      ...options,
      clusterId: identity.clusterId,
      nodeId: identity.nodeId,
      thresholds: options.snapshots,
      repeatStored: () => {
        this.#applyLoop.repeatStored()
      },
      push: (event) => {
        push(event)
        // Without a checkpoint, a node that fetches the snapshot needs a second node to confirm its leaves.
        if (event.kind === 'snapshotSaved') this.audit.checkpointWait.ask()
      },
      fed: () => raft.status().peers.flatMap(({ fedIndex }) => fedIndex ?? []),
      failed: fail,
    })
    this.#applyLoop = this.#createApplyLoop()
    this.backfill = new Backfill(options)
    options.auditLog.onFailed(fail)
    this.membership = new GovernedMembership({ options, removal, mayAsk: this.leads, push })
    this.audit = new NodeAudit({
      options: { ...options, clock },
      leads: this.leads,
      propose: this.submissions.proposeWhenSafe,
      failed: fail,
    })
  }

  /** True if this node leads and has applied everything that earlier leaders committed. */
  readonly leads = (): boolean =>
    this.leadership.leads && this.feed.appliedIndex >= this.leadership.termStart

  get servedAuditLog(): ServedAuditLog {
    const { auditLog, machine, raft, identity } = this.#options
    return {
      store: auditLog,
      certified: () => machine.audit()?.certified ?? null,
      follows: () =>
        this.snapshots.facts().fetching === null &&
        !this.membership.isLost &&
        membersOf(raft.status().configuration).includes(identity.nodeId),
    }
  }

  /** Starts the Raft timer. `paused` is called with the duration of each stall of the event loop. */
  start(paused: (ms: number) => void): void {
    const due = (): void => {
      this.loop.push({ kind: 'tick', ticks: 0 })
      this.membership.ticked()
    }
    this.#core.start({ due, paused })
    this.#stopTimingIterations = this.#options.afterEachIteration?.(this.disk.iterationEnded)
  }

  /** Fails all waiting requests, and starts nothing new. */
  close(): void {
    this.#core.stop()
    this.#stopTimingIterations?.()
    this.logClock.stop()
    this.audit.stop()
    this.submissions.close()
    this.reads.close()
    this.watches.close()
  }

  /** Resolves when pending log writes are durable and the applied state is stored. */
  async stop(): Promise<void> {
    await this.loop.stop()
    await this.#applyLoop.stop()
  }

  #createLoop(failed: (thrown: unknown) => void): RaftLoop {
    const { raft, machine } = this.#options
    const checker = new InvariantChecker()
    return new RaftLoop({
      ...this.#options,
      core: this.#core,
      applied: machine.status().appliedIndex,
      written: (entries, ms) => {
        this.latencies.persisted(entries, ms)
        this.disk.wrote(ms)
      },
      restore: (snapshot) => {
        this.#applyLoop.restore(snapshot)
      },
      fetchSnapshot: (request) => {
        this.snapshots.fetch(request)
      },
      apply: (entries) => {
        this.latencies.committed(entries)
        this.#applyLoop.add(entries)
      },
      report: (output) => {
        this.#report(output)
      },
      // The check costs about 3 us a step with a log of 5,000 entries, so it stays on in production.
      stepped: (event) => {
        checker.check(raft.facts())
        if (event.kind === 'read') this.reads.roundBegan()
      },
      failed,
    })
  }

  #createApplyLoop(): ApplyLoop {
    return new ApplyLoop({
      ...this.#options,
      commandIn: this.submissions.commandIn,
      configuration: this.#options.committed,
      entryApplied: (entry, applied, command) => {
        this.audit.entryApplied(applied.events)
        this.logClock.entryApplied(applied.events)
        this.feed.entryApplied(entry, applied, command)
        if (isAwaitedEverywhere(applied, command)) this.loop.announceCommit()
      },
      batchApplied: (index) => {
        this.#appliedUpTo(index)
      },
      leavesWritten: () => {
        this.feed.stored()
        this.audit.stored()
      },
      batchStored: (batch) => this.snapshots.stored(batch),
      restoring: () => this.snapshots.restoring(),
      restored: (snapshot) => this.#restored(snapshot),
      failed: this.loop.fail,
    })
  }

  #report(output: RaftOutput): void {
    for (const outcome of output.proposals) {
      if (outcome.kind === 'appended') this.latencies.appended(outcome.index)
      this.submissions.outcome(outcome)
    }
    for (const outcome of output.reads) this.reads.outcome(outcome)
    for (const outcome of output.memberships) this.membership.outcome(outcome)
    if (output.configuration !== null) this.membership.configurationChanged(output.configuration)
    for (const event of output.trace) this.#options.log.trace({ trace: event }, event.name)
    if (output.leadership !== null) this.#leadershipChanged(output.leadership)
  }

  #leadershipChanged(next: Leadership): void {
    const { raft, identity, log } = this.#options
    const { role, term, leader } = next
    const { before, lost, won } = this.leadership.changed(next, () => raft.facts().termStart ?? 0)
    if (lost) {
      this.submissions.leadershipLost()
      this.latencies.leadershipLost()
    }
    if (won) {
      this.readiness.becameLeader({ id: identity.nodeId, term, index: this.leadership.termStart })
    }
    this.submissions.recheck()
    this.membership.leadershipChanged(next)
    this.logClock.leadershipChanged(next)
    this.audit.leadershipChanged()
    if (before.leader === leader && before.term === term) log.debug({ role, term }, 'role')
    else log.info({ role, term, leader }, 'leadership')
  }

  #appliedUpTo(index: number): void {
    this.loop.push({ kind: 'applied', index: logIndex(index) })
    this.submissions.recheck()
    this.logClock.applied()
    this.audit.applied()
    this.membership.applied()
  }

  async #restored(snapshot: SnapshotMeta): Promise<void> {
    this.feed.restored(snapshot)
    this.logClock.restored()
    this.#appliedUpTo(snapshot.index)
    this.feed.notifyRestored(snapshot)
    this.audit.stored()
    await this.snapshots.restored(snapshot)
    this.backfill.start()
  }
}

/**
 * True if followers should learn of this commit at once. Watchers wait for new values and for the checkpoint that
 * proves them; members wait for Raft's own entries.
 */
function isAwaitedEverywhere({ events }: Applied, command: Command | null): boolean {
  return command === null || command.kind === 'checkpoint' || batchesOf(events).length > 0
}

interface NodeLogClockParts {
  readonly options: ClusterNodeOptions
  readonly leadership: LeadershipTracker
  readonly appliedIndex: () => number
  readonly propose: (tick: Command) => void
  readonly push: (event: Event) => void
}

function createNodeLogClock(parts: NodeLogClockParts): LogClock {
  const { leadership, appliedIndex, propose, push } = parts
  const { identity, clock, clockTrust, nodeKey, peers, raft, machine, log, rare } = parts.options
  return new LogClock({
    clock,
    nodeId: identity.nodeId,
    clusterId: identity.clusterId,
    signer: nodeKey,
    nodeKeys: () => voterKeys(machine),
    peers,
    lastIndex: () => raft.status().lastIndex,
    isCaughtUp: () => appliedIndex() >= raft.status().commitIndex,
    hasAppliedEarlierTerms: () => appliedIndex() >= leadership.termStart,
    machine,
    attested: (ms) => {
      clockTrust?.attested(ms)
    },
    propose,
    ...(rare && { rare }),
    distrustLeader: (why) => {
      log.warn({ leader: leadership.leader, why }, 'leader distrusted')
      push({ kind: 'distrustLeader' })
    },
  })
}

function voterKeys(machine: Machine): ReadonlyMap<NodeId, Uint8Array> {
  const voters = machine.membership().nodes.filter(({ role }) => role === 'voter')
  return new Map(voters.map(({ id, nodeKey }) => [id, nodeKey]))
}
