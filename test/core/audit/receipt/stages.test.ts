/** While a change goes out in stages two values are in use, and each of them has a receipt that holds. */
import t from 'tap'
import type { Rule } from '../../../../src/core/approval/index.js'
import { Proofs } from '../../../../src/client/api/proofs.js'
import { checkReceipt } from '../../../../src/core/audit/receipt/index.js'
import { encodeCanonical, type Json } from '../../../../src/core/signing/index.js'
import {
  activeEmergency,
  operators,
  withEmergencies,
} from '../../../support/state-machine/emergencies.js'
import { minute } from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'

const prod = {
  bake: { for: '5m' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
} as const satisfies Partial<Rule>

await t.test('the value of each reader is proven by the change that wrote it', async (t) => {
  const harness = new ReceiptHarness({ prod }, 7)
  harness.tick(minute)
  const before = harness.activated({ '/prod/a': 1 })
  harness.tick(minute)
  harness.tick(10 * minute)
  const stages = [
    { labels: [{ name: 'canary', value: 'yes' }], bake: '5m' },
    { share: 100, bake: '5m' },
  ]
  const after = harness.activated({ '/prod/a': 2 }, { stages })
  const canary = { unit: 'shop-1', labels: [{ name: 'canary', value: 'yes' }] }
  const proofs = new Proofs({ genesis: encodeCanonical(harness.genesis as unknown as Json) })
  const check = async (changeId: string, reader: typeof canary | undefined) => {
    const entry = harness.machine.reads.get('/prod/a', reader)
    t.equal(entry?.changeId, changeId)
    const proven = proofs.open(await harness.receiptBytes(changeId))
    t.doesNotThrow(() => {
      if (entry !== undefined) proofs.checkEntry(entry, proven)
    })
  }
  await check(before, undefined)
  await check(after, canary)
  harness.tick(minute)
  harness.tick(10 * minute)
  harness.certify()
  await check(after, undefined)
})

await t.test(
  'taken back under an emergency that stays, it has a receipt all the same',
  async (t) => {
    const harness = new ReceiptHarness({ ...withEmergencies, prod }, 7)
    harness.tick(minute)
    const stages = [
      { share: 10, bake: '5m' },
      { share: 100, bake: '5m' },
    ]
    const fields = { by: 'alice', set: { '/prod/a': 2 }, stages }
    const { changeId } = harness.carry(fields, operators)
    activeEmergency(harness, { '/prod/a': 9 })
    harness.askRollback('carol', changeId)
    t.equal(harness.state(changeId), 'ROLLED_BACK')
    t.equal(harness.value('/prod/a'), 9)
    harness.certify()
    const { verdict, change } = checkReceipt(await harness.receipt(changeId), harness.trust)
    t.equal(verdict, 'valid')
    t.same(change?.takenBack?.written, [], 'nothing went back')
  },
)
