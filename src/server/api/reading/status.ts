/** The status that a node reports over gRPC, and by which it is judged. */
import { commit } from '../../../base/version.js'
import { silentAfterMs } from '../../../domain/cluster-health/index.js'
import type { NodeStatus, ResponsePort, MetricsPort } from '../../node/ports/index.js'
import type {
  OngoingIncident,
  MaintenanceView,
  ReaderFinding,
  StatusView,
} from '../../../domain/queries/index.js'
import { definedFields } from '../../../base/defined-fields.js'

export interface ViewClock {
  readonly nowMs: number
  readonly tickMs: number
}

/** The node's metric collection, incident response, list of readers and facts for maintenance, where it has them. */
export interface StatusSources {
  readonly signals?: Pick<MetricsPort, 'list'> | undefined
  readonly response?: ResponsePort | undefined
  readonly maintenance?: { view(): MaintenanceView } | undefined
  readonly units?:
    | {
        readers(): readonly ReaderFinding[]
        readonly incidents: { readonly ongoing: readonly OngoingIncident[] }
      }
    | undefined
}

export function reportStatus(
  status: NodeStatus,
  clock: ViewClock,
  watching: StatusSources,
): StatusView {
  const { raft, machine } = status
  const { nowMs, tickMs } = clock
  const connected = new Map(status.links.map((link) => [link.id, link.connected]))
  return {
    nodeId: status.nodeId,
    incarnation: status.incarnation,
    clusterId: machine.clusterId,
    clusterName: machine.clusterName,
    version: status.version,
    commit: commit(),
    ready: status.ready,
    role: raft.role,
    term: raft.term,
    leaderId: raft.leader,
    leaderClientAddress: status.leaderClientAddress,
    clientAddress: status.clientAddress,
    lastIndex: raft.lastIndex,
    durableIndex: raft.durableIndex,
    commitIndex: raft.commitIndex,
    appliedIndex: machine.appliedIndex,
    stateDigest: machine.stateDigest,
    logTime: machine.logTime,
    wallTime: nowMs,
    featureLevel: machine.featureLevel,
    voters: raft.voters,
    peers: raft.peers.map((peer) => ({
      nodeId: peer.id,
      state: peer.state,
      matchIndex: peer.matchIndex,
      nextIndex: peer.nextIndex,
      lag: Math.max(0, raft.lastIndex - peer.matchIndex),
      silentMs: peer.silentTicks * tickMs,
      connected: connected.get(peer.id) ?? false,
      votes: peer.votes,
      catchUpRounds: peer.catchUp?.rounds ?? 0,
      waitsFor: peer.catchUp?.waitsFor ?? null,
      lastRoundMs: (peer.catchUp?.lastRoundTicks ?? 0) * tickMs,
      roundMsMax: (peer.catchUp?.roundTicksMax ?? 0) * tickMs,
    })),
    changesByState: machine.changesByState,
    ...definedFields({ endedChanges: machine.endedChanges }),
    watchers: status.watchers,
    refusals: machine.refusals,
    noise: machine.noise,
    lastNoiseIndex: machine.lastNoiseIndex,
    noiseAcknowledged: machine.noiseAcknowledged,
    snapshotIndex: status.snapshot.index,
    firstIndex: raft.firstIndex,
    members: status.members.map(({ id: nodeId, role, address }) => ({ nodeId, role, address })),
    configurationIndex: raft.configurationIndex,
    configurationCommitted: raft.configurationCommitted,
    removed: status.removed,
    away: status.members.map(({ id }) => id).filter((id) => isAway(status, id)),
    diskStalled: status.diskStalled,
    badSignals: findBadMetrics(watching),
    readers: watching.units?.readers() ?? [],
    ongoingIncidents: watching.units?.incidents.ongoing ?? [],
    ...definedFields({ maintenance: watching.maintenance?.view() }),
    isolated: status.isolated,
    misplaced: status.misplaced.map(({ id: nodeId, ...rest }) => ({ nodeId, ...rest })),
    setBack: status.setBack.map(({ node: nodeId, lastIndex: hadIndex, noticedMs: noticed }) => ({
      nodeId,
      hadIndex,
      noticed,
    })),
    copies: status.copies.map(({ node: nodeId, address }) => ({ nodeId, address })),
    timeHeldBack: status.timeHeldBack,
    unratified: machine.unratified,
    rollouts: machine.rollouts,
    health: shownHealth(status).map(({ node, ...rest }) => ({ nodeId: node, ...rest })),
    clocks: status.clocks.clocks.map(({ node, ...rest }) => ({ nodeId: node, ...rest })),
    clockProblem: status.clocks.problem,
    certificates: status.certificates,
    auditLog: status.audit && {
      size: status.audit.size,
      certifiedSize: status.audit.certified?.size ?? 0,
      certifiedAgeMs: Math.round(status.audit.certified?.ageMs ?? 0),
      differing: status.audit.differing.map(({ node }) => node),
    },
  }
}

/** A frozen node keeps its connections open, so silence counts too. */
export function isAway({ nodeId, links, measuredLinks }: NodeStatus, id: string): boolean {
  if (id === nodeId) return false
  const silentMs = measuredLinks.find(({ from, to }) => from === nodeId && to === id)?.silentMs ?? 0
  return silentMs >= silentAfterMs || !links.some((link) => link.id === id && link.connected)
}

/** Symptoms come from comparing the nodes, so their absence says nothing while nodes are out of contact. */
export function shownHealth(status: NodeStatus): NodeStatus['health'] {
  return status.health.map((one) => {
    if (one.symptoms.length > 0) return one
    if (isAway(status, one.node)) return { ...one, why: `${status.nodeId} has no contact with it` }
    return status.raft.leader === null ? { ...one, why: 'no leader is known' } : one
  })
}

/** Lists the metrics that are bad in total, or in the replicas that have a staged change, or have never had a sample. */
function findBadMetrics({ signals, response }: StatusSources): StatusView['badSignals'] {
  const bad = response?.facts().bad ?? []
  return (signals?.list() ?? []).flatMap((facts) => {
    const { name, alert, failing, blindSince, threshold, direction } = facts
    // People count on it to catch a bad change, even if it is not critical.
    if (blindSince !== undefined)
      return { name, since: Math.round(blindSince), state: 'has had no sample' }
    const found = alert ?? bad.find(({ signal }) => signal === name)
    if (found === undefined) return []
    const since = Math.round(found.since)
    if (failing) return { name, since, state: 'has stopped reporting' }
    if (alert === undefined || threshold === undefined) return { name, since, state: 'is bad' }
    return { name, since, state: `is ${direction === 'down' ? 'below' : 'above'} its threshold` }
  })
}
