/** `npm run bench`: measures what measures.ts lists, all in one run, and prints one table. */
import { agentTimes } from '../agent/report.js'
import { progress, type BenchFlags } from '../command-line.js'
import { cores, median } from '../cost.js'
import { costsOfHistory } from '../curve/history.js'
import { compareWithPeers } from '../peer/compare.js'
import { figureKinds, type FigureKind } from '../peer/figures.js'
import { meanCommandBytes } from '../peer/payload.js'
import { installedVersion, peerNames, type PeerName } from '../peer/peers.js'
import { measureChanges } from './changes.js'
import { toRows, tableOf, type MeasureName, type Measured, type Measurements } from './measures.js'
import { measureReaderCost } from './readers.js'
import { measureTerminal } from './terminal.js'
import { measureVaultAgent } from './vault-agent.js'

const full = {
  approvals: 20,
  restarts: 3,
  changes: 400,
  idleSeconds: 30,
  failovers: 7,
  peerFailovers: 5,
  agentRounds: 7,
  watched: 100,
  scale: 0.5,
  pointSecondsMax: 3,
  entries: 20_000,
  fillSecondsMax: 240,
  restSeconds: 150,
  history: 50_000,
}
const quick: typeof full = {
  approvals: 6,
  restarts: 1,
  changes: 100,
  idleSeconds: 5,
  failovers: 3,
  peerFailovers: 1,
  agentRounds: 3,
  watched: 20,
  scale: 0.1,
  pointSecondsMax: 2,
  entries: 5000,
  fillSecondsMax: 60,
  restSeconds: 60,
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
  const versions = { etcd: installedVersion('etcd'), vault: installedVersion('vault') }
  const { etcd, vault } = versions
  const installed = peerNames.filter((name) => versions[name] !== null)
  const failures: string[] = []
  let begun = 0
  const part = async <Figures>(
    name: string,
    measure: () => Promise<Figures>,
  ): Promise<Partial<Figures>> => {
    begun += 1
    progress(`part ${begun} of ${vault === null ? 6 : 7}: ${name}`)
    return measure().catch((thrown: unknown) => {
      failures.push(`${name}: ${thrown instanceof Error ? thrown.message : String(thrown)}`)
      return {}
    })
  }
  const terminal = await part('command line', () => measureTerminal(sizes))
  const units = await part('start and memory of readers', measureReaderCost)
  const vaultAgent =
    vault === null ? {} : await part("Vault's agent", () => measureVaultAgent(sizes.agentRounds))
  const own = await part('changes', () => measureChanges(sizes, installed))
  const readers = await part('verified watch and agent', () =>
    measureReaders(sizes, etcd !== null, units),
  )
  const compared = await part('load', () =>
    measureBesidePeers(sizes, installed, { ...terminal, ...own }, failures),
  )
  const history = await part('history', () => measureHistory(longLog))
  progress('')

  const rows = toRows(
    { ...units, ...terminal, ...own, ...readers, ...compared, ...history },
    vaultAgent,
  )
  if (flags.json === true) {
    console.log(JSON.stringify({ cores, node: process.version, etcd, vault, rows, failures }))
  } else {
    const others = installed.map((name) => `, ${name} ${versions[name]}`).join('')
    const lines = [
      `${cores} cores, Node ${process.version}${others}; three nodes; medians\n`,
      ...tableOf(rows),
      '',
      ...(process.env['NODE_EXTRA_CA_CERTS'] ? [slowBareNode] : []),
      ...(etcd === null ? ['For the ratios, install etcd-server and etcd-client.'] : []),
      ...(vault === null ? ['To compare with Vault too, put `vault` on the PATH.'] : []),
      ...failures.map((failure) => `Failed: ${failure}`),
    ]
    console.log(lines.join('\n'))
  }
  return failures.length === 0 ? 0 : 1
}

async function measureReaders(
  sizes: typeof full,
  withEtcd: boolean,
  { execRestart }: Measurements,
): Promise<Measurements> {
  const { watch, agent, etcdctl } = await agentTimes(sizes.watched, withEtcd)
  return {
    verifiedWatch: { value: median(watch), beside: median(etcdctl) },
    execRestart: { value: execRestart?.value ?? Number.NaN, beside: median(etcdctl) },
    agent: { value: median(agent), beside: median(etcdctl) },
  }
}

/**
 * `own` holds the figures measured through the command line and the client library. The peers' are put beside them.
 */
async function measureBesidePeers(
  sizes: typeof full,
  peers: readonly PeerName[],
  own: Measurements,
  failures: string[],
): Promise<Measurements> {
  const comparison = await compareWithPeers({
    ...sizes,
    peers,
    progress,
    rounds: 1,
    failovers: sizes.peerFailovers,
    commandBytes: meanCommandBytes(),
  })
  failures.push(...comparison.failures)
  const of = ({ name }: FigureKind): Measured => {
    const figure = comparison.figures.find((each) => each.name === name)
    return {
      value: figure?.countersign[0] ?? Number.NaN,
      beside: figure?.etcd[0],
      vault: figure?.vault[0],
    }
  }
  const ownBeside = (name: MeasureName, kind: FigureKind): Measured => ({
    ...of(kind),
    value: own[name]?.value ?? Number.NaN,
  })
  return {
    up: ownBeside('up', figureKinds.restartAll),
    change: ownBeside('change', figureKinds.writeLatency(1)),
    changes: ownBeside('changes', figureKinds.writes(64)),
    command: of(figureKinds.writeLatency(1)),
    commands: of(figureKinds.writes(64)),
    commandCpu: of(figureKinds.writeCpu),
    reads16: of(figureKinds.reads(16)),
    reads64: of(figureKinds.reads(64)),
    reads256: of(figureKinds.reads(256)),
    singleReads16: of(figureKinds.singleReads(16)),
    singleReads64: of(figureKinds.singleReads(64)),
    singleReads256: of(figureKinds.singleReads(256)),
    restartFollower: of(figureKinds.restartFollower),
    restartAll: of(figureKinds.restartAll),
    memory: of(figureKinds.memory),
    anonymousMemory: of(figureKinds.anonymousMemory),
    restingMemory: of(figureKinds.restingMemory),
    killed: ownBeside('killed', figureKinds.failover('killed')),
    frozen: ownBeside('frozen', figureKinds.failover('frozen')),
  }
}

async function measureHistory(entries: number): Promise<Measurements> {
  const short = await costsOfHistory(shortLog)
  const long = await costsOfHistory(entries)
  return {
    commandOfHistory: { value: long.commandCpuMs, beside: short.commandCpuMs, entries },
    restartOfHistory: { value: long.restartMs, beside: short.restartMs, entries },
    catchUpOfHistory: { value: long.catchUpMs, beside: short.catchUpMs, entries },
    memoryOfHistory: { value: long.memoryMiB, beside: short.memoryMiB, entries },
  }
}
