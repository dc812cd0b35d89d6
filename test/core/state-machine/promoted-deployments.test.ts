/** Linked changes, and rules that promote digests and releases (feature level 16). */
import t from 'tap'
import {
  hour,
  minute,
  outcome,
  second,
  type StateMachineHarness,
} from '../../support/state-machine/harness.js'
import {
  deploymentHarness,
  digest,
  digestPath,
  following,
  promote,
  release,
} from '../../support/state-machine/linked-deployments.js'
import { approved, approvers, stages } from '../../support/state-machine/required-rollouts.js'

const kinds = {
  digest: (where: 'staging' | 'prod', digit: string) => digest(where, digit),
  release: (where: 'staging' | 'prod', digit: string) => ({
    ...release(where, digit),
    ...digest(where, digit),
  }),
  setting: (where: 'staging' | 'prod', digit: string) => ({ [`/${where}/tag`]: digit }),
}

/** Returns the change's state just before the time is over, and then. */
function statesAround(harness: StateMachineHarness, changeId: string, ms: number): unknown[] {
  harness.tick(second)
  return [ms - 1, 1].map((step) => {
    harness.tick(step)
    return harness.state(changeId)
  })
}

for (const [kind, valuesOf] of Object.entries(kinds)) {
  await t.test(`a linked ${kind} follows by itself once the first has stood`, async (t) => {
    const harness = deploymentHarness()
    const first = harness.propose({ by: 'alice', set: valuesOf('staging', '1') }).changeId
    const next = approved(harness, following(first, valuesOf('prod', '1')))
    harness.tick(hour)
    t.same(
      harness.change(next).explanation.blocked.map(({ code }) => code),
      ['DEP_NOT_READY'],
    )
    for (const by of approvers) harness.approve(by, first)
    t.same(statesAround(harness, next, 15 * minute), ['APPROVED', 'ACTIVE'])
  })

  await t.test(`a linked ${kind} never follows a rollback, or another version`, async (t) => {
    for (const digit of ['1', '2']) {
      const harness = deploymentHarness()
      const first = harness.propose({ by: 'alice', set: valuesOf('staging', '1') }).changeId
      const next = approved(harness, following(first, valuesOf('prod', digit)))
      for (const by of approvers) harness.approve(by, first)
      if (digit === '1') harness.askRollback('bob', first)
      t.same(statesAround(harness, next, hour), ['APPROVED', 'APPROVED'])
    }
  })
}

await t.test(
  'a revocation in staging ends the link, even if the digest is approved again',
  async (t) => {
    const harness = deploymentHarness()
    const first = approved(harness, { set: digest('staging', '1') })
    const next = approved(harness, following(first, digest('prod', '1')))
    approved(harness, { set: { [digestPath('staging', '1')]: null } })
    approved(harness, { set: digest('staging', '1') })
    t.same(statesAround(harness, next, hour), ['APPROVED', 'APPROVED'])
    t.match(harness.change(next).explanation.blocked, [
      { message: /revoked/, details: { follows: first } },
    ])
  },
)

await t.test(
  'production goes through its stages, and does not hold up a rollback of staging',
  async (t) => {
    const harness = deploymentHarness()
    const first = approved(harness, { set: kinds.release('staging', '1') })
    const next = approved(harness, { ...following(first, kinds.release('prod', '1')), stages })
    statesAround(harness, next, 15 * minute)
    t.match(harness.change(next), { state: 'ACTIVE', rollout: { stage: 0 } })
    harness.askRollback('bob', first)
    t.equal(harness.state(first), 'ROLLED_BACK')
  },
)

await t.test('a plain dependency links nothing', async (t) => {
  const harness = deploymentHarness()
  const first = approved(harness, { set: digest('staging', '1') })
  t.equal(
    harness.state(approved(harness, { set: digest('prod', '2'), dependsOn: [first] })),
    'ACTIVE',
  )
})

for (const kind of ['digest', 'release'] as const) {
  await t.test(`a rule takes only a ${kind} that has stood, for the rule's time`, async (t) => {
    for (const [stood, ms] of [
      ['1m', minute],
      ['2h', 2 * hour],
    ] as const) {
      const harness = deploymentHarness({ promote: { ...promote, stood } })
      const set = kinds[kind]('prod', '1')
      t.equal(outcome(harness.propose({ by: 'alice', set })), 'NOT_PROMOTED')
      const first = approved(harness, { set: kinds[kind]('staging', '1') })
      t.equal(outcome(harness.propose({ by: 'alice', set: release('prod', '2') })), 'NOT_PROMOTED')
      const next = approved(harness, stood === '1m' ? following(first, set) : { set })
      t.same(statesAround(harness, next, ms), ['APPROVED', 'ACTIVE'])
    }
  })
}

await t.test(
  'what production had before level 16 can be renewed, run and revoked at once',
  async (t) => {
    const harness = deploymentHarness(
      { promote: { ...promote, except: [digestPath('prod', '9')] } },
      15,
    )
    for (const set of [
      digest('prod', '1'),
      { '/sys/cluster/featureLevel': 16 },
      digest('prod', '1'),
      release('prod', '1'),
      digest('staging', '1'),
      { [digestPath('prod', '1')]: null },
      { '/deployments/prod/shop/release': null },
      digest('prod', '9'),
    ]) {
      t.equal(harness.state(approved(harness, { set })), 'ACTIVE', Object.keys(set).join())
    }
  },
)
