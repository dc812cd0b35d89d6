import t from 'tap'
import { openProofs } from '../../../src/client/api/open-proofs.js'
import { asJson, encodeCanonical } from '../../../src/core/signing/index.js'
import { companyHarness } from '../../core/audit/receipt/lineage-cases.js'
import { savedForms } from '../../support/saved-forms.js'

await t.test('a reader takes its genesis and trust policy, whatever program saved them', (t) => {
  const harness = companyHarness()
  const genesis = `${new TextDecoder().decode(encodeCanonical(asJson(harness.genesis)))}\n`
  const policy = `${harness.trustPolicy()}require lineage\n`
  for (const [name, save] of Object.entries(savedForms))
    t.ok(openProofs({ genesis: save(genesis), policy: save(policy) }).requiresLineage, name)
  t.end()
})
