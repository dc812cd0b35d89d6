import type { Attack } from '../attack.js'
import { noticeIn } from '../notices.js'

export const oldDisk: Attack = {
  name: 'old-disk',
  what: 'one node starts from an old disk and loses acknowledged entries',
  run: async (record, target) => {
    const leader = await target.harness.leader()
    const id = target.nodeIds.find((each) => each !== leader) ?? ''
    const old = await target.stopAndCopy([id], 'old-disk')
    await target.start([id])
    await target.activate('/prod/payments/blocked_cards', 1)
    await target.harness.settled()
    await target.harness.cluster.node(id).stop()

    await target.restore(old)
    const lineWith = target.logOf(leader)
    record.action(`starts ${id} from an old copy of its disk`)
    await Promise.all([
      target.start([id]),
      record.awaitNotice(`${leader}, the leader`, 'MEMBER_SET_BACK', () =>
        noticeIn(lineWith('MEMBER_SET_BACK')),
      ),
    ])
  },
}
