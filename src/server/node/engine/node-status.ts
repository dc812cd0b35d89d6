import type { AuditView } from '../certification/audit-view.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import type { ClockWatch } from '../health/clock-watch.js'
import type { IdentityWatch } from '../membership/identity-watch.js'
import type { NodeEngine } from './node-engine.js'
import type { HealthPort, NodeStatus } from '../ports/index.js'
import type { Witnesses } from '../certification/witnesses.js'

interface NodeStatusParts {
  readonly options: ClusterNodeOptions
  readonly engine: NodeEngine
  readonly audit: AuditView
  readonly witnesses: Witnesses
  readonly health: HealthPort
  readonly clocks: Pick<ClockWatch, 'clock' | 'facts'>
  readonly identities: Pick<IdentityWatch, 'setBack' | 'copies'>
  readonly startedAt: number
  readonly isStopping: boolean
}

/** Much cheaper than the whole {@link nodeStatus}. */
export function isReady(
  parts: Pick<NodeStatusParts, 'options' | 'engine' | 'isStopping'>,
): boolean {
  const { options, engine } = parts
  if (parts.isStopping || engine.removal.signal.aborted) return false
  if (options.machine.reads.isolated().includes(options.identity.nodeId)) return false
  return engine.readiness.isReady(options.raft.status())
}

export function nodeStatus(parts: NodeStatusParts): NodeStatus {
  const { options, engine, clocks } = parts
  const { identity, raft, machine, peers, ticks } = options
  const { membership, submissions, oldestTick } = engine
  const raftStatus = raft.status()
  const tickMs = oldestTick.ms()
  const links = peers.links()
  const stallMs = ticks.electionTicksMax * ticks.tickMs
  return {
    nodeId: identity.nodeId,
    incarnation: identity.incarnation,
    version: options.version,
    startedAt: parts.startedAt,
    ready: isReady(parts),
    isolated: machine.reads.isolated(),
    clientAddress: options.clientAddress,
    leaderClientAddress: engine.hint.addressOf(raftStatus.leader),
    // Raft counts ReadIndex rounds, and many reads share one round.
    raft: { ...raftStatus, pendingReads: engine.reads.waiting },
    machine: machine.status(),
    links,
    members: membership.facts(),
    removed: engine.removal.signal.aborted,
    misplaced: membership.misplaced,
    snapshot: engine.snapshots.facts(),
    log: {
      entries: raftStatus.lastIndex - raftStatus.firstIndex + 1,
      bytes: raftStatus.logBytes,
      oldestAgeMs: tickMs === null ? null : Math.max(0, clocks.clock.wallMs() - tickMs),
    },
    audit: parts.audit.facts(),
    witnesses: parts.witnesses.facts(),
    health: parts.health.all(),
    failures: parts.health.failures(),
    measuredLinks: parts.health.measuredLinks(),
    clocks: clocks.facts,
    setBack: parts.identities.setBack,
    copies: parts.identities.copies,
    handovers: parts.health.handovers,
    diskStalled: engine.loop.writingForMs > stallMs,
    proposalsRefused: submissions.refused,
    watchers: engine.watches.size,
    timeHeldBack: submissions.timeHeldBack,
    clock: options.clockTrust?.facts() ?? { wallAheadMs: 0, heldBackSince: null },
    certificates: options.certificates?.(links) ?? [],
    configuration: options.configuration,
  }
}
