/** The response of `GET /status`: this node's own view as JSON. Its shape is documented and stable. */
import { commit } from '../../../base/version.js'
import { evaluateCluster, type ClusterVerdict } from '../../../domain/cluster-health/index.js'
import type {
  MemberFacts,
  NodeStatus,
  ProposalsRefused,
  ResponseFacts,
  MetricFacts,
} from '../../node/ports/index.js'
import type { OngoingIncident } from '../../../domain/queries/index.js'
import { reportStatus, shownHealth, type ViewClock, type StatusSources } from '../reading/index.js'

type RaftStatus = NodeStatus['raft']
type Progress = RaftStatus['peers'][number]

/** These fields are passed on as they are, and explained where the node defines them. */
type PassedOn = Pick<NodeStatus, 'snapshot' | 'log' | 'audit' | 'witnesses' | 'watchers'> &
  Pick<NodeStatus, 'health' | 'measuredLinks' | 'handovers' | 'diskStalled' | 'timeHeldBack'> &
  Pick<NodeStatus, 'misplaced' | 'setBack' | 'copies' | 'certificates' | 'configuration'> &
  Pick<NodeStatus['machine'], 'stateDigest' | 'unratified' | 'rollouts' | 'refusals'> &
  Pick<NodeStatus['machine'], 'noise' | 'lastNoiseIndex' | 'noiseAcknowledged'>

export interface HttpStatusView extends PassedOn {
  readonly verdict: ClusterVerdict
  readonly node: Pick<
    NodeStatus,
    'incarnation' | 'version' | 'ready' | 'removed' | 'clientAddress'
  > & {
    readonly id: string
    /** The git commit of the build. */
    readonly commit: string
    /** True if this node votes and stores entries, but serves no clients. */
    readonly isolated: boolean
    /** In ms since the Unix epoch, by this node's clock, or by the majority's clock while this node's is wrong. */
    readonly startedAtMs: number
    readonly nowMs: number
  }
  readonly cluster: {
    readonly id: string
    readonly name: string
    readonly featureLevel: number
    readonly voters: readonly string[]
    /** The active Raft configuration, and the index of its entry (0 for genesis). */
    readonly members: readonly MemberFacts[]
    readonly configurationIndex: number
    readonly configurationCommitted: boolean
  }
  readonly role: string
  readonly term: number
  /** Null while no leader is known. */
  readonly leader: { readonly id: string; readonly clientAddress: string | null } | null
  readonly indexes: {
    readonly last: number
    readonly durable: number
    readonly commit: number
    readonly applied: number
    /** The first index that is still in the log. */
    readonly first: number
  }
  /** The metrics that this node collects, ordered by name. */
  readonly signals: readonly MetricFacts[]
  readonly maintenance: ReturnType<typeof reportStatus>['maintenance']
  readonly badSignals: ReturnType<typeof reportStatus>['badSignals']
  readonly ongoingIncidents: readonly OngoingIncident[]
  /** The state of automatic incident response. Null if this node runs no anomaly detector. */
  readonly response: ResponseFacts | null
  /** The offset of each node's clock from the majority's clock, or from this node's while no majority agrees. */
  readonly clocks: NodeStatus['clocks']['clocks']
  /** Says which clock is wrong and how to fix it. Null if no clock is known to be wrong. */
  readonly clockProblem: string | null
  /** Log time (the cluster's clock, as recorded in the Raft log), in milliseconds since the Unix epoch. */
  readonly logTimeMs: number
  readonly peers: readonly PeerView[]
  readonly changes: {
    readonly open: number
    readonly byState: Readonly<Record<string, number>>
    /** How many of the ROLLED_BACK ones are temporary changes that have ended. Absent if none. */
    readonly ended?: number
  }
  readonly raft: Pick<
    RaftStatus,
    'votedFor' | 'transferTarget' | 'uncommittedBytes' | 'pendingReads'
  > & {
    readonly proposalsRefused: ProposalsRefused
    /** The current election timeouts, which adapt to what the node measures. */
    readonly timing: {
      readonly electionMsMin: number
      readonly electionMsMax: number
      /** True if this node is unhealthy and lets others campaign first. */
      readonly yields: boolean
    }
    readonly counters: Readonly<Record<string, number>>
  }
}

export interface PeerView {
  readonly id: string
  readonly address: string
  /** True while this node's stream to the peer is open. */
  readonly connected: boolean
  readonly clientAddress: string | null
  /** The URL of the peer's web page, as it reported when it last connected. */
  readonly pageUrl: string | null
  /** The peer's build, as it reported when it last connected. Null if it has not. */
  readonly version: string | null
  readonly commit: string | null
  readonly lastError: string | null
  /** The follower's progress. Null unless this node is the leader. */
  readonly replication: Replication | null
}

type Replication = Pick<Progress, 'state' | 'matchIndex' | 'nextIndex' | 'votes' | 'catchUp'> &
  Pick<Progress, 'inflightMessages' | 'inflightBytes'> & {
    /** Entries of the leader's log that the peer is not known to hold. */
    readonly lag: number
    readonly silentMs: number
  }

export function statusView(
  status: NodeStatus,
  clock: ViewClock,
  watching: StatusSources = {},
): HttpStatusView {
  const { raft, machine } = status
  const { signals, response } = watching
  const reported = reportStatus(status, clock, watching)
  return {
    verdict: evaluateCluster([reported]),
    node: {
      id: status.nodeId,
      incarnation: status.incarnation,
      version: status.version,
      commit: commit(),
      ready: status.ready,
      removed: status.removed,
      isolated: status.isolated.includes(status.nodeId),
      clientAddress: status.clientAddress,
      startedAtMs: status.startedAt,
      nowMs: clock.nowMs,
    },
    cluster: {
      id: machine.clusterId,
      name: machine.clusterName,
      featureLevel: machine.featureLevel,
      voters: raft.voters,
      members: status.members,
      configurationIndex: raft.configurationIndex,
      configurationCommitted: raft.configurationCommitted,
    },
    misplaced: status.misplaced,
    role: raft.role,
    term: raft.term,
    leader:
      raft.leader === null ? null : { id: raft.leader, clientAddress: status.leaderClientAddress },
    indexes: {
      last: raft.lastIndex,
      durable: raft.durableIndex,
      commit: raft.commitIndex,
      // Raft's own applied index lags by an iteration of the event loop, so it would not match `stateDigest`.
      applied: machine.appliedIndex,
      first: raft.firstIndex,
    },
    snapshot: status.snapshot,
    log: status.log,
    audit: status.audit,
    witnesses: status.witnesses,
    signals: signals?.list() ?? [],
    maintenance: reported.maintenance,
    badSignals: reported.badSignals,
    ongoingIncidents: reported.ongoingIncidents ?? [],
    response: response?.facts() ?? null,
    health: shownHealth(status),
    measuredLinks: status.measuredLinks,
    clocks: status.clocks.clocks,
    clockProblem: status.clocks.problem,
    setBack: status.setBack,
    copies: status.copies,
    handovers: status.handovers,
    diskStalled: status.diskStalled,
    timeHeldBack: status.timeHeldBack,
    certificates: status.certificates,
    stateDigest: machine.stateDigest,
    logTimeMs: machine.logTime,
    peers: status.links.map((link) => peerView(status, link, clock)),
    changes: {
      open: openChanges(machine.changesByState),
      byState: machine.changesByState,
      ...(machine.endedChanges !== undefined && { ended: machine.endedChanges }),
    },
    unratified: machine.unratified,
    rollouts: machine.rollouts,
    refusals: machine.refusals,
    noise: machine.noise,
    lastNoiseIndex: machine.lastNoiseIndex,
    noiseAcknowledged: machine.noiseAcknowledged,
    watchers: status.watchers,
    raft: {
      votedFor: raft.votedFor,
      transferTarget: raft.transferTarget,
      uncommittedBytes: raft.uncommittedBytes,
      pendingReads: raft.pendingReads,
      proposalsRefused: status.proposalsRefused,
      timing: {
        electionMsMin: raft.timing.electionTicksMin * clock.tickMs,
        electionMsMax: raft.timing.electionTicksMax * clock.tickMs,
        yields: raft.timing.yields,
      },
      counters: raft.counters,
    },
    configuration: status.configuration,
  }
}

function peerView(
  status: NodeStatus,
  link: NodeStatus['links'][number],
  clock: ViewClock,
): PeerView {
  const progress = status.raft.peers.find((peer) => peer.id === link.id)
  return {
    id: link.id,
    address: link.address,
    connected: link.connected,
    clientAddress: link.hello?.clientAddress ?? null,
    pageUrl: link.hello?.pageUrl ?? null,
    version: link.hello?.version ?? null,
    commit: link.hello?.commit ?? null,
    lastError: link.lastError,
    replication:
      progress === undefined
        ? null
        : {
            state: progress.state,
            matchIndex: progress.matchIndex,
            nextIndex: progress.nextIndex,
            lag: Math.max(0, status.raft.lastIndex - progress.matchIndex),
            inflightMessages: progress.inflightMessages,
            inflightBytes: progress.inflightBytes,
            silentMs: progress.silentTicks * clock.tickMs,
            votes: progress.votes,
            catchUp: progress.catchUp,
          },
  }
}

export function openChanges(byState: NodeStatus['machine']['changesByState']): number {
  return byState.OPEN + byState.APPROVED
}
