import t from 'tap'
import { openProofs } from '../../../src/client/api/open-proofs.js'
import { decodeVerified } from '../../../src/client/api/proofs.js'
import { asJson, encodeCanonical } from '../../../src/core/signing/index.js'
import { companyHarness } from '../../core/audit/receipt/lineage-cases.js'
import { savedForms } from '../../support/saved-forms.js'
import { minute } from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'

await t.test('a reader takes its genesis and trust policy, whatever program saved them', (t) => {
  const harness = companyHarness()
  const genesis = `${new TextDecoder().decode(encodeCanonical(asJson(harness.genesis)))}\n`
  const policy = `${harness.trustPolicy()}require lineage\n`
  for (const [name, save] of Object.entries(savedForms))
    t.ok(openProofs({ genesis: save(genesis), policy: save(policy) }).requiresLineage, name)
  t.end()
})

await t.test('a receipt is decoded once after its check, and again for each check', async (t) => {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  const proofs = openProofs({ genesis: encodeCanonical(asJson(harness.genesis)) })
  const first = await harness.receiptBytes(harness.activated({ '/prod/a': 1 }))
  const second = await harness.receiptBytes(harness.activated({ '/prod/a': 2 }))
  proofs.open(first)
  const decoded = decodeVerified(first)
  t.equal(decodeVerified(first), decoded)
  t.notSame(decodeVerified(second), decoded)
  proofs.open(second)
  t.not(decodeVerified(first), decoded, 'only the last is kept')
  t.same(decodeVerified(first), decoded)
  t.throws(() => proofs.open(second.fill(32)), { code: 'UNPROVEN' })
})
