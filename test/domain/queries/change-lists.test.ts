import t from 'tap'
import { StateMachineHarness } from '../../support/state-machine/harness.js'

await t.test("the list of an author does not scan the others' changes", async (t) => {
  const harness = new StateMachineHarness({ humans: ['alice', 'bob', 'carol', 'dave'] })
  const { reads } = harness.machine
  const add = (by: string): string => harness.propose({ by }).changeId
  const first = add('carol')
  const revised = add('carol')
  for (let n = 0; n < 300; n += 1) {
    harness.withdraw('alice', add('alice'))
    if (n % 20 === 0) harness.tick()
  }
  t.equal(reads.changes({ limit: 1000 }).length, 302)
  const last = add('carol')
  const idsBy = (author: string, before = Infinity): readonly string[] => {
    const { found, next } = reads.scanChanges({ author, before, limit: 10 })
    t.equal(next, null, 'one call is enough')
    const ids = found.map(({ changeId }) => changeId)
    t.strictSame(
      reads.changes({ author, before, limit: 10 }).map(({ changeId }) => changeId),
      ids,
    )
    return ids
  }
  t.strictSame(idsBy('carol'), [last, revised, first])
  t.strictSame(idsBy('carol', harness.change(last).openedIndex), [revised, first])
  t.match(harness.revise(revised, { by: 'bob' }).result, { kind: 'accepted' })
  t.strictSame([idsBy('carol'), idsBy('bob'), idsBy('car')], [[last, first], [revised], []])
})
