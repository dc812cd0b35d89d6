/** Where a local port listens, and what the program is told of it. Reading these loads no server. */
import { randomBytes } from 'node:crypto'
import path from 'node:path'
import { isLoopback, parseAddress, type HostPort } from '../base/address.js'
import { badInput } from '../base/failures.js'

/** The system would cut a longer path, and bind another one. */
const socketBytesMax = 103

export type ServeAddress = HostPort | { readonly path: string }

/** `name` is the option or field, and `folder` is where a relative path begins. Throws INPUT_INVALID. */
export function parseServeAddress(name: string, text: string, folder: string): ServeAddress {
  if (/^unix:./.test(text)) {
    const socket = path.resolve(folder, text.replace(/^unix:(\/\/(?=\/))?/, ''))
    if (Buffer.byteLength(socket) <= socketBytesMax) return { path: socket }
    throw badInput(
      `${socket} has more than ${socketBytesMax} bytes.`,
      `Give ${name} a shorter path.`,
    )
  }
  const address = parseAddress(text)
  if (address !== null && isLoopback(address.host)) return address
  throw badInput(
    `${name} takes a loopback address or a socket, because it serves secrets without TLS.`,
    'Write it like 127.0.0.1:7600, or unix:/run/shop/values.sock.',
  )
}

export function urlOf(address: ServeAddress): string {
  if ('path' in address) return `unix://${address.path}`
  const { host, port } = address
  return `http://${host.includes(':') ? `[${host}]` : host}:${port}`
}

export const newToken = (): string => randomBytes(32).toString('hex')

export function variablesOfPort(url: string, token: string): Readonly<Record<string, string>> {
  return {
    COUNTERSIGN_SERVE_URL: url,
    COUNTERSIGN_SERVE_TOKEN: token,
    // No provider knows sockets. They also differ in how they unescape the space after "Bearer".
    ...(url.startsWith('http:') && { OFREP_ENDPOINT: url, OFREP_HEADERS: `X-API-Key=${token}` }),
  }
}
