/**
 * Accepts the streams that other nodes dial: a Hello first, then their messages. This node's messages go out on its own
 * streams; only its Hello, a liveness check (roll call) or a refusal goes back here.
 */
import { Server, ServerCredentials, type ConnectionInjector } from '@grpc/grpc-js'
import { toBuffer } from '../../../base/bytes.js'
import { CountersignError } from '../../../base/errors.js'
import type { NodeId } from '../../../core/raft/index.js'
import type { PeerEvents } from '../ports/index.js'
import {
  exchangePath,
  fetchPath,
  showRestorePath,
  transferPath,
  type Hello,
} from '../../../wire/index.js'
import { asBytes, channelOptions } from './channel.js'
import { ConnectionGuard } from './connection-guard.js'
import {
  FetchService,
  serveRestore,
  serveTransfer,
  type FetchCall,
  type TransferCall,
  type TransferReply,
} from './calls.js'
import { InboundStream, type InboundCall } from './inbound-stream.js'
import { admitOne, type PeerAdmission } from './one-identity.js'
import type { OwnAddress } from './own-address.js'
import { isTooOld, type Endpoint } from './peer-identity.js'

export interface AcceptorEvents {
  readonly peer: PeerEvents
  /** A known peer has opened its stream. */
  readonly arrived: (peer: NodeId, hello: Hello) => void
  /** The stream of a known peer has ended. */
  readonly left: (peer: NodeId) => void
}

export interface AcceptorCounters {
  /** Connections closed before they authenticated. */
  readonly strangersCut: number
  /** Streams refused because of their Hello or certificate. */
  readonly hellosRefused: number
  /** Streams closed for a frame that cannot be decoded or names another sender. */
  readonly framesRefused: number
}

export class Acceptor {
  readonly #own: Endpoint
  readonly #ownAddress: OwnAddress
  readonly #fetches = new FetchService()
  readonly #events: AcceptorEvents
  readonly #server: Server
  /** Replaced when the certificate is renewed. Existing connections keep the old certificate. */
  #injector: ConnectionInjector
  readonly #unfollow: () => void
  readonly #guard: ConnectionGuard
  /** The open stream of each peer. A newer one replaces an older one. */
  readonly #streams = new Map<NodeId, InboundStream>()
  #hellosRefused = 0
  #framesRefused = 0

  constructor(own: Endpoint, events: AcceptorEvents, ownAddress: OwnAddress) {
    const { options, timing } = own
    this.#own = own
    this.#ownAddress = ownAddress
    this.#events = events
    this.#server = new Server({
      ...channelOptions,
      // One stream is used. The second leaves room to tell a client why it is refused.
      'grpc.max_concurrent_streams': 2,
      // The dialling side must notice a dead stream quickly and replace it. This side only cleans up.
      'grpc.keepalive_time_ms': 5 * timing.keepaliveMs,
      'grpc.keepalive_timeout_ms': timing.keepaliveMs,
    })
    this.#server.register(exchangePath, this.#exchange.bind(this), toBuffer, asBytes, 'bidi')
    const fetch = this.#fetch.bind(this)
    this.#server.register(fetchPath, fetch, toBuffer, asBytes, 'serverStream')
    this.#server.register(transferPath, this.#transfer.bind(this), toBuffer, asBytes, 'unary')
    const showRestore = (call: TransferCall, reply: TransferReply): void => {
      serveRestore(call, reply, (shown) => events.peer.restoreNoticeReceived(shown))
    }
    this.#server.register(showRestorePath, showRestore, toBuffer, asBytes, 'unary')
    this.#injector = this.#newInjector()
    const { tls } = options
    this.#unfollow =
      tls.onRenewed?.(() => {
        this.#injector = this.#newInjector()
      }) ?? (() => undefined)
    this.#guard = new ConnectionGuard({
      listen: options.listen,
      admitWithinMs: timing.helloTimeoutMaxMs,
      opened: (socket) => {
        this.#injector.injectConnection(socket)
      },
    })
  }

  listen(): Promise<void> {
    return this.#guard.listen()
  }

  get port(): number {
    return this.#guard.port
  }

  /** Returns the host that this peer's stream comes from; null if there is no stream. */
  comesFrom(peer: NodeId): string | null {
    return this.#streams.get(peer)?.address ?? null
  }

  counters(): AcceptorCounters {
    return {
      strangersCut: this.#guard.cut,
      hellosRefused: this.#hellosRefused,
      framesRefused: this.#framesRefused,
    }
  }

  /** Closes the streams of nodes that are no longer members, unless `isSpared`. */
  dismissStrangers(isSpared: (peer: NodeId) => boolean): void {
    for (const stream of [...this.#streams.values()]) {
      const { peer } = stream
      if (peer === null || this.#own.memberList.admits(peer) || isSpared(peer.id)) continue
      const isRemoved = this.#own.memberList.isRemoved(peer)
      const message = isRemoved
        ? `${peer.id} was removed from the cluster. Its id cannot be used again.`
        : `${peer.id} is no longer the member with that id.`
      stream.dismiss(new CountersignError(isRemoved ? 'NODE_REMOVED' : 'PEER_REFUSED', message))
    }
  }

  async stop(): Promise<void> {
    for (const stream of this.#streams.values()) stream.forget()
    this.#streams.clear()
    this.#unfollow()
    this.#injector.destroy()
    this.#server.forceShutdown()
    await this.#guard.close()
  }

  #newInjector(): ConnectionInjector {
    const { ca, certificate, key } = this.#own.options.tls
    const pair = { cert_chain: Buffer.from(certificate), private_key: Buffer.from(key) }
    return this.#server.createConnectionInjector(
      ServerCredentials.createSsl(Buffer.from(ca), [pair], true),
    )
  }

  #exchange(call: InboundCall): void {
    // Read the address now, because it is unavailable after a reset.
    const remote = call.getPeer()
    const stream: InboundStream = new InboundStream(call, this.#own, {
      node: this.#events.peer,
      arrives: (peer) => this.#admit(peer.id, stream),
      identified: (peer, hello) => {
        this.#guard.admit(remote)
        this.#streams.get(peer.id)?.replace()
        this.#streams.set(peer.id, stream)
        this.#events.arrived(peer.id, hello)
      },
      ended: (peer, why) => {
        this.#guard.dismiss(remote)
        if (why !== null) this.#count(why, remote)
        if (peer === null || this.#streams.get(peer.id) !== stream) return
        this.#streams.delete(peer.id)
        this.#events.left(peer.id)
      },
    })
    stream.start()
  }

  async #admit(node: NodeId, newcomer: InboundStream): Promise<PeerAdmission> {
    if (node === this.#own.options.nodeId) return this.#ownAddress.arrives(newcomer)
    const ports = {
      nowMs: () => performance.now(),
      rollCallMs: this.#own.timing.rollCallMs,
      connected: (id: NodeId) => this.#streams.get(id),
      copied: (id: NodeId, address: string) => {
        this.#events.peer.copySeen({ node: id, address })
      },
    }
    return admitOne(ports, node, newcomer)
  }

  #fetch(call: FetchCall): void {
    const remote = call.getPeer()
    const served = this.#fetches.serve(call, {
      ...this.#own,
      answers: (from, query) => this.#events.peer.fetched(from, query),
      identified: () => {
        this.#guard.admit(remote)
      },
    })
    void served.then((why) => {
      // A member closes its connection itself, after reading the answers or the refusal. `#guard` closes the others.
      if (why !== null) this.#count(why, remote)
    })
  }

  #transfer(call: TransferCall, reply: TransferReply): void {
    const remote = call.getPeer()
    const served = serveTransfer(call, reply, {
      ...this.#own,
      transfer: (to) => this.#events.peer.transferRequested(to),
      identified: () => {
        this.#guard.admit(remote)
      },
    })
    void served.then((why) => {
      if (why !== null) this.#count(why, remote)
    })
  }

  #count(why: CountersignError, remote: string): void {
    if (why.code === 'PEER_REFUSED' || why.code === 'NODE_REMOVED') this.#hellosRefused += 1
    else if (why.code === 'MALFORMED_REQUEST') this.#framesRefused += 1
    if (isTooOld(why)) return
    const facts = { remote, code: why.code, reason: why.message }
    this.#own.options.log?.warn(facts, 'peer stream refused')
  }
}
