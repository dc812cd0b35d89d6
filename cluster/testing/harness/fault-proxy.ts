/**
 * A TCP proxy for the link from one node to another. It can refuse connections, and block, delay or throttle each
 * direction separately. It needs neither netem nor firewall rules, which would affect more than the cluster under test.
 *
 * TLS passes through untouched. A silent direction is not read, so its bytes arrive after the fault, as with TCP.
 */
import net from 'node:net'

/** The fault in one direction of a link. */
export interface DirectionFault {
  /** Nothing arrives until the fault ends. */
  readonly silent?: boolean
  /** Added latency. The order of bytes is preserved. */
  readonly delayMs?: number
  readonly bytesPerSecond?: number
}

export interface LinkFault {
  /** Resets open connections and refuses new ones, as if the target process were dead. */
  readonly refuse?: boolean
  /** The direction from the node that dialled. */
  readonly forward?: DirectionFault
  /** The direction to the node that dialled. */
  readonly backward?: DirectionFault
}

/** The proxy's clock, which tests replace. */
export interface ProxyClock {
  /** Returns monotonic time. */
  nowMs(): number
  /** Calls `act` once after `ms`. Returns a function that cancels the call. */
  after(ms: number, act: () => void): () => void
}

const systemClock: ProxyClock = {
  nowMs: () => performance.now(),
  after: (ms, act) => {
    const timer = setTimeout(act, ms)
    return () => {
      clearTimeout(timer)
    }
  },
}

export interface FaultProxyOptions {
  /** Loopback address to listen on. */
  readonly host: string
  /** If absent, the system chooses a port. */
  readonly port?: number
  readonly target: { readonly host: string; readonly port: number }
  /** The source address that the target sees. If absent, the system chooses. */
  readonly localAddress?: string
  /** The clock for delays and bandwidth. Default: real time. */
  readonly clock?: ProxyClock
}

export class FaultProxy {
  readonly #options: FaultProxyOptions
  readonly #connections = new Set<ProxiedConnection>()
  #server: net.Server | undefined
  #port: number
  #fault: LinkFault = {}
  #bytes = 0

  private constructor(options: FaultProxyOptions) {
    this.#options = options
    this.#port = options.port ?? 0
  }

  static async open(options: FaultProxyOptions): Promise<FaultProxy> {
    const proxy = new FaultProxy(options)
    await proxy.#listen()
    return proxy
  }

  /** The `host:port` to dial in place of the target. It never changes. */
  get address(): string {
    return `${this.#options.host}:${this.#port}`
  }

  get fault(): LinkFault {
    return this.#fault
  }

  /** The bytes forwarded in both directions. */
  get bytes(): number {
    return this.#bytes
  }

  /** Replaces the fault. An empty fault heals the link. */
  async set(fault: LinkFault): Promise<void> {
    this.#fault = fault
    if (fault.refuse === true) {
      await this.#stopListening()
    } else {
      for (const connection of this.#connections) connection.set(fault)
      if (this.#server === undefined) await this.#listen()
    }
  }

  async close(): Promise<void> {
    await this.#stopListening()
  }

  async #listen(): Promise<void> {
    const server = net.createServer({ pauseOnConnect: true, allowHalfOpen: true }, (socket) => {
      this.#accept(socket)
    })
    this.#server = server
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject)
      server.listen(this.#port, this.#options.host, resolve)
    })
    const address = server.address()
    if (address !== null && typeof address === 'object') this.#port = address.port
  }

  async #stopListening(): Promise<void> {
    const server = this.#server
    this.#server = undefined
    for (const connection of this.#connections) connection.reset()
    if (server === undefined) return
    await new Promise<void>((resolve) => {
      server.close(() => {
        resolve()
      })
    })
  }

  #accept(near: net.Socket): void {
    const { target, localAddress, clock = systemClock } = this.#options
    const far = net.connect({
      ...target,
      ...(localAddress !== undefined && { localAddress }),
      allowHalfOpen: true,
    })
    const connection = new ProxiedConnection(near, far, clock, {
      moved: (bytes) => {
        this.#bytes += bytes
      },
      ended: () => {
        this.#connections.delete(connection)
      },
    })
    this.#connections.add(connection)
    connection.set(this.#fault)
  }
}

interface ConnectionEvents {
  readonly moved: (bytes: number) => void
  readonly ended: () => void
}

class ProxiedConnection {
  readonly #near: net.Socket
  readonly #far: net.Socket
  readonly #forward: Direction
  readonly #backward: Direction
  readonly #ended: () => void

  constructor(
    near: net.Socket,
    far: net.Socket,
    clock: ProxyClock,
    { moved, ended }: ConnectionEvents,
  ) {
    this.#near = near
    this.#far = far
    this.#ended = ended
    for (const socket of [near, far]) {
      socket.setNoDelay(true)
      // The `close` event that follows an error resets the other socket.
      socket.on('error', () => undefined)
      socket.on('close', (hadError) => {
        this.#closed(socket, hadError)
      })
    }
    this.#forward = new Direction(near, far, clock, moved)
    this.#backward = new Direction(far, near, clock, moved)
  }

  set(fault: LinkFault): void {
    this.#forward.set(fault.forward ?? {})
    this.#backward.set(fault.backward ?? {})
    if (this.#near.destroyed) this.#lost(this.#near)
    if (this.#far.destroyed) this.#lost(this.#far)
  }

  reset(): void {
    cut(this.#near)
    cut(this.#far)
  }

  #closed(socket: net.Socket, hadError: boolean): void {
    const other = this.#otherThan(socket)
    // After a clean end, the other socket closes by itself once it has forwarded its remaining bytes.
    if (!other.destroyed && (hadError || !other.writableEnded)) this.#lost(socket)
    if (!this.#near.destroyed || !this.#far.destroyed) return
    this.#forward.stop()
    this.#backward.stop()
    this.#ended()
  }

  /** Resets the other socket, unless the direction is silent: a reset is a packet too. */
  #lost(socket: net.Socket): void {
    const direction = socket === this.#near ? this.#forward : this.#backward
    const other = this.#otherThan(socket)
    if (!direction.isSilent && !other.destroyed) cut(other)
  }

  #otherThan(socket: net.Socket): net.Socket {
    return socket === this.#near ? this.#far : this.#near
  }
}

/** Resets the socket. One that has already ended is destroyed instead, because a reset would leave its handle open. */
function cut(socket: net.Socket): void {
  if (socket.writableEnded) socket.destroy()
  else socket.resetAndDestroy()
}

/** The most bytes that a slow link buffers. Above it, the source is paused. */
const heldBytesMax = 1024 * 1024
/** A throttled link sends its bytes in time slices of this length. */
const sliceMs = 20

interface Held {
  readonly dueMs: number
  readonly bytes: Buffer
}

/** One direction of a connection: reads bytes, holds them until they are due, and writes them. */
class Direction {
  readonly #from: net.Socket
  readonly #to: net.Socket
  readonly #clock: ProxyClock
  readonly #moved: (bytes: number) => void
  #fault: DirectionFault = {}
  #held: Held[] = []
  #heldBytes = 0
  /** Cancels the scheduled pump. Undefined if none is scheduled. */
  #cancelPump: (() => void) | undefined
  #hasEnded = false
  #isWriterFull = false

  constructor(from: net.Socket, to: net.Socket, clock: ProxyClock, moved: (bytes: number) => void) {
    this.#from = from
    this.#to = to
    this.#clock = clock
    this.#moved = moved
    from.on('data', (bytes: Buffer) => {
      this.#held.push({ dueMs: this.#clock.nowMs() + (this.#fault.delayMs ?? 0), bytes })
      this.#heldBytes += bytes.length
      this.#pump()
    })
    from.on('end', () => {
      this.#hasEnded = true
      this.#pump()
    })
    to.on('drain', () => {
      this.#isWriterFull = false
      this.#pump()
    })
  }

  get isSilent(): boolean {
    return this.#fault.silent === true
  }

  set(fault: DirectionFault): void {
    this.#fault = fault
    this.#unschedule()
    this.#pump()
  }

  stop(): void {
    this.#unschedule()
    this.#held = []
    this.#heldBytes = 0
  }

  #unschedule(): void {
    this.#cancelPump?.()
    this.#cancelPump = undefined
  }

  #pump(): void {
    // On a throttled link, the current slice has already sent its share.
    if (this.#cancelPump !== undefined && this.#fault.bytesPerSecond !== undefined) return
    this.#unschedule()
    if (this.isSilent) {
      this.#from.pause()
      return
    }
    this.#write(this.#clock.nowMs())
    if (this.#heldBytes > heldBytesMax || this.#isWriterFull) this.#from.pause()
    else this.#from.resume()
    if (this.#held.length === 0 && this.#hasEnded && !this.#to.writableEnded) this.#to.end()
  }

  #write(nowMs: number): void {
    const { bytesPerSecond } = this.#fault
    const share = bytesPerSecond === undefined ? Infinity : (bytesPerSecond * sliceMs) / 1000
    let left = Math.max(1, share)
    for (;;) {
      const first = this.#held[0]
      if (first === undefined || this.#isWriterFull || left < 1) break
      const waitMs = first.dueMs - nowMs
      if (waitMs > 0) {
        this.#pumpIn(waitMs)
        return
      }
      const part = first.bytes.subarray(0, Math.min(first.bytes.length, left))
      if (part.length === first.bytes.length) this.#held.shift()
      else this.#held[0] = { dueMs: first.dueMs, bytes: first.bytes.subarray(part.length) }
      left -= part.length
      this.#heldBytes -= part.length
      this.#moved(part.length)
      this.#isWriterFull = !this.#to.write(part)
    }
    if (left < share) this.#pumpIn(sliceMs)
  }

  #pumpIn(ms: number): void {
    this.#cancelPump = this.#clock.after(ms, () => {
      this.#cancelPump = undefined
      this.#pump()
    })
  }
}
