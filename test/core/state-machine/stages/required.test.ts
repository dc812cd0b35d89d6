/** Rules that require stages (feature level 13), and the ways around them that must stay closed. */
import t from 'tap'
import type { Rule } from '../../../../src/core/approval/index.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { emergency } from '../../../support/state-machine/emergencies.js'
import {
  bringFields,
  documentOf,
  euHarness,
  follow,
  hourInEu,
  proofOf,
  usHarness,
  usQuorum,
} from '../../../support/state-machine/federation.js'
import {
  hour,
  json,
  minute,
  opsOf,
  outcome,
  policy,
  rule,
  second,
  type ProposeFields,
  type StateMachineHarness,
} from '../../../support/state-machine/harness.js'
import {
  approved,
  approvers,
  canary,
  everybody,
  meetRequiredRollouts,
  promoted,
  rolloutHarness,
  stages,
  tenth,
  undoable,
  undoing,
} from '../../../support/state-machine/required-rollouts.js'

const set = { '/prod/a': 1 }

function said(harness: StateMachineHarness, fields: Partial<ProposeFields>): string {
  const { result } = harness.propose({ by: 'alice', set, ...fields })
  return result?.kind === 'refused' ? `${result.refusal.code} ${result.refusal.message}` : 'OPEN'
}

const blocked = (harness: StateMachineHarness, id: string) =>
  harness.change(id).explanation.blocked.map(({ code, message }) => `${code} ${message}`)

function rolledOut(harness: StateMachineHarness): string {
  const changeId = approved(harness, { set, stages })
  harness.tick(second)
  harness.tick(5 * minute)
  return changeId
}

const needed =
  'STAGES_REQUIRED Rule prod/prod requires stages. Give it these, or more careful ones: 10%:5m 100%:15m'

await t.test('a plan must be as careful as the rule, and the refusal names the plan', async (t) => {
  const harness = rolloutHarness()
  t.equal(said(harness, {}), needed)
  t.equal(said(harness, { stages: [{ share: 11, bake: '5m' }, everybody] }), needed)
  t.equal(said(harness, { stages: [{ share: 10, bake: '4m' }, everybody] }), needed)
  t.equal(said(harness, { stages }), 'OPEN')
  t.equal(said(harness, { stages: [{ share: 1, bake: '1h' }, ...stages] }), 'OPEN')
  t.match(harness.propose({ by: 'alice', set }).result, { refusal: { details: { stages } } })
  t.equal(harness.state(harness.carry(emergency(set), ['bob']).changeId), 'ACTIVE')
})

await t.test('a higher risk blocks the change until it is revised', async (t) => {
  const harness = rolloutHarness({ stages, risk: { high: { stages: [canary, everybody] } } })
  const { changeId } = harness.propose({ by: 'alice', set, stages })
  t.notMatch(blocked(harness, changeId).join(), /STAGES_REQUIRED/, 'the tier is not known yet')
  const decide = (id: string, tier: 'low' | 'high'): string => {
    harness.report('analyser', id, tier)
    for (const by of approvers) harness.approve(by, id)
    return harness.state(id)
  }
  t.equal(decide(changeId, 'high'), 'APPROVED')
  t.match(blocked(harness, changeId), [/at high risk\..* canary=yes:5m 10%:5m 100%:15m$/])
  harness.revise(changeId, { by: 'alice', set, stages: [canary, ...stages] })
  t.equal(decide(changeId, 'high'), 'ACTIVE')
  const other = (path: string) => harness.propose({ by: 'alice', set: { [path]: 1 }, stages })
  t.equal(decide(other('/prod/b').changeId, 'low'), 'ACTIVE')
  const unrated = other('/prod/c').changeId
  harness.tick(second)
  harness.tick(2 * minute)
  t.match(blocked(harness, unrated).join(), /at high risk/, 'no report counts as high risk')
})

await t.test(
  'the rollback can be neither declined, shortened nor given other values',
  async (t) => {
    const harness = rolloutHarness()
    const withPlan = (rollback: NonNullable<ProposeFields['rollback']>) =>
      said(harness, { stages, rollback })
    t.match(withPlan({ plan: 'none' }), /^STAGES_REQUIRED.*must restore the previous values/)
    t.match(withPlan({ plan: 'ops', ops: opsOf({ '/prod/a': 9 }) }), /must restore the previous/)
    t.match(withPlan({ plan: 'inverse', until: '14m' }), /whole bake time of 15m, not 14m/)
    t.equal(withPlan({ plan: 'inverse', until: '15m' }), 'OPEN')
  },
)

await t.test('a change cannot take another kind by also writing under /sys/', async (t) => {
  const harness = rolloutHarness()
  const both = { ...set, '/sys/policies/more': json(policy(rule('more', ['/more/**']))) }
  for (const kind of ['config', 'policy'] as const) {
    t.match(said(harness, { set: both, kind }), /^KIND_MISMATCH/)
  }
  const target = approved(harness, { set: { '/sys/policies/more': both['/sys/policies/more'] } })
  const fields = undoing(harness, target, { ...set, '/sys/policies/more': null })
  t.match(said(harness, fields), /^BODY_INVALID/)
})

await t.test('a proposed rollback skips the stages only while its target bakes', async (t) => {
  const harness = rolloutHarness()
  const back = (id: string) => undoing(harness, id, { '/prod/a': null })
  t.equal(harness.state(approved(harness, back(rolledOut(harness)))), 'ACTIVE')
  harness.tick(second)
  harness.tick(hour)
  const old = rolledOut(harness)
  const { changeId } = harness.propose(back(old))
  harness.tick(second)
  t.equal(harness.machine.timedPending().next, harness.now - second + 15 * minute)
  harness.tick(15 * minute)
  for (const by of approvers) harness.approve(by, changeId)
  t.match(blocked(harness, changeId), [/^STAGES_REQUIRED.*as an ordinary change: 10%:5m/])
  t.match(said(harness, back(old)), /^STAGES_REQUIRED/)
  const explicit = policy(rule('back', ['/prod/**'], { kind: 'rollback' }))
  approved(harness, { set: { '/sys/policies/back': json(explicit) } })
  t.equal(harness.state(approved(harness, back(old))), 'ACTIVE')
})

await t.test('a rollback rule for one path does not lift the stages of another', async (t) => {
  const harness = rolloutHarness({ stages }, rule('back', ['/staging/**'], { kind: 'rollback' }))
  const old = approved(harness, { set: { ...set, '/staging/a': 1 }, stages })
  for (const ms of [second, 5 * minute, hour]) harness.tick(ms)
  const back = undoing(harness, old, { '/prod/a': null, '/staging/a': null })
  t.match(said(harness, back), /^AUTHOR_NOT_ALLOWED/)
})

await t.test('undoing a rollback does not finish the stages that it ended', async (t) => {
  const harness = rolloutHarness()
  const first = approved(harness, { set, stages })
  const back = approved(harness, undoing(harness, first, { '/prod/a': null }))
  t.match(said(harness, undoing(harness, back, set)), /^ROLLBACK_CONFLICT/)
  t.equal(outcome(harness.askRollback('bob', back)), 'ROLLBACK_CONFLICT')
})

await t.test('an older cluster says which level the new fields need', async (t) => {
  const harness = new AuditHarness({}, 12)
  const fields: readonly Partial<Rule>[] = [
    { stages },
    { risk: { high: { stages } } },
    promoted,
    { bake: { for: '1m', overlap: 'allow' } },
    { bake: { for: '1m', reports: { from: ['operators'] } } },
  ]
  for (const each of fields) {
    const more = json(policy(rule('more', ['/more/**'], each)))
    const command = harness.proposeCommand({ by: 'alice', set: { '/sys/policies/more': more } })
    t.match(harness.machine.reads.preview(command).result, {
      refusal: { message: /level 12 is too low/ },
    })
  }
})

await t.test('an emergency that nobody has ratified can be undone at once', async (t) => {
  const harness = rolloutHarness()
  const { changeId } = harness.carry(emergency(set), ['bob'])
  harness.tick(hour)
  const back = approved(harness, undoing(harness, changeId, { '/prod/a': null }))
  t.equal(harness.state(back), 'ACTIVE')
})

await t.test('proof from another cluster replaces approvals, not stages', async (t) => {
  const both = { eu: euHarness(), us: usHarness(hourInEu) }
  const { eu, us } = both
  follow(us, documentOf(eu))
  const staged = policy({ id: 'staged', paths: ['/prod/**'], ...undoable, stages })
  for (const each of [
    { '/sys/cluster/featureLevel': 13 },
    { '/sys/policies/staged': json(staged) },
  ]) {
    us.carry({ by: 'uma', set: each }, usQuorum)
  }
  const changeId = eu.activated(set)
  for (const cluster of [eu, us]) cluster.tick(2 * hour)
  eu.certify()
  const proof = await proofOf(eu, changeId)
  const bring = (more = {}) =>
    outcome(us.propose(bringFields(both, proof, { origin: { stood: '1h' }, ...more })))
  t.equal(bring(), 'STAGES_REQUIRED')
  t.equal(bring({ stages }), 'OPEN')
})

await t.test(
  'a rule for all paths stops neither deployments nor changes of the rules',
  async (t) => {
    const harness = rolloutHarness(
      {},
      rule('all', ['/**'], { ...undoable, bake: { for: '0s' }, stages }),
    )
    const image = `/deployments/shop/sha256-${'ab'.repeat(32)}`
    const more = json(policy(rule('more', ['/more/**'])))
    for (const each of [{ [image]: {} }, { [image]: null }, { '/sys/policies/more': more }]) {
      t.equal(harness.state(approved(harness, { set: each })), 'ACTIVE')
    }
    t.match(said(harness, { set: { [image]: {}, ...set } }), /^STAGES_REQUIRED/)
  },
)

await t.test('a rule that is added binds the changes that are open', async (t) => {
  const harness = rolloutHarness({})
  const { changeId } = harness.propose({ by: 'alice', set })
  approved(harness, {
    set: { '/sys/policies/more': json(policy({ id: 'more', paths: ['/prod/**'], stages })) },
  })
  for (const by of approvers) harness.approve(by, changeId)
  t.match(blocked(harness, changeId), [/^STAGES_REQUIRED Rule more\/more/])
  t.equal(harness.value('/prod/a'), undefined)
})

await t.test('a policy under which no change could pass is refused', async (t) => {
  const harness = new AuditHarness({}, 13)
  const adding = (fields: Partial<Rule>, to = harness) =>
    said(to, { set: { '/sys/policies/more': json(policy(rule('more', ['/more/**'], fields))) } })
  t.match(adding({ stages }), /^POLICY_UNSATISFIABLE.*need a rollback/)
  t.match(adding({ stages, rollback: { plan: 'none' } }, rolloutHarness()), /need a rollback/)
  t.match(adding({ bake: { for: '1m', reports: { from: ['nobody'] } } }), /group nobody/)
  const relayed = { from: ['operators'], relays: ['nobody'] }
  t.match(adding({ bake: { for: '1m', reports: relayed } }), /group nobody/)
  t.match(adding({ ...undoable, stages: [everybody, tenth] }), /must end with a stage of share 100/)
  t.match(adding({ ...undoable, stages, kind: 'rollback' }), /for ordinary rules only/)
  t.equal(adding({ ...undoable, stages }), 'OPEN')
  t.match(adding({ ...undoable, stages }, new AuditHarness({}, 12)), /stages is not a known field/)
})

await t.test('a one-way path cannot be staged, and the refusal says so', async (t) => {
  const harness = rolloutHarness()
  const service = { name: 'db', reads: ['/prod/**'], oneWay: ['/prod/a'], calls: [] }
  harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/services/db': service } }, approvers)
  t.match(said(harness, { stages }), /\/prod\/a is one-way/)
})

await t.test(
  'with overlap, a later change waits for the stages and not for the bake',
  async (t) => {
    const overlapping = { stages, bake: { for: '15m', overlap: 'allow' } } as const
    const strict = { id: 'strict', paths: ['/prod/**'], bake: { for: '1m' } }
    for (const [more, state] of [
      [[], 'ACTIVE'],
      [[strict], 'APPROVED'],
      [[{ ...strict, bake: { for: '0s' } }], 'ACTIVE'],
    ] as const) {
      const harness = rolloutHarness(overlapping, ...more)
      approved(harness, { set, stages })
      const later = approved(harness, { set: { '/prod/a': 2 }, stages })
      harness.tick(second)
      t.match(blocked(harness, later), [/^OVERLAPS_BAKE/])
      harness.tick(5 * minute)
      t.equal(harness.state(later), state)
    }
  },
)

await t.test('a change that overlaps leaves the last stage to the other readers', async (t) => {
  const harness = rolloutHarness({ stages, bake: { for: '15m', overlap: 'allow' } })
  approved(harness, { set, stages })
  const later = approved(harness, { set: { '/prod/a': 2 }, stages })
  for (const ms of [second, 5 * minute]) harness.tick(ms)
  const batches = [...harness.machine.writtenSince(harness.index - 1, '/prod/')]
  t.match(batches, [{ written: [{ content: { value: 1 } }] }])
  t.match(harness.machine.reads.get('/prod/a'), { content: { value: 1 } })
  harness.askRollback('bob', later)
  t.equal(harness.value('/prod/a'), 1)
})

await t.test('the story of the recorded log keeps the state sound', async (t) => {
  const harness = new AuditHarness({}, 13)
  harness.tick(minute)
  meetRequiredRollouts(harness)
  t.same(
    ['/staged/a', '/live/a', '/risky/a'].map((path) => harness.value(path)),
    [2, 1, undefined],
  )
  t.equal(harness.machine.recomputeDigest(), harness.machine.status().stateDigest)
})
