import { createHash } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { CountersignError } from '../../../base/errors.js'
import { pageOnly } from '../http/index.js'

/** Matches fonts and script chunks, whose names contain a hash of their content. */
const isNamedByContent = /-([A-Z0-9]{8}|[a-f0-9]{8})\.(js|woff2)$/
const forever = 'private, max-age=31536000, immutable'
/** `q=0` refuses an encoding. */
const acceptsGzip = /\bgzip\b(?!\s*;\s*q=0(?:\.0*)?\s*(?:,|$))/

/** The files share one route, because a route for each would slow down the start of a node. */
export function addPageRoutes(server: FastifyInstance): void {
  const folder = folderOfPage()
  const names = readdirSync(folder).filter((name) => name !== 'index.html')
  const senders = new Map(names.map((name) => [name, senderOf(folder, name)]))
  const options = { config: pageOnly }
  // Receipts and the manual link to `/verify`.
  for (const route of ['/', '/verify']) server.get(route, options, senderOf(folder, 'index.html'))
  server.get<{ Params: { name: string } }>('/page/:name', options, (request, reply) => {
    const send = senders.get(request.params.name)
    if (send === undefined) reply.callNotFound()
    return send?.(request, reply)
  })
}

const typeOf: Readonly<Record<string, string>> = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
  '.woff2': 'font/woff2',
  '.map': 'application/json; charset=utf-8',
}

/** Files are read at startup, except a development build's large source maps. */
function senderOf(folder: string, name: string) {
  const read = (): Buffer => readFileSync(path.join(folder, name))
  const kept = name.endsWith('.map') ? undefined : read()
  const contentType = typeOf[path.extname(name)] ?? 'application/octet-stream'
  const headers = isNamedByContent.test(name) ? { 'cache-control': forever } : {}
  const isCode = /\.(js|css)$/.test(name)
  let packed: Promise<Buffer> | undefined
  let etag: string | undefined
  return async (request: FastifyRequest, reply: FastifyReply): Promise<Buffer> => {
    const content = kept ?? read()
    void reply.type(contentType).headers({ ...headers, vary: 'accept-encoding' })
    if (isCode && !isNamedByContent.test(name)) {
      // The browser asks each time, because an upgrade changes these files under the same name.
      etag ??= `W/"${createHash('sha256').update(content).digest('base64url')}"`
      void reply.headers({ etag, 'cache-control': 'private, no-cache' })
      if (request.headers['if-none-match'] === etag) return reply.code(304).send()
    }
    if (!isCode || !acceptsGzip.test(String(request.headers['accept-encoding']))) return content
    // Each file is compressed once, at its first request and outside the event loop.
    packed ??= promisify(gzip)(content)
    void reply.header('content-encoding', 'gzip')
    return packed
  }
}

/** Tries the relative paths from dist/src/, from a bundled test, and from the sources, which also use the page in dist/. */
function folderOfPage(): string {
  const found = ['../../../web/', '../../../dist/src/web/', '../../../../dist/src/web/']
    .map((place) => fileURLToPath(new URL(place, import.meta.url)))
    .find((place) => existsSync(path.join(place, 'main.js')))
  if (found !== undefined) return found
  throw new CountersignError('INTERNAL', 'This build has no page. Run `npm run build`.')
}
