import { ClusterPanel } from '../nodes/cluster-panel.js'
import { LogPanel } from '../nodes/log-panel.js'
import { PageHeader } from '../parts/layout.js'
import { useLive } from '../store.js'

export function Nodes() {
  const status = useLive(({ nodeState }) => nodeState?.status)
  return (
    <>
      <PageHeader title="Cluster">{status && <span>As {status.node.id} sees it</span>}</PageHeader>
      <div class="stack">
        <ClusterPanel />
        {status && <LogPanel status={status} />}
      </div>
    </>
  )
}
