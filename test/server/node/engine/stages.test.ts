// @integration
/** A change that goes out in stages, as ten replicas on three nodes get it. */
import t from 'tap'
import type { Reader, Stage } from '../../../../src/core/approval/index.js'
import { isReached } from '../../../../src/core/approval/delivery.js'
import { composePropose, sign } from '../../../../src/client/api/index.js'
import type { WatchBatch } from '../../../../src/server/node/ports/index.js'
import { command, InProcessCluster, until } from '../../../support/in-process-cluster.js'
import { steadyClock } from '../../../support/steady-clock.js'
import { allAgree } from './write-changes.js'

const hourMs = 3_600_000
const stages: readonly Stage[] = [
  { share: 30, bake: '1h' },
  { share: 100, bake: '1h' },
]
const prod = {
  format: 1,
  rules: [
    {
      id: 'prod-default',
      paths: ['/prod/**'],
      propose: { groups: ['operators'] },
      need: [{ count: 2, group: 'operators' }],
      bake: { for: '1h' },
      rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
    },
  ],
}

/** Ten, of whom the first stage reaches three. */
function tenOf<Unit extends { readonly reader: Reader }>(
  all: readonly Unit[],
  seed: string,
): readonly Unit[] {
  const isFirst = ({ reader }: Unit): boolean => isReached(stages, 0, seed, reader)
  return [
    ...all.filter(isFirst).slice(0, 3),
    ...all.filter((replica) => !isFirst(replica)).slice(0, 7),
  ]
}

await t.test(
  'three of ten units have the new value, then all, and each is told once',
  async (t) => {
    let aheadMs = 0
    const steady = steadyClock()
    const clock = { ...steady, wallMs: () => steady.wallMs() + aheadMs }
    const cluster = new InProcessCluster({ clock, watchersMax: 400 })
    t.teardown(() => cluster.stopAll())
    await cluster.startAll()
    await cluster.govern({ '/sys/policies/prod': prod })
    const leader = await cluster.leader()
    const submit = async (message: Parameters<typeof command>[0]) => {
      const result = await leader.submit(command(message))
      if (result.kind !== 'accepted') throw new Error(JSON.stringify(result))
      return result
    }
    const signer = cluster.people.alice
    const composed = composePropose({
      clusterId: cluster.clusterId,
      person: 'alice',
      keyId: signer.keyId,
      title: 'Slowly',
      ops: [{ action: 'put', path: '/prod/pool', value: 40 }],
      stages,
      base: [{ path: '/prod/pool', modRevision: 0 }],
    })
    await submit(sign(composed, signer))
    const { changeId } = composed.body

    const nodes = [...cluster.running.values()]
    const nodeOf = (at: number) => nodes[at % nodes.length] ?? leader
    const watching = Array.from({ length: 400 }, (_, at) => {
      const reader = { unit: `shop-${at}` }
      const got: WatchBatch[] = []
      nodeOf(at).watch({ prefix: '/prod/', reader }, (batch) => got.push(batch))
      return { reader, got, node: nodeOf(at) }
    })
    await submit(await cluster.approve('bob', changeId, leader))
    const { index } = await submit(await cluster.approve('carol', changeId, leader))
    const { value: delivered } = await leader.read('local', (reads) => reads.delivered(changeId))
    const replicas = tenOf(watching, delivered?.delivery.seed ?? '')
    const told = () => replicas.map(({ got }) => got.length)
    const reading = () =>
      Promise.all(
        replicas.map(async ({ reader, node }) => {
          const { value } = await node.read('local', (reads) => reads.get('/prod/pool', reader))
          return value?.modRevision
        }),
      )

    // Watchers are told in a later turn than the one that applies the entry.
    await until(
      () =>
        told()
          .slice(0, 3)
          .every((times) => times > 0) && allAgree(cluster),
    )
    t.same(told(), [1, 1, 1, 0, 0, 0, 0, 0, 0, 0])
    const none = Array.from({ length: 7 }, () => undefined)
    t.same(await reading(), [index, index, index, ...none])

    // The time of a stage counts from a Tick, and the next one begins at another.
    await until(() => leader.status().machine.rollouts[0]?.until !== undefined)
    aheadMs = hourMs
    // After an idle spell a command brings a Tick along.
    await submit(cluster.propose('alice', '/prod/other', 1).message)
    await until(() => told().every((times) => times > 0) && allAgree(cluster))
    t.same(
      told(),
      Array.from(replicas, () => 1),
    )
    t.same(
      await reading(),
      Array.from(replicas, () => index),
    )
    for (const { got } of replicas) t.match(got, [{ changeId, written: [{ modRevision: index }] }])
    const revisions = replicas.map(({ got }) => got[0]?.revision ?? 0)
    t.same(revisions.slice(0, 3), [index, index, index])
    const [later = 0] = revisions.slice(3)
    t.ok(later > index && revisions.slice(3).every((revision) => revision === later))
    t.equal(cluster.failures.size, 0)
  },
)
