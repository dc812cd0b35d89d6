/** The metrics that are bad now, for `countersign status --json`. Each node has its own samples, so all are asked. */
import type { CountersignClient } from '../../client/api/index.js'

interface BadMetric {
  readonly name: string
  /** As the first of the nodes says. */
  readonly why: string
  readonly since: number
  /** The nodes on which it is bad. */
  readonly nodes: readonly string[]
}

/** A node that does not answer is left out, because the status of the others is still wanted. */
export async function badMetricsOf(
  client: Pick<CountersignClient, 'signals'>,
  addresses: readonly string[],
  deadlineMs: number,
): Promise<readonly BadMetric[]> {
  const answers = await Promise.allSettled(
    addresses.map((address) => client.signals(address, { deadlineMs })),
  )
  const found = new Map<string, BadMetric>()
  for (const answer of answers) {
    if (answer.status === 'rejected') continue
    for (const { name, alert: why, alertSince: since } of answer.value.signals) {
      if (why === '') continue
      const known = found.get(name) ?? { name, why, since, nodes: [] }
      found.set(name, { ...known, nodes: [...known.nodes, answer.value.nodeId] })
    }
  }
  return [...found.values()]
}
