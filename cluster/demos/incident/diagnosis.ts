/** Collects what the application and each node saw, when the demo did not go as expected. */
import type { ProcessCluster } from '../../testing/harness/process-cluster.js'
import type { Application } from './application.js'
import type { MetricsSource } from './metrics.js'

/** Few lines, because CI repeats only the end of a failed step and all nodes should fit in. */
const logLines = 6
const sourceLines = 2

export async function diagnose(
  harness: ProcessCluster,
  application: Application,
  sources: readonly MetricsSource[],
): Promise<readonly string[]> {
  const lines = [...requestsOf(application)]
  for (const [n, { id, client }] of harness.cluster.file.nodes.entries()) {
    const printed = sources[n]?.output().trimEnd().split('\n').slice(-sourceLines) ?? []
    const seen = [
      ...(await metricsAt(harness, client)),
      ...printed.filter((line) => line !== '').map((line) => `Prometheus: ${line}`),
      ...harness.cluster.node(id).logTail(logLines).split('\n'),
    ]
    lines.push(`${id}:`, ...seen.map((line) => `  ${line}`))
  }
  return lines
}

function requestsOf({ failures, goodInARow }: Application): readonly string[] {
  const reasons = [...new Set(failures.map(({ why }) => why))].map((reason) => {
    const times = failures.filter(({ why }) => why === reason).map(({ askedAt }) => askedAt)
    const [first, last] = [Math.min(...times), Math.max(...times)].map((ms) =>
      new Date(ms).toISOString(),
    )
    return `  ${times.length} times ${reason}, from ${first} to ${last}`
  })
  return [`requests: ${failures.length} failed, the last ${goodInARow} succeeded`, ...reasons]
}

async function metricsAt({ client }: ProcessCluster, address: string): Promise<readonly string[]> {
  try {
    const { signals } = await client.signals(address)
    return signals.flatMap(({ name, sources }) =>
      sources.map(({ state, samples, problem }) => {
        const value = samples.at(-1)?.value.toFixed(1) ?? 'none'
        return `${name}: ${state}, last sample ${value}${problem === null ? '' : `, ${problem}`}`
      }),
    )
  } catch (error) {
    return [`no answer about its metrics: ${String(error)}`]
  }
}
