import type { Attack } from '../attack.js'

export const removedKey: Attack = {
  name: 'removed-key',
  what: 'the keys of a removed node are used to sign',
  spoilsTarget: true,
  run: async (record, target) => {
    const { auditor, harness } = target
    const proposed = await harness.countersign('node', 'remove', 'node-3', '--as', 'alice')
    if (!proposed.ok) throw new Error(proposed.error.message)
    const removal = String(proposed.result['changeId'])
    await target.approve('bob', removal)
    await target.approve('carol', removal)
    const changeId = await target.activate('/prod/payments/after_removal', 1)
    await target.certified(changeId)

    const receipt = await auditor.receiptOf(changeId)
    record.action('cosigns a current tree with the key of the removed node-3 instead of node-2')
    await receipt.resign(await target.stolenKeys('node-1', 'node-3'))
    record.noticed('countersign audit verify', 'PROOF_UNDECIDED', await receipt.verify())
  },
}
