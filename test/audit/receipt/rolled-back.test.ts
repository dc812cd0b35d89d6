/** The receipt of a change that was taken back proves what stands there since: the values of before. */
import t from 'tap'
import type { Rule } from '../../../src/approval/index.js'
import { Proofs } from '../../../src/client/proofs.js'
import { checkReceipt, renderReceipt, type Receipt } from '../../../src/audit/receipt/index.js'
import { encodeCanonical, encodeDetached, type Json } from '../../../src/signing/index.js'
import { minute, type ProposeFields } from '../../support/state-machine/harness.js'
import { ReceiptWorld } from '../../support/state-machine/receipt-harness.js'

const prod = {
  bake: { for: '15m' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
} as const satisfies Partial<Rule>

function worldOf(): ReceiptWorld {
  const world = new ReceiptWorld({ prod }, 5)
  world.tick(minute)
  const long = encodeDetached('long', '11'.repeat(16))
  const detached = { digest: long.digest, size: long.size }
  world.activated(undefined, {
    ops: [
      { action: 'put', path: '/prod/a', value: 1 },
      { action: 'put', path: '/prod/b', detached },
    ],
    detached: [long.bytes],
  })
  world.tick(minute)
  world.tick(20 * minute)
  return world
}

/** Changes all of it, and it is taken back. */
function takenBack(world: ReceiptWorld, fields: Partial<ProposeFields> = {}): string {
  const changeId = world.activated({ '/prod/a': 2, '/prod/b': null, '/prod/c': 3 }, fields)
  world.askBack('alice', changeId)
  t.equal(world.state(changeId), 'ROLLED_BACK')
  world.certify()
  return changeId
}

function proofsOf(world: ReceiptWorld): Proofs {
  return new Proofs({ genesis: encodeCanonical(world.genesis as unknown as Json) })
}

await t.test('a service that believes nobody gets the values of before', async (t) => {
  const ops = [{ action: 'put', path: '/prod/a', value: 'safe' }] as const
  for (const fields of [{}, { rollback: { plan: 'ops', ops } }] as const) {
    const world = worldOf()
    const after = world.index
    const changeId = takenBack(world, fields)
    const proofs = proofsOf(world)
    const receipt = await world.receiptBytes(changeId)
    const proven = proofs.open(receipt)
    for (const entry of world.machine.reads.list('/prod', { limit: 9 })) {
      if (entry.changeId !== changeId) continue
      t.doesNotThrow(() => {
        proofs.checkEntry(entry, proven)
      }, entry.path)
      t.throws(() => {
        proofs.checkEntry({ ...entry, content: { kind: 'value', value: 'x' } }, proven)
      }, /the receipt does not match the value at/)
    }
    const batches = [...world.machine.writtenSince(after, '/prod/')]
    t.equal(batches.length, 2, 'the change, and its way back')
    for (const batch of batches) {
      t.doesNotThrow(() => {
        proofs.checkBatch({ kind: 'batch', more: false, ...batch, receipt }, '/prod/')
      })
    }
  }
})

await t.test('nothing of it can be altered or put elsewhere', async (t) => {
  const world = worldOf()
  const receipt = await world.receipt(takenBack(world))
  const { trust } = world
  const reason = (other: Receipt): string => {
    const { verdict, findings } = checkReceipt(other, trust)
    return `${verdict}: ${findings.find((each) => each.verdict === verdict)?.found ?? ''}`
  }
  t.match(checkReceipt(receipt, trust), {
    verdict: 'valid',
    change: {
      takenBack: { written: [{ path: '/prod/a' }, { path: '/prod/b' }, { path: '/prod/c' }] },
    },
  })
  const { takenBack: back } = receipt
  if (back === null) throw new Error('the receipt has no way back')
  const later = { ...back.leaf, ts: 1 }
  t.match(
    reason({ ...receipt, takenBack: { ...back, leaf: later } }),
    'invalid: the leaf of the rollback is not in the log',
  )
  const { leaf, proof } = receipt
  const own = { leaf, index: Number(proof.index), path: proof.path }
  t.match(
    reason({ ...receipt, takenBack: own }),
    'invalid: the leaf is not a rollback of this change',
  )
  const kept = Object.entries(receipt.state.records).filter(
    ([key]) => !key.startsWith('write//prod/a@'),
  )
  const less = { ...receipt, state: { ...receipt.state, records: Object.fromEntries(kept) } }
  t.match(reason(less), 'undecided: the restored value of /prod/a is not in the receipt')
  t.equal(
    reason({ ...receipt, takenBack: null }),
    'undecided: the change was rolled back, and its rollback is not in the receipt',
  )
  const silent = proofsOf(world).open(
    new TextEncoder().encode(renderReceipt({ ...receipt, takenBack: null })),
  )
  t.equal(silent.takenBack, undefined, 'a watch takes it for the change alone')
})

await t.test('a receipt says that another change has rolled its change back', async (t) => {
  const world = worldOf()
  const receipt = await world.receipt(world.undone({ '/prod/new': 1 }))
  const report = checkReceipt(receipt, world.trust)
  t.match(report, { verdict: 'valid', change: { undoneBy: { changeId: /^\w{32}$/ } } })
  const kept = Object.entries(receipt.state.records).filter(([id]) => !id.startsWith('activation/'))
  const less = { ...receipt, state: { ...receipt.state, records: Object.fromEntries(kept) } }
  t.equal(checkReceipt(less, world.trust).verdict, 'undecided')
})
