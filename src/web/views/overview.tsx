/** The health of the cluster, and what waits for people. */
import { escapeLine, plainWords } from '../../client/review/index.js'
import type { ChangesView } from '../../server/admin/index.js'
import { ChangeTable } from '../changes/change-table.js'
import { useAnswer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { ClusterMap, NodeTable } from '../nodes/cluster-map.js'
import { membersOf } from '../nodes/members.js'
import { Empty } from '../parts/answered.js'
import { Facts } from '../parts/table.js'
import { duration, Time } from '../parts/time.js'
import { linkTo } from '../routes.js'
import { latestOf, useLive, type ChangeRow, type StatusView } from '../store.js'

const open = new Set(['OPEN', 'APPROVED'])
const recentMax = 12

export function Overview() {
  const status = useLive(({ heard }) => heard?.status)
  const changes = useLive(({ heard }) => heard?.changes)
  const others = useLive(({ heard }) => heard?.others) ?? []
  const duties = useDuties()
  if (status === undefined || changes === undefined) return <h1>Cluster</h1>
  const members = membersOf(status, others)
  const own = new Set(duties?.changes.map(({ changeId }) => changeId))
  return (
    <>
      <h1 class="unseen">Cluster {status.cluster.name}</h1>
      <Alarms status={status} />
      {duties !== null && <Duties {...duties} />}
      <section class="cluster" aria-label="Nodes">
        <ClusterMap status={status} members={members} />
        <NodeTable members={members} />
        <LogFacts status={status} />
      </section>
      {(own.size === 0 || status.changes.open > own.size) && (
        <Waiting
          title={duties === null ? 'Waiting for approval' : 'Waiting for others'}
          changes={changes.filter(({ changeId }) => !own.has(changeId))}
          total={status.changes.open - own.size}
        />
      )}
      <h2>Recently decided</h2>
      <ChangeTable
        label="Recently decided"
        changes={changes.filter(({ state }) => !open.has(state)).slice(0, recentMax)}
        nothing="Nothing has been decided yet."
      />
    </>
  )
}

function Waiting({
  title,
  changes,
  total,
}: {
  readonly title: string
  readonly changes: readonly ChangeRow[]
  readonly total: number
}) {
  const waiting = changes.filter(({ state }) => open.has(state))
  const more = total - waiting.length
  return (
    <>
      <h2>
        {title} <span class="count">{total}</span>
      </h2>
      {total === 0 ? (
        <Empty>
          No open changes. Propose one with <code>countersign propose</code>.
        </Empty>
      ) : (
        <ChangeTable label={title} changes={waiting} nothing="" />
      )}
      {more > 0 && (
        <p class="more">
          <a href={linkTo(['changes'])}>{more} more are open</a>
        </p>
      )}
    </>
  )
}

function LogFacts({ status }: { readonly status: StatusView }) {
  const { indexes, audit, term, logTimeMs, stateDigest, cluster } = status
  const certified = audit?.certified ?? null
  return (
    <Facts
      label="Log"
      rows={[
        ['Commit index', indexes.commit],
        [
          'Certified',
          certified === null ? (
            'nothing yet'
          ) : (
            <>
              {certified.size} of {audit?.size} leaves
              {certified.ageMs !== null && (
                <span class="quiet"> {duration(certified.ageMs)} ago</span>
              )}
            </>
          ),
        ],
        ['Term', term],
        ['Log time', <Time ms={logTimeMs} />],
        ['State hash', <code title={stateDigest}>{stateDigest.slice(0, 12)}</code>],
        ['Feature level', cluster.featureLevel],
      ]}
    />
  )
}

/** What somebody has to look at now; mostly nothing. */
function Alarms({ status }: { readonly status: StatusView }) {
  const { leader, unratified, rollouts, diskStalled, audit, timeHeldBack } = status
  const { clockProblem, misplaced, certificates, setBack, copies } = status
  const incidents = useLive(({ heard }) => heard?.incidents) ?? []
  const alarms = [
    ...(leader === null
      ? ['No leader is known. Nothing can be committed until a majority of the nodes elects one.']
      : []),
    ...(diskStalled ? ['The disk of this node has stalled.'] : []),
    ...(timeHeldBack === null ? [] : [`Log time has stopped: ${plainWords(timeHeldBack)}`]),
    ...(clockProblem === null ? [] : [clockProblem]),
    ...misplaced.map(
      ({ id, address }) =>
        `${id} is not at ${address}. If it has moved, run: countersign node move`,
    ),
    ...certificates.flatMap(({ problem }) => problem ?? []),
    ...setBack.map(
      ({ node }) =>
        `${node} runs on an older copy of its disk and may have lost entries that it acknowledged. Replace it, then stop it: countersign node replace ${node} --with NEW-ID`,
    ),
    ...new Set(
      copies.map(
        ({ node }) =>
          `Two processes run as ${node}. Its folder or its machine was copied. Stop one of them.`,
      ),
    ),
    ...(audit?.differing ?? []).map(
      ({ node }) => `${node} has signed a different audit log. Do not delete its data.`,
    ),
  ]
  const open = incidents.filter(({ state }) => state === 'open')
  const held = rollouts.filter(({ state }) => state === 'held' || state === 'paused')
  if (alarms.length + open.length + unratified.length + held.length === 0) return null
  return (
    <div class="alarms" role="alert">
      <ul>
        {alarms.map((text) => (
          <li key={text}>{text}</li>
        ))}
        {open.map(({ changeId, title, trigger }) => (
          <li key={changeId}>
            <a href={linkTo(['incidents', changeId])}>{escapeLine(title)}</a> is{' '}
            {trigger === undefined ? 'an open incident.' : `blamed for ${trigger}.`}
          </li>
        ))}
        {unratified.map(({ changeId, title, state, until }) => (
          <li key={changeId}>
            <a href={linkTo(['changes', changeId])}>{escapeLine(title)}</a>
            {state === 'overdue' ? (
              ' is an emergency change that was not ratified in time. It could not be rolled back.'
            ) : (
              <>
                {' '}
                is an emergency change. It has to be ratified
                {until !== undefined && (
                  <>
                    {' '}
                    by <Time ms={until} />
                  </>
                )}
                , or it is rolled back.
              </>
            )}
          </li>
        ))}
        {held.map(({ changeId, title, state, stage, stages }) => (
          <li key={changeId}>
            <a href={linkTo(['changes', changeId])}>{escapeLine(title)}</a> is{' '}
            {state === 'held' ? 'on hold' : 'paused'} in stage {stage + 1} of {stages}.
          </li>
        ))}
      </ul>
    </div>
  )
}

/** Nobody signs as many in a day. */
const lookedThrough = 200

interface OwnDuties {
  readonly person: string
  readonly changes: readonly ChangeRow[]
  /** There are more open changes than were looked at. */
  readonly isCut: boolean
}

/** Null while no key is open, and until the node has answered. */
function useDuties(): OwnDuties | null {
  const signer = useSigner()
  const newest = useLive(({ heard }) => heard?.changes[0]?.openedIndex) ?? 0
  useLive(({ heard }) => heard?.version)
  const path = `/changes?state=OPEN,APPROVED&limit=${String(lookedThrough)}`
  const answer = useAnswer<ChangesView>(signer === null ? null : path, newest)
  if (signer === null || answer.kind !== 'ready') return null
  const { person } = signer
  const { changes, next } = answer.value
  return {
    person,
    changes: changes.map(latestOf).filter((change) => waitsFor(change, person)),
    isCut: next !== null,
  }
}

/** Changes that the user of the open key can approve. They come first. */
function Duties({ person, changes, isCut }: OwnDuties) {
  return (
    <section class="duties">
      <h2>
        Waiting for you <span class="count">{changes.length}</span>
      </h2>
      <ChangeTable
        label="Waiting for you"
        changes={changes}
        nothing={`No change needs an approval from ${person}.`}
      />
      {isCut && (
        <p class="more">
          Only the latest {lookedThrough} open changes were checked.{' '}
          <a href={linkTo(['changes'], { show: 'Open' })}>See all</a>
        </p>
      )}
    </section>
  )
}

/** A person who has approved or rejected has nothing left to do. */
function waitsFor({ missing, approvedBy, rejectedBy }: ChangeRow, person: string): boolean {
  return (
    ![...approvedBy, ...rejectedBy].includes(person) &&
    missing.some(({ candidates }) => candidates.includes(person))
  )
}
