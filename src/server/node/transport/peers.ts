/**
 * Implements `Peers` over gRPC with mutual TLS. Each node dials every other and sends its messages on the stream that
 * it dialled. So each direction is FIFO, and every node detects a dead peer by itself. The set of peers can change at
 * run time.
 */
import type { Message, NodeId } from '../../../core/raft/index.js'
import type {
  ControlFrame,
  KnownMembers,
  PeerEvents,
  PeerLink,
  PeerMember,
  Peers,
} from '../ports/index.js'
import { knowsLogouts } from '../ports/index.js'
import { CountersignError } from '../../../base/errors.js'
import { invariant } from '../../../base/invariant.js'
import { Acceptor, type AcceptorCounters, type AcceptorEvents } from './acceptor.js'
import { Dialer } from './dialer.js'
import { fetchFrom } from './calls.js'
import { defaultTiming, type PeersOptions, type TransportTiming } from './options.js'
import { OwnAddress } from './own-address.js'
import { OwnPresence, ownRun } from './one-identity.js'
import { parseAddress } from '../../../base/address.js'
import { MemberList } from './peer-identity.js'

export interface GrpcPeers extends Peers {
  /** The actual port, for callers that listen on port 0. */
  listeningPort(): number
  counters(): AcceptorCounters
}

/** Throws CONFIG_INVALID for an unusable address or key material. */
export function createPeers(options: PeersOptions): GrpcPeers {
  const timing: TransportTiming = { ...defaultTiming, ...options.timing }
  const memberList = new MemberList(options)
  const presence = new OwnPresence(options.process ?? ownRun)
  const endpoint = { options, timing, memberList, presence }
  const dialers = new Map<NodeId, Dialer>()
  const leaving = new Map<NodeId, NodeJS.Timeout>()
  let acceptor: Acceptor | null = null
  let ownAddress: OwnAddress | null = null
  let listening: PeerEvents | null = null

  async function start(events: PeerEvents): Promise<void> {
    invariant(acceptor === null, 'The peer transport is started once.')
    for (const peer of memberList.members) addDialer(peer, events)
    ownAddress = new OwnAddress(endpoint, events)
    acceptor = createAcceptor(events, ownAddress)
    await ownAddress.ask()
    await acceptor.listen()
    ownAddress.watch(() => [...dialers.values()].some(({ outbox }) => outbox !== null))
    listening = events
    for (const dialer of dialers.values()) dialer.start()
  }

  function createAcceptor(events: PeerEvents, own: OwnAddress): Acceptor {
    try {
      const acceptorEvents: AcceptorEvents = {
        peer: events,
        arrived: (peer, hello) => {
          if (!memberList.knows(peer) && parseAddress(hello.peerAddress) !== null) {
            const { incarnation, peerAddress: address } = hello
            events.introduced({ id: peer, address, incarnation })
          }
          dialers.get(peer)?.received(hello)
          dialers.get(peer)?.hurry()
        },
        left: (peer) => {
          dialers.get(peer)?.hurry()
        },
      }
      return new Acceptor(endpoint, acceptorEvents, own)
    } catch (cause) {
      const message = 'The TLS key, certificate or CA of the peer port cannot be used.'
      throw new CountersignError('CONFIG_INVALID', message, { cause })
    }
  }

  function addDialer(peer: PeerMember, events: PeerEvents): Dialer {
    const dialer = new Dialer(endpoint, peer, events)
    dialers.set(peer.id, dialer)
    return dialer
  }

  function removeDialer(id: NodeId): void {
    dialers.get(id)?.stop()
    dialers.delete(id)
  }

  function setMembers(known: KnownMembers): void {
    memberList.set(known)
    if (listening === null) return
    const present = new Map(memberList.members.map((member) => [member.id, member]))
    for (const [id, dialer] of dialers) {
      const member = present.get(id)
      if (member === undefined) leaveLater(id)
      else if (!isSame(member, dialer.peer)) removeDialer(id)
    }
    for (const member of present.values()) {
      clearTimeout(leaving.get(member.id))
      leaving.delete(member.id)
      if (!dialers.has(member.id)) addDialer(member, listening).start()
    }
    dismissStrangers()
  }

  function dismissStrangers(): void {
    acceptor?.dismissStrangers((id) => leaving.has(id))
  }

  /** Drops a removed peer after a grace period, in which it can learn of its removal. */
  function leaveLater(id: NodeId): void {
    if (leaving.has(id)) return
    const leave = (): void => {
      leaving.delete(id)
      removeDialer(id)
      dismissStrangers()
    }
    leaving.set(id, setTimeout(leave, timing.removedGraceMs))
  }

  function sendFrame(to: NodeId, frame: ControlFrame): boolean {
    const dialer = dialers.get(to)
    const hello = dialer?.link().hello
    if (!dialer?.outbox || !hello) return false
    // A node of 0.6 closes the stream on a frame that it does not know.
    if (frame.kind === 'logouts' && !knowsLogouts(hello)) return false
    dialer.outbox.sendFrame(frame)
    return true
  }

  return {
    start,
    setMembers,
    send(to: NodeId, messages: readonly Message[]) {
      dialers.get(to)?.outbox?.send(messages)
    },
    sendFrame,
    sendReports(to, passed) {
      if (dialers.get(to)?.outbox?.isBusy === true) return false
      sendFrame(to, { kind: 'reports', ...passed })
      return true
    },
    leave() {
      presence.leave()
    },
    fetch(from, query) {
      const peer = memberList.members.find(({ id }) => id === from)
      if (peer === undefined) {
        throw new CountersignError('UNREACHABLE', `${from} is not a known member.`)
      }
      return fetchFrom(endpoint, peer, query)
    },
    links(): readonly PeerLink[] {
      return [...dialers.values()].map((dialer) => {
        const link = dialer.link()
        return { ...link, comesFrom: acceptor?.comesFrom(link.id) ?? null }
      })
    },
    async stop() {
      for (const timer of leaving.values()) clearTimeout(timer)
      leaving.clear()
      ownAddress?.stop()
      for (const dialer of dialers.values()) dialer.stop()
      await acceptor?.stop()
    },
    listeningPort: () => acceptor?.port ?? 0,
    counters: () => acceptor?.counters() ?? { strangersCut: 0, hellosRefused: 0, framesRefused: 0 },
  }
}

function isSame(a: PeerMember, b: PeerMember): boolean {
  return a.address === b.address && a.incarnation === b.incarnation
}
