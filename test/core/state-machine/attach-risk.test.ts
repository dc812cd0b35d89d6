// @slow
/** Risk reports at apply: they make a change harder to approve, never easier, and their absence does not block. */
import fc from 'fast-check'
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import type { Tier } from '../../../src/core/approval/index.js'
import { LogReplay } from '../../../src/domain/queries/audit/log-replay.js'
import { detachedDigest, verifyStrict } from '../../../src/core/signing/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import {
  json,
  keyOf,
  minute,
  outcome,
  person,
  second,
  transitions,
  type StateMachineHarness,
  type HarnessOptions,
} from '../../support/state-machine/harness.js'
import '../../support/property-seed.js'

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const analysers = ['analyser-1', 'analyser-2', 'analyser-3']
const line = (count: number) => ({ need: [{ count, group: 'operators' }] })

const people = [
  ...humans.map((name) => person(name)),
  ...analysers.map((name) => person(name, { kind: 'service' })),
]

/** Two operators for a change of low risk, three for medium, four for high. */
function risky(options: HarnessOptions = {}): AuditHarness {
  const risk = { medium: line(3), high: line(4) }
  const harness = new AuditHarness({ humans, people, prod: { risk }, ...options }, 4)
  harness.tick(minute)
  return harness
}

function approvedBy(
  harness: StateMachineHarness,
  changeId: string,
  names: readonly string[],
): string {
  for (const by of names) harness.approve(by, changeId)
  return harness.state(changeId)
}

await t.test('a report in time sets the number of approvals', async (t) => {
  const needs = { low: 2, medium: 3, high: 4 }
  for (const [tier, need] of Object.entries(needs)) {
    const harness = risky()
    const { changeId } = harness.propose({ by: 'alice' })
    const reported = harness.report('analyser-1', changeId, tier as Tier)
    t.match(reported.result, { kind: 'accepted', state: 'OPEN', changeId })
    const change = harness.change(changeId)
    t.match(change, { tier, reports: [{ person: 'analyser-1', tier, counts: true }] })
    t.equal(change.explanation.seats.length, need)
    const names = ['bob', 'carol', 'dave', 'erin']
    t.equal(approvedBy(harness, changeId, names.slice(0, need - 1)), 'OPEN')
    t.equal(approvedBy(harness, changeId, names.slice(need - 1, need)), 'ACTIVE')
    const { activation, riskDigest } = harness.change(changeId)
    t.match(activation, { tier, riskDigest })
    t.not(riskDigest, 'none')
  }
})

await t.test('a low tier holds only as long as whoever said it may still speak', async (t) => {
  const harness = risky()
  const { changeId } = harness.propose({ by: 'alice' })
  harness.report('analyser-1', changeId, 'low')
  t.equal(harness.change(changeId).tier, 'low')
  const key = { ...keyOf('analyser-1', { uses: ['analyse', 'detect'] }), status: 'revoked' }
  const revoke = { action: 'put', path: `/sys/keys/${key.keyId}`, value: json(key) } as const
  harness.carry({ by: 'alice', ops: [revoke] }, ['bob', 'carol'])
  t.equal(harness.change(changeId).tier, 'high')
  t.equal(approvedBy(harness, changeId, ['bob', 'carol', 'dave']), 'OPEN')
  t.equal(approvedBy(harness, changeId, ['erin']), 'ACTIVE')
})

await t.test('a change with a sealed value is not judged by the rest of it', async (t) => {
  const harness = risky()
  const sealed = { ciphertext: 'AAAA', keyReference: 'vault' }
  const ops = [{ action: 'put', path: '/prod/password', sealed }] as const
  const { changeId } = harness.propose({ by: 'alice', ops })
  t.equal(harness.state(changeId), 'OPEN')
  t.equal(atOnce(harness.machine.reads.subject(changeId)), undefined)
  t.not(atOnce(harness.machine.reads.subject(harness.propose({ by: 'alice' }).changeId)), undefined)
})

await t.test('approvals from before the report have not seen it', async (t) => {
  const harness = risky()
  const { changeId } = harness.propose({ by: 'alice' })
  t.equal(approvedBy(harness, changeId, ['bob', 'carol', 'dave', 'erin']), 'APPROVED')
  const reported = harness.report('analyser-1', changeId, 'low')
  t.same(transitions(reported), [`${changeId.slice(-4)} APPROVED->OPEN RISK_CHANGED`])
  t.match(harness.change(changeId).decisions, [{ counts: false, whyNot: { code: 'RISK_CHANGED' } }])
  t.equal(outcome(harness.approve('bob', changeId, { riskDigest: 'none' })), 'RISK_CHANGED')
  t.equal(approvedBy(harness, changeId, ['bob', 'carol']), 'ACTIVE')
})

await t.test('a second report counts only when it is higher', async (t) => {
  const harness = risky()
  const { changeId } = harness.propose({ by: 'alice', activate: 'manual' })
  harness.report('analyser-1', changeId, 'medium')
  const { riskDigest } = harness.change(changeId)
  t.equal(approvedBy(harness, changeId, ['bob', 'carol', 'dave']), 'APPROVED')
  t.same(transitions(harness.report('analyser-2', changeId, 'medium')), [])
  t.match(harness.change(changeId), { state: 'APPROVED', riskDigest, tier: 'medium' })
  t.same(transitions(harness.report('analyser-3', changeId, 'high')), [
    `${changeId.slice(-4)} APPROVED->OPEN RISK_CHANGED`,
  ])
  t.match(harness.change(changeId), {
    tier: 'high',
    reports: [{ counts: false }, { counts: false }, { counts: true }],
  })
})

await t.test('an analyser speaks once of each revision', async (t) => {
  const harness = risky()
  const { changeId } = harness.propose({ by: 'alice' })
  const first = harness.riskCommand('analyser-1', changeId, 'low')
  t.equal(outcome(harness.apply(first)), 'OPEN')
  t.match(harness.apply(first).result, { kind: 'accepted', repeated: true })
  t.equal(outcome(harness.report('analyser-1', changeId, 'high')), 'REPLAYED')
  harness.revise(changeId, { by: 'alice' })
  t.match(harness.change(changeId), { riskDigest: 'none', tier: 'high' }, 'a new one, not yet seen')
  t.equal(outcome(harness.report('analyser-1', changeId, 'medium')), 'OPEN')
  t.match(harness.change(changeId), { tier: 'medium', reports: [{ revision: 1 }, { revision: 2 }] })
})

await t.test('without a report the top tier applies after the timeout, for good', async (t) => {
  const harness = risky()
  const { changeId } = harness.propose({ by: 'alice' })
  harness.tick(second)
  t.equal(approvedBy(harness, changeId, ['bob', 'carol', 'dave', 'erin']), 'APPROVED')
  t.match(harness.change(changeId).explanation.blocked, [{ message: /No risk report yet/ }])
  t.equal(outcome(harness.tick(2 * minute)), 'accepted')
  t.match(harness.change(changeId).activation, { tier: 'high', riskDigest: 'none' })

  const late = harness.propose({ by: 'alice' })
  harness.tick(second)
  harness.tick(2 * minute)
  t.equal(outcome(harness.report('analyser-1', late.changeId, 'low')), 'OPEN', 'recorded')
  t.match(harness.change(late.changeId), {
    tier: 'high',
    riskDigest: 'none',
    reports: [{ tier: 'low', counts: false }],
  })
  t.equal(approvedBy(harness, late.changeId, ['bob', 'carol', 'dave']), 'OPEN')
  t.equal(approvedBy(harness, late.changeId, ['erin']), 'ACTIVE')
})

await t.test('where no rule asks for the risk, a report changes nothing', async (t) => {
  const harness = risky({ prod: {} })
  const { changeId } = harness.propose({ by: 'alice' })
  harness.approve('bob', changeId)
  harness.report('analyser-1', changeId, 'high')
  t.match(harness.change(changeId), { tier: 'none', decisions: [{ counts: true }] })
  t.equal(
    outcome(harness.approve('carol', changeId, { riskDigest: '00'.repeat(32) })),
    'RISK_CHANGED',
  )
  t.equal(outcome(harness.approve('carol', changeId)), 'ACTIVE', 'it may name what was seen')
  t.match(harness.change(changeId).activation, { tier: 'none', riskDigest: 'none' })
})

await t.test('who may report, and on what', async (t) => {
  const harness = risky()
  const { changeId } = harness.propose({ by: 'alice' })
  const said = (...given: Parameters<StateMachineHarness['report']>): string =>
    outcome(harness.report(...given))
  t.equal(said('bob', changeId, 'low'), 'KEY_USE')
  t.equal(said('analyser-1', 'ee'.repeat(16), 'low'), 'UNKNOWN_CHANGE')
  t.equal(
    said('analyser-1', changeId, 'low', { contentDigest: '00'.repeat(32) }),
    'CONTENT_MISMATCH',
  )
  t.equal(said('analyser-1', changeId, 'low', { revision: 2 }), 'WRONG_REVISION')
  t.equal(said('analyser-1', changeId, 'low', { basedOn: 1_000_000 }), 'BODY_INVALID')
  t.equal(said('analyser-1', changeId, 'none' as Tier), 'BODY_INVALID')
  t.equal(said('analyser-1', changeId, 'low', { reportDigest: 'none' }), 'BODY_INVALID')
  harness.withdraw('alice', changeId)
  t.equal(said('analyser-1', changeId, 'low'), 'NOT_OPEN')
})

await t.test('the audit log tells it, and whoever replays the log judges it again', (t) => {
  const harness = risky()
  const { changeId } = harness.propose({ by: 'alice' })
  approvedBy(harness, changeId, ['bob', 'carol', 'dave', 'erin'])
  harness.report('analyser-1', changeId, 'medium')
  const leaf = harness.fields.find(({ type }) => type === 'risk')
  t.match(leaf, { subj: `change/${changeId}`, actor: 'analyser-1', body: { tier: 'medium' } })
  approvedBy(harness, changeId, ['bob', 'carol', 'dave'])
  t.equal(harness.state(changeId), 'ACTIVE')
  const { genesis, clusterId } = harness
  const parts = new Map(
    harness.leaves.flatMap((each) => each.parts).map((part) => [detachedDigest(part), part]),
  )
  const part = (digest: string) => parts.get(digest)
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
  for (const { bytes } of harness.leaves) t.equal(replay.take(bytes), null)
  t.equal(replay.machine?.reads.change(changeId)?.tier, 'medium')
  t.end()
})

type Move =
  | { readonly by: string; readonly tier?: Tier }
  /** Seconds. */
  | { readonly wait: number }

const moves: fc.Arbitrary<Move> = fc.oneof(
  { weight: 5, arbitrary: fc.record({ by: fc.constantFrom('bob', 'carol', 'dave', 'erin') }) },
  {
    weight: 3,
    arbitrary: fc.record({
      by: fc.constantFrom(...analysers),
      tier: fc.constantFrom<Tier>('low', 'medium', 'high'),
    }),
  },
  { weight: 1, arbitrary: fc.record({ wait: fc.constantFrom(1, 60, 130) }) },
)

await t.test('a report never turns a no into a yes', (t) => {
  const rank = { OPEN: 0, APPROVED: 1, ACTIVE: 2 } as Readonly<Record<string, number>>
  fc.assert(
    fc.property(fc.array(moves, { maxLength: 14 }), (script) => {
      const harness = risky()
      const { changeId } = harness.propose({ by: 'alice' })
      const approvers = new Set<string>()
      for (const move of script) {
        const before = harness.state(changeId)
        if ('wait' in move) {
          harness.tick(move.wait * second)
        } else if (move.tier === undefined) {
          harness.approve(move.by, changeId)
          approvers.add(move.by)
        } else {
          harness.report(move.by, changeId, move.tier)
          const after = harness.state(changeId)
          if ((rank[after] ?? 0) > (rank[before] ?? 0)) return false
        }
        // Whatever was reported, the rules without `risk` have to be kept.
        if (harness.state(changeId) === 'ACTIVE' && approvers.size < 2) return false
      }
      return true
    }),
    { numRuns: 60 },
  )
  t.end()
})
