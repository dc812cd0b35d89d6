import { Panel } from '../parts/layout.js'
import { useLive } from '../store.js'
import { ClusterMap, NodeTable } from './cluster-map.js'
import { membersOf } from './members.js'

export function ClusterPanel({ title = 'Nodes' }: { readonly title?: string }) {
  const status = useLive(({ nodeState }) => nodeState?.status)
  const others = useLive(({ nodeState }) => nodeState?.others) ?? []
  if (status === undefined) return null
  const members = membersOf(status, others)
  return (
    <Panel title={title} class="cluster-panel">
      <div class="cluster">
        <ClusterMap status={status} members={members} />
        <NodeTable members={members} />
      </div>
    </Panel>
  )
}
