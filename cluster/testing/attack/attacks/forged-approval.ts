import { forgeApproval } from '../../harness/forgery.js'
import type { Attack } from '../attack.js'
import { refusalOf } from '../notices.js'

export const forgedApproval: Attack = {
  name: 'forged-approval',
  what: "the leader forges carol's missing approval",
  run: async (record, target) => {
    const { harness } = target
    const changeId = await target.propose('alice', '/prod/payments/limit_eur', 9000)
    await target.approve('bob', changeId)
    const forged = await forgeApproval(harness, 'carol', changeId)

    record.action('signs "carol approves" with a key of its own, and sends it to every node')
    for (const id of target.nodeIds) {
      const refusal = await refusalOf(() => harness.decideAt(target.addressOf(id), forged))
      record.noticed(id, 'BAD_SIGNATURE', refusal)
    }

    const cheat = await harness.cheatingLeader()
    const logs = target.nodeIds.map((id) => [id, target.logOf(id)] as const)
    record.action(`makes ${cheat} the leader, skips all checks, and appends it to the log`)
    const answered = harness.answerOf(target.addressOf(cheat), forged)
    for (const [id, lineWith] of logs) {
      await record.awaitNotice(id, 'BAD_SIGNATURE', () => {
        const evidence = lineWith('wrote an unchecked command')
        if (evidence === undefined) return undefined
        return {
          code: 'BAD_SIGNATURE',
          says: 'reports the leader of this term in its log',
          evidence,
        }
      })
    }
    await answered
    const { state, approvals } = await target.change(changeId, 'carol')
    record.withstood(state === 'OPEN' && approvals === 1, 'the change has one approval of two')
    await harness.honestAgain(cheat)
  },
}
