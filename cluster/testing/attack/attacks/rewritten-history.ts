import type { Attack } from '../attack.js'
import { rewritten, type Entries } from '../forged-entries.js'
import { serveForged } from '../forged-log.js'

const hourMs = 3_600_000

export const rewrittenHistory: Attack = {
  name: 'rewritten-history',
  what: 'history is rewritten with the stolen keys of all nodes',
  run: async (record, target) => {
    const { auditor } = target
    const changeId = await target.activate('/prod/payments/bonus_eur', 100)
    const receipt = await auditor.receiptOf(changeId)
    const { size } = await receipt.tree()
    const { entries } = await target.certified(changeId, size)
    const keys = await target.stolenKeys('node-1', 'node-2', 'node-3')
    const honestUrl = target.logUrlOf('node-1')
    const subject = `change/${changeId}`
    const withoutBob = rewritten(entries, (leaf) =>
      leaf['subj'] === subject && leaf['actor'] === 'bob' ? null : leaf,
    )
    const backDated = rewritten(entries, (leaf) =>
      leaf['subj'] === subject ? { ...leaf, ts: Number(leaf['ts']) - hourMs } : leaf,
    )
    const replayed = async (entries: Entries) => {
      const forged = await serveForged(keys.checkpoint(entries), entries, honestUrl)
      const refused = await auditor.run('audit', 'replay', forged.url, '--genesis', auditor.genesis)
      await forged.close()
      return refused
    }

    record.action("takes bob's approval out of the history of a change that is active")
    record.noticed('countersign audit replay', 'REPLAY_DIFFERS', await replayed(withoutBob))

    record.action('dates the change back by an hour')
    record.noticed('countersign audit replay', 'REPLAY_DIFFERS', await replayed(backDated))

    const forged = await serveForged(keys.checkpoint(backDated), backDated, honestUrl)
    record.action('shows this history to a new monitor whose owner has a receipt')
    await auditor.mustFollow(forged.url, 'late-mirror')
    record.noticed(
      'countersign audit proof',
      'other-root',
      await auditor.compareRoot(receipt, 'late-mirror'),
    )
    await forged.close()
  },
}
