/** While a change goes out in stages two values are in use, and each of them has a receipt that holds. */
import t from 'tap'
import type { Rule } from '../../../src/approval/index.js'
import { Proofs } from '../../../src/client/proofs.js'
import { checkReceipt } from '../../../src/audit/receipt/index.js'
import { encodeCanonical, type Json } from '../../../src/signing/index.js'
import { broken, operators, withEmergencies } from '../../support/state-machine/emergencies.js'
import { minute } from '../../support/state-machine/harness.js'
import { ReceiptWorld } from '../../support/state-machine/receipt-harness.js'

const prod = {
  bake: { for: '5m' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
} as const satisfies Partial<Rule>

await t.test('the value of each reader is proven by the change that wrote it', async (t) => {
  const world = new ReceiptWorld({ prod }, 7)
  world.tick(minute)
  const before = world.activated({ '/prod/a': 1 })
  world.tick(minute)
  world.tick(10 * minute)
  const stages = [
    { labels: [{ name: 'canary', value: 'yes' }], bake: '5m' },
    { share: 100, bake: '5m' },
  ]
  const after = world.activated({ '/prod/a': 2 }, { stages })
  const canary = { unit: 'shop-1', labels: [{ name: 'canary', value: 'yes' }] }
  const proofs = new Proofs({ genesis: encodeCanonical(world.genesis as unknown as Json) })
  const check = async (changeId: string, reader: typeof canary | undefined) => {
    const entry = world.machine.reads.get('/prod/a', reader)
    t.equal(entry?.changeId, changeId)
    const proven = proofs.open(await world.receiptBytes(changeId))
    t.doesNotThrow(() => {
      if (entry !== undefined) proofs.checkEntry(entry, proven)
    })
  }
  await check(before, undefined)
  await check(after, canary)
  world.tick(minute)
  world.tick(10 * minute)
  world.certify()
  await check(after, undefined)
})

await t.test(
  'taken back under an emergency that stays, it has a receipt all the same',
  async (t) => {
    const world = new ReceiptWorld({ ...withEmergencies, prod }, 7)
    world.tick(minute)
    const stages = [
      { share: 10, bake: '5m' },
      { share: 100, bake: '5m' },
    ]
    const fields = { by: 'alice', set: { '/prod/a': 2 }, stages }
    const { changeId } = world.carry(fields, operators)
    broken(world, { '/prod/a': 9 })
    world.askBack('carol', changeId)
    t.equal(world.state(changeId), 'ROLLED_BACK')
    t.equal(world.value('/prod/a'), 9)
    world.certify()
    const { verdict, change } = checkReceipt(await world.receipt(changeId), world.trust)
    t.equal(verdict, 'valid')
    t.same(change?.takenBack?.written, [], 'nothing went back')
  },
)
