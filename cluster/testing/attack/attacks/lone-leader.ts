import type { Attack } from '../attack.js'
import { serveForged } from '../forged-log.js'

export const loneLeader: Attack = {
  name: 'lone-leader',
  what: 'a leader claims a commit that no other node has seen',
  run: async (record, target) => {
    const { auditor } = target
    const changeId = await target.activate('/prod/payments/retries', 3)
    const { entries } = await target.certified(changeId)
    const keys = await target.stolenKeys('node-1')

    const receipt = await auditor.receiptOf(changeId)
    record.action('gives a client a receipt that it alone has signed')
    await receipt.resign(keys)
    record.noticed('countersign audit verify', 'PROOF_UNDECIDED', await receipt.verify())

    const more = [...entries, ...entries.slice(-1)]
    const forged = await serveForged(keys.checkpoint(more), more, target.logUrlOf('node-1'))
    record.action('shows an auditor a log with one extra entry, signed by one node')
    record.noticed(
      'countersign audit monitor',
      'CHECKPOINT_UNDECIDED',
      await auditor.follow(forged.url, 'new-mirror'),
    )
    await forged.close()
  },
}
