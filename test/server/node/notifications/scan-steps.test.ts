import t from 'tap'
import { attemptBytesMax } from '../../../../src/base/pacing.js'
import { encodeDetached } from '../../../../src/core/signing/index.js'
import { storedCopyOf } from '../../../core/state-machine/stored-copy.js'
import { StateMachineHarness } from '../../../support/state-machine/harness.js'
import { notificationsOf, scanOf } from './scan.js'

await t.test('a new leader reads its history for notices in small steps', async (t) => {
  const harness = new StateMachineHarness()
  for (let n = 0; n < 50; n++) {
    harness.carry({ by: 'alice', set: { [`/prod/key-${n}`]: n } }, ['bob', 'carol'])
  }
  const copy = await storedCopyOf(harness)
  const { result, all, most } = copy.take(scanOf(copy, 'change.active'))
  t.equal(result.length, 50)
  t.same(result, notificationsOf(harness, 'change.active'))
  t.ok(all > 200 && most <= 60, `${most} of ${all} records in one step`)
})

await t.test(
  'a notice reads large values in steps, and asks only once whether it is new',
  async (t) => {
    const harness = new StateMachineHarness()
    const valueBytes = 60_000
    for (const fill of 'ab') {
      const parts = ['x', 'y', 'z'].map((name) => {
        const { bytes, ...detached } = encodeDetached(
          `${fill}${name} `.repeat(valueBytes / 3),
          '11'.repeat(16),
        )
        return { bytes, op: { action: 'put', path: `/prod/${name}`, detached } as const }
      })
      harness.carry(
        { by: 'alice', ops: parts.map(({ op }) => op), detached: parts.map(({ bytes }) => bytes) },
        ['bob', 'carol'],
      )
    }
    const copy = await storedCopyOf(harness)
    const { result, mostBytes } = copy.take(scanOf(copy, 'change.active'))
    t.equal(result.length, 2)
    t.same(result, notificationsOf(harness, 'change.active'))
    t.ok(mostBytes <= attemptBytesMax + 2 * valueBytes, `${mostBytes} bytes in one step`)
  },
)
