/** Serves a tiled log over HTTP on 127.0.0.1. It can grow, and misbehave in the ways that a monitor must tell apart. */
import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { encodeBundle, leafHash, parsePath } from '../../src/core/audit/index.js'

export type Misbehaviour = (path: string, response: ServerResponse, bytes: Buffer) => boolean

export class StaticLog {
  /** The signed note that is served. */
  checkpoint = ''
  entries: readonly Uint8Array[]
  /** The contents of commands to which leaves refer by digest. */
  readonly parts = new Map<string, Uint8Array>()
  /** The proof of a cluster's nodes. */
  nodes: Uint8Array | null = null
  /** A hook that replaces the normal answer when it returns true. */
  instead: Misbehaviour = () => false
  readonly asked: string[] = []
  readonly #server = createServer((request, response) => {
    const path = (request.url ?? '').replace(/^\/t?log\//, '')
    this.asked.push(path)
    const bytes = this.#bytesAt(path)
    if (this.instead(path, response, bytes ?? Buffer.alloc(0))) return
    response.statusCode = bytes === null ? 404 : 200
    response.end(bytes ?? 'nothing here')
  })

  constructor(entries: readonly Uint8Array[]) {
    this.entries = entries
  }

  /** Starts the server and returns the log's URL. */
  async listen(): Promise<string> {
    this.#server.listen(0, '127.0.0.1')
    await once(this.#server, 'listening')
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/log`
  }

  async close(): Promise<void> {
    this.#server.closeAllConnections()
    this.#server.close()
    await once(this.#server, 'close')
  }

  /** Returns a file of the log, or null. Partial tiles exist only at the checkpoint's size. */
  #bytesAt(path: string): Buffer | null {
    if (path === 'checkpoint') return Buffer.from(this.checkpoint)
    if (path === 'nodes') return this.nodes && Buffer.from(this.nodes)
    if (path.startsWith('parts/')) {
      const part = this.parts.get(path.slice('parts/'.length))
      return part === undefined ? null : Buffer.from(part)
    }
    const named = parsePath(path)
    if (named === null || named.tile.level > 0) return null
    const size = Number(this.checkpoint.split('\n')[1])
    const from = Number(named.tile.index) * 256
    const to = from + named.tile.width
    if (to > size || (named.tile.width < 256 && to !== size)) return null
    const entries = this.entries.slice(from, to)
    return named.kind === 'entries'
      ? Buffer.from(encodeBundle(entries))
      : Buffer.concat(entries.map(leafHash))
  }
}
