/**
 * Guards the peer port, in front of TLS. A connection that is not admitted in time (TLS done, Hello checked) is closed,
 * and the number of pending connections is limited. So a client that sends garbage, never finishes TLS or never sends a
 * Hello costs one socket for a few seconds.
 */
import net from 'node:net'
import { CountersignError } from '../../../base/errors.js'
import { parseAddress } from '../../../base/address.js'

/** Connections without a valid Hello yet. Exceeded: the oldest is closed. See docs/reference/limits.md#peer-port. Unlisted. */
const strangersMax = 64
/** The time for a refusal to reach the peer before its socket is destroyed. It must outlast a stall of either side. */
const dismissAfterMs = 1000

interface Connection {
  readonly socket: net.Socket
  timer: NodeJS.Timeout | null
}

interface ConnectionGuardOptions {
  readonly listen: string
  readonly admitWithinMs: number
  readonly opened: (socket: net.Socket) => void
}

export class ConnectionGuard {
  readonly #options: ConnectionGuardOptions
  readonly #server: net.Server
  /** Keyed by `remoteAddress:remotePort`, which is how grpc-js names the peer of a call. */
  readonly #connections = new Map<string, Connection>()
  #cut = 0

  constructor(options: ConnectionGuardOptions) {
    this.#options = options
    this.#server = net.createServer({ noDelay: true }, (socket) => {
      this.#opened(socket)
    })
  }

  async listen(): Promise<void> {
    const address = parseAddress(this.#options.listen)
    if (address === null) {
      const message = `The peer listen address "${this.#options.listen}" is not host:port.`
      throw new CountersignError('CONFIG_INVALID', message)
    }
    await new Promise<void>((resolve, reject) => {
      this.#server.once('error', (error: NodeJS.ErrnoException) => {
        const message = `Cannot listen on ${this.#options.listen} for peers: ${String(error.code)}.`
        reject(new CountersignError('CONFIG_INVALID', message, { cause: error }))
      })
      this.#server.listen(address.port, address.host, () => {
        this.#server.removeAllListeners('error')
        // A later error concerns a single accept (no file descriptors, for example), so keep listening.
        this.#server.on('error', () => {
          this.#cut += 1
        })
        resolve()
      })
    })
  }

  get port(): number {
    const address = this.#server.address()
    return address === null || typeof address === 'string' ? 0 : address.port
  }

  /** Connections dropped before admission: too slow, too many pending at once, or the accept failed. */
  get cut(): number {
    return this.#cut
  }

  admit(remote: string): void {
    const connection = this.#connections.get(remote)
    if (connection === undefined || connection.timer === null) return
    clearTimeout(connection.timer)
    connection.timer = null
  }

  /** Closes the connection after its one stream has ended, leaving a moment for the status to reach the peer. */
  dismiss(remote: string): void {
    const connection = this.#connections.get(remote)
    if (connection === undefined) return
    if (connection.timer !== null) clearTimeout(connection.timer)
    connection.timer = setTimeout(() => connection.socket.destroy(), dismissAfterMs)
  }

  async close(): Promise<void> {
    const closed = new Promise<void>((resolve) => {
      this.#server.close(() => {
        resolve()
      })
    })
    for (const connection of this.#connections.values()) connection.socket.destroy()
    await closed
  }

  #opened(socket: net.Socket): void {
    // A peer may reset the connection before TLS has attached its listeners.
    socket.on('error', () => socket.destroy())
    const remote = `${String(socket.remoteAddress)}:${String(socket.remotePort)}`
    const connection: Connection = {
      socket,
      timer: setTimeout(() => {
        this.#cut += 1
        socket.destroy()
      }, this.#options.admitWithinMs),
    }
    this.#connections.set(remote, connection)
    socket.once('close', () => {
      if (connection.timer !== null) clearTimeout(connection.timer)
      if (this.#connections.get(remote) === connection) this.#connections.delete(remote)
    })
    this.#cutOldestStranger()
    this.#options.opened(socket)
  }

  #cutOldestStranger(): void {
    const strangers = [...this.#connections.values()].filter(
      (connection) => connection.timer !== null,
    )
    if (strangers.length <= strangersMax) return
    this.#cut += 1
    strangers[0]?.socket.destroy()
  }
}
