/** Permissions do not stop root, so a plain file stands in the way wherever a folder must not be writable. */
import path from 'node:path'
import t from 'tap'
import { findMemoryFile } from '../../../src/cli/daemons/service-state.js'
import type { Session } from '../../../src/cli/session.js'

const root = t.testdir({ plans: {}, cluster: {}, state: {}, closed: '' })

/** All names are relative to the test's folder. */
async function memoryOf(usual: string, cluster: string, state: string): Promise<string> {
  const session = {
    cluster: () => Promise.resolve({ directory: path.join(root, cluster), clusterId: 'c1' }),
    environment: { variables: { XDG_STATE_HOME: path.join(root, state) } },
  } as unknown as Session
  return path.relative(root, await findMemoryFile(session, 'shop', path.join(root, usual)))
}

await t.test("the agent's memory goes to the first folder that can be written", async (t) => {
  for (const [plans, cluster, state, expected] of [
    ['plans', 'cluster', 'state', 'plans'],
    ['closed/plans', 'cluster', 'state', 'cluster/cache/shop'],
    ['closed/plans', 'closed', 'state', 'state/countersign/c1/cache/shop'],
    ['closed/plans', 'closed', 'closed', 'closed/plans'],
  ] as const) {
    const file = await memoryOf(`${plans}/plan.yaml.memory`, cluster, state)
    t.equal(path.dirname(file), path.normalize(expected))
  }
})

await t.test('a plan finds its memory again, and does not share it with another', async (t) => {
  const of = (folder: string): Promise<string> =>
    memoryOf(`closed/${folder}/plan.yaml.memory`, 'cluster', 'state')
  t.equal(await of('a'), await of('a'))
  t.not(await of('a'), await of('b'))
})
