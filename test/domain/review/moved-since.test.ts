/** Between showing and signing a change can become another; each way is told in plain words, and stops the signature. */
import t from 'tap'
import { openRevision } from '../../../src/client/api/index.js'
import { movedSince, type ShownChange } from '../../../src/domain/review/index.js'
import { startRollout, stagedHarness } from '../../support/state-machine/staged-changes.js'
import {
  json,
  keyOf,
  policy,
  rule,
  second,
  StateMachineHarness,
} from '../../support/state-machine/harness.js'

const shown = (harness: StateMachineHarness, changeId: string): ShownChange => {
  const change = harness.change(changeId)
  return { change, opened: openRevision(change, { clusterId: harness.clusterId }) }
}

type Question = Parameters<typeof movedSince>[2]

/** What a person who was shown the change before `happens` is told when signing after it. */
function told(
  question: Question,
  happens: (harness: StateMachineHarness, changeId: string) => void,
): string[] {
  const harness = new StateMachineHarness()
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/a': 60 } })
  const before = shown(harness, changeId)
  happens(harness, changeId)
  return movedSince(before, shown(harness, changeId), question, String).map(({ text }) => text)
}

const open = ['approve', 'reject', 'revoke', 'withdraw'] as const
const all = [...open, 'activate', 'ratify', 'rollback', 'pause', 'resume'] as const

await t.test('while nothing happens, and when others only say something, all can sign', (t) => {
  for (const question of open) {
    t.same(
      told(question, () => undefined),
      [],
    )
    t.same(
      told(question, (harness, changeId) => harness.approve('bob', changeId)),
      [],
    )
  }
  t.end()
})

await t.test('another revision stops every signature, and says who changed what', (t) => {
  for (const question of all) {
    const [first] = told(question, (harness, changeId) =>
      harness.revise(changeId, { by: 'alice', title: 'Change 0001', set: { '/prod/a': 525600 } }),
    )
    t.equal(first, 'alice changed this while you were reading: 60 -> 525600', question)
  }
  t.end()
})

await t.test('a change that ended meanwhile', (t) => {
  const ends = [
    [
      (harness: StateMachineHarness, id: string): void => {
        for (const person of ['bob', 'carol']) harness.approve(person, id)
      },
      /already active/,
    ],
    [
      (harness: StateMachineHarness, id: string): void => {
        harness.withdraw('alice', id)
      },
      /^alice withdrew this/,
    ],
  ] as const
  for (const [happens, expected] of ends) {
    for (const question of open) t.match(told(question, happens)[0], expected, question)
  }
  t.end()
})

await t.test('other policies matter to an approval, and to nothing else', (t) => {
  const happens = (harness: StateMachineHarness): void => {
    const other = policy(rule('prod', ['/prod/**'], { veto: [{ count: 1, group: 'operators' }] }))
    harness.carry({ by: 'alice', set: { '/sys/policies/prod': json(other) } }, ['bob', 'carol'])
  }
  t.match(told('approve', happens), [/^The policies for this change were updated/])
  t.same(told('reject', happens), [])
  t.end()
})

await t.test('a stage that was paused cannot be paused again', (t) => {
  const harness = stagedHarness()
  const changeId = startRollout(harness)
  harness.tick(second)
  const before = shown(harness, changeId)
  t.same(movedSince(before, before, 'pause', String), [])
  t.same(movedSince(before, before, 'rollback', String), [])
  t.match(movedSince(before, before, 'resume', String), [{ what: 'state' }])
  t.end()
})

await t.test("the revocation of the author's key stops an approval, and no rejection", (t) => {
  const harness = new StateMachineHarness({ humans: ['alice', 'bob', 'carol', 'dave'] })
  const { changeId } = harness.propose({ by: 'dave', set: { '/prod/a': 60 } })
  const before = shown(harness, changeId)
  const key = keyOf('dave', { status: 'revoked' })
  harness.carry({ by: 'alice', set: { [`/sys/keys/${key.keyId}`]: json(key) } }, ['bob', 'carol'])
  const now = shown(harness, changeId)
  t.match(movedSince(before, now, 'approve', String), [{ what: 'key' }])
  t.same(movedSince(before, now, 'reject', String), [])
  t.same(movedSince(now, now, 'approve', String), [])
  t.end()
})
