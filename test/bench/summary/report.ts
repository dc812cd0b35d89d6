/** `npm run bench`: measures what measures.ts lists, all in one run, and prints one table. */
import { agentTimes } from '../agent/report.js'
import { progress, type BenchFlags } from '../command-line.js'
import { cores, median } from '../cost.js'
import { costsOfHistory } from '../curve/history.js'
import { compareWithEtcd } from '../peer/compare.js'
import { etcdVersion } from '../peer/etcd-process.js'
import { figureKinds, type FigureKind } from '../peer/figures.js'
import { meanCommandBytes } from '../peer/payload.js'
import { measureChanges } from './changes.js'
import { toRows, tableOf, type MeasureName, type Measured, type Measurements } from './measures.js'
import { measureReaderCost } from './readers.js'
import { measureTerminal } from './terminal.js'

const full = {
  approvals: 20,
  restarts: 3,
  changes: 400,
  idleSeconds: 15,
  failovers: 7,
  watched: 100,
  scale: 0.5,
  pointSecondsMax: 3,
  entries: 20_000,
  fillSecondsMax: 120,
  history: 50_000,
}
const quick: typeof full = {
  approvals: 6,
  restarts: 1,
  changes: 100,
  idleSeconds: 5,
  failovers: 3,
  watched: 20,
  scale: 0.1,
  pointSecondsMax: 2,
  entries: 5000,
  fillSecondsMax: 60,
  history: 20_000,
}
/** The log length that is the reference for the cost of a longer log. */
const shortLog = 10_000
const slowBareNode = 'NODE_EXTRA_CA_CERTS is set. That slows bare Node, and flatters `approve`.'

/** Resolves to the exit status: 1 if a measurement failed, 2 for a usage error. */
export async function runSummary(flags: BenchFlags): Promise<number> {
  const sizes = flags.quick === true ? quick : full
  const longLog = Number(flags.entries ?? sizes.history)
  if (!Number.isSafeInteger(longLog) || longLog < 2 * shortLog) {
    console.error(
      `Usage: npm run bench -- [--entries N, ${2 * shortLog} or more] [--quick] [--json]`,
    )
    return 2
  }
  const etcd = installedEtcd()
  const failures: string[] = []
  const part = async (name: string, measure: () => Promise<Measurements>) => {
    progress(name)
    return measure().catch((thrown: unknown): Measurements => {
      failures.push(`${name}: ${thrown instanceof Error ? thrown.message : String(thrown)}`)
      return {}
    })
  }
  const terminal = await part('command line', () => measureTerminal(sizes))
  const units = await part('start and memory of readers', measureReaderCost)
  const own = await part('changes', () => measureChanges(sizes, etcd !== null))
  const readers = await part('verified watch and agent', () => measureReaders(sizes, etcd !== null))
  const compared = await part('load', () =>
    measureBesideEtcd(sizes, etcd !== null, { ...terminal, ...own }, failures),
  )
  const history = await part('history', () => measureHistory(longLog))
  progress('')

  const rows = toRows({ ...units, ...terminal, ...own, ...readers, ...compared, ...history })
  if (flags.json === true) {
    console.log(JSON.stringify({ cores, node: process.version, etcd, rows, failures }))
  } else {
    const lines = [
      `${cores} cores, Node ${process.version}${etcd === null ? '' : `, etcd ${etcd}`}; three nodes; medians\n`,
      ...tableOf(rows),
      '',
      ...(process.env['NODE_EXTRA_CA_CERTS'] ? [slowBareNode] : []),
      ...(etcd === null ? ['For the ratios, install etcd-server and etcd-client.'] : []),
      ...failures.map((failure) => `Failed: ${failure}`),
    ]
    console.log(lines.join('\n'))
  }
  return failures.length === 0 ? 0 : 1
}

function installedEtcd(): string | null {
  try {
    return etcdVersion()
  } catch {
    return null
  }
}

async function measureReaders(sizes: typeof full, withEtcd: boolean): Promise<Measurements> {
  const { watch, agent, etcdctl } = await agentTimes(sizes.watched, withEtcd)
  return {
    verifiedWatch: { value: median(watch), beside: median(etcdctl) },
    agent: { value: median(agent), beside: median(etcdctl) },
  }
}

/**
 * `own` holds the figures measured through the command line and the client library. They get etcd's as their reference.
 */
async function measureBesideEtcd(
  sizes: typeof full,
  withEtcd: boolean,
  own: Measurements,
  failures: string[],
): Promise<Measurements> {
  const comparison = await compareWithEtcd({
    ...sizes,
    withEtcd,
    progress,
    rounds: 1,
    failovers: 1,
    commandBytes: meanCommandBytes(),
  })
  failures.push(...comparison.failures)
  const of = ({ name }: FigureKind): Measured => {
    const figure = comparison.figures.find((each) => each.name === name)
    return { value: figure?.countersign[0] ?? Number.NaN, beside: figure?.etcd[0] }
  }
  const ownBeside = (name: MeasureName, kind: FigureKind): Measured => ({
    value: own[name]?.value ?? Number.NaN,
    beside: of(kind).beside,
  })
  return {
    up: ownBeside('up', figureKinds.restartAll),
    change: ownBeside('change', figureKinds.writeLatency(1)),
    changes: ownBeside('changes', figureKinds.writes(64)),
    command: of(figureKinds.writeLatency(1)),
    commands: of(figureKinds.writes(64)),
    reads16: of(figureKinds.reads(16)),
    reads64: of(figureKinds.reads(64)),
    reads256: of(figureKinds.reads(256)),
    singleReads16: of(figureKinds.singleReads(16)),
    singleReads64: of(figureKinds.singleReads(64)),
    singleReads256: of(figureKinds.singleReads(256)),
    restartFollower: of(figureKinds.restartFollower),
    restartAll: of(figureKinds.restartAll),
    memory: of(figureKinds.memory),
    killed: ownBeside('killed', figureKinds.failover('killed')),
    frozen: ownBeside('frozen', figureKinds.failover('frozen')),
  }
}

async function measureHistory(entries: number): Promise<Measurements> {
  const [short, long] = [await costsOfHistory(shortLog), await costsOfHistory(entries)]
  return {
    commandOfHistory: { value: long.commandCpuMs, beside: short.commandCpuMs, entries },
    restartOfHistory: { value: long.restartMs, beside: short.restartMs, entries },
    catchUpOfHistory: { value: long.catchUpMs, beside: short.catchUpMs, entries },
    memoryOfHistory: { value: long.memoryMiB, beside: short.memoryMiB, entries },
  }
}
