/**
 * `npm run bench -- --stalls`: measures the longest event loop iteration that each request and job causes in a large
 * cluster, and the time of the page's overview.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { governance, watchedPrefix } from './change-rows.js'
import { progress, type BenchFlags } from '../command-line.js'
import { cores } from '../cost.js'
import { startLargeCluster } from './large-cluster.js'
import { sizes, type Size } from './large-state.js'
import { measureOverview, overviewLines } from './overview.js'
import { readPeople } from '../people.js'
import { notMeasured, rows } from './rows.js'
import { ClusterDriver, type Row } from './cluster-driver.js'
import type { Longest } from '../../../cluster/testing/harness/turn-file.js'

const watchersOfClient = 100

interface Figures extends Longest {
  readonly name: string
  /** The number of unexpected elections. */
  readonly elections: number
  readonly failure?: string
}

/** Resolves to the exit status: 1 if a row failed, 2 for a usage error, else 0. */
export async function runStalls(flags: BenchFlags): Promise<number> {
  const words = (flags.only ?? '').toLowerCase().split(',')
  const chosen = rows.filter(({ name }) => words.some((word) => name.toLowerCase().includes(word)))
  const hasOverview = words.some((word) => 'overview'.includes(word))
  if (chosen.length === 0 && !hasOverview) {
    console.error(
      'Usage: npm run bench -- --stalls [--quick] [--only WORD,...] [--dir DIR] [--json]',
    )
    return 2
  }
  const size = flags.quick === true ? sizes.quick : sizes.full
  const print = flags.json === true ? () => undefined : console.log
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-stalls-'))
  try {
    const directory = path.resolve(flags.dir ?? path.join(folder, 'cluster'))
    const figures = chosen.length > 0 ? await measureRows(chosen, { directory, size }, print) : []
    if (figures.length > 0) print(summaryOf(figures))
    const overview = hasOverview ? await measureOverview(directory, size.values) : undefined
    if (overview !== undefined) print(overviewLines(overview))
    if (flags.json === true) console.log(JSON.stringify({ cores, size, figures, overview }))
    return figures.some(({ failure }) => failure !== undefined) ? 1 : 0
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

async function measureRows(
  chosen: readonly Row[],
  { directory, size }: { readonly directory: string; readonly size: Size },
  print: (text: string) => void,
): Promise<readonly Figures[]> {
  const cluster = await startLargeCluster(directory, size)
  const people = await readPeople(directory, cluster.running.file.clusterId)
  const driver = new ClusterDriver(cluster, people)
  const figures: Figures[] = []
  try {
    print(`${cores} cores, Node ${process.version}; ${JSON.stringify(size)}\n`)
    print(line('longest turn of any node, ms', 'processor', 'wall', 'elections'))
    for (const row of [firstStart, watchers, ...chosen]) {
      progress(row.name)
      const measured = await measure(driver, row)
      figures.push(measured)
      progress('')
      print(lineOf(measured))
    }
    return figures
  } finally {
    driver.close()
    await cluster.stop()
  }
}

const firstStart: Row = {
  name: 'first changes after a start: a policy and two signals',
  covers: [],
  run: async (driver) => {
    const { value: metrics } = await driver.client.list('/sys/signals/')
    if (metrics.length === 0) await driver.carry(governance)
  },
}

/** The watchers stay connected until their clients are closed. */
const watchers: Row = {
  name: 'all watchers connect',
  covers: [],
  run: async (driver) => {
    for (let first = 0; first < driver.cluster.size.watchers; first += watchersOfClient) {
      const client = driver.connect()
      const started = Array.from({ length: watchersOfClient }, async (_, n) => {
        const reader = { unit: `unit-${first + n}`, labels: [] }
        const events = client.watch({ prefix: watchedPrefix, reader })
        await events.next()
        void drain(events)
      })
      await Promise.all(started)
    }
  },
}

async function drain(events: AsyncIterable<unknown>): Promise<void> {
  try {
    for await (const _event of events) continue
  } catch {
    // The client was closed.
  }
}

async function measure(driver: ClusterDriver, row: Row): Promise<Figures> {
  const { turns, running } = driver.cluster
  const termNow = async (): Promise<number> =>
    running.nodes.filter(({ isRunning }) => isRunning).length > 1 ? driver.findLeader() : 0
  let term = await termNow()
  let failure: string | undefined
  try {
    if (row.before !== undefined) {
      await row.before(driver)
      await turns.takeWhenQuiet()
      term = await termNow()
    }
    turns.take()
    await row.run(driver)
  } catch (thrown) {
    failure = thrown instanceof Error ? thrown.message : String(thrown)
  }
  const longest = await turns.takeWhenQuiet()
  const elections = Math.max(0, (await termNow()) - term - (row.elections ?? 0))
  return { name: row.name, ...longest, elections, ...(failure !== undefined && { failure }) }
}

const line = (name: string, ...cells: readonly string[]): string =>
  name.padEnd(66) + cells.map((cell) => cell.padStart(10)).join('')

function lineOf({ name, processorMs, wallMs, elections, failure }: Figures): string {
  const cells = line(name, processorMs.toFixed(0), wallMs.toFixed(0), String(elections))
  return cells + (failure === undefined ? '' : `\n  failed: ${failure}`)
}

function summaryOf(figures: readonly Figures[]): string {
  const longestMs = Math.max(...figures.map(({ processorMs }) => processorMs))
  const elections = figures.reduce((sum, row) => sum + row.elections, 0)
  return [
    `\nLongest turn: ${longestMs.toFixed(0)} ms of processor time. Elections: ${elections}.`,
    'Wall time also counts the time in which the machine ran something else. 0: under 2 ms.',
    ...Object.entries(notMeasured).map(([name, why]) => `Not measured: ${name} ${why}.`),
  ].join('\n')
}
