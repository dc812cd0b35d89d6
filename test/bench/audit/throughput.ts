/**
 * Measures the cost of the audit log. A cluster with it and one without take turns, so that other load on the machine
 * affects both.
 */
import { startBenchCluster, type BenchCluster } from '../bench-cluster.js'
import { median } from '../cost.js'
import { clusterUpTo } from '../layers/layers.js'
import { commandLoad, type LoadFigures } from '../load.js'

export interface AuditCost {
  readonly rounds: number
  /** Commands per second, as the median of the rounds. */
  readonly audited: number
  readonly unaudited: number
  /** Per round, the rate with the audit log divided by the rate without it. */
  readonly rateRatios: readonly number[]
  /** Per round, a command's processor time with the audit log divided by that without it. */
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
    const unaudited = await startBenchCluster(3, clusterUpTo('apply'))
    try {
      const turn = (cluster: BenchCluster) => measure(cluster, options)
      progress('warming up')
      for (const cluster of [audited, unaudited]) await turn(cluster)
      const found: { with: LoadFigures; without: LoadFigures }[] = []
      for (let round = 0; round < rounds; round += 1) {
        progress(`round ${round + 1} of ${rounds}`)
        // The order alternates, so that a machine that gets slower or faster favours neither cluster.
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
