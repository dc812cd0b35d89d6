/** Answers CONNECT on the client port, so that a caller who reaches one node reaches all (docs/reference/protocol.md#tunnels). */
import type net from 'node:net'
import {
  headOf,
  openTunnel,
  parseTunnelRequest,
  readHead,
  tunnelOpened,
  tunnelRefused,
} from '../../../base/tunnel.js'

export interface TunnelEnds {
  /** The client address that this node advertises. */
  readonly own: string
  /** The client addresses of the current members. No tunnel leads anywhere else. */
  readonly members: () => readonly string[]
  /** Takes over a connection on which TLS is about to start. */
  readonly serveLog: (socket: net.Socket) => void
}

/** The other side has this long to read the rest, once one side of a tunnel has closed. */
const lingerMs = 5000

/** Looks at the first byte, which must have arrived. TLS never begins with the C of CONNECT. */
export function asksForTunnel(socket: net.Socket): boolean {
  const bytes = socket.read() as Buffer
  socket.unshift(bytes)
  return bytes.toString('latin1', 0, 1) === 'C'
}

/** Returns what the connection is from now on. The caller serves `grpc` and `log`, which end at this node. */
export async function answerTunnel(
  socket: net.Socket,
  { own, members }: TunnelEnds,
): Promise<'grpc' | 'log' | 'relayed' | 'refused'> {
  const request = parseTunnelRequest(await readHead(socket))
  if (request?.address === own) {
    socket.write(headOf(tunnelOpened))
    return request.isForLog === true ? 'log' : 'grpc'
  }
  const other =
    request?.isRelayed === false && members().includes(request.address)
      ? await openTunnel(request.address, { ...request, isRelayed: true }).catch(() => null)
      : null
  if (other === null || !socket.writable) {
    other?.destroy()
    refuseTunnel(socket)
    return 'refused'
  }
  socket.write(headOf(tunnelOpened))
  relay(socket, other)
  relay(other, socket)
  return 'relayed'
}

export function refuseTunnel(socket: net.Socket): void {
  socket.write(headOf(tunnelRefused))
  closeGently(socket)
}

function relay(from: net.Socket, to: net.Socket): void {
  // The two ends ping each other, but both may be gone.
  from.setKeepAlive(true, 60_000).pipe(to)
  from.once('close', () => {
    to.unpipe(from)
    closeGently(to)
  })
}

/** Unread bytes would turn the close into a reset, which can end a `kubectl port-forward` with all its connections. */
function closeGently(socket: net.Socket): void {
  socket.resume().end()
  setTimeout(() => socket.destroy(), lingerMs).unref()
}
