/**
 * Runs real nodes in distant regions, with the default timing and the autopilot on, and times approvals. It fails at
 * any election, symptom or isolation.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { People } from '../harness/people.js'
import type { ProcessCluster } from '../harness/process-cluster.js'
import { openRegions } from './regions.js'

interface Status {
  readonly term: number
  readonly node: { readonly id: string; readonly isolated: boolean }
  readonly health: readonly {
    readonly node: string
    readonly score: number
    readonly why: string
  }[]
}

/** Longer than a cluster needs to begin resting, so that the run covers both work and rest. */
const betweenChangesMs = 5_000

const { values } = parseArgs({
  options: {
    regions: { type: 'string', default: '2,2,1' },
    'round-trip-ms': { type: 'string', default: '150' },
    minutes: { type: 'string', default: '10' },
  },
})
const sizes = values.regions.split(',').map(Number)
const roundTripMs = Number(values['round-trip-ms'])
const minutes = Number(values.minutes)
if (![...sizes, roundTripMs, minutes].every((one) => Number.isInteger(one) && one > 0)) {
  console.error(
    'Give whole numbers above 0, as in --regions 2,2,1 --round-trip-ms 150 --minutes 10',
  )
  process.exit(2)
}

const regions = await openRegions(sizes, roundTripMs)
try {
  process.exitCode = (await observe(regions.nodes)) ? 0 : 1
} finally {
  await regions.close()
}

/** Prints the figures, and returns whether the cluster stayed calm. */
async function observe(nodes: ProcessCluster): Promise<boolean> {
  const people = await People.read(nodes.directory, nodes.cluster.file.clusterId)
  const terms = new Set<number>()
  const troubles = new Set<string>()
  const timesMs: number[] = []
  const endMs = performance.now() + minutes * 60_000
  while (performance.now() < endMs) {
    timesMs.push(...(await timeApprovals(nodes, people, `/prod/regions/${timesMs.length}`)))
    for (const { status } of nodes.cluster.file.nodes) {
      const { term, node, health } = (await (
        await fetch(`http://${status}/status`)
      ).json()) as Status
      terms.add(term)
      if (node.isolated) troubles.add(`${node.id} is isolated`)
      for (const one of health) if (one.score > 0) troubles.add(`${one.node}: ${one.why}`)
    }
    await delay(betweenChangesMs)
  }
  timesMs.sort((a, b) => a - b)
  const at = (share: number): number =>
    Math.round(timesMs[Math.ceil(share * timesMs.length) - 1] ?? 0)
  console.log(
    `regions of ${values.regions} nodes, ${roundTripMs} ms there and back, ${minutes} min`,
  )
  console.log(`elections: ${Math.max(...terms) - Math.min(...terms)}`)
  console.log(`symptoms and isolations: ${[...troubles].join('; ') || 'none'}`)
  console.log(
    `${timesMs.length} approvals: median ${at(0.5)} ms, p90 ${at(0.9)} ms, max ${at(1)} ms`,
  )
  return terms.size === 1 && troubles.size === 0
}

/** Activates one change, and returns how long each approval took for a client beside the leader. */
async function timeApprovals(
  { client }: ProcessCluster,
  people: People,
  path: string,
): Promise<readonly number[]> {
  const { changeId, message } = people.propose('alice', { path, value: 1, modRevision: 0 })
  await client.propose(message)
  const timesMs: number[] = []
  for (const person of ['bob', 'carol'] as const) {
    const approval = people.approve(person, (await client.getChange(changeId)).value)
    const startMs = performance.now()
    await client.decide(approval)
    timesMs.push(performance.now() - startMs)
  }
  const { state } = (await client.getChange(changeId)).value
  if (state !== 'ACTIVE') throw new Error(`An approved change is ${state}.`)
  return timesMs
}
