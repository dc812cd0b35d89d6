/** Takes one change from proposal to activation, to show that the cluster still works. */
import { setTimeout as delay } from 'node:timers/promises'
import { connect } from '../../../src/client/api/index.js'
import { People } from '../harness/people.js'
import type { ChaosCluster } from './chaos-cluster.js'
import { codeOf } from './outcome.js'

const pauseMs = 200

/** Retries until a change activates. After `withinMs` it throws, with the last error as the cause. */
export async function expectChangeActivates(
  chaos: ChaosCluster,
  withinMs: number,
  when: string,
): Promise<void> {
  const { nodes, ca, clusterId } = chaos.cluster.file
  const people = await People.read(chaos.directory, clusterId)
  const client = connect({ addresses: nodes.map((node) => node.client), ca, deadlineMs: 5000 })
  const deadline = performance.now() + withinMs
  try {
    for (let tries = 1; ; tries += 1) {
      try {
        const path = `/prod/whole-change/${Math.round(chaos.journal.nowMs())}`
        const proposed = people.propose('alice', { path, value: tries, modRevision: 0 })
        await client.propose(proposed.message)
        for (const person of ['bob', 'carol'] as const) {
          const { value } = await client.getChange(proposed.changeId)
          await client.decide(people.approve(person, value))
        }
        const { value } = await client.getChange(proposed.changeId)
        if (value.state === 'ACTIVE') return
        throw new Error(`A change ${when} is ${value.state}.`)
      } catch (error) {
        if (performance.now() < deadline) {
          codeOf(error)
          await delay(pauseMs)
          continue
        }
        throw new Error(`No change takes effect ${when}, tried ${tries} times`, {
          cause: error,
        })
      }
    }
  } finally {
    client.close()
  }
}
