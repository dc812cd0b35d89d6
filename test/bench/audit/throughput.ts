/**
 * What the audit log costs: two clusters that differ in it alone take turns, so that whatever else the
 * machine does in the meantime falls on both.
 */
import { startBenchCluster, type BenchCluster } from '../bench-cluster.js'
import { median } from '../cost.js'
import { commandLoad, type LoadFigures } from '../load.js'

/** The highest feature level without an audit log. */
const unauditedLevel = 2

export interface AuditCost {
  readonly rounds: number
  /** Commands a second, medians of the rounds. */
  readonly audited: number
  readonly unaudited: number
  /** Of each round: rate with the audit log by rate without it. */
  readonly rateRatios: readonly number[]
  /** Of each round: processor time of a command with the audit log by that without it. */
  readonly cpuRatios: readonly number[]
}

export async function auditCost(options: {
  readonly rounds: number
  readonly commands: number
  readonly clients: number
  readonly progress: (line: string) => void
}): Promise<AuditCost> {
  const { rounds, progress } = options
  const audited = await startBenchCluster()
  try {
    const unaudited = await startBenchCluster(3, unauditedLevel)
    try {
      const turn = (cluster: BenchCluster) => measure(cluster, options)
      progress('warming up')
      for (const cluster of [audited, unaudited]) await turn(cluster)
      const found: { with: LoadFigures; without: LoadFigures }[] = []
      for (let round = 0; round < rounds; round += 1) {
        progress(`round ${round + 1} of ${rounds}`)
        // Who begins changes, so that a machine that gets slower or faster favours neither.
        const order = round % 2 === 0 ? [audited, unaudited] : [unaudited, audited]
        const figures = new Map<BenchCluster, LoadFigures>()
        for (const cluster of order) figures.set(cluster, await turn(cluster))
        found.push({
          with: figures.get(audited) as LoadFigures,
          without: figures.get(unaudited) as LoadFigures,
        })
      }
      return {
        rounds,
        audited: median(found.map((round) => round.with.perSecond)),
        unaudited: median(found.map((round) => round.without.perSecond)),
        rateRatios: found.map((round) => round.with.perSecond / round.without.perSecond),
        cpuRatios: found.map((round) => round.with.cpuMsEach / round.without.cpuMsEach),
      }
    } finally {
      await unaudited.remove()
    }
  } finally {
    await audited.remove()
  }
}

async function measure(
  cluster: BenchCluster,
  { clients, commands }: { readonly clients: number; readonly commands: number },
): Promise<LoadFigures> {
  const client = cluster.connect()
  try {
    return await commandLoad(cluster, client, { clients, commands, by: 'stream' })
  } finally {
    client.close()
  }
}
