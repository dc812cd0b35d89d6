/** `npm run bench`: measures what goals.ts lists, all in one run, and prints one table. */
import { agentTimes } from '../agent/report.js'
import { progress, type BenchFlags } from '../command-line.js'
import { cores, median } from '../cost.js'
import { curveByEntries } from '../curve/by-entries.js'
import { compareWithEtcd } from '../peer/compare.js'
import { etcdVersion } from '../peer/etcd-process.js'
import { figureKinds, type FigureKind } from '../peer/figures.js'
import { meanCommandBytes } from '../peer/payload.js'
import { measureChanges } from './changes.js'
import { judge, tableOf, type Measured, type Measurements } from './goals.js'
import { measureTerminal } from './terminal.js'

const full = {
  ...{ approvals: 20, restarts: 3, changes: 400, idleSeconds: 20, failovers: 7, watched: 100 },
  ...{ scale: 0.5, pointSecondsMax: 4, entries: 20_000, fillSecondsMax: 120 },
}
const quick: typeof full = {
  ...{ approvals: 6, restarts: 1, changes: 100, idleSeconds: 5, failovers: 3, watched: 20 },
  ...{ scale: 0.1, pointSecondsMax: 2, entries: 5000, fillSecondsMax: 60 },
}
const million = 1_000_000
const slowBareNode = 'NODE_EXTRA_CA_CERTS is set. That slows bare Node, and flatters `approve`.'

/** Resolves to the exit status: 1 when a measurement failed, 2 for a wrong use. A missed goal is only printed. */
export async function runGoals(flags: BenchFlags): Promise<number> {
  if (flags.entries !== undefined && Number(flags.entries) !== million) {
    console.error(`Usage: npm run bench -- [--entries ${million}] [--quick] [--json]`)
    return 2
  }
  const sizes = flags.quick === true ? quick : full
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
  const own = await part('changes', () => measureChanges(sizes))
  const readers = await part('verified watch and agent', () => measureReaders(sizes, etcd !== null))
  const compared = await part('load', () => measureBesideEtcd(sizes, etcd !== null, own, failures))
  const history = flags.entries === undefined ? {} : await part('history', measureHistory)
  progress('')

  const rows = judge({ ...terminal, ...own, ...readers, ...compared, ...history })
  if (flags.json === true) {
    console.log(JSON.stringify({ cores, node: process.version, etcd, rows, failures }))
  } else {
    const met = rows.filter(({ isMet }) => isMet === true).length
    const lines = [
      `${cores} cores, Node ${process.version}${etcd === null ? '' : `, etcd ${etcd}`}; three nodes; medians\n`,
      ...tableOf(rows),
      `\n${met} of ${rows.length} goals met.`,
      '`npm test` (goal: 3 minutes) and `.ci/run` (15) print their own times.',
      ...(flags.entries === undefined ? [`For a million entries, add --entries ${million}.`] : []),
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
    verifiedWatch: { value: median(watch) },
    agent: { value: median(agent), beside: median(etcdctl) },
  }
}

/** `own`: our failovers are those that a user of our client library sees; etcd's stand beside them. */
async function measureBesideEtcd(
  sizes: typeof full,
  withEtcd: boolean,
  own: Measurements,
  failures: string[],
): Promise<Measurements> {
  const comparison = await compareWithEtcd({
    ...{ ...sizes, withEtcd, progress },
    ...{ rounds: 1, failovers: 1, commandBytes: meanCommandBytes() },
  })
  failures.push(...comparison.failures)
  const of = ({ name }: FigureKind): Measured => {
    const figure = comparison.figures.find((each) => each.name === name)
    return { value: figure?.countersign[0] ?? Number.NaN, beside: figure?.etcd[0] }
  }
  return {
    command: of(figureKinds.writeLatency(1)),
    commands: of(figureKinds.writes(64)),
    reads16: of(figureKinds.reads(16)),
    reads64: of(figureKinds.reads(64)),
    reads256: of(figureKinds.reads(256)),
    restartFollower: of(figureKinds.restartFollower),
    restartAll: of(figureKinds.restartAll),
    memory: of(figureKinds.memory),
    killed: { ...of(figureKinds.failover('killed')), value: own.killed?.value ?? Number.NaN },
    frozen: { ...of(figureKinds.failover('frozen')), value: own.frozen?.value ?? Number.NaN },
  }
}

async function measureHistory(): Promise<Measurements> {
  const points = await curveByEntries({ entriesMax: million, window: 1000, progress })
  return { memoryOfMillion: { value: points.at(-1)?.memoryMiB ?? Number.NaN } }
}
