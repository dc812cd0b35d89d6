// @integration
/** The report of a standing approval rates its choices, and routine changes do not spoil later reports. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { analysesWith } from '../../../../src/server/node/analysis/analyses.js'
import { pastMax } from '../../../../src/domain/queries/risk/past-changes.js'
import { assess, triedChoicesMax, type RiskReport } from '../../../../src/domain/risk/index.js'
import type { Json, JsonObject } from '../../../../src/core/signing/index.js'
import { approvalOf, listed, range } from '../../../support/choices.js'
import { AuditHarness, quorum } from '../../../support/state-machine/audit-harness.js'
import {
  hour,
  minute,
  outcome,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'

const flag = '/prod/shop/new_checkout'
const replicas = '/prod/shop/replicas'
const tls = '/prod/shop/tls_verify'
type Fields = Omit<ProposeFields, 'by'>

function cluster(first: Record<string, Json> = {}) {
  const prod = {
    bake: { for: '1h', overlap: 'allow' },
    rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
  } as const
  const harness = new AuditHarness({ prod }, 16)
  harness.tick(minute)
  const carry = (fields: Fields): string => {
    const { changeId } = harness.propose({ by: 'alice', ...fields })
    for (const by of quorum) harness.approve(by, changeId)
    harness.tick(1000)
    if (harness.state(changeId) !== 'ACTIVE') throw new Error(harness.state(changeId))
    return changeId
  }
  carry({ set: { [flag]: true, [replicas]: 4, [tls]: true, ...first } })
  const subjectOf = (fields: Fields) =>
    atOnce(
      harness.machine.reads.proposedSubject(harness.proposeCommand({ by: 'alice', ...fields })),
    )
  const report = (fields: Fields): RiskReport => {
    const subject = subjectOf(fields)
    if (subject === undefined) throw new Error('There is nothing to analyse.')
    return assess(subject, analysesWith([]), 'test')
  }
  const allowing = (...choices: JsonObject[][]): Fields => ({
    kind: 'policy',
    set: { '/sys/standing/shop': approvalOf(harness.machine.logTime, ...choices) },
  })
  const use = (value: boolean): string => {
    const used = harness.propose({ by: 'alice', standing: 'shop', set: { [flag]: value } })
    if (outcome(used) !== 'ACTIVE') throw new Error(outcome(used))
    return used.changeId
  }
  return { harness, carry, subjectOf, report, allowing, use }
}

const rulesOf = ({ findings }: RiskReport): string[] => findings.map(({ ruleId }) => ruleId)

await t.test('a choice has the tier that it would have as a proposal', async (t) => {
  const { report, allowing } = cluster()
  for (const [allowed, set, tier] of [
    [listed(flag, false, true), { [flag]: false }, 'low'],
    [range(replicas, 2, 20), { [replicas]: 20 }, 'low'],
    [range(replicas, 1, 4), { [replicas]: 1 }, 'medium'],
    [range(replicas, 4, 4000), { [replicas]: 4000 }, 'medium'],
    [listed(tls, true, false), { [tls]: false }, 'high'],
  ] as const) {
    t.same(
      [report(allowing([allowed])).tier, report({ set }).tier],
      [tier, tier],
      JSON.stringify(allowed),
    )
  }
  const { findings, basis } = report(allowing([listed(flag, false)], [range(replicas, -1, 8)]))
  t.match(
    findings.find(({ ruleId }) => ruleId === 'quantity.zero'),
    { path: replicas, message: `with the choice ${replicas}=0: ` },
  )
  t.match(basis, { paths: 3, unevaluated: [{ why: 'switch', examples: [{ path: flag }] }] })
})

await t.test('the paths of one choice are rated in each combination', async (t) => {
  const max = '/prod/shop/pool_max'
  const min = '/prod/shop/pool_min'
  const { report, allowing } = cluster({ [max]: 12, [min]: 8 })
  t.match(report(allowing([range(max, 9, 14), range(min, 6, 11)])).findings[0], {
    message: `with the choice ${max}=9, ${min}=11`,
  })
})

await t.test('what is beyond the limit is named, and has the top tier', async (t) => {
  const { report, allowing } = cluster()
  const many = Array.from({ length: Math.log2(triedChoicesMax) }, (_, at) =>
    listed(`/prod/shop/f${at}`, false, true),
  )
  t.equal(report(allowing(many)).tier, 'low')
  const more = report(allowing(many, [listed(flag, false)]))
  t.has(more, { tier: 'high', rating: 'unknown' })
  t.match(JSON.stringify(more), /The alternatives for \/prod\/shop\/f0, .* are not fully rated/)
})

await t.test('the report does not depend on a restricted value', async (t) => {
  const [one, other] = [3, 7000].map((value) => {
    const { carry, report, allowing } = cluster()
    carry({
      kind: 'policy',
      set: { '/sys/readers/pay': { paths: ['/prod/pay/**'], people: [], groups: ['operators'] } },
    })
    carry({ set: { '/prod/pay/replicas': value, '/prod/pay/max_replicas': value } })
    return report(allowing([range('/prod/pay/replicas', 1, 20)]))
  })
  t.same(one, other)
  t.has(one, { tier: 'high', rating: 'unknown' })
})

await t.test('switching back and forth is no failure, and a rollback is one', async (t) => {
  const { harness, carry, report, subjectOf, allowing, use } = cluster()
  const approval = allowing([listed(flag, false, true)])
  for (const value of [false, true]) carry({ set: { [flag]: value } })
  t.same(rulesOf(report(approval)), ['rules.standing'])
  carry(approval)
  for (const value of [false, true, false]) use(value)
  t.equal(report({ set: { [flag]: true } }).tier, 'low')
  t.equal(subjectOf({ standing: 'shop', set: { [flag]: true } }), undefined, 'a use is not rated')
  harness.askRollback('bob', use(true))
  t.ok(rulesOf(report(approval)).includes('values.failed-before'))
})

await t.test('an end is no failure', async (t) => {
  const { harness, carry, report } = cluster()
  const changeId = carry({ set: { [replicas]: 6 }, lasts: '1h' })
  harness.tick(2 * hour)
  t.strictSame(harness.machine.reads.delivered(changeId)?.rollback?.isEnd, true)
  t.same(harness.machine.reads.delivered(changeId)?.wants, [], 'and needs no recovery')
  t.same(rulesOf(report({ set: { [replicas]: 6 } })), [])
})

await t.test(
  'many uses hide neither a failure from reports nor a change from detectors',
  async (t) => {
    const { harness, carry, report, allowing, use } = cluster()
    carry(allowing([listed(flag, false, true)]))
    harness.askRollback('bob', carry({ set: { [replicas]: 6 } }))
    const baking = carry({ set: { [replicas]: 5 } })
    for (let count = 0; count < pastMax; count++) use(count % 2 === 1)
    t.ok(rulesOf(report({ set: { [replicas]: 6 } })).includes('values.failed-before'))
    const { reads } = harness.machine
    for (const watched of [reads.live(), reads.deliveries()])
      t.ok(watched.some(({ changeId }) => changeId === baking))
  },
)

await t.test('a temporary choice of the earlier value is no rollback', async (t) => {
  const { harness, carry, report, allowing, use } = cluster()
  carry(allowing([listed(flag, false, true)]))
  use(false)
  const back = harness.propose({
    by: 'alice',
    standing: 'shop',
    set: { [flag]: true },
    lasts: '1h',
  })
  t.equal(outcome(back), 'ACTIVE')
  t.notOk(rulesOf(report({ set: { [flag]: 'auto' } })).includes('history.ended-badly'))
})

await t.test('a change that was reverted by hand has no incident to look at', async (t) => {
  const { carry, report } = cluster()
  for (const value of [6, 4]) carry({ set: { [replicas]: value } })
  const { findings } = report({ set: { [replicas]: 5 } })
  t.match(
    findings.find(({ ruleId }) => ruleId === 'history.ended-badly'),
    { advice: `countersign history ${replicas}` },
  )
})
