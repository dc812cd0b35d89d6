/** The receipt of an emergency says that it was one, and what became of it. */
import t from 'tap'
import { checkReceipt } from '../../../../src/core/audit/receipt/index.js'
import { activeEmergency, withEmergencies } from '../../../support/state-machine/emergencies.js'
import { day, minute } from '../../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'

await t.test('whether people stand behind it, and that it was undone', async (t) => {
  const harness = new ReceiptHarness(withEmergencies, 6)
  harness.tick(minute)
  const found = async (changeId: string) => {
    harness.certify()
    const { verdict, change, findings } = checkReceipt(
      await harness.receipt(changeId),
      harness.trust,
    )
    t.equal(verdict, 'valid')
    const own = findings.filter(({ step }) => step !== 'lineage')
    return { change, said: own.slice(-2).map((each) => each.found) }
  }
  const kept = activeEmergency(harness, { '/prod/a': 1 })
  const undone = activeEmergency(harness, { '/prod/b': 1 })
  t.match(await found(kept), {
    change: { approvers: ['bob'], emergency: { ratifiedBy: [] } },
    said: [/approvers: 1, minimum: 1/, /not ratified when/],
  })
  for (const by of ['carol', 'dave']) harness.decide('ratify', by, kept)
  harness.tick(minute)
  harness.tick(day)
  const ratified = await found(kept)
  t.same(ratified.change?.emergency, { ratifiedBy: ['carol', 'dave'] })
  t.match(ratified.said, [/./, /ratified by carol, dave/])
  t.match(await found(undone), {
    change: { takenBack: { written: [{ path: '/prod/b', content: { kind: 'deleted' } }] } },
    said: [/not ratified/, /rolled back at index \d+, because nobody ratified it/],
  })
})
