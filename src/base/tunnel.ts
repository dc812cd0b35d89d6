/**
 * Reaches a node through the client port of another, with HTTP CONNECT (docs/reference/protocol.md#tunnels). TLS starts inside the
 * tunnel, so the node in between can neither read the connection nor answer in the other's name.
 */
import net from 'node:net'
import { splitAddress } from './address.js'

export interface TunnelRequest {
  /** The client address that the wanted node advertises. */
  readonly address: string
  /** True for the audit log over HTTPS, in place of gRPC. */
  readonly isForLog?: boolean
  /** True if a node asks. Such a request is never passed on again. */
  readonly isRelayed?: boolean
}

/** Only a node answers with this line, so a member that advertises some other server opens no way to it. */
export const tunnelOpened = 'HTTP/1.1 200 Countersign'
export const tunnelRefused = 'HTTP/1.1 502 No such node answers'

const logHeader = 'countersign-tunnel: tlog'
const relayedHeader = 'via: 1.1 countersign'
const headEnd = '\r\n\r\n'
const headBytesMax = 2048
const headMs = 5000

export function headOf(first: string, headers: readonly string[] = []): string {
  return [first, ...headers].join('\r\n') + headEnd
}

export function parseTunnelRequest(head: readonly string[]): TunnelRequest | null {
  const [, address] = /^CONNECT (\S+) HTTP\/1\.[01]$/.exec(head[0] ?? '') ?? []
  if (address === undefined) return null
  const has = (header: string): boolean => head.some((line) => line.toLowerCase() === header)
  return { address, isForLog: has(logHeader), isRelayed: has(relayedHeader) }
}

/** Resolves to a socket on which TLS can start. The message of a failure is for users. */
export async function openTunnel(via: string, request: TunnelRequest): Promise<net.Socket> {
  const socket = net.connect({ ...splitAddress(via), noDelay: true })
  await askForTunnel(socket, via, request)
  return socket
}

/** Like `openTunnel`, on a connection to `via` that exists already. It closes the socket after a failure. */
export async function askForTunnel(
  socket: net.Socket,
  via: string,
  { address, isForLog = false, isRelayed = false }: TunnelRequest,
): Promise<void> {
  let isReached = !socket.connecting
  socket.once('connect', () => (isReached = true)).on('error', () => socket.destroy())
  const headers = [...(isForLog ? [logHeader] : []), ...(isRelayed ? [relayedHeader] : [])]
  // An address may come from a leader hint, and must not add lines.
  const target = address.replace(/\s/g, '?')
  socket.write(headOf(`CONNECT ${target} HTTP/1.1`, [`host: ${target}`, ...headers]))
  const [status] = await readHead(socket)
  if (status === tunnelOpened) return
  socket.destroy()
  if (!isReached) throw new Error(`nothing answers at ${via}`)
  throw new Error(
    status === tunnelRefused
      ? `the node at ${via} reaches no member at ${address}`
      : `${via} opens no tunnel: it must lead to the client port of a running node that has \`tunnel\` set`,
  )
}

/** Returns the lines of an HTTP head, and leaves what follows unread. A head that is late, long or cut off has no lines. */
export function readHead(socket: net.Socket): Promise<readonly string[]> {
  return new Promise((resolve) => {
    let bytes = Buffer.alloc(0)
    const end = (lines: readonly string[]): void => {
      clearTimeout(timer)
      socket.off('readable', read).off('close', fail)
      resolve(lines)
    }
    const fail = (): void => {
      end([])
    }
    const read = (): void => {
      for (let more: unknown = socket.read(); Buffer.isBuffer(more); more = socket.read()) {
        bytes = Buffer.concat([bytes, more])
      }
      const at = bytes.subarray(0, headBytesMax).indexOf(headEnd)
      if (at >= 0) {
        end(bytes.toString('latin1', 0, at).split('\r\n'))
        socket.unshift(bytes.subarray(at + headEnd.length))
      } else if (bytes.length >= headBytesMax) fail()
    }
    const timer = setTimeout(fail, headMs).unref()
    socket.on('readable', read).once('close', fail)
    read()
  })
}
