import type { Message, NodeId } from '../../../core/raft/index.js'
import type { Consumers } from '../analysis/consumers.js'
import type { ClusterNodeOptions } from '../cluster-node-options.js'
import type { HealthWatch } from '../health/health-watch.js'
import type { StatementRelay } from '../incidents/own-service.js'
import type { IdentityWatch } from '../membership/identity-watch.js'
import { findCommittedConflict } from '../membership/other-history.js'
import { Replacement } from '../membership/replaced.js'
import { isAskedByMember } from '../membership/settings-question.js'
import type {
  ControlFrame,
  DeliveredNotices,
  PassedReports,
  PeerEvents,
  ToldLogouts,
} from '../ports/index.js'
import { answerFetch, servedLogOf } from '../recovery/peer-answers.js'
import type { NodeEngine } from './node-engine.js'

interface PeerEventsParts {
  readonly options: ClusterNodeOptions
  readonly engine: NodeEngine
  readonly health: HealthWatch
  readonly identities: IdentityWatch
  readonly consumers: Consumers
  readonly relay: StatementRelay
  readonly reportsReceived: (from: NodeId, passed: PassedReports) => void
  readonly deliveredReceived: (from: NodeId, delivered: DeliveredNotices) => void
  readonly logoutsReceived: (from: NodeId, told: ToldLogouts) => void
  /** This node's start time, by the current estimate of the majority's clock. */
  readonly startedAt: () => number
  readonly transferRequested: PeerEvents['transferRequested']
}

export function createPeerEvents(parts: PeerEventsParts): PeerEvents {
  const { options, engine, health, identities, startedAt, transferRequested } = parts
  const { raft, snapshotStore: snapshots, log } = options
  const { loop, membership } = engine
  const stored = { snapshots, log: servedLogOf(raft), audit: engine.servedAuditLog }
  const replacement = new Replacement({
    ...options,
    startedAt,
    knowsLeader: () => raft.status().leader !== null,
    end: loop.fail,
  })
  return {
    frame: (from, frame) => {
      if (frame.kind === 'messages') receiveMessages(parts, from, frame.messages)
      else handleControlFrame(parts, from, frame)
    },
    connected: (peer, hello) => {
      engine.hint.received(hello)
      engine.removal.acceptedBy(peer)
      log.debug({ peer }, 'peer connected')
      loop.push({ kind: 'peerConnected', peer })
      identities.sendDiskReport(peer)
    },
    introduced: (peer) => {
      log.info({ peer: peer.id, address: peer.address }, 'an unknown node has introduced itself')
      membership.introduced(peer)
    },
    disconnected: (peer, why) => {
      health.broke(peer)
      log.info({ peer, code: why.code, why: why.message }, 'peer disconnected')
    },
    refused: (peer) => {
      log.debug({ peer }, 'peer refuses connections')
      loop.push({ kind: 'peerRefused', peer })
    },
    copySeen: (copy) => {
      identities.copySeen(copy)
    },
    displaced: loop.fail,
    fetched: (peer, query) => {
      log.info({ peer, ...query }, 'a peer is fetching data')
      if (query.kind === 'settings') {
        const asker = options.machine.membership().nodes.find(({ id }) => id === peer)
        const question = { clusterId: options.identity.clusterId, to: options.identity.nodeId }
        const isMember = isAskedByMember(question, query.signature, asker)
        return answerFetch(query, { ...stored, settings: isMember ? options.settings : undefined })
      }
      return engine.snapshots.counted(peer, query, answerFetch(query, stored))
    },
    removedBy: (peer) => {
      log.debug({ peer }, 'the peer says that this node was removed')
      engine.removal.saidBy(peer)
    },
    transferRequested,
    restoreNoticeReceived: (shown) => replacement.shown(shown),
  }
}

/** Passes messages to Raft, unless `identities` drops them. A conflict with committed entries fails the node. */
function receiveMessages(
  { options, engine, health, identities }: PeerEventsParts,
  from: NodeId,
  messages: readonly Message[],
): void {
  health.received(from, messages)
  for (const message of identities.received(messages)) {
    const other = findCommittedConflict(message, options.raft, identities.lostBy(from))
    if (other !== null) {
      engine.loop.fail(other)
      return
    }
    if (message.kind === 'append') engine.readiness.appendReceived(message)
    engine.loop.push({ kind: 'receive', message })
  }
}

function handleControlFrame(
  {
    engine,
    health,
    identities,
    consumers,
    relay,
    reportsReceived,
    deliveredReceived,
    logoutsReceived,
  }: PeerEventsParts,
  from: NodeId,
  frame: ControlFrame,
): void {
  const { logClock, audit } = engine
  switch (frame.kind) {
    case 'stampRequest':
      logClock.stampRequested(from, frame)
      return
    case 'stamp':
      logClock.stampReceived(from, frame)
      return
    case 'cosignRequest':
      audit.cosignatureRequested(from, frame.size)
      return
    case 'cosignature':
      audit.cosignatureReceived(from, frame)
      return
    case 'consumers':
      consumers.received(from, frame.consumers, frame.modes)
      return
    case 'statement':
      relay.received(from, frame)
      return
    case 'reports':
      reportsReceived(from, frame)
      return
    case 'delivered':
      deliveredReceived(from, frame)
      return
    case 'logouts':
      logoutsReceived(from, frame)
      return
    case 'vitals':
      health.vitalsReceived(from, frame.report)
      return
    case 'diskReport':
      identities.diskReportReceived(from, frame.report)
      return
  }
}
