import { differentBuildsLines, groupByBuild } from '../../domain/cluster-health/index.js'
import { ClusterPanel } from './cluster-panel.js'
import { LogPanel } from './log-panel.js'
import { Notice, PageHeader } from '../parts/layout.js'
import { useLive, type HttpStatusView } from '../store.js'

export function Nodes() {
  const status = useLive(({ nodeState }) => nodeState?.status)
  return (
    <>
      <PageHeader title="Cluster">{status && <span>As {status.node.id} sees it</span>}</PageHeader>
      <div class="stack">
        {status && <DifferentBuilds status={status} />}
        <ClusterPanel />
        {status && <LogPanel status={status} />}
      </div>
    </>
  )
}

/** A node that is not connected may have been upgraded meanwhile, so it is left out. */
function DifferentBuilds({ status: { node, peers } }: { readonly status: HttpStatusView }) {
  const connected = peers.filter((peer) => peer.connected)
  const lines = differentBuildsLines(groupByBuild([node, ...connected]))
  if (lines.length === 0) return null
  return (
    <Notice tone="warn">
      {lines.map((line) => (
        <div key={line}>{line}</div>
      ))}
    </Notice>
  )
}
