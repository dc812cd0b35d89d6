/** `npm run bench -- --load`: measures rates and latencies by the number of clients, and the machine's limits. */
import { startBenchCluster, type BenchCluster } from './bench-cluster.js'
import type { CountersignClient } from '../../src/client/api/index.js'
import { cores, residentMiB } from './cost.js'
import { progress, type BenchFlags } from './command-line.js'
import { durableWritesPerSecond, verificationsPerSecond } from './machine-limits.js'
import { changeLoad, commandLoad, type LoadFigures } from './load.js'

/** Resolves to the exit status. */
export async function runLoad(flags: BenchFlags): Promise<number> {
  const verifications = verificationsPerSecond()
  const writes = await durableWritesPerSecond()
  const cluster = await startBenchCluster()
  const client = cluster.connect()
  try {
    const before = memoryOf(cluster)
    const loads = await measureLoads(cluster, client, flags.quick === true ? 0.1 : 1)
    const after = memoryOf(cluster)
    progress('')
    if (flags.json === true) {
      const machineLimits = {
        ed25519VerificationsPerSecond: verifications,
        durableWritesPerSecond: writes,
      }
      const machine = { cores, node: process.version, ...machineLimits }
      console.log(JSON.stringify({ ...machine, ...loads, memory: { before, after } }))
      return 0
    }
    console.log(
      [
        `${cores} cores, Node ${process.version}; three node processes, every log write synced\n`,
        `Ed25519 verifications, one core      ${number(verifications)}/s`,
        `synced log writes, one by one        ${number(writes)}/s\n`,
        ...Object.entries(loads).map(([name, figures]) => lineOf(name, figures)),
        '',
        ...before.map(
          ({ id, residentMiB: mib }, at) =>
            `memory of ${id}: ${mib} MiB before, ${after[at]?.residentMiB ?? 0} MiB after`,
        ),
      ].join('\n'),
    )
    return 0
  } finally {
    client.close()
    await cluster.remove()
  }
}

async function measureLoads(
  cluster: BenchCluster,
  client: CountersignClient,
  scale: number,
): Promise<Readonly<Record<string, LoadFigures>>> {
  const loads: Record<string, LoadFigures> = {}
  await commandLoad(cluster, client, { clients: 16, commands: 2000 * scale, by: 'call' })
  for (const by of ['call', 'stream'] as const) {
    for (const clients of [1, 16, 64, 256]) {
      const name =
        by === 'call'
          ? `commands, ${clients} client(s)`
          : `commands, one stream, ${clients} in flight`
      progress(name)
      const commands = (clients === 1 ? 1000 : 8000) * scale
      loads[name] = await commandLoad(cluster, client, { clients, commands, by })
    }
  }
  for (const clients of [1, 32]) {
    const name = `changes to the watcher, ${clients} at once`
    progress(name)
    const changes = (clients === 1 ? 200 : 1500) * scale
    loads[name] = await changeLoad(cluster, client, { clients, changes })
  }
  return loads
}

const memoryOf = ({ running }: BenchCluster) =>
  running.nodes.map(({ id, pid }) => ({ id, residentMiB: Math.round(residentMiB(pid ?? 0)) }))

const number = (value: number, digits = 0): string =>
  value.toLocaleString('en-US', { maximumFractionDigits: digits })

function lineOf(name: string, figures: LoadFigures): string {
  return [
    name.padEnd(36),
    `${number(figures.perSecond)}/s`.padStart(9),
    `p50 ${number(figures.p50Ms, 2)} ms`.padStart(15),
    `p99 ${number(figures.p99Ms, 2)} ms`.padStart(15),
    `CPU ${number(figures.cpuMsEach, 2)} ms each`.padStart(18),
    `bound ${number(figures.boundPerSecond)}/s`.padStart(16),
  ].join('  ')
}
