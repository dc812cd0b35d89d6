import t from 'tap'
import { storedCopyOf } from '../../state-machine/stored-copy.js'
import { StateMachineHarness } from '../../support/state-machine/harness.js'
import { noticesOf, scanOf } from './scan.js'

await t.test('a new leader reads its history for notices in small steps', async (t) => {
  const harness = new StateMachineHarness()
  for (let n = 0; n < 50; n++) {
    harness.carry({ by: 'alice', set: { [`/prod/key-${n}`]: n } }, ['bob', 'carol'])
  }
  const copy = await storedCopyOf(harness)
  const { result, all, most } = copy.take(scanOf(copy, 'change.active'))
  t.equal(result.length, 50)
  t.same(result, noticesOf(harness, 'change.active'))
  t.ok(all > 200 && most <= 60, `${most} of ${all} records in one step`)
})
