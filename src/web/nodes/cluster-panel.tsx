import { lastBackupText } from '../../domain/cluster-health/index.js'
import { Panel } from '../parts/layout.js'
import { useLive } from '../store.js'
import { ClusterMap, NodeTable } from './cluster-map.js'
import { lostMajorityText } from './majority.js'
import { membersOf } from './members.js'

export function ClusterPanel({ title = 'Nodes' }: { readonly title?: string }) {
  const status = useLive(({ nodeState }) => nodeState?.status)
  const others = useLive(({ nodeState }) => nodeState?.others) ?? []
  if (status === undefined) return null
  // Without a majority this node may lack entries that it does not know of.
  const alone = lostMajorityText(status) === null ? {} : { trouble: 'no majority', lag: null }
  const members = membersOf(status, others).map((member) =>
    member.isConnected ? { ...member, ...alone } : member,
  )
  const { lastBackup } = status.verdict
  return (
    <Panel title={title} class="cluster-panel">
      <div class="cluster">
        <ClusterMap status={status} members={members} />
        <NodeTable members={members} />
      </div>
      {lastBackup !== undefined && <p>Last backup: {lastBackupText(lastBackup)}.</p>}
    </Panel>
  )
}
