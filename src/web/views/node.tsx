/** One node: all details of this node, or what this node knows about another one. */
import { membersOf } from '../nodes/members.js'
import { Empty } from '../parts/answered.js'
import { Facts } from '../parts/table.js'
import { duration, Time } from '../parts/time.js'
import { useLive, type StatusView } from '../store.js'
import { escapeLine } from '../../client/review/index.js'

export function Node({ id }: { readonly id: string }) {
  const status = useLive(({ heard }) => heard?.status)
  const others = useLive(({ heard }) => heard?.others) ?? []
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
  const { role, trouble, isSelf, lag, holds } = member
  return (
    <>
      <h1>{id}</h1>
      {trouble !== null && <p class="notice">{escapeLine(trouble)}</p>}
      <div class="columns">
        <section>
          <h2>Membership</h2>
          <Facts
            label="Membership"
            rows={[
              ['Role', role],
              ['Address', status.cluster.members.find((each) => each.id === id)?.address ?? '–'],
              ['Last log index', holds ?? 'unknown'],
              ['Entries behind', lag ?? 'unknown'],
            ]}
          />
        </section>
        {isSelf ? <Own status={status} /> : <Link status={status} id={id} />}
      </div>
    </>
  )
}

function Link({ status, id }: { readonly status: StatusView; readonly id: string }) {
  const peer = status.peers.find((candidate) => candidate.id === id)
  if (peer === undefined) return null
  const { connected, clientAddress, replication } = peer
  return (
    <section>
      <h2>Seen from {status.node.id}</h2>
      <Facts
        label={`Seen from ${status.node.id}`}
        rows={[
          ['Connection', connected ? 'connected' : 'not connected'],
          ['Client address', clientAddress ?? 'unknown'],
          replication === null ? null : ['Last contact', `${duration(replication.silentMs)} ago`],
          replication === null ? null : ['Data in flight', bytes(replication.inflightBytes)],
        ]}
      />
    </section>
  )
}

function Own({ status }: { readonly status: StatusView }) {
  const { node, log, snapshot, audit, witnesses, watchers, raft, handovers, certificates } = status
  const own = certificates.find(({ name }) => name === node.id)
  return (
    <>
      <section>
        <h2>Process</h2>
        <Facts
          label="Process"
          rows={[
            ['Version', node.version],
            ['Running since', <Time ms={node.startedAtMs} />],
            ['Client address', node.clientAddress],
            own === undefined ? null : ['Certificate expires', <Time ms={own.endsAtMs} />],
            ['Watchers', watchers],
            [
              'Election timeout',
              `${String(raft.timing.electionMsMin)} to ${String(raft.timing.electionMsMax)} ms`,
            ],
            ['Leadership transfers', handovers],
          ]}
        />
      </section>
      <section>
        <h2>Storage</h2>
        <Facts
          label="Storage"
          rows={[
            ['Log', `${String(log.entries)} entries, ${bytes(log.bytes)}`],
            ['Snapshot', `up to index ${String(snapshot.index)}, ${bytes(snapshot.bytes)}`],
            ['Audit log', audit === null ? 'none yet' : `${String(audit.size)} leaves`],
          ]}
        />
      </section>
      {witnesses.length > 0 && (
        <section>
          <h2>Witnesses</h2>
          <Facts
            label="Witnesses"
            rows={witnesses.map(({ name, cosigned, problem, alarm }) => [
              name,
              alarm?.found ??
                problem ??
                (cosigned === null
                  ? 'no cosignature yet'
                  : `cosigned ${String(cosigned.size)} leaves`),
            ])}
          />
        </section>
      )}
    </>
  )
}

function bytes(count: number): string {
  if (count < 10_000) return `${String(count)} bytes`
  if (count < 10_000_000) return `${String(Math.round(count / 1000))} kB`
  return `${String(Math.round(count / 1_000_000))} MB`
}
