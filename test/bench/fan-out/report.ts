/**
 * `npm run bench -- --fan-out`: measures how soon 10,000 watchers of one server receive a change, and what a watcher
 * costs. The same program watches first an edge, then a member of etcd.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { startBenchCluster } from '../bench-cluster.js'
import { cores, cpuSeconds, percentile, residentMiB } from '../cost.js'
import { ReaderPool, nowMs } from '../edge/reader-pool.js'
import { etcdVersion } from '../peer/etcd-process.js'
import { edgeSource, etcdSource } from './sources.js'
import type { Source } from './watch-target.js'

const full = { watchers: 10_000, changes: 30 }
const quick = { watchers: 1_000, changes: 20 }
const program = fileURLToPath(new URL('watchers-process.js', import.meta.url))

/** Resolves to the exit status. */
export async function runFanOut(flags: {
  readonly quick?: boolean
  readonly json?: boolean
}): Promise<number> {
  const size = flags.quick === true ? quick : full
  // Fails early if etcd is not installed.
  etcdVersion()
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-fan-out-'))
  const cluster = await startBenchCluster()
  const figures = []
  try {
    for (const watchers of ['replicas', 'plain watchers'] as const) {
      const own = await mkdtemp(path.join(folder, 'edge-'))
      figures.push(await measure(await edgeSource(cluster, own, watchers), size))
    }
  } finally {
    await cluster.remove()
    await rm(folder, { recursive: true, force: true })
  }
  figures.push(await measure(await etcdSource(), size))
  if (flags.json === true) console.log(JSON.stringify({ cores, ...size, figures }))
  else print(size, figures)
  return 0
}

type Figures = Awaited<ReturnType<typeof measure>>

async function measure(source: Source, { watchers, changes }: typeof full) {
  const memoryBefore = residentMiB(source.pid)
  const pool = await ReaderPool.open(program, [JSON.stringify(source.watched), String(watchers)])
  const memoryAfter = residentMiB(source.pid)
  const times: Record<'first' | 'p99' | 'last', number[]> = { first: [], p99: [], last: [] }
  const cpuBefore = cpuSeconds(source.pid)
  for (let done = 0; done < changes; done += 1) {
    const received = pool.received()
    await source.write()
    const committed = nowMs()
    const at = await received
    times.first.push(at.first - committed)
    times.p99.push(at.p99 - committed)
    times.last.push(at.last - committed)
  }
  const cpu = cpuSeconds(source.pid) - cpuBefore
  await pool.close()
  await source.stop()
  const spread = (values: readonly number[]) => {
    const sorted = values.toSorted((a, b) => a - b)
    return { p50: percentile(sorted, 0.5), p99: percentile(sorted, 0.99) }
  }
  return {
    name: source.name,
    kiBOfWatcher: ((memoryAfter - memoryBefore) * 1024) / watchers,
    cpuUsEach: (cpu * 1e6) / changes / watchers,
    firstMs: spread(times.first),
    p99Ms: spread(times.p99),
    lastMs: spread(times.last),
    /** The time from the first watcher to the last one, which is the cost of the fan-out alone. */
    handingOutMs: spread(times.last.map((last, n) => last - (times.first[n] ?? 0))),
  }
}

function print({ watchers, changes }: typeof full, figures: readonly Figures[]): void {
  console.log(`${cores} cores, Node ${process.version}; ${watchers} watchers, ${changes} changes\n`)
  const row = (name: string, of: (figures: Figures) => string): void => {
    console.log([name.padEnd(38), ...figures.map((each) => of(each).padStart(22))].join(''))
  }
  const ms = ({ p50, p99 }: { readonly p50: number; readonly p99: number }): string =>
    `${p50.toFixed(0)} / ${p99.toFixed(0)} ms`
  row('', ({ name }) => name)
  row('commit to the first watcher, p50 / p99', ({ firstMs }) => ms(firstMs))
  row('to 99 of 100', ({ p99Ms }) => ms(p99Ms))
  row('to the last', ({ lastMs }) => ms(lastMs))
  row('from the first to the last', ({ handingOutMs }) => ms(handingOutMs))
  row('memory of a watcher', ({ kiBOfWatcher }) => `${kiBOfWatcher.toFixed(1)} KiB`)
  row('processor time for each', ({ cpuUsEach }) => `${cpuUsEach.toFixed(0)} us`)
}
