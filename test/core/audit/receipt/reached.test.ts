// @integration
/** Rules that bind a change beyond its paths can add demands to a receipt, and nothing else. */
import t from 'tap'
import {
  checkReceipt,
  renderReceipt,
  type Receipt,
} from '../../../../src/core/audit/receipt/index.js'
import { Proofs } from '../../../../src/client/api/proofs.js'
import { ProvenCursor } from '../../../../src/client/api/proven-cursor.js'
import { encodeCanonical } from '../../../../src/core/signing/index.js'
import { json } from '../../../support/state-machine/harness.js'
import { honestLineages } from './lineage-cases.js'
import {
  forgedReached,
  grantedBy,
  honestReached,
  lapsedLate,
  afterSkippedRollout,
} from './reached-cases.js'

function outcome(receipt: Receipt): string {
  const clusterId = receipt.proof.checkpoint.origin.split('/')[1] ?? ''
  const { verdict, findings } = checkReceipt(receipt, { kind: 'genesis', clusterId })
  return `${verdict}: ${findings.findLast((each) => each.verdict === verdict)?.found ?? ''}`
}

await t.test(
  'reached rules are proven for a change, an earlier step and a ratification',
  async (t) => {
    const honest = await honestReached()
    for (const [name, receipt] of Object.entries(honest))
      t.match(outcome(receipt), /^valid: .* proven from genesis/, name)
    t.match(honest.own.rules, [{ policy: 'more' }, { policy: 'prod' }])
    t.match(honest.restored.lineage?.before, [{}, { reached: ['more/db'] }])
    t.same(honest.ratifiedLater.lineage?.reached, ['more/glass'])
  },
)

await t.test('other receipts do not have the field', async (t) => {
  for (const receipt of Object.values(await honestLineages()))
    t.notMatch(renderReceipt(receipt), '"reached"')
})

await t.test('a reached rule replaces no rule, opens no path and grants no rollback', async (t) => {
  for (const { name, receipt, verdict, why } of await forgedReached()) {
    t.match(outcome(receipt), new RegExp(`^${verdict}: .*${why.source}`), name)
  }
  t.match(outcome(await grantedBy('/prod/*', 15)), /^valid/)
  t.match(outcome(await grantedBy('/prod/a', 14)), /^valid/, 'older clusters granted all paths')
})

await t.test('a proven watch follows an emergency that comes back and then lapses', async (t) => {
  const { harness } = lapsedLate()
  const proofs = new Proofs({ genesis: encodeCanonical(json(harness.genesis)) })
  const cursor = new ProvenCursor(1, '/prod/', proofs)
  const batches = [...harness.machine.writtenSince(1, '/prod/')]
  t.match(
    batches,
    [1, 2, 3, 2, 1].map((value) => ({ written: [{ content: { value } }] })),
  )
  for (const batch of batches) {
    const receipt = await harness.receiptBytes(batch.changeId)
    t.equal(cursor.takes({ kind: 'batch', more: false, ...batch, receipt }), true)
  }
})

await t.test('a lapse over an unfinished rollout proves the values from before that', async (t) => {
  const { skipping } = await afterSkippedRollout()
  const clusterId = skipping.proof.checkpoint.origin.split('/')[1] ?? ''
  const written = [{ value: 1 }, { value: 1 }, { kind: 'deleted' }].map((content) => ({ content }))
  t.match(checkReceipt(skipping, { kind: 'genesis', clusterId }), {
    change: { takenBack: { written } },
  })
})
