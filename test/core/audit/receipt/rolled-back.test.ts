/** The receipt of a rolled-back change proves the restored values. */
import t from 'tap'
import type { Rule } from '../../../../src/core/approval/index.js'
import { Proofs } from '../../../../src/client/api/proofs.js'
import {
  checkReceipt,
  renderReceipt,
  type Receipt,
} from '../../../../src/core/audit/receipt/index.js'
import { encodeCanonical, encodeDetached, type Json } from '../../../../src/core/signing/index.js'
import { minute, type ProposeFields } from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'

const prod = {
  bake: { for: '15m' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
} as const satisfies Partial<Rule>

function harnessOf(): ReceiptHarness {
  const harness = new ReceiptHarness({ prod }, 5)
  harness.tick(minute)
  const long = encodeDetached('long', '11'.repeat(16))
  const detached = { digest: long.digest, size: long.size }
  harness.activated(undefined, {
    ops: [
      { action: 'put', path: '/prod/a', value: 1 },
      { action: 'put', path: '/prod/b', detached },
    ],
    detached: [long.bytes],
  })
  harness.tick(minute)
  harness.tick(20 * minute)
  return harness
}

/** Activates a change of all three paths, and rolls it back. */
function rolledBack(harness: ReceiptHarness, fields: Partial<ProposeFields> = {}): string {
  const changeId = harness.activated({ '/prod/a': 2, '/prod/b': null, '/prod/c': 3 }, fields)
  harness.askRollback('alice', changeId)
  t.equal(harness.state(changeId), 'ROLLED_BACK')
  harness.certify()
  return changeId
}

function proofsOf(harness: ReceiptHarness): Proofs {
  return new Proofs({ genesis: encodeCanonical(harness.genesis as unknown as Json) })
}

await t.test('a service that believes nobody gets the values of before', async (t) => {
  const ops = [{ action: 'put', path: '/prod/a', value: 'safe' }] as const
  for (const fields of [{}, { rollback: { plan: 'ops', ops } }] as const) {
    const harness = harnessOf()
    const after = harness.index
    const changeId = rolledBack(harness, fields)
    const proofs = proofsOf(harness)
    const receipt = await harness.receiptBytes(changeId)
    const proven = proofs.open(receipt)
    for (const entry of harness.machine.reads.list('/prod', { limit: 9 })) {
      if (entry.changeId !== changeId) continue
      t.doesNotThrow(() => {
        proofs.checkEntry(entry, proven)
      }, entry.path)
      t.throws(() => {
        proofs.checkEntry({ ...entry, content: { kind: 'value', value: 'x' } }, proven)
      }, /the receipt does not match the value at/)
    }
    const batches = [...harness.machine.writtenSince(after, '/prod/')]
    t.equal(batches.length, 2, 'the change, and its way back')
    for (const batch of batches) {
      t.doesNotThrow(() => {
        proofs.checkBatch({ kind: 'batch', more: false, ...batch, receipt }, '/prod/')
      })
    }
  }
})

await t.test('nothing of it can be altered or put elsewhere', async (t) => {
  const harness = harnessOf()
  const receipt = await harness.receipt(rolledBack(harness))
  const { trust } = harness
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
  const silent = proofsOf(harness).open(
    new TextEncoder().encode(renderReceipt({ ...receipt, takenBack: null })),
  )
  t.equal(silent.takenBack, undefined, 'a watch takes it for the change alone')
})

await t.test('a receipt says that another change has rolled its change back', async (t) => {
  const harness = harnessOf()
  const receipt = await harness.receipt(harness.undone({ '/prod/new': 1 }))
  const report = checkReceipt(receipt, harness.trust)
  t.match(report, { verdict: 'valid', change: { undoneBy: { changeId: /^\w{32}$/ } } })
  const kept = Object.entries(receipt.state.records).filter(([id]) => !id.startsWith('activation/'))
  const less = { ...receipt, state: { ...receipt.state, records: Object.fromEntries(kept) } }
  t.equal(checkReceipt(less, harness.trust).verdict, 'undecided')
})
