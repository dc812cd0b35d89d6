/** Gets a page of metrics, within limits of size and time. It follows no redirect. */
import type { IncomingMessage } from 'node:http'
import { probeAgent } from '../../client/replica/index.js'
import { pageBytesMax, scrapeMsMax } from './limits.js'

/** Returns undefined unless the answer is a whole page that may be one. */
export async function fetchPage(url: URL): Promise<string | undefined> {
  const { get } = await (url.protocol === 'https:' ? import('node:https') : import('node:http'))
  const options = {
    // A new connection may reach another worker, which shows whether they all count together.
    agent: false,
    signal: AbortSignal.timeout(scrapeMsMax),
    // As for the health check: the program is asked by an address that its certificate rarely names.
    rejectUnauthorized: false,
    headers: { accept: 'text/plain;version=0.0.4,*/*;q=0.1', 'user-agent': probeAgent },
  }
  return new Promise<IncomingMessage>((resolve, reject) => {
    // A scrape must not keep the process from ending.
    get(url, options, resolve)
      .on('socket', (socket) => socket.unref())
      .on('error', reject)
  })
    .then((response) => textOf(response).finally(() => response.destroy()))
    .catch(() => undefined)
}

async function textOf(response: IncomingMessage): Promise<string | undefined> {
  if (response.statusCode !== 200) return undefined
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of response as AsyncIterable<Buffer>) {
    // Many programs answer any path with their front page. The type says little, because some metrics come as HTML.
    if (bytes === 0 && !/^\s*[#a-z]/.test(chunk.toString('latin1', 0, 64))) return undefined
    bytes += chunk.length
    if (bytes > pageBytesMax) return undefined
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}
