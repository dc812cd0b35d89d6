/** What `GET /status` answers: this node's own view, plain JSON, a documented stable shape. */
import { commit } from '../../base/version.js'
import type {
  AuditLogFacts,
  LogFacts,
  MemberFacts,
  NodeStatus,
  ProposalsRefused,
  ResponseFacts,
  ResponsePort,
  SignalFacts,
  SignalsPort,
  SnapshotFacts,
  WitnessFacts,
} from '../../node/ports/index.js'

type CatchUpStatus = NonNullable<NodeStatus['raft']['peers'][number]['catchUp']>

export interface StatusView {
  readonly node: {
    readonly id: string
    readonly incarnation: string
    readonly version: string
    /** What the build was made from. */
    readonly commit: string
    readonly ready: boolean
    /** The cluster has given this node up: stop it. */
    readonly removed: boolean
    /** It votes and stores, and serves nobody. */
    readonly isolated: boolean
    readonly clientAddress: string
    /** Milliseconds since the Unix epoch, by the node's wall clock; by that of the majority while it is wrong. */
    readonly startedAtMs: number
    readonly nowMs: number
  }
  readonly cluster: {
    readonly id: string
    readonly name: string
    readonly featureLevel: number
    readonly voters: readonly string[]
    /** The consensus configuration in force, and the index of its entry (0: genesis). */
    readonly members: readonly MemberFacts[]
    readonly configurationIndex: number
    readonly configurationCommitted: boolean
  }
  /** Members that are not found at the address of their document: they have moved. */
  readonly misplaced: NodeStatus['misplaced']
  readonly role: string
  readonly term: number
  /** Null while no leader is known. */
  readonly leader: { readonly id: string; readonly clientAddress: string | null } | null
  readonly indexes: {
    readonly last: number
    readonly durable: number
    readonly commit: number
    readonly applied: number
    /** First one that the log still holds. */
    readonly first: number
  }
  readonly snapshot: SnapshotFacts
  readonly log: LogFacts
  /** Null below the feature level that has the audit log. */
  readonly audit: AuditLogFacts | null
  /** External witnesses of the audit log, as this node is configured with them. */
  readonly witnesses: readonly WitnessFacts[]
  /** That this node collects, by name. */
  readonly signals: readonly SignalFacts[]
  /** Null: this node has no detector. */
  readonly response: ResponseFacts | null
  /** The health of the members, as this node sees it. */
  readonly health: NodeStatus['health']
  /** Between all members, as each end told last. */
  readonly measuredLinks: NodeStatus['measuredLinks']
  /**
   * The clocks of the nodes, as far as this one knows them: ahead of that of a majority, or of its own as long as
   * no majority agrees.
   */
  readonly clocks: NodeStatus['clocks']['clocks']
  /** Which clock is wrong, and what to do; null: none is known to be. */
  readonly clockProblem: string | null
  /** Members that run on an older copy of their disk, until they are replaced. */
  readonly setBack: NodeStatus['setBack']
  /** Two processes with one identity, seen in the last minutes. */
  readonly copies: NodeStatus['copies']
  /** How often this leader has found itself unfit and asked another node to lead, since the start. */
  readonly handovers: number
  /** A write of the log has not come back for longer than an election timeout. */
  readonly diskStalled: boolean
  /** Why this leader lets log time stand still; null when it goes on. */
  readonly timeHeldBack: string | null
  /** Of this node, of the CA, and of the nodes that it has seen. */
  readonly certificates: NodeStatus['certificates']
  /** Equal on every node at an equal applied index. */
  readonly stateDigest: string
  /** Log time, milliseconds since the Unix epoch. */
  readonly logTimeMs: number
  readonly peers: readonly PeerView[]
  readonly changes: { readonly open: number; readonly byState: Readonly<Record<string, number>> }
  /** Emergencies that have to be ratified, the most urgent first. */
  readonly unratified: NodeStatus['machine']['unratified']
  /** Changes that go out in stages now, the oldest first. */
  readonly rollouts: NodeStatus['machine']['rollouts']
  readonly refusals: number
  readonly noise: number
  /** The index that `/sys/cluster/noiseAcknowledged` has to name. */
  readonly lastNoiseIndex: number
  /** There is noise, and people have acknowledged all of it. */
  readonly noiseAcknowledged: boolean
  readonly watchers: number
  readonly raft: {
    readonly votedFor: string | null
    readonly transferTarget: string | null
    readonly uncommittedBytes: number
    readonly pendingReads: number
    readonly proposalsRefused: ProposalsRefused
    /** What this node waits now; it follows what it measures. */
    readonly timing: {
      readonly electionMsMin: number
      readonly electionMsMax: number
      /** It is unhealthy, and lets others campaign first. */
      readonly yields: boolean
    }
    readonly counters: Readonly<Record<string, number>>
  }
  /** The effective configuration, without secrets. */
  readonly configuration: Readonly<Record<string, unknown>>
}

export interface PeerView {
  readonly id: string
  readonly address: string
  /** Our stream to it stands. */
  readonly connected: boolean
  readonly clientAddress: string | null
  /** Of its web page, as it said when it last connected. */
  readonly pageUrl: string | null
  readonly lastError: string | null
  /** What only a leader knows of its followers; null on every other node. */
  readonly replication: {
    readonly state: string
    readonly matchIndex: number
    readonly nextIndex: number
    /** Entries of the leader's log that the peer is not known to hold. */
    readonly lag: number
    readonly inflightMessages: number
    readonly inflightBytes: number
    readonly silentMs: number
    /** False: a learner. */
    readonly votes: boolean
    /** Of a learner that shall be promoted: its catch-up rounds, and what it waits for. */
    readonly catchUp: CatchUpStatus | null
  } | null
}

export interface ViewClock {
  readonly nowMs: number
  /** Length of one tick of the consensus core. */
  readonly tickMs: number
}

/** What the node is told of the world that it configures; absent: nothing. */
export interface Watching {
  readonly signals?: Pick<SignalsPort, 'list'> | undefined
  readonly response?: ResponsePort | undefined
}

export function statusView(
  status: NodeStatus,
  clock: ViewClock,
  { signals, response }: Watching = {},
): StatusView {
  const { raft, machine } = status
  return {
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
      applied: raft.appliedIndex,
      first: raft.firstIndex,
    },
    snapshot: status.snapshot,
    log: status.log,
    audit: status.audit,
    witnesses: status.witnesses,
    signals: signals?.list() ?? [],
    response: response?.facts() ?? null,
    health: status.health,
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
    peers: status.links.map((link) => peerView(status, link.id, clock)),
    changes: { open: openChanges(machine.changesByState), byState: machine.changesByState },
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

function peerView(status: NodeStatus, id: string, clock: ViewClock): PeerView {
  const link = status.links.find((candidate) => candidate.id === id)
  const progress = status.raft.peers.find((peer) => peer.id === id)
  return {
    id,
    address: link?.address ?? '',
    connected: link?.connected ?? false,
    clientAddress: link?.hello?.clientAddress ?? null,
    pageUrl: link?.hello?.pageUrl ?? null,
    lastError: link?.lastError ?? null,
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

/** Changes that still wait for something: people, or their activation. */
export function openChanges(byState: NodeStatus['machine']['changesByState']): number {
  return byState.OPEN + byState.APPROVED
}
