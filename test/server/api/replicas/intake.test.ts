// @integration
/** The rate limit on reports, on a clock that stands still until the test moves it. */
import t from 'tap'
import { limits, type ReplicaReport } from '../../../../src/core/approval/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import { composeReport, sign } from '../../../../src/client/api/index.js'
import type { Taken } from '../../../../src/domain/rollouts/index.js'
import { ReportIntake, type ReportRelay } from '../../../../src/server/api/replicas/index.js'
import {
  nodeReplicasPerSecond,
  reportCostReplicas,
} from '../../../../src/server/api/replicas/limits.js'
import type { Envelope } from '../../../../src/core/signing/index.js'
import { FakeCluster } from '../../../support/fake-cluster.js'
import { signerOf } from '../../../support/state-machine/harness.js'

const cluster = new FakeCluster({ size: 1 })
const { present } = cluster.first
const units: readonly ReplicaReport[] = Array.from({ length: limits.reportUnitsMax }, (_, n) => ({
  unit: `u${n}`,
  reads: ['/prod/'],
  revision: 1,
}))
const cost = reportCostReplicas + units.length

/** The number of full reports that three seconds' allowance admits. */
const nodeBurst = Math.floor((3 * nodeReplicasPerSecond) / cost)

function signedBy(person: string): Envelope {
  const signer = signerOf(person)
  const head = { clusterId: cluster.harness.clusterId, person, keyId: signer.keyId, at: 1 }
  return sign(composeReport({ ...head, source: 'ab'.repeat(16), everyMs: 1000, units }), signer)
    .envelope
}

function intakeAt(place: 'node' | 'edge') {
  const world = { nowMs: 0, answer: 'taken' as Taken, missed: [] as string[] }
  const sink = {
    signed: () => world.answer,
    plain: () => world.answer,
    missed: (person: string) => void world.missed.push(person),
  }
  const intake = new ReportIntake({
    turn: () => Promise.resolve({ state: 'go', askAgainMs: 0 }),
    present,
    clock: { wallMs: () => 1 },
    steadyMs: () => world.nowMs,
    relay: sink as unknown as ReportRelay,
    ...(place === 'node' && { node: sink }),
  })
  const plain = (person: string | null): Promise<void> =>
    intake.plain(
      { everyMs: 1000, units },
      { reader: { person, notCounted: () => null }, isLocal: true },
    )
  return { intake, world, plain }
}

/** Returns how often `send` gets past the rate limit, up to `max` times. */
async function admitted(send: () => Promise<void>, max: number): Promise<number> {
  for (let count = 0; count < max; count++) {
    const code = await send().catch((thrown: unknown) => CountersignError.from(thrown).code)
    if (code === 'RATE_LIMITED') return count
  }
  return max
}

await t.test(
  'a signer above its rate must wait, and its units are not called silent',
  async (t) => {
    const { intake, world, plain } = intakeAt('node')
    const report = signedBy('bob')
    t.equal(await admitted(() => intake.signed(report), nodeBurst + 1), nodeBurst)
    const retryAfterMs = Math.ceil(
      (1000 * (cost - ((3 * nodeReplicasPerSecond) % cost))) / nodeReplicasPerSecond,
    )
    await t.rejects(plain('bob'), { code: 'RATE_LIMITED', details: { retryAfterMs } })
    t.same([world.missed, intake.refused.get('RATE_LIMITED')], [['bob', 'bob'], 2])
    await t.resolves(intake.signed(signedBy('carol')), 'others have their own allowance')
    world.nowMs += retryAfterMs
    await t.resolves(intake.signed(report))
  },
)

await t.test('a signer that waits as it is told gets no more than its rate', async (t) => {
  const { world, plain } = intakeAt('node')
  await admitted(() => plain('bob'), nodeBurst + 1)
  let taken = 0
  for (; world.nowMs < 1000; world.nowMs++) taken += await admitted(() => plain('bob'), 1)
  t.ok(Math.abs(taken * cost - nodeReplicasPerSecond) <= cost, `${taken} reports in a second`)
})

await t.test('an edge allows more than a node', async (t) => {
  const { plain } = intakeAt('edge')
  t.equal(await admitted(() => plain(null), nodeBurst + 1), nodeBurst + 1)
})

await t.test('reports that anybody could send cost their signer nothing', async (t) => {
  const { intake, world } = intakeAt('node')
  const report = signedBy('bob')
  const forged = { ...report, signature: signedBy('carol').signature }
  t.equal(await admitted(() => intake.signed(forged), nodeBurst + 1), nodeBurst + 1, 'forged')
  for (const answer of ['repeated', 'replayed'] as const) {
    world.answer = answer
    t.equal(await admitted(() => intake.signed(report), nodeBurst + 1), nodeBurst + 1, answer)
  }
  world.answer = 'full'
  t.equal(
    await admitted(() => intake.signed(report), nodeBurst + 1),
    nodeBurst,
    'no room is paid for',
  )
})
