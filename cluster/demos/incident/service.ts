/**
 * One service of the sample application, run as a process. Its work time and its timeouts come from the cluster's
 * configuration. It prints its port, serves `/`, and counts requests and errors on `/metrics`. Its argument is a {@link
 * ServiceOptions} as JSON.
 */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { connect, type WatchEvent } from '../../../src/client/api/index.js'
import { readClusterFile } from '../../../src/tasks/provisioning/launcher/index.js'

export interface ServiceOptions {
  readonly name: string
  /** The cluster's folder. */
  readonly directory: string
  /** URLs of the services that it calls, by name. */
  readonly calls: Readonly<Record<string, string>>
}

type WrittenValue = Extract<WatchEvent, { readonly kind: 'batch' }>['written'][number]

const { name, directory, calls } = JSON.parse(process.argv[2] ?? '{}') as ServiceOptions
const prefix = `/prod/${name}/`
const settings = new Map<string, unknown>()
/** Long enough that a busy machine alone fails no request. */
const usualTimeoutMs = 30_000
const counts = { requests: 0, errors: 0 }

function take({ path, content }: Pick<WrittenValue, 'path' | 'content'>): void {
  settings.set(path, content.kind === 'value' ? content.value : undefined)
}

function milliseconds(setting: string, usual: number): number {
  const value = settings.get(prefix + setting)
  return typeof value === 'number' ? value : usual
}

async function follow(): Promise<void> {
  const file = await readClusterFile(directory)
  if (file === undefined) throw new Error(`There is no cluster in ${directory}.`)
  const client = connect({ addresses: file.nodes.map((node) => node.client), ca: file.ca })
  const { value, revision } = await client.list(prefix)
  for (const entry of value) take(entry)
  void (async () => {
    for await (const event of client.watch({ prefix, afterRevision: revision, consumer: name })) {
      if (event.kind === 'batch') for (const written of event.written) take(written)
    }
  })()
}

/** Handles one request, and returns true if all calls to other services succeeded. */
async function serve(): Promise<boolean> {
  await delay(milliseconds('work_ms', 20))
  const answers = Object.entries(calls).map(async ([callee, url]) => {
    const signal = AbortSignal.timeout(milliseconds(`${callee}_timeout_ms`, usualTimeoutMs))
    return (await fetch(url, { signal })).ok
  })
  return (await Promise.all(answers).catch(() => [false])).every((isGood) => isGood)
}

await follow()
const server = createServer((request, response) => {
  if (request.url === '/metrics') {
    response.end(
      `${name}_requests_total ${counts.requests}\n${name}_errors_total ${counts.errors}\n`,
    )
    return
  }
  void serve().then((isGood) => {
    counts.requests += 1
    if (!isGood) counts.errors += 1
    response.statusCode = isGood ? 200 : 500
    response.end()
  })
})
// Never close idle connections: a caller could be sending a request on one at that moment.
server.keepAliveTimeout = 0
server.listen(0, '127.0.0.1', () => {
  console.log((server.address() as AddressInfo).port)
})
