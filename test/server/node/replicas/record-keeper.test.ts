// @integration
/** Two nodes of three keep their records of the replicas of /staging/, on a real state machine. */
import t from 'tap'
import type { Rule } from '../../../../src/core/approval/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import type { KnownReplica } from '../../../../src/domain/rollouts/index.js'
import { RecordKeeper } from '../../../../src/server/node/replicas/record-keeper.js'
import { listed } from '../../../domain/rollouts/fleet.js'
import { ManualClock } from '../../../support/manual-clock.js'
import { minute, second, signerOf } from '../../../support/state-machine/harness.js'
import { following } from '../../../support/state-machine/linked-deployments.js'
import { approved, promoted } from '../../../support/state-machine/required-rollouts.js'
import { promotionHarness, reported } from '../../../support/state-machine/tallies.js'

/** Values must stand for 100 seconds, and bake for one. */
function cluster(
  staging: Partial<Rule> = { ...reported, bake: { ...reported.bake, for: '1s' } },
  live: Partial<Rule> = { ...reported, promote: { ...promoted.promote, stood: '100s' } },
) {
  const harness = promotionHarness(staging, live)
  const clock = new ManualClock()
  const results: (string | undefined)[] = []
  let replicas: readonly KnownReplica[] = []
  let keepers: RecordKeeper[] = []
  const restart = (): void => {
    for (const keeper of keepers) keeper.stop()
    keepers = [1, 2].map(
      (n) =>
        new RecordKeeper({
          nodeId: `node-${n}`,
          key: signerOf(`detector-${n}`),
          mode: 'act',
          clock,
          clusterId: harness.clusterId,
          machine: harness.machine,
          agreementMs: minute,
          isInTouch: () => true,
          units: { units: () => listed(replicas), isComplete: () => true, listensSince: () => 0 },
          node: {
            onApplied: () => ({ close: () => undefined }),
            pass: (statement) =>
              results.push(harness.apply({ kind: 'submit', ...statement }).result?.kind),
          },
          timeSlices: { run: (steps) => Promise.resolve(atOnce(steps)) },
          log: { info: () => undefined, warn: () => undefined },
        }),
    )
    for (const keeper of keepers) keeper.start()
  }
  clock.skewMs = harness.now - clock.wallMs()
  restart()
  const first = approved(harness, { set: { '/staging/a': 1 } })
  const revision = harness.index
  harness.tick(second)
  const hear = async (seconds: number, ...heard: Partial<KnownReplica>[]): Promise<void> => {
    replicas = heard.map((fields, n) => ({
      ...({ unit: `shop-${n}`, signer: 'bob', person: 'bob', presence: 'reporting' } as const),
      reads: ['/staging/'],
      revision,
      revisionSince: harness.now,
      heardAt: harness.now,
      startedAt: 0,
      ...fields,
    }))
    harness.tick(seconds * second)
    for (let n = 0; n < seconds; n++) {
      clock.pass(second)
      // The next round begins only after the promise of this one has settled.
      await new Promise(setImmediate)
    }
  }
  const failing = { problem: { kind: 'failing', revision, since: harness.now } } as const
  const promote = () => {
    const changeId = approved(harness, { set: { '/live/a': 1 } })
    return () => harness.change(changeId)
  }
  const link = () => {
    approved(harness, { set: { '/sys/cluster/featureLevel': 16 } })
    const changeId = approved(harness, following(first, { '/live/a': 1 }))
    return () => harness.change(changeId)
  }
  return { harness, link, hear, failing, promote, restart, results }
}

await t.test(
  'a healthy value takes two entries a node, whatever an unnamed key says',
  async (t) => {
    const { hear, failing, promote, restart, results } = cluster()
    const stranger = { ...failing, signer: 'detector-3', person: 'detector-3' }
    await hear(300, {}, stranger)
    restart()
    const change = promote()
    await hear(10, {}, stranger)
    t.equal(change().state, 'ACTIVE')
    t.same(results, Array(4).fill('accepted'))
  },
)

await t.test(
  'a crash loop after the bake time counts nothing, nor does forgetting it',
  async (t) => {
    const { hear, failing, promote, results } = cluster()
    const change = promote()
    await hear(21, {})
    for (let n = 0; n < 10; n++) {
      await hear(2, failing)
      await hear(20, {})
    }
    await hear(2, failing)
    await hear(200)
    t.match(change().sources, [{ record: { units: 'unwell', wellMs: 20 * second } }])
    t.equal(results.length, 4)
    await hear(75, {})
    t.equal(change().state, 'APPROVED')
    await hear(10, {})
    t.equal(change().state, 'ACTIVE')
  },
)

await t.test('time does not count while no unit runs the value', async (t) => {
  const { hear, promote } = cluster()
  const change = promote()
  await hear(150)
  await hear(150, { revision: 1 })
  await hear(150, { isSettling: true })
  await hear(150, { signer: 'detector-3', person: 'detector-3' })
  t.equal(change().state, 'APPROVED')
})

await t.test(
  "a source without reports needs no unit, and the target's reporters can hold it",
  async (t) => {
    for (const hasCrashed of [false, true]) {
      const { hear, failing, promote, restart } = cluster({})
      if (hasCrashed) await hear(5, failing)
      restart()
      const change = promote()
      await hear(150)
      t.equal(change().state, hasCrashed ? 'APPROVED' : 'ACTIVE')
    }
  },
)

await t.test('a value that a rollback restores stands anew', async (t) => {
  const { harness, hear, promote } = cluster()
  await hear(150, {})
  harness.askRollback('bob', approved(harness, { set: { '/staging/a': 2 } }))
  const restored = { revision: harness.index }
  const change = promote()
  await hear(90, restored)
  t.equal(change().state, 'APPROVED')
  await hear(20, restored)
  t.equal(change().state, 'ACTIVE')
})

const unreported = { ...reported, bake: { for: '100s' } }
const reporting = { ...reported, bake: { ...reported.bake, for: '100s' } }

for (const [where, staging, live] of [
  ['production', unreported, reporting],
  ['staging', reporting, unreported],
] as const) {
  await t.test(`with reports in ${where}, a linked change waits for healthy time`, async (t) => {
    const { hear, failing, link } = cluster(staging, live)
    const change = link()
    await hear(5, failing)
    await hear(200, failing)
    t.match(change(), {
      state: 'APPROVED',
      sources: [{ needsRecord: true, record: { units: 'unwell' } }],
      explanation: { blocked: [{ message: /are unhealthy.*without --then/ }] },
    })
    await hear(90, {})
    t.equal(change().state, 'APPROVED')
    await hear(20, {})
    t.equal(change().state, 'ACTIVE')
  })

  await t.test(`with reports in ${where}, a staging without replicas holds no link`, async (t) => {
    const { hear, link } = cluster(staging, live)
    const change = link()
    await hear(90)
    t.equal(change().state, 'APPROVED')
    await hear(20)
    t.equal(change().state, 'ACTIVE')
  })
}

await t.test('without reports in either rule, a link says that time alone counts', async (t) => {
  const { hear, failing, link, results } = cluster(unreported, unreported)
  const change = link()
  await hear(5, failing)
  t.match(change().sources, [{ needsRecord: false }])
  t.same(results, [])
})

await t.test('replicas that are down from earlier values are no absent service', async (t) => {
  const { hear, promote } = cluster({})
  const change = promote()
  await hear(300, { revision: 1, problem: { kind: 'failing', revision: 1, since: 0 } })
  t.equal(change().state, 'APPROVED')
  await hear(150, {})
  t.equal(change().state, 'ACTIVE')
})
