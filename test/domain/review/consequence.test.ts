// @slow
/** What people are told that a signature will do is what the state machine then does. */
import fc from 'fast-check'
import t from 'tap'
import type { Group, Line, Rule } from '../../../src/core/approval/index.js'
import { openRevision } from '../../../src/client/api/index.js'
import { consequenceOf, type Consequence } from '../../../src/domain/review/index.js'
import {
  possibleActions,
  type ChangeAction,
  type ChangeContext,
} from '../../../src/domain/changes/index.js'
import type { ChangeView } from '../../../src/domain/queries/views.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { activeEmergency, emergency, harnessOf } from '../../support/state-machine/emergencies.js'
import {
  asPipeline,
  routineHarness,
  RoutineScene,
} from '../../support/state-machine/routine-scene.js'
import { startRollout, plan, stagedHarness } from '../../support/state-machine/staged-changes.js'
import {
  group,
  hour,
  json,
  minute,
  monday,
  outcome,
  second,
} from '../../support/state-machine/harness.js'
import type { ProposeFields, StateMachineHarness } from '../../support/state-machine/harness.js'
import { casesOf } from '../../support/property-seed.js'

const timeText = (ms: number): string => new Date(ms).toISOString().slice(5, 16)

function standingOf(harness: StateMachineHarness, changeId: string): ChangeContext {
  const change = harness.change(changeId)
  const groups = harness.genesis.groups.map(({ name, members }) => [name, members] as const)
  return { change, opened: openRevision(change, harness), groups: Object.fromEntries(groups) }
}

function sign(harness: StateMachineHarness, word: ChangeAction, person: string, changeId: string) {
  if (word === 'pause' || word === 'resume') return harness.steer(word, person, changeId)
  if (word === 'waive') return harness.steer('resume', person, changeId, { withoutReports: 0 })
  if (word === 'withdraw' || word === 'activate' || word === 'rollback') {
    return harness.apply(harness.actionCommand(word, person, changeId))
  }
  return harness.decide(word, person, changeId)
}

const effectsOfMoves: Partial<Record<ChangeView['state'], Consequence['effect']>> = {
  OPEN: 'reopens',
  APPROVED: 'approves',
  ACTIVE: 'activates',
  ROLLED_BACK: 'rolls-back',
}

function effectOf(before: ChangeView, after: ChangeView): Consequence['effect'] {
  if (before.state !== after.state) {
    return effectsOfMoves[after.state] ?? 'closes'
  }
  if (before.review?.state !== after.review?.state) return 'ratifies'
  if (before.rollout?.state === after.rollout?.state) return 'recorded'
  return after.rollout?.state === 'paused' ? 'pauses' : 'resumes'
}

/** Signs it, and says what was foretold and what happened. */
function tried(harness: StateMachineHarness, word: ChangeAction, person: string, changeId: string) {
  const standing = standingOf(harness, changeId)
  const told = consequenceOf(word, standing, person, timeText)
  const applied = sign(harness, word, person, changeId)
  if (applied.result?.kind !== 'accepted') throw new Error(`${word}: ${outcome(applied)}`)
  return { told, happened: effectOf(standing.change, harness.change(changeId)) }
}

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const security = group('security', ['dave', 'erin'])
const line = (count: number, name: string): Line => ({ count, group: name })

type Setup = readonly [harness: StateMachineHarness, changeId: string]

function proposed(
  approvers: readonly string[],
  prod: Partial<Rule> = {},
  fields: Partial<ProposeFields> = {},
  groups: readonly Group[] = [security],
): Setup {
  const harness = new AuditHarness(
    { humans, groups, prod, governance: { weakeningDelay: '24h' } },
    7,
  )
  harness.tick(minute)
  const { changeId } = harness.propose({ by: 'alice', ...fields })
  harness.tick(second)
  for (const person of approvers) harness.approve(person, changeId)
  return [harness, changeId]
}

function within<W extends StateMachineHarness>(harness: W, change: (harness: W) => string): Setup {
  const changeId = change(harness)
  harness.tick(second)
  return [harness, changeId]
}

function then([harness, changeId]: Setup, word: ChangeAction, person: string): Setup {
  sign(harness, word, person, changeId)
  return [harness, changeId]
}

const manual = { activate: 'manual' } as const
const veto = (count: number) => ({ veto: [line(count, 'security')] })
const twoGroups = { need: [line(2, 'operators'), line(1, 'security')] }
const grant = {
  bake: { for: '15m' },
  rollback: { plan: 'inverse', by: [line(2, 'security')] },
} as const
const last = 'Yours is the last approval needed.'

function behindBake(): Setup {
  const [harness] = proposed(['bob', 'carol'], grant, { set: { '/prod/a': 1, '/prod/b': 1 } })
  const set = { '/prod/a': 2, '/prod/b': 2 }
  return then(
    within(harness, () => harness.propose({ by: 'alice', set }).changeId),
    'approve',
    'bob',
  )
}

// prettier-ignore
const table: readonly (readonly [name: string, () => Setup, ChangeAction, person: string, text: string])[] = [
  ['the first of two', () => proposed([]), 'approve', 'bob',
    'Nothing takes effect yet. After yours, the change needs 1 more approval from operators.'],
  ['several groups are missing', () => proposed([], twoGroups), 'approve', 'bob',
    'Nothing takes effect yet. After yours, the change needs more approvals: 1 from operators, 1 from security.'],
  ['the last one', () => proposed(['bob']), 'approve', 'carol', `${last} The change takes effect at once.`],
  ['activated by hand', () => proposed(['bob'], {}, manual), 'approve', 'carol',
    `${last} The change takes effect only when somebody activates it.`],
  ['scheduled', () => proposed(['bob'], {}, { schedule: { notBefore: monday + 5 * hour } }), 'approve', 'carol',
    `${last} The change takes effect by itself as soon as nothing blocks it. The change is scheduled for later (until 01-05T05:00).`],
  ['an earlier change bakes', behindBake, 'approve', 'carol',
    `${last} The change takes effect by itself as soon as nothing blocks it. It waits for the bake time of 00000000 (until 01-05T00:16).`],
  ['in stages', () => proposed(['bob'], grant, { stages: plan }), 'approve', 'carol',
    `${last} The change takes effect at once, first for 10 % of the replicas.`],
  ['an emergency', () => within(harnessOf(), (harness) => harness.propose(emergency({ '/prod/a': 2 })).changeId), 'approve', 'bob',
    `${last} The change takes effect at once. It is rolled back unless it is ratified within 24 hours.`],
  ['no veto', () => proposed([]), 'reject', 'bob',
    'This does not stop the change. Its policy has no veto. Others can still approve it. To stop it, withdraw it.'],
  ['a veto of others', () => proposed([], veto(1)), 'reject', 'bob',
    'This does not stop the change. A veto needs 1 rejection from security. Others can still approve it. To stop it, withdraw it.'],
  ['half a veto', () => proposed([], veto(2)), 'reject', 'dave',
    'This does not stop the change. A veto needs 1 more rejection from security. Others can still approve it. To stop it, withdraw it.'],
  ['a veto', () => then(proposed([], veto(2)), 'reject', 'erin'), 'reject', 'dave',
    'Your rejection is a veto. It closes the change for everybody.'],
  ['in place of an approval', () => proposed(['bob', 'carol'], {}, manual), 'reject', 'bob',
    'This does not stop the change. Its policy has no veto. It replaces your approval. The change then needs 1 more approval from operators. To stop it, withdraw it.'],
  ['a needed approval', () => proposed(['bob', 'carol'], {}, manual), 'revoke', 'bob',
    'Your approval no longer counts. The change then needs 1 more approval from operators.'],
  ['a spare approval', () => proposed(['bob', 'carol', 'dave'], {}, manual), 'revoke', 'bob',
    'Your approval no longer counts. The change still has enough approvals and can take effect.'],
  ['by its author', () => proposed([]), 'withdraw', 'alice',
    'This closes your change. It cannot be reopened, only proposed again.'],
  ['by another', () => proposed(['bob']), 'withdraw', 'carol',
    "This closes somebody else's change: alice proposed it. Its approval is lost. It cannot be reopened, only proposed again."],
  ['by hand', () => proposed(['bob', 'carol'], {}, manual), 'activate', 'alice', 'The change takes effect at once.'],
  ['the first of two', () => within(harnessOf(), activeEmergency), 'ratify', 'carol',
    'After yours, the change needs 1 more ratification from leads. Otherwise it is rolled back at 01-06T00:02.'],
  ['the last one', () => then(within(harnessOf(), activeEmergency), 'ratify', 'carol'), 'ratify', 'dave',
    'Yours is the last ratification needed. The change stays in effect.'],
  ['the first of two', () => proposed(['bob', 'carol'], grant), 'rollback', 'dave',
    'Nothing changes yet. The rollback needs 1 more request from security.'],
  ['the last one', () => then(proposed(['bob', 'carol'], grant), 'rollback', 'erin'), 'rollback', 'dave',
    'This rolls back 1 value at once, without further approvals.'],
  ['the first of two', () => proposed(['bob', 'carol'], grant, { stages: plan }), 'pause', 'dave',
    'Nothing changes yet. To pause it takes 1 more request from security.'],
  ['alone', () => within(stagedHarness(), startRollout), 'pause', 'dave',
    'No further stage begins. Replicas that have the change keep it.'],
  ['alone', () => then(within(stagedHarness(), startRollout), 'pause', 'dave'), 'resume', 'dave',
    'The rollout goes on by itself, stage by stage.'],
]

for (const [name, setup, word, person, text] of table) {
  await t.test(`${word}: ${name}`, async (t) => {
    const [harness, changeId] = setup()
    t.ok(possibleActions(standingOf(harness, changeId), person).includes(word), 'it is offered')
    const { told, happened } = tried(harness, word, person, changeId)
    t.equal([told.text, told.waitsFor ?? []].flat().join(' '), text)
    t.equal(told.effect, happened)
  })
}

await t.test('where a weakening would be delayed, no moment is promised', async (t) => {
  const set = { '/sys/groups/security': json(group('security', ['bob', 'dave', 'erin'])) }
  const [harness, changeId] = proposed(['bob'], twoGroups, { set })
  const { told, happened } = tried(harness, 'approve', 'carol', changeId)
  t.same(told, {
    effect: 'may-activate',
    text: `${last} The change takes effect at once, unless it is delayed. If it weakens a rule, it takes effect by itself after 24 hours.`,
  })
  t.equal(happened, 'approves')
})

await t.test('"Activate" is offered only where the nodes would do it', async (t) => {
  const later = { schedule: { notBefore: monday + hour } }
  for (const [fields, isOffered] of [
    [manual, true],
    [later, false],
    [{ ...manual, ...later }, false],
  ] as const) {
    const [harness, changeId] = proposed(['bob', 'carol'], {}, fields)
    t.equal(harness.state(changeId), 'APPROVED')
    t.equal(possibleActions(standingOf(harness, changeId), 'alice').includes('activate'), isOffered)
    t.equal(outcome(harness.activate('alice', changeId)) === 'ACTIVE', isOffered)
  }
})

await t.test('under any rules: what is offered is accepted, and does what was told', async (t) => {
  const members = fc.subarray(humans, { minLength: 3 })
  const lines = fc.subarray([line(1, 'red'), line(2, 'blue')])
  const steps = fc.array(fc.tuple(fc.constantFrom(...humans), fc.nat(5)), {
    minLength: 8,
    maxLength: 14,
  })
  const seen = new Set<string>()
  fc.assert(
    fc.property(
      members,
      members,
      lines,
      fc.boolean(),
      steps,
      (red, blue, vetoes, isManual, steps) => {
        const prod: Partial<Rule> = {
          need: [line(1, 'red'), line(1, 'blue')],
          ...(vetoes.length > 0 && { veto: vetoes }),
          bake: { for: '15m' },
          rollback: { plan: 'inverse', by: [line(2, 'red')] },
        }
        const groups = [group('red', red), group('blue', blue)]
        const [harness, changeId] = proposed([], prod, isManual ? manual : {}, groups)
        for (const [person, pick] of steps) {
          const words = possibleActions(standingOf(harness, changeId), person)
          // Mostly the first, so that changes get far.
          const word = words[pick] ?? words.find((one) => one !== 'withdraw')
          if (word === undefined) continue
          const { told, happened } = tried(harness, word, person, changeId)
          seen.add(happened)
          if (told.effect !== happened) throw new Error(`${word}: ${happened}, but: ${told.text}`)
        }
      },
    ),
    { numRuns: casesOf(240) },
  )
  t.same([...seen].sort(), ['activates', 'approves', 'closes', 'recorded', 'reopens', 'rolls-back'])
})

await t.test('the one approval that the use of a form needs activates it', async (t) => {
  const harness = routineHarness()
  const scene = new RoutineScene(harness, 'images')
  scene.allowImages()
  t.equal(scene.use({ 'staging/image': 'shop/web:2' }, asPipeline), 'OPEN')
  const { effect } = consequenceOf('approve', standingOf(harness, scene.last), 'bob', timeText)
  harness.approve('bob', scene.last)
  t.same([effect, harness.state(scene.last)], ['activates', 'ACTIVE'])
})
