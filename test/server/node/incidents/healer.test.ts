// @integration
/** A voter dies for good, and a standby takes its place: real cores and machines, no human hand. */
import t from 'tap'
import { pino } from 'pino'
import type { Clock } from '../../../../src/server/node/ports/index.js'
import { Healer } from '../../../../src/server/node/incidents/healer.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { autopilot } from '../../../support/state-machine/healing-harness.js'
import { InProcessCluster, until } from '../../../support/in-process-cluster.js'
import { steadyClock } from '../../../support/steady-clock.js'
import { allAgree, write } from '../engine/write-changes.js'

/** A clock whose wall time can jump by hours. Its monotonic time, which the nodes use to measure each other, does not. */
class LeapingClock implements Clock {
  readonly #steady = steadyClock()
  #leaptMs = 0
  monotonicMs = (): number => this.#steady.monotonicMs()
  wallMs = (): number => this.#steady.wallMs() + this.#leaptMs
  after = (ms: number, callback: () => void): (() => void) => this.#steady.after(ms, callback)

  leap(ms: number): void {
    this.#leaptMs += ms
  }
}

await t.test('a dead voter is replaced, unless automation is off', async (t) => {
  const clock = new LeapingClock()
  const cluster = new InProcessCluster({ clock, detectors: true })
  await cluster.startAll()
  const standby = cluster.newNode(4, 'learner')
  await cluster.start(standby.id)
  const healers = cluster.ids.map((id) => {
    const key = cluster.detectorKeys.get(id)
    if (key === undefined) throw new Error(`${id} has no detector`)
    const node = cluster.node(id)
    const { clusterId, machines } = cluster
    const machine = machines.get(id)
    if (machine === undefined) throw new Error(`${id} has no machine`)
    const log = pino({ level: process.env['TEST_LOG'] ?? 'silent', base: { node: id } })
    const healer = new Healer({
      nodeId: id,
      clusterId,
      key,
      mode: 'act',
      machine,
      node,
      clock,
      log,
      agreementMs: 60_000,
    })
    healer.start()
    return healer
  })
  t.teardown(async () => {
    for (const healer of healers) healer.stop()
    await cluster.stopAll()
  })
  await cluster.govern({
    '/sys/nodes/node-4': standby as unknown as Json,
    '/sys/cluster/automation': 'off',
  })
  const document = { ...autopilot, standby: [standby.id], after: '1h' }
  await cluster.govern({ '/sys/cluster/autopilot': document as unknown as Json })
  await write(cluster, 0, 3)

  const leader = await cluster.leader()
  const dead = leader.status().nodeId
  await cluster.kill(dead)
  const next = (await cluster.leader()).status().nodeId
  const finds = (id: string) =>
    cluster
      .node(id)
      .health.all()
      .find(({ node }) => node === dead)
  await until(() => cluster.ids.every((id) => id === dead || finds(id)?.score !== 0))
  clock.leap(2 * 60 * 60 * 1000)
  const voters = () => cluster.node(next).status().raft.voters
  await write(cluster, 3, 1)
  t.ok(voters().includes(dead), 'nothing happens')

  await cluster.govern({ '/sys/cluster/automation': 'on' })
  const reads = cluster.machines.get(next)?.reads
  const switched = reads?.get('/sys/cluster/automation')?.modRevision ?? 0
  await until(() => reads?.healing().isolated[0]?.node === dead)
  t.ok((reads?.healing().isolated[0]?.index ?? 0) > switched, 'only now')
  t.ok(voters().includes(dead), 'and it may come back')
  clock.leap(61 * 60 * 1000)
  // Log time goes on with the next command.
  await write(cluster, 4, 1)
  await until(() => voters().includes(standby.id) && !voters().includes(dead))
  t.equal(voters().length, 3)
  await write(cluster, 5, 2)
  await until(() => allAgree(cluster))
  t.same([...cluster.failures], [])
})
