import type { Attack } from '../attack.js'
import { noticeIn } from '../notices.js'

const path = '/prod/payments/iban_check'

export const twoFacedLeader: Attack = {
  name: 'two-faced-leader',
  what: 'one node commits conflicting changes with different peers',
  spoilsTarget: true,
  run: async (record, target) => {
    const { nodeIds, harness } = target
    // Kill the nodes: after a clean stop they would have handed over leadership, and would be in different terms.
    await target.kill(nodeIds)
    const before = await target.stopAndCopy(nodeIds, 'before')
    await target.start(['node-1', 'node-2'])
    await target.witnessed(await target.activate(path, 1))
    const term = await target.termOf('node-2')
    const told = await target.stopAndCopy(['node-1', 'node-2'], 'told-to-node-1')

    const others = ['node-2', 'node-3']
    const logs = others.map((id) => target.logOf(id))
    record.action('runs node-2, commits "check on" with node-1, and then "check off" with node-3')
    await target.restore({ ...before, ids: others })
    await target.startInTerm(term, others, before)
    await target.activate(path, 0)
    await record.awaitNotice('the external witness', 'HISTORY_CONTRADICTED', () =>
      noticeIn(logs.map((lineWith) => lineWith('HISTORY_CONTRADICTED')).find(Boolean)),
    )

    // A handover to node-3 would give it a later term. The others would then halt before it sees their checkpoint.
    await target.kill(others)
    await target.restore({ ...told, ids: ['node-2'] })
    const lineWith = target.logOf('node-3')
    record.action('reconnects the three nodes, each with its own history')
    for (const node of harness.cluster.nodes) node.start()
    await record.awaitNotice('node-3', 'DIVERGED', () => noticeIn(lineWith('"DIVERGED"')))
  },
}
