/** Risk reports at apply: they make a change harder to approve, never easier, and their absence does not block. */
import fc from 'fast-check'
import t from 'tap'
import { atOnce } from '../../../src/base/steps.js'
import type { Tier } from '../../../src/approval/index.js'
import { LogReplay } from '../../../src/state-machine/index.js'
import { detachedDigest, verifyStrict } from '../../../src/signing/index.js'
import { AuditedWorld } from '../../support/state-machine/audit-harness.js'
import {
  json,
  keyOf,
  minute,
  outcome,
  person,
  second,
  transitions,
  type World,
  type WorldOptions,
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
function risky(options: WorldOptions = {}): AuditedWorld {
  const risk = { medium: line(3), high: line(4) }
  const world = new AuditedWorld({ humans, people, prod: { risk }, ...options }, 4)
  world.tick(minute)
  return world
}

function approvedBy(world: World, changeId: string, names: readonly string[]): string {
  for (const by of names) world.approve(by, changeId)
  return world.state(changeId)
}

await t.test('a report in time sets the number of approvals', async (t) => {
  const needs = { low: 2, medium: 3, high: 4 }
  for (const [tier, need] of Object.entries(needs)) {
    const world = risky()
    const { changeId } = world.propose({ by: 'alice' })
    const reported = world.report('analyser-1', changeId, tier as Tier)
    t.match(reported.result, { kind: 'accepted', state: 'OPEN', changeId })
    const change = world.change(changeId)
    t.match(change, { tier, reports: [{ person: 'analyser-1', tier, counts: true }] })
    t.equal(change.explanation.seats.length, need)
    const names = ['bob', 'carol', 'dave', 'erin']
    t.equal(approvedBy(world, changeId, names.slice(0, need - 1)), 'OPEN')
    t.equal(approvedBy(world, changeId, names.slice(need - 1, need)), 'ACTIVE')
    const { activation, riskDigest } = world.change(changeId)
    t.match(activation, { tier, riskDigest })
    t.not(riskDigest, 'none')
  }
})

await t.test('a low tier holds only as long as whoever said it may still speak', async (t) => {
  const world = risky()
  const { changeId } = world.propose({ by: 'alice' })
  world.report('analyser-1', changeId, 'low')
  t.equal(world.change(changeId).tier, 'low')
  const key = { ...keyOf('analyser-1', { uses: ['analyse', 'detect'] }), status: 'revoked' }
  const revoke = { action: 'put', path: `/sys/keys/${key.keyId}`, value: json(key) } as const
  world.carry({ by: 'alice', ops: [revoke] }, ['bob', 'carol'])
  t.equal(world.change(changeId).tier, 'high')
  t.equal(approvedBy(world, changeId, ['bob', 'carol', 'dave']), 'OPEN')
  t.equal(approvedBy(world, changeId, ['erin']), 'ACTIVE')
})

await t.test('a change with a sealed value is not judged by the rest of it', async (t) => {
  const world = risky()
  const sealed = { ciphertext: 'AAAA', keyReference: 'vault' }
  const ops = [{ action: 'put', path: '/prod/password', sealed }] as const
  const { changeId } = world.propose({ by: 'alice', ops })
  t.equal(world.state(changeId), 'OPEN')
  t.equal(atOnce(world.machine.reads.subject(changeId)), undefined)
  t.not(atOnce(world.machine.reads.subject(world.propose({ by: 'alice' }).changeId)), undefined)
})

await t.test('approvals from before the report have not seen it', async (t) => {
  const world = risky()
  const { changeId } = world.propose({ by: 'alice' })
  t.equal(approvedBy(world, changeId, ['bob', 'carol', 'dave', 'erin']), 'APPROVED')
  const reported = world.report('analyser-1', changeId, 'low')
  t.same(transitions(reported), [`${changeId.slice(-4)} APPROVED->OPEN RISK_CHANGED`])
  t.match(world.change(changeId).decisions, [{ counts: false, whyNot: { code: 'RISK_CHANGED' } }])
  t.equal(outcome(world.approve('bob', changeId, { riskDigest: 'none' })), 'RISK_CHANGED')
  t.equal(approvedBy(world, changeId, ['bob', 'carol']), 'ACTIVE')
})

await t.test('a second report counts only when it is higher', async (t) => {
  const world = risky()
  const { changeId } = world.propose({ by: 'alice', activate: 'manual' })
  world.report('analyser-1', changeId, 'medium')
  const { riskDigest } = world.change(changeId)
  t.equal(approvedBy(world, changeId, ['bob', 'carol', 'dave']), 'APPROVED')
  t.same(transitions(world.report('analyser-2', changeId, 'medium')), [])
  t.match(world.change(changeId), { state: 'APPROVED', riskDigest, tier: 'medium' })
  t.same(transitions(world.report('analyser-3', changeId, 'high')), [
    `${changeId.slice(-4)} APPROVED->OPEN RISK_CHANGED`,
  ])
  t.match(world.change(changeId), {
    tier: 'high',
    reports: [{ counts: false }, { counts: false }, { counts: true }],
  })
})

await t.test('an analyser speaks once of each revision', async (t) => {
  const world = risky()
  const { changeId } = world.propose({ by: 'alice' })
  const first = world.riskCommand('analyser-1', changeId, 'low')
  t.equal(outcome(world.apply(first)), 'OPEN')
  t.match(world.apply(first).result, { kind: 'accepted', repeated: true })
  t.equal(outcome(world.report('analyser-1', changeId, 'high')), 'REPLAYED')
  world.revise(changeId, { by: 'alice' })
  t.match(world.change(changeId), { riskDigest: 'none', tier: 'high' }, 'a new one, not yet seen')
  t.equal(outcome(world.report('analyser-1', changeId, 'medium')), 'OPEN')
  t.match(world.change(changeId), { tier: 'medium', reports: [{ revision: 1 }, { revision: 2 }] })
})

await t.test('without a report the top tier applies after the timeout, for good', async (t) => {
  const world = risky()
  const { changeId } = world.propose({ by: 'alice' })
  world.tick(second)
  t.equal(approvedBy(world, changeId, ['bob', 'carol', 'dave', 'erin']), 'APPROVED')
  t.match(world.change(changeId).explanation.blocked, [{ message: /No risk report yet/ }])
  t.equal(outcome(world.tick(2 * minute)), 'accepted')
  t.match(world.change(changeId).activation, { tier: 'high', riskDigest: 'none' })

  const late = world.propose({ by: 'alice' })
  world.tick(second)
  world.tick(2 * minute)
  t.equal(outcome(world.report('analyser-1', late.changeId, 'low')), 'OPEN', 'recorded')
  t.match(world.change(late.changeId), {
    tier: 'high',
    riskDigest: 'none',
    reports: [{ tier: 'low', counts: false }],
  })
  t.equal(approvedBy(world, late.changeId, ['bob', 'carol', 'dave']), 'OPEN')
  t.equal(approvedBy(world, late.changeId, ['erin']), 'ACTIVE')
})

await t.test('where no rule asks for the risk, a report changes nothing', async (t) => {
  const world = risky({ prod: {} })
  const { changeId } = world.propose({ by: 'alice' })
  world.approve('bob', changeId)
  world.report('analyser-1', changeId, 'high')
  t.match(world.change(changeId), { tier: 'none', decisions: [{ counts: true }] })
  t.equal(
    outcome(world.approve('carol', changeId, { riskDigest: '00'.repeat(32) })),
    'RISK_CHANGED',
  )
  t.equal(outcome(world.approve('carol', changeId)), 'ACTIVE', 'it may name what was seen')
  t.match(world.change(changeId).activation, { tier: 'none', riskDigest: 'none' })
})

await t.test('who may report, and on what', async (t) => {
  const world = risky()
  const { changeId } = world.propose({ by: 'alice' })
  const said = (...given: Parameters<World['report']>): string => outcome(world.report(...given))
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
  world.withdraw('alice', changeId)
  t.equal(said('analyser-1', changeId, 'low'), 'NOT_OPEN')
})

await t.test('the audit log tells it, and whoever replays the log judges it again', (t) => {
  const world = risky()
  const { changeId } = world.propose({ by: 'alice' })
  approvedBy(world, changeId, ['bob', 'carol', 'dave', 'erin'])
  world.report('analyser-1', changeId, 'medium')
  const leaf = world.fields.find(({ type }) => type === 'risk')
  t.match(leaf, { subj: `change/${changeId}`, actor: 'analyser-1', body: { tier: 'medium' } })
  approvedBy(world, changeId, ['bob', 'carol', 'dave'])
  t.equal(world.state(changeId), 'ACTIVE')
  const { genesis, clusterId } = world
  const parts = new Map(
    world.leaves.flatMap((each) => each.parts).map((part) => [detachedDigest(part), part]),
  )
  const part = (digest: string) => parts.get(digest)
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
  for (const { bytes } of world.leaves) t.equal(replay.take(bytes), null)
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
      const world = risky()
      const { changeId } = world.propose({ by: 'alice' })
      const approvers = new Set<string>()
      for (const move of script) {
        const before = world.state(changeId)
        if ('wait' in move) {
          world.tick(move.wait * second)
        } else if (move.tier === undefined) {
          world.approve(move.by, changeId)
          approvers.add(move.by)
        } else {
          world.report(move.by, changeId, move.tier)
          const after = world.state(changeId)
          if ((rank[after] ?? 0) > (rank[before] ?? 0)) return false
        }
        // Whatever was reported, the rules without `risk` have to be kept.
        if (world.state(changeId) === 'ACTIVE' && approvers.size < 2) return false
      }
      return true
    }),
    { numRuns: 60 },
  )
  t.end()
})
