/** We accept the client port's sockets ourselves, not grpc-js, to limit their number and close a misbehaving one. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import net from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import {
  ServerInterceptingCall,
  type Server,
  type ServerCredentials,
  type ServerInterceptingCallInterface,
  type ServerInterceptor,
} from '@grpc/grpc-js'
import { parseAddress, type HostPort } from '../../../base/address.js'
import { CountersignError, messageOf, systemCodeOf } from '../../../base/errors.js'
import { arrivals } from '../../../base/time-slices.js'
import { callsMethods } from '../../../wire/index.js'
import type { Logger } from './handlers.js'
import type { ApiLimits } from './limits.js'
import { toGrpcStatus } from './to-grpc-status.js'
import { answerTunnel, asksForTunnel, refuseTunnel, type TunnelEnds } from './tunnels.js'

const logFullEveryMs = 60_000
/** This many connections above the limit are accepted only to be answered with BUSY. Any more are closed. */
const surplusMax = 16
/** A new connection is not evicted for this long, or a burst of clients would evict each other mid-handshake. */
const handshakeMs = 1000
/** A client that is told to leave has this long to close its connection before we close it. */
const leaveMs = 250

export interface GrpcListener {
  /** The bound address, as host:port. */
  readonly address: string
  readonly connections: () => number
  used(peer: string): void
  /** Returns true if the peer connected while the port was full. Its calls are refused. */
  isSurplus(peer: string): boolean
  isTunnel(peer: string): boolean
  /** Closes the connection of this peer (`call.getPeer()`); its other calls end with it. */
  cut(peer: string): void
  /** Uses these credentials for new connections. Existing connections keep theirs. */
  renew(credentials: ServerCredentials): void
  close(): void
  /** Gives clients a moment to read their last responses, then closes the remaining connections. */
  finish(): Promise<void>
}

export async function listen(options: {
  readonly server: Server
  readonly credentials: ServerCredentials
  readonly address: string
  readonly limits: Pick<ApiLimits, 'connectionsMax' | 'firstCallMs' | 'tunnelsMax'>
  readonly tunnel?: TunnelEnds | undefined
  readonly logger: Logger
}): Promise<GrpcListener> {
  const { server, logger, tunnel } = options
  const { connectionsMax, firstCallMs } = options.limits
  const { host, port } = splitAddress(options.address)
  let injector = server.createConnectionInjector(options.credentials)
  const sockets = new Map<string, net.Socket>()
  /** Connections on which no call has started, oldest first. */
  const unused = new Map<string, { readonly timer: NodeJS.Timeout; readonly sinceMs: number }>()
  const surplus = new Set<string>()
  /** Each may hold a second socket, to another node. */
  const tunnels = new Set<string>()
  const tunnelsMax = Math.min(options.limits.tunnelsMax, connectionsMax / 4)
  const used = (peer: string): void => {
    clearTimeout(unused.get(peer)?.timer)
    unused.delete(peer)
    if (surplus.has(peer)) setTimeout(cut, leaveMs, peer).unref()
  }
  const cut = (peer: string): void => {
    sockets.get(peer)?.destroy()
  }
  let loggedFullAtMs = Number.NEGATIVE_INFINITY

  function madeRoom(): boolean {
    if (sockets.size + tunnels.size - surplus.size < connectionsMax) return true
    if (performance.now() - loggedFullAtMs >= logFullEveryMs) {
      loggedFullAtMs = performance.now()
      logger.warn({ connections: sockets.size }, 'the limit of client connections is reached')
    }
    const [oldest] = unused
    if (oldest === undefined) return false
    const [peer, { sinceMs }] = oldest
    if (performance.now() - sinceMs < handshakeMs) return false
    forget(peer)
    // A surplus connection has held no place.
    return madeRoom()
  }

  function forget(peer: string): void {
    cut(peer)
    surplus.delete(peer)
    used(peer)
    sockets.delete(peer)
  }

  async function serveTunnel(peer: string, socket: net.Socket, ends: TunnelEnds): Promise<void> {
    if (surplus.has(peer) || tunnels.size >= tunnelsMax) {
      refuseTunnel(socket)
      return
    }
    tunnels.add(peer)
    const closed = new Promise((resolve) => socket.once('close', resolve))
    const use = await answerTunnel(socket, ends)
    // The node at the other end closes a relayed connection that makes no call.
    if (use === 'relayed') used(peer)
    else if (use !== 'refused') {
      whenHandshakeIsDue(socket, () => {
        if (use === 'grpc') injector.injectConnection(socket)
        else {
          used(peer)
          ends.serveLog(socket)
        }
      })
    }
    // A caller that hangs up keeps its place while the other node is dialled, so it cannot pile up sockets.
    await closed
    tunnels.delete(peer)
  }

  const acceptor = net.createServer({ noDelay: true }, (socket) => {
    const isSurplus = !madeRoom()
    if (isSurplus && surplus.size >= surplusMax) {
      socket.destroy()
      return
    }
    const peer = peerName(socket)
    if (isSurplus) surplus.add(peer)
    sockets.set(peer, socket)
    const timer = setTimeout(forget, firstCallMs, peer).unref()
    unused.set(peer, { timer, sinceMs: performance.now() })
    socket.once('close', () => {
      if (sockets.get(peer) === socket) forget(peer)
    })
    // A connection reset needs no further handling, because grpc-js ends the peer's calls.
    socket.on('error', () => socket.destroy())
    whenHandshakeIsDue(socket, () => {
      if (tunnel !== undefined && asksForTunnel(socket)) void serveTunnel(peer, socket, tunnel)
      else injector.injectConnection(socket)
    })
  })
  await once(acceptor.listen({ host, port }), 'listening').catch((cause: unknown) => {
    const { address } = options
    const message = `The client port cannot listen on ${address}: ${systemCodeOf(cause) ?? messageOf(cause)}.`
    throw new CountersignError('CONFIG_INVALID', message, { cause, details: { address } })
  })
  acceptor.on('error', () => undefined)
  return {
    address: boundAddress(acceptor),
    connections: () => sockets.size,
    used,
    isSurplus: (peer) => surplus.has(peer),
    isTunnel: (peer) => tunnels.has(peer),
    cut,
    renew: (credentials) => {
      injector = server.createConnectionInjector(credentials)
    },
    close: () => acceptor.close(),
    finish: async () => {
      acceptor.close()
      const leaving = [...sockets.values()].map((socket) => once(socket, 'close'))
      await Promise.race([Promise.allSettled(leaving), delay(leaveMs, undefined, { ref: false })])
      for (const socket of sockets.values()) socket.destroy()
      injector.destroy()
    },
  }
}

/**
 * Waits for the client's first bytes, and for a time slice with budget left. TLS would answer hundreds of clients in one
 * time slice, so a fleet that connects at once could cost a leader its heartbeats.
 */
function whenHandshakeIsDue(socket: net.Socket, begin: () => void): void {
  const beginIfOpen = (): void => {
    if (socket.readableLength === 0) socket.destroy()
    else if (!socket.destroyed) begin()
  }
  socket.once('readable', () => {
    if (arrivals.handshakes.isSpent()) void arrivals.handshakes.next().then(beginIfOpen)
    else beginIfOpen()
  })
}

/** Throws CONFIG_INVALID. */
export function splitAddress(address: string): HostPort {
  const parsed = parseAddress(address)
  if (parsed !== null) return parsed
  throw new CountersignError('CONFIG_INVALID', `${address} is not host:port.`)
}

/** Returns the name that grpc-js gives to the peer of a call. */
function peerName(socket: net.Socket): string {
  return `${socket.remoteAddress ?? ''}:${socket.remotePort ?? 0}`
}

function boundAddress(acceptor: net.Server): string {
  const bound = acceptor.address()
  if (bound === null || typeof bound === 'string') return ''
  const host = bound.family === 'IPv6' ? `[${bound.address}]` : bound.address
  return `${host}:${bound.port}`
}

interface Unfinished {
  readonly peer: string
  readonly sinceMs: number
}

/** How often the ages of requests are checked, and the minimum age at which one is evicted for others. */
const checkEveryMs = 250
const evictionAgeMs = 500

/**
 * Limits requests that have arrived only in part. grpc-js buffers partial messages, so a client that starts many and
 * completes none could exhaust memory. A call with a single request must complete it in time, and the oldest is evicted
 * when there are too many. Streams of requests may be idle, so only their number is limited.
 */
export class UnfinishedRequests {
  readonly #limits: ApiLimits
  readonly #began: (peer: string) => void
  readonly #cut: (peer: string) => void
  /** Oldest first. */
  readonly #requests = new Set<Unfinished>()
  readonly #streams = new Set<Unfinished>()
  /** Streams of the `Calls` service. Clients open them automatically, so they must not crowd out the others. */
  readonly #callStreams = new Set<Unfinished>()
  /** Null while no request is incomplete. */
  #timer: NodeJS.Timeout | null = null

  constructor(options: {
    readonly limits: ApiLimits
    readonly began: (peer: string) => void
    /** Closes this peer's connection, which is the only way to free what it has sent. */
    readonly cut: (peer: string) => void
  }) {
    this.#limits = options.limits
    this.#began = options.began
    this.#cut = options.cut
  }

  readonly interceptor: ServerInterceptor = (method, call) => {
    const peer = call.getPeer()
    this.#began(peer)
    const one: Unfinished = { peer, sinceMs: performance.now() }
    this.#timer ??= setInterval(() => {
      this.#cutOld()
      if (this.#requests.size === 0) this.stop()
    }, checkEveryMs).unref()
    if (!method.requestStream) return watched(call, this.#requests, one)
    const streams = method.path === callsMethods.stream.path ? this.#callStreams : this.#streams
    return this.#hasRoom(streams, peer) ? watched(call, streams, one) : refused(call)
  }

  stop(): void {
    if (this.#timer !== null) clearInterval(this.#timer)
    this.#timer = null
  }

  #hasRoom(streams: ReadonlySet<Unfinished>, peer: string): boolean {
    const { requestStreamsMax, requestStreamsPerConnectionMax } = this.#limits
    const ofPeer = [...streams].filter((stream) => stream.peer === peer)
    return streams.size < requestStreamsMax && ofPeer.length < requestStreamsPerConnectionMax
  }

  #cutOld(): void {
    const { requestTimeoutMs, unfinishedRequestsMax } = this.#limits
    const nowMs = performance.now()
    for (const { peer, sinceMs } of this.#requests) {
      const isCrowded = this.#requests.size > unfinishedRequestsMax
      const ageMs = nowMs - sinceMs
      if (ageMs < (isCrowded ? evictionAgeMs : requestTimeoutMs)) return
      for (const other of this.#requests) if (other.peer === peer) this.#requests.delete(other)
      this.#cut(peer)
    }
  }
}

/** Keeps the call in `open` until the client has finished sending or the call ends. */
function watched(
  call: ServerInterceptingCallInterface,
  open: Set<Unfinished>,
  one: Unfinished,
): ServerInterceptingCall {
  open.add(one)
  return new ServerInterceptingCall(call, {
    start: (next) => {
      next({
        onReceiveHalfClose: (pass) => {
          open.delete(one)
          pass()
        },
        onCancel: () => {
          open.delete(one)
        },
      })
    },
    sendStatus: (status, next) => {
      open.delete(one)
      next(status)
    },
  })
}

function refused(call: ServerInterceptingCallInterface): ServerInterceptingCall {
  const message = 'Too many streams of requests are open. Close some, or send single calls.'
  const status = toGrpcStatus(new CountersignError('BUSY', message))
  return new ServerInterceptingCall(call, {
    start: () => {
      call.sendStatus(status)
    },
  })
}

/**
 * File descriptors reserved for the process itself: 52 while it loads, about 45 in a three-node cluster, more during
 * compaction, and 16 for surplus connections. Without this reserve a store could fail and end the process.
 */
const ownFiles = 80
/** Serving is pointless with fewer connections than this. */
const connectionsMin = 16

/**
 * Returns the open file limit, or null if the system does not report it. Node.js has already raised it to the maximum.
 */
export function openFilesMax(): number | null {
  try {
    const [, soft] =
      // eslint-disable-next-line local/no-sentence-matching -- Linux wrote it.
      /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8')) ?? []
    return soft === undefined ? null : Number(soft)
  } catch {
    return null
  }
}

/** Returns the share of the wanted connections that fits, from 0 to 1. Throws FILE_LIMIT if too few fit. */
export function fittingShare(filesMax: number | null, wanted: number): number {
  if (filesMax === null) return 1
  const spare = filesMax - ownFiles
  if (spare >= connectionsMin) return Math.min(1, spare / wanted)
  const needed = ownFiles + connectionsMin
  throw new CountersignError(
    'FILE_LIMIT',
    `The limit on open files is ${filesMax}. This process needs at least ${needed}, and ${ownFiles + wanted} to serve the maximum number of clients.`,
    { details: { filesMax, needed } },
  )
}
