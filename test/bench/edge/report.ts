/**
 * `npm run bench -- --edge`: runs one edge with a large configuration and many readers. It measures the time to fill
 * and to restart the edge, how soon each reader has a change, and the cost of a reader.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { startServer, type ServerProcess } from '../../../cluster/testing/harness/server-process.js'
import type { EdgeStatus } from '../../../src/daemons/edge/index.js'
import { startBenchCluster, type BenchCluster } from '../bench-cluster.js'
import { progress } from '../command-line.js'
import { cores, cpuSeconds, percentile, residentMiB } from '../cost.js'
import { diskMiB } from '../disk-use.js'
import { ReaderPool, nowMs } from './reader-pool.js'
import { changeWriter } from './writer.js'

const full = { paths: 100_000, readers: 10_000, changes: 200 }
const quick = { paths: 10_000, readers: 1_000, changes: 20 }
/** The most operations that one change may have. */
const pathsOfChange = 256

const readersProgram = fileURLToPath(new URL('readers-process.js', import.meta.url))

type Edge = ServerProcess & { readonly url: string }

/** Resolves to the exit status: 2 for a usage error, else 0. */
export async function runEdge(flags: {
  readonly quick?: boolean
  readonly json?: boolean
  readonly entries?: string
}): Promise<number> {
  const usual = flags.quick === true ? quick : full
  const size = { ...usual, paths: Number(flags.entries ?? usual.paths) }
  if (!Number.isSafeInteger(size.paths) || size.paths < 0) {
    console.error('Usage: npm run bench -- --edge [--entries N] [--quick] [--json]')
    return 2
  }
  const cluster = await startBenchCluster()
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-edge-'))
  try {
    const figures = await measure(cluster, folder, size)
    progress('')
    if (flags.json === true) console.log(JSON.stringify({ cores, ...size, ...figures }))
    else print(size, figures)
    return 0
  } finally {
    await cluster.remove()
    await rm(folder, { recursive: true, force: true })
  }
}

type Figures = Awaited<ReturnType<typeof measure>>

async function measure(
  cluster: BenchCluster,
  folder: string,
  { paths, readers, changes }: typeof full,
) {
  const client = cluster.connect()
  const write = await changeWriter(cluster, client)
  for (let written = 0; written < paths; written += pathsOfChange) {
    progress(`${written} of ${paths} paths`)
    await write(Math.min(pathsOfChange, paths - written))
  }
  progress('an edge is filled')
  const directory = path.dirname(path.dirname(path.dirname(cluster.running.nodes[0]?.config ?? '')))
  const start = (): Promise<Edge> =>
    startServer(['edge', '--dir', directory, '--data', folder, '--http', '127.0.0.1:0'])
  const filling = await timed(async () => {
    const edge = await start()
    await until(edge, (status) => status.ready && status.paths > paths)
    return edge
  })
  const diskOfAll = await diskMiB(folder)
  await filling.value.kill('SIGTERM')
  const starting = await timed(start)
  const edge = starting.value
  await until(edge, ({ above }) => above.following !== null)

  const memoryBefore = residentMiB(edge.pid)
  progress(`${readers} readers`)
  const { hostname, port } = new URL(edge.url)
  const pool = await ReaderPool.open(readersProgram, [
    hostname,
    port,
    '/config/prod/bench/',
    String(readers),
  ])
  const times: Record<'first' | 'p99' | 'last', number[]> = { first: [], p99: [], last: [] }
  const cpuBefore = cpuSeconds(edge.pid)
  for (let done = 0; done < changes; done += 1) {
    progress(`${done} of ${changes} changes`)
    const received = pool.received()
    await write(1)
    const committed = nowMs()
    const at = await received
    for (const [name, found] of Object.entries(times)) {
      found.push(at[name as keyof typeof times] - committed)
    }
  }
  const cpu = cpuSeconds(edge.pid) - cpuBefore
  const memoryAfter = residentMiB(edge.pid)
  await pool.close()
  await edge.kill('SIGTERM')
  client.close()
  return {
    fillMs: filling.ms,
    startMs: starting.ms,
    diskMiB: diskOfAll,
    memoryMiB: memoryBefore,
    cpuUsEach: (cpu * 1e6) / changes / readers,
    kiBOfReader: ((memoryAfter - memoryBefore) * 1024) / readers,
    firstMs: spread(times.first),
    p99Ms: spread(times.p99),
    lastMs: spread(times.last),
  }
}

async function until(edge: Edge, holds: (status: EdgeStatus) => boolean): Promise<void> {
  for (;;) {
    const answer = await fetch(`${edge.url}/status`)
    if (holds((await answer.json()) as EdgeStatus)) return
    await delay(20)
  }
}

async function timed<T>(
  work: () => Promise<T>,
): Promise<{ readonly value: T; readonly ms: number }> {
  const begin = performance.now()
  const value = await work()
  return { value, ms: performance.now() - begin }
}

interface Spread {
  readonly p50: number
  readonly p99: number
}

function spread(values: readonly number[]): Spread {
  const sorted = values.toSorted((a, b) => a - b)
  return { p50: percentile(sorted, 0.5), p99: percentile(sorted, 0.99) }
}

function print({ paths, readers, changes }: typeof full, figures: Figures): void {
  const { fillMs, startMs } = figures
  const times = ({ p50, p99 }: Spread): string =>
    `p50 ${p50.toFixed(0).padStart(5)} ms   p99 ${p99.toFixed(0).padStart(5)} ms`
  console.log(`${cores} cores, Node ${process.version}; an edge of three nodes with ${paths} paths, \
${readers} readers, ${changes} changes

filled from the nodes, every signature checked   ${(fillMs / 1000).toFixed(1)} s, ${figures.diskMiB.toFixed(0)} MiB on the disk
started again, until it serves                   ${(startMs / 1000).toFixed(1)} s, ${figures.memoryMiB.toFixed(0)} MiB of memory

from the commit of a change
  to the first reader        ${times(figures.firstMs)}
  to 99 of 100               ${times(figures.p99Ms)}
  to the last                ${times(figures.lastMs)}
processor time of the edge for each of them   ${figures.cpuUsEach.toFixed(0)} us
memory of a reader           ${figures.kiBOfReader.toFixed(1)} KiB`)
}
