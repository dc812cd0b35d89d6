import type { UntypedServiceImplementation } from '@grpc/grpc-js'
import type { NodeStatus } from '../../node/ports/index.js'
import type { NodeReads } from '../access/index.js'
import { clusterMethods, type StatusView } from '../../wire/index.js'
import * as fields from './fields.js'
import { unary, type ServiceContext } from './handlers.js'

export function clusterService(
  context: ServiceContext & { readonly tickMs: number },
  node: NodeReads,
): UntypedServiceImplementation {
  return {
    status: unary(context, clusterMethods.status, async ({ silentLeader }) => {
      if (silentLeader !== undefined) await node.leaderSilent(silentLeader)
      return nodeStatusOf(node.status(), context.tickMs)
    }),
    getHealing: unary(context, clusterMethods.getHealing, async (request) => {
      const { value, revision } = await node.read(fields.consistency(request), (reads) =>
        reads.healing(),
      )
      return { healing: value, revision }
    }),
  }
}

function nodeStatusOf(status: NodeStatus, tickMs: number): StatusView {
  const { raft, machine } = status
  const connected = new Map(status.links.map((link) => [link.id, link.connected]))
  return {
    nodeId: status.nodeId,
    incarnation: status.incarnation,
    clusterId: machine.clusterId,
    clusterName: machine.clusterName,
    version: status.version,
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
    wallTime: Date.now(),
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
    health: status.health.map(({ node, ...rest }) => ({ nodeId: node, ...rest })),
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
