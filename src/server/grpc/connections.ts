/**
 * The socket side of the client port. The sockets are ours and are handed to grpc-js, so that the
 * number of connections is bounded and one that misbehaves can be closed.
 */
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
import { parseAddress, type HostPort } from '../../base/address.js'
import { CountersignError } from '../../base/errors.js'
import { callsMethods } from '../../wire/index.js'
import type { Logger } from './handlers.js'
import type { ApiLimits } from './limits.js'
import { toGrpcStatus } from './to-grpc-status.js'

const sayFullEveryMs = 60_000
/** Above the bound, so many are let in to be told that they should ask another node; the rest is closed at once. */
const surplusMax = 16
/** Time to set a connection up: a crowd that comes at once would else cut itself off. */
const handshakeMs = 1000
/** A caller closes when it is told to go; one that does not is cut after this. */
const leaveMs = 250

export interface Listener {
  /** host:port that is really listened on. */
  readonly address: string
  readonly connections: () => number
  /** A call has begun on the connection of this peer. */
  used(peer: string): void
  /** All connections were taken when this one came: its calls are refused. */
  isSurplus(peer: string): boolean
  /** Closes the connection of this peer (`call.getPeer()`); its other calls end with it. */
  cut(peer: string): void
  /** For new connections; those that stand go on with what they began with. */
  renew(credentials: ServerCredentials): void
  /** No new connections. */
  close(): void
  /** Gives those who are leaving a moment to take their last answers, and ends what is left. */
  finish(): Promise<void>
}

export async function listen(options: {
  readonly server: Server
  readonly credentials: ServerCredentials
  readonly address: string
  readonly limits: Pick<ApiLimits, 'connectionsMax' | 'firstCallMs'>
  readonly logger: Logger
}): Promise<Listener> {
  const { server, logger } = options
  const { connectionsMax, firstCallMs } = options.limits
  const { host, port } = splitAddress(options.address)
  let injector = server.createConnectionInjector(options.credentials)
  const sockets = new Map<string, net.Socket>()
  /** Those on which no call has begun, oldest first. */
  const unused = new Map<string, { readonly timer: NodeJS.Timeout; readonly sinceMs: number }>()
  const surplus = new Set<string>()
  const used = (peer: string): void => {
    clearTimeout(unused.get(peer)?.timer)
    unused.delete(peer)
    if (surplus.has(peer)) setTimeout(cut, leaveMs, peer).unref()
  }
  const cut = (peer: string): void => {
    sockets.get(peer)?.destroy()
  }
  let saidFullAtMs = Number.NEGATIVE_INFINITY

  function madeRoom(): boolean {
    if (sockets.size - surplus.size < connectionsMax) return true
    if (performance.now() - saidFullAtMs >= sayFullEveryMs) {
      saidFullAtMs = performance.now()
      logger.warn({ connections: sockets.size }, 'the limit of client connections is reached')
    }
    const [oldest] = unused
    if (oldest === undefined) return false
    const [peer, { sinceMs }] = oldest
    if (performance.now() - sinceMs < handshakeMs) return false
    forget(peer)
    return true
  }

  function forget(peer: string): void {
    cut(peer)
    surplus.delete(peer)
    used(peer)
    sockets.delete(peer)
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
    // A peer that resets the connection is no event of ours; grpc-js ends its calls.
    socket.on('error', () => socket.destroy())
    injector.injectConnection(socket)
  })
  await listening(acceptor, { host, port }, options.address)
  return {
    address: boundAddress(acceptor),
    connections: () => sockets.size,
    used,
    isSurplus: (peer) => surplus.has(peer),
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

/** Throws CONFIG_INVALID. */
export function splitAddress(address: string): HostPort {
  const parsed = parseAddress(address)
  if (parsed !== null) return parsed
  throw new CountersignError('CONFIG_INVALID', `${address} is not host:port.`)
}

function listening(
  acceptor: net.Server,
  at: { readonly host: string; readonly port: number },
  address: string,
): Promise<void> {
  return new Promise((resolve, reject) => {
    acceptor.once('error', (error: NodeJS.ErrnoException) => {
      reject(
        new CountersignError(
          'CONFIG_INVALID',
          `The client port cannot listen on ${address}: ${error.code ?? error.message}.`,
          { cause: error, details: { address } },
        ),
      )
    })
    acceptor.listen(at, () => {
      acceptor.removeAllListeners('error')
      acceptor.on('error', () => undefined)
      resolve()
    })
  })
}

/** As grpc-js names the peer of a call. */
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

/** How often the ages are looked at, and the age below which nobody makes room for others. */
const checkEveryMs = 250
const ageToMakeRoomMs = 500

/**
 * Requests that have begun to arrive and are not complete. The library gathers the parts of a message in memory,
 * so whoever begins many and completes none would make the node grow without bound. Calls with one request must
 * complete it in time, and when too many are on their way the oldest goes first; calls with a stream of requests,
 * which may rest, are bounded in number.
 */
export class UnfinishedRequests {
  readonly #limits: ApiLimits
  readonly #began: (peer: string) => void
  readonly #cut: (peer: string) => void
  /** In order of their beginning. */
  readonly #requests = new Set<Unfinished>()
  readonly #streams = new Set<Unfinished>()
  /** Counted apart: clients open them unasked, which must not take the place of a stream that a program asks for. */
  readonly #callStreams = new Set<Unfinished>()
  /** Null while no request is on its way. */
  #timer: NodeJS.Timeout | null = null

  constructor(options: {
    readonly limits: ApiLimits
    /** A call has begun on the connection of this peer. */
    readonly began: (peer: string) => void
    /** Closes the connection of this peer: only then is what it sent forgotten. */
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
      if (ageMs < (isCrowded ? ageToMakeRoomMs : requestTimeoutMs)) return
      for (const other of this.#requests) if (other.peer === peer) this.#requests.delete(other)
      this.#cut(peer)
    }
  }
}

/** In `open` until the caller has said all, or the call is over. */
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
 * Kept for the program itself: 52 while it is loaded, some 45 while it serves beside two others, and more for moments
 * while stores are compacted; 16 for callers that are told to ask another node. Without them a store fails, and the
 * process with it.
 */
const ownFiles = 80
/** With fewer there is no use in serving. */
const connectionsMin = 16

/** How many files this process may have open; null where the system does not say. Node.js has raised it as far as it may. */
export function openFilesMax(): number | null {
  try {
    const [, soft] =
      /^Max open files\s+(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8')) ?? []
    return soft === undefined ? null : Number(soft)
  } catch {
    return null
  }
}

/** The part of the wanted connections that fits, from 0 to 1. Throws FILE_LIMIT when hardly any would. */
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
