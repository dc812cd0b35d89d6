// @integration
/** Whatever is on its way through the log, an honest leader appends nothing that counts as forged. */
import t from 'tap'
import type { ServingNode } from '../../../../src/server/node/cluster-node.js'
import { generateSigner } from '../../../../src/core/signing/key-file.js'
import { composePropose, sign } from '../../../../src/client/api/index.js'
import type { LogStore } from '../../../../src/server/storage/index.js'
import { command, InProcessCluster, until } from '../../../support/in-process-cluster.js'
import { steadyClock } from '../../../support/steady-clock.js'

/** A cluster whose disks can be made to wait, and whose wall clock can be moved on. */
class Setup {
  readonly #steady = steadyClock()
  aheadMs = 0
  #held: Promise<void> = Promise.resolve()
  release = (): void => undefined
  readonly cluster = new InProcessCluster({
    clock: { ...this.#steady, wallMs: () => this.#steady.wallMs() + this.aheadMs },
    logStore: (_id, store) => this.#holding(store),
  })

  /** Entries are not stored until `release`. Votes are. */
  hold(): void {
    this.#held = new Promise((resolve) => (this.release = resolve))
  }

  #holding(store: LogStore): LogStore {
    const write = store.write.bind(store)
    store.write = async (wanted) => {
      if (wanted.entries.length > 0) await this.#held
      return write(wanted)
    }
    return store
  }

  /** Retries at the current leader until one answers, because a busy machine causes elections. */
  async ask<Answer>(call: (leader: ServingNode) => Promise<Answer>): Promise<Answer> {
    for (;;) {
      const answer = await call(await this.anyLeader()).catch(() => null)
      if (answer !== null) return answer
      await new Promise(setImmediate)
    }
  }

  /** Also one that has not committed anything yet. */
  async anyLeader(): Promise<ServingNode> {
    for (;;) {
      const find = () => [...this.cluster.running.values()].find(leads)
      await until(() => find() !== undefined)
      const leader = find()
      if (leader !== undefined) return leader
    }
  }

  async end(): Promise<void> {
    this.release()
    await this.cluster.stopAll()
  }

  /** The count of forged entries, once a leader has applied all that it has appended. */
  async forged(): Promise<number> {
    const leader = await this.cluster.leader()
    await until(() => leader.status().machine.appliedIndex >= leader.status().raft.lastIndex)
    return leader.status().machine.noise
  }
}

const leads = (node: ServingNode): boolean => node.status().raft.role === 'leader'

await t.test('a stranger that writes to a leader in its first moment forges nothing', async (t) => {
  const setup = new Setup()
  const { cluster } = setup
  t.teardown(() => setup.end())
  setup.hold()
  await cluster.startAll()
  const leader = await setup.anyLeader()
  const stranger = generateSigner()
  const composed = composePropose({
    clusterId: cluster.clusterId,
    person: 'mallory',
    keyId: stranger.keyId,
    title: 'Hello',
    ops: [{ action: 'put', path: '/prod/a', value: 1 }],
    base: [{ path: '/prod/a', modRevision: 0 }],
  })
  const answer = leader.submit(command(sign(composed, stranger))).catch(() => null)
  await new Promise(setImmediate)
  setup.release()
  t.not((await answer)?.kind, 'accepted')
  t.equal(await setup.forged(), 0)
})

await t.test('a Tick does not follow an approval that changes the voters', async (t) => {
  const setup = new Setup()
  const { cluster } = setup
  t.teardown(() => setup.end())
  await cluster.startAll()
  const { alice } = cluster.people
  const first = (await cluster.leader()).status().nodeId
  const paths = cluster.ids.filter((id) => id !== first).map((id) => `/sys/nodes/${id}`)
  const composed = composePropose({
    clusterId: cluster.clusterId,
    person: 'alice',
    keyId: alice.keyId,
    title: 'One node',
    ops: paths.map((path) => ({ action: 'delete', path })),
    base: paths.map((path) => ({ path, modRevision: 1 })),
  })
  const { changeId } = composed.body
  await setup.ask((leader) => leader.submit(command(sign(composed, alice))))
  const second = await setup.ask((leader) => cluster.approve('bob', changeId, leader))
  await setup.ask((leader) => leader.submit(command(second)))
  const last = await setup.ask((leader) => cluster.approve('carol', changeId, leader))
  const leader = await cluster.leader()
  setup.hold()
  const approved = leader.submit(command(last)).catch(() => null)
  await new Promise(setImmediate)
  // Log time is old by now, so the next command brings a Tick with the stamps of two voters.
  setup.aheadMs = 60_000
  const next = leader.submit(command(cluster.propose('alice', '/prod/a', 1).message))
  const answered = next.catch(() => null)
  for (let turn = 0; turn < 20; turn += 1) await new Promise(setImmediate)
  setup.release()
  await Promise.all([approved, answered])
  await setup.ask((now) => now.submit(command(last)))
  const machine = cluster.machines.get(first)
  await until(() => machine?.membership().nodes.length === 1)
  await until(() => machine?.status().appliedIndex === cluster.node(first).status().raft.lastIndex)
  t.equal(machine?.status().noise, 0)
})
