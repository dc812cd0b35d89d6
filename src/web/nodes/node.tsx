/** One node: all details of this node, or what this node knows about another one. */
import { buildText } from '../../domain/cluster-health/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { LogPanel } from './log-panel.js'
import { membersOf, type ShownMember } from './members.js'
import { pageOf } from './other-pages.js'
import { Empty } from '../parts/answered.js'
import { Notice, PageHeader, Panel } from '../parts/layout.js'
import { Facts } from '../parts/table.js'
import { Age, duration } from '../parts/time.js'
import { linkTo } from '../routes.js'
import { useLive, type HttpStatusView } from '../store.js'

export function Node({ id }: { readonly id: string }) {
  const status = useLive(({ nodeState }) => nodeState?.status)
  const others = useLive(({ nodeState }) => nodeState?.others) ?? []
  if (status === undefined) return <h1>{id}</h1>
  const member = membersOf(status, others).find((candidate) => candidate.id === id)
  if (member === undefined) {
    return (
      <>
        <h1>{id}</h1>
        <Empty>This cluster has no node with this name.</Empty>
      </>
    )
  }
  const { role, trouble, isSelf, isConnected, lag, holds, silentMs } = member
  const peer = status.peers.find((candidate) => candidate.id === id)
  const page = peer === undefined || !isConnected ? null : pageOf(peer, new URL(location.href))
  return (
    <>
      <PageHeader
        title={id}
        trail={<a href={linkTo(['nodes'])}>Cluster</a>}
        actions={
          page === null ? undefined : (
            <a class="button" href={page}>
              Open the page of {id}
            </a>
          )
        }
      >
        {isSelf
          ? 'This node serves the page.'
          : isConnected
            ? 'Term, state hash and storage are on its own page.'
            : `${status.node.id} has no contact with this node.`}
      </PageHeader>
      {trouble !== null && (
        <Notice tone="warn">
          {escapeLine(trouble)}
          {!isConnected && ` Check that ${id} is running, and that the others can reach it.`}
        </Notice>
      )}
      <div class="panels">
        <Panel title="Membership">
          <Facts
            label="Membership"
            rows={[
              ['Role', role],
              ['Address', status.cluster.members.find((each) => each.id === id)?.address ?? '–'],
              holds === null
                ? null
                : [isConnected ? 'Last log index' : 'Last known log index', holds],
              lag === null ? null : ['Entries behind', lag],
            ]}
          />
        </Panel>
        {isSelf ? <Own status={status} /> : <Link {...{ status, id, silentMs }} />}
      </div>
    </>
  )
}

function Link({
  status,
  id,
  silentMs,
}: { readonly status: HttpStatusView } & Pick<ShownMember, 'id' | 'silentMs'>) {
  const peer = status.peers.find((candidate) => candidate.id === id)
  if (peer === undefined) return null
  const { connected, clientAddress, replication } = peer
  return (
    <Panel title={`Seen from ${status.node.id}`}>
      <Facts
        label={`Seen from ${status.node.id}`}
        rows={[
          ['Connection', connected ? 'connected' : 'not connected'],
          connected ? ['Version', buildText(peer)] : null,
          ['Client address', clientAddress ?? 'unknown'],
          silentMs === null ? null : ['Last contact', `${duration(silentMs)} ago`],
          replication === null || !connected
            ? null
            : ['Data in flight', bytes(replication.inflightBytes)],
        ]}
      />
    </Panel>
  )
}

function Own({ status }: { readonly status: HttpStatusView }) {
  const { node, log, snapshot, audit, witnesses, watchers, raft, handovers, certificates } = status
  const own = certificates.find(({ name }) => name === node.id)
  return (
    <>
      <LogPanel status={status} />
      <Panel title="Process">
        <Facts
          label="Process"
          rows={[
            ['Version', buildText(node)],
            ['Started', <Age ms={node.startedAtMs} />],
            ['Client address', node.clientAddress],
            own === undefined ? null : ['Certificate expires', <Age ms={own.endsAtMs} />],
            ['Watchers', watchers],
            ['Election timeout', `${raft.timing.electionMsMin} to ${raft.timing.electionMsMax} ms`],
            ['Leadership transfers', handovers],
          ]}
        />
      </Panel>
      <Panel title="Storage">
        <Facts
          label="Storage"
          rows={[
            ['Log', `${log.entries} entries, ${bytes(log.bytes)}`],
            [
              'Snapshot',
              snapshot.index === 0
                ? 'none yet'
                : `up to index ${snapshot.index}, ${bytes(snapshot.bytes)}`,
            ],
            ['Audit log', audit === null ? 'none yet' : `${audit.size} events`],
          ]}
        />
      </Panel>
      {witnesses.length > 0 && (
        <Panel title="Witnesses">
          <Facts
            label="Witnesses"
            rows={witnesses.map(({ name, cosigned, problem, alarm }) => [
              name,
              alarm?.found ??
                problem ??
                (cosigned === null ? 'no cosignature yet' : `cosigned ${cosigned.size} events`),
            ])}
          />
        </Panel>
      )}
    </>
  )
}

function bytes(count: number): string {
  if (count < 10_000) return `${count} bytes`
  if (count < 10_000_000) return `${Math.round(count / 1000)} kB`
  return `${Math.round(count / 1_000_000)} MB`
}
