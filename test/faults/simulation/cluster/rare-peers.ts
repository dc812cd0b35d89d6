/** Wraps `Peers` and its events to inject the transport's rare paths (rare-paths.ts). */
import { CountersignError } from '../../../../src/base/errors.js'
import type { PeerEvents, Peers } from '../../../../src/server/node/ports/index.js'
import type { PeerFrame } from '../../../../src/server/node/ports/peers.js'
import type { Message, NodeId } from '../../../../src/core/raft/index.js'
import type { Chance, RarePath } from './rare-paths.js'

const lossOf: Readonly<Record<Message['kind'], RarePath>> = {
  preVote: 'peers: a vote is lost',
  vote: 'peers: a vote is lost',
  append: 'peers: an append is lost',
  heartbeat: 'peers: a heartbeat is lost',
  timeoutNow: 'peers: a TimeoutNow is lost',
  snapshotOffer: 'peers: a snapshot offer is lost',
  preVoteReply: 'peers: a reply is lost',
  voteReply: 'peers: a reply is lost',
  appendReply: 'peers: a reply is lost',
  heartbeatReply: 'peers: a reply is lost',
}

const frameLossOf: Readonly<Partial<Record<PeerFrame['kind'], RarePath>>> = {
  stampRequest: 'peers: a request for a stamp is lost',
  stamp: 'peers: a stamp is lost',
  cosignRequest: 'peers: a request for a cosignature is lost',
  cosignature: 'peers: a cosignature is lost',
}

export function withRarePaths(
  peers: Peers,
  chance: Chance,
  /** Resolves after a random delay in simulation time. */
  pause: () => Promise<void>,
): Peers {
  return {
    start: (events) => peers.start(rareEvents(events, chance)),
    send: (to, messages) => {
      const left = messages.filter(({ kind }) => !chance(lossOf[kind]))
      if (left.length === 0) return
      if (chance('peers: a frame is split')) {
        for (const message of left) peers.send(to, [message])
      } else {
        peers.send(to, left)
      }
      if (chance('peers: a frame is sent twice')) peers.send(to, left)
    },
    sendFrame: (to, frame) => {
      const loss = frameLossOf[frame.kind]
      return (loss !== undefined && chance(loss)) || peers.sendFrame(to, frame)
    },
    leave: () => {
      peers.leave()
    },
    sendReports: (to, passed) => peers.sendReports(to, passed),
    setMembers: (known) => {
      if (!chance('peers: members are told late')) {
        peers.setMembers(known)
        return
      }
      void pause().then(() => {
        peers.setMembers(known)
      })
    },
    fetch: async function* (from, wanted) {
      if (chance('peers: a fetch is refused')) throw unreachable()
      for await (const answer of peers.fetch(from, wanted)) {
        if (chance('peers: a fetch breaks off')) throw unreachable()
        if (chance('peers: a fetch is slow')) await pause()
        yield answer
      }
    },
    links: () => peers.links(),
    stop: () => peers.stop(),
  }
}

const twiceOf: Readonly<Partial<Record<PeerFrame['kind'], RarePath>>> = {
  stampRequest: 'events: a request for a stamp comes twice',
  stamp: 'events: a stamp comes twice',
  cosignRequest: 'events: a request for a cosignature comes twice',
  cosignature: 'events: a cosignature comes twice',
}

function takeMessages(
  events: PeerEvents,
  chance: Chance,
  from: NodeId,
  messages: readonly Message[],
): void {
  const take = (some: readonly Message[]): void => {
    events.frame(from, { kind: 'messages', messages: some })
  }
  if (chance('events: a refusal is imagined')) events.refused(from)
  if (chance('events: messages come one by one')) for (const message of messages) take([message])
  else take(messages)
  if (chance('events: a message comes twice')) take(messages.slice(0, 1))
}

function rareEvents(events: PeerEvents, chance: Chance): PeerEvents {
  return {
    frame: (from, frame) => {
      if (frame.kind === 'messages') {
        takeMessages(events, chance, from, frame.messages)
        return
      }
      events.frame(from, frame)
      const twice = twiceOf[frame.kind]
      if (twice !== undefined && chance(twice)) events.frame(from, frame)
    },
    connected: (peer, hello) => {
      events.connected(peer, hello)
      if (chance('events: a connection is told twice')) events.connected(peer, hello)
    },
    introduced: (peer) => {
      events.introduced(peer)
    },
    disconnected: (peer, why) => {
      if (!chance('events: a broken stream is not heard of')) events.disconnected(peer, why)
    },
    refused: (peer) => {
      if (!chance('events: a refusal is not heard')) events.refused(peer)
    },
    restoreNoticeReceived: (shown) => events.restoreNoticeReceived(shown),
    fetched: async function* (from, wanted) {
      if (chance('events: what a peer fetches is gone')) {
        throw new CountersignError('FETCH_GONE', 'simulated: it is gone.')
      }
      for await (const answer of events.fetched(from, wanted)) {
        yield answer
        if (chance('events: what a peer fetches ends early')) return
      }
    },
    copySeen: (copy) => {
      events.copySeen(copy)
    },
    displaced: (why) => {
      events.displaced(why)
    },
    removedBy: (peer) => {
      events.removedBy(peer)
    },
    transferRequested: (to) => events.transferRequested(to),
  }
}

function unreachable(): CountersignError {
  return new CountersignError('UNREACHABLE', 'simulated: the connection broke.')
}
