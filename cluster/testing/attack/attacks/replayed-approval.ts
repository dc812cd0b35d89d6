import { altered } from '../../harness/forgery.js'
import type { Attack } from '../attack.js'
import { refusalOf } from '../notices.js'

export const replayedApproval: Attack = {
  name: 'replayed-approval',
  what: 'a real approval of bob is reused elsewhere',
  run: async (record, target) => {
    const { harness } = target
    const { client } = harness
    const meant = await target.propose('alice', '/prod/payments/colour', 1)
    const approval = await target.approvalBy('bob', meant)
    await client.decide(approval)
    const other = await target.propose('alice', '/prod/payments/fee_percent', 0)

    record.action('puts the id of another change into it, and keeps the signature')
    const moved = altered(approval, { changeId: other })
    record.noticed('the cluster', 'BAD_SIGNATURE', await refusalOf(() => client.decide(moved)))

    // Bob uses the same key in another cluster. His approval there differs only in the cluster id and sequence number.
    const elsewhere = { clusterId: 'ab'.repeat(32), seq: 2 }
    const there = altered(approval, elsewhere, await harness.signerOf('bob'))
    record.action('sends an approval that bob signed for the test cluster with the same key')
    record.noticed('the cluster', 'WRONG_CLUSTER', await refusalOf(() => client.decide(there)))

    record.action('sends an approval after it has expired')
    const late = altered(
      approval,
      { notAfter: Date.now() - 60_000, seq: 2 },
      await harness.signerOf('bob'),
    )
    record.noticed('the cluster', 'EXPIRED', await refusalOf(() => client.decide(late)))

    for (const [changeId, approvals] of [
      [meant, 1],
      [other, 0],
    ] as const) {
      const change = await target.change(changeId, 'carol')
      record.withstood(
        change.approvals === approvals,
        `${change.title}: ${approvals} of 2 approvals`,
      )
    }
  },
}
