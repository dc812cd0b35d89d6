/** Between showing and signing a change can become another; each way is told in plain words, and stops the signature. */
import t from 'tap'
import { openRevision } from '../../../src/client/index.js'
import { movedSince, type ShownChange } from '../../../src/client/review/index.js'
import { goingOut, stagedWorld } from '../../support/state-machine/staged-changes.js'
import { json, policy, rule, second, World } from '../../support/state-machine/harness.js'

const shown = (world: World, changeId: string): ShownChange => {
  const change = world.change(changeId)
  return { change, opened: openRevision(change, { clusterId: world.clusterId }) }
}

type Question = Parameters<typeof movedSince>[2]

/** What a person who was shown the change before `happens` is told when signing after it. */
function told(question: Question, happens: (world: World, changeId: string) => void): string[] {
  const world = new World()
  const { changeId } = world.propose({ by: 'alice', set: { '/prod/a': 60 } })
  const before = shown(world, changeId)
  happens(world, changeId)
  return movedSince(before, shown(world, changeId), question, String).map(({ text }) => text)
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
      told(question, (world, changeId) => world.approve('bob', changeId)),
      [],
    )
  }
  t.end()
})

await t.test('another revision stops every signature, and says who changed what', (t) => {
  for (const question of all) {
    const [first] = told(question, (world, changeId) =>
      world.revise(changeId, { by: 'alice', title: 'Change 0001', set: { '/prod/a': 525600 } }),
    )
    t.equal(first, 'alice changed this while you were reading: 60 -> 525600', question)
  }
  t.end()
})

await t.test('a change that ended meanwhile', (t) => {
  const ends = [
    [
      (world: World, id: string): void => {
        for (const person of ['bob', 'carol']) world.approve(person, id)
      },
      /already active/,
    ],
    [
      (world: World, id: string): void => {
        world.withdraw('alice', id)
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
  const happens = (world: World): void => {
    const other = policy(rule('prod', ['/prod/**'], { veto: [{ count: 1, group: 'operators' }] }))
    world.carry({ by: 'alice', set: { '/sys/policies/prod': json(other) } }, ['bob', 'carol'])
  }
  t.match(told('approve', happens), [/^The policies for this change were updated/])
  t.same(told('reject', happens), [])
  t.end()
})

await t.test('a stage that was paused cannot be paused again', (t) => {
  const world = stagedWorld()
  const changeId = goingOut(world)
  world.tick(second)
  const before = shown(world, changeId)
  t.same(movedSince(before, before, 'pause', String), [])
  t.same(movedSince(before, before, 'rollback', String), [])
  t.match(movedSince(before, before, 'resume', String), [{ what: 'state' }])
  t.end()
})
