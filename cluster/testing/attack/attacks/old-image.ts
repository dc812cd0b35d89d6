import type { Attack } from '../attack.js'
import { noticeIn } from '../notices.js'

export const oldImage: Attack = {
  name: 'old-image',
  what: 'all nodes start from old disks, to erase a change',
  run: async (record, target) => {
    const { nodeIds } = target
    const old = await target.stopAndCopy(nodeIds, 'old')
    await target.start(nodeIds)
    await target.witnessed(await target.activate('/prod/payments/blocked_accounts', 1))
    const now = await target.stopAndCopy(nodeIds, 'now')

    await target.restore(old)
    const logs = nodeIds.map((id) => target.logOf(id))
    record.action('starts all nodes from old copies of their disks')
    await Promise.all([
      target.start(nodeIds),
      record.awaitNotice('the external witness', 'HISTORY_CONTRADICTED', () => {
        const lines = logs.map((lineWith) => lineWith('HISTORY_CONTRADICTED'))
        return noticeIn(lines.find((line) => line !== undefined))
      }),
    ])

    await target.stop(nodeIds)
    await target.restore(now)
    await target.start(nodeIds)
  },
}
