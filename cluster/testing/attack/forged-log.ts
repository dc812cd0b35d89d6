/** Serves a forged audit log over HTTP, in the same form as a node serves its own. */
import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import {
  decodeBundle,
  encodeBundle,
  parseCheckpoint,
  parsePath,
  pathOf,
  tileAt,
  tileWidthMax,
} from '../../../src/core/audit/index.js'
import { parseNote } from '../../../src/core/signing/index.js'

export interface ForgedLog {
  /** The base URL of `checkpoint`, `tile/` and `parts/`. */
  readonly url: string
  close(): Promise<void>
}

/**
 * Requests for detached parts are redirected to the real log at `honestUrl`. Parts cannot be forged, because the leaves
 * contain their digests.
 */
export async function serveForged(
  checkpoint: string,
  entries: readonly Uint8Array[],
  honestUrl: string,
): Promise<ForgedLog> {
  const server = createServer((request, response) => {
    const path = (request.url ?? '').slice(1)
    if (path.startsWith('parts/')) {
      response.writeHead(307, { location: `${honestUrl}/${path}` }).end()
      return
    }
    const bytes = resourceOf(path, checkpoint, entries)
    response.statusCode = bytes === null ? 404 : 200
    response.end(bytes ?? undefined)
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  return { url: `http://127.0.0.1:${port}`, close: () => closed(server) }
}

function resourceOf(
  path: string,
  checkpoint: string,
  entries: readonly Uint8Array[],
): Uint8Array | null {
  if (path === 'checkpoint') return Buffer.from(checkpoint)
  const named = parsePath(path)
  if (named?.kind !== 'entries') return null
  const from = Number(named.tile.index) * tileWidthMax
  const bundle = entries.slice(from, from + named.tile.width)
  return bundle.length === named.tile.width ? encodeBundle(bundle) : null
}

async function closed(server: Server): Promise<void> {
  server.closeAllConnections()
  server.close()
  await once(server, 'close')
}

/** Returns the path of the bundle that holds the last entry. */
export function lastBundle(entries: number): string {
  const size = BigInt(entries)
  const tile = tileAt(0, (size - 1n) / BigInt(tileWidthMax), size)
  if (tile === null) throw new Error('There is no entry.')
  return pathOf({ kind: 'entries', tile })
}

/** Downloads the latest checkpoint of a log, and all entries that it covers. */
export async function readEntries(url: string): Promise<{
  readonly checkpoint: string
  readonly entries: readonly Uint8Array[]
}> {
  const fetched = async (path: string) => {
    const answer = await fetch(`${url}/${path}`)
    if (!answer.ok) throw new Error(`${url}/${path}: ${answer.status}`)
    return new Uint8Array(await answer.arrayBuffer())
  }
  const note = await fetched('checkpoint')
  const parsed = parseNote(note)
  const checkpoint = parsed.kind === 'ok' ? parseCheckpoint(parsed.value.text) : parsed
  if (checkpoint.kind === 'refused') throw new Error(checkpoint.why)
  const { size } = checkpoint.value
  const entries: Uint8Array[] = []
  while (entries.length < Number(size)) {
    const tile = tileAt(0, BigInt(entries.length / tileWidthMax), size)
    if (tile === null) break
    const bundle = decodeBundle(await fetched(pathOf({ kind: 'entries', tile })), tile.width)
    if (bundle.kind === 'refused') throw new Error(bundle.why)
    entries.push(...bundle.value)
  }
  return { checkpoint: Buffer.from(note).toString('utf8'), entries }
}
