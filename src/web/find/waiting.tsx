/** The top of the overview: changes that wait for the owner of the open key, and those that wait for others. */
import { escapeLine } from '../../domain/wording/index.js'
import { standingWarning } from '../../domain/changes/index.js'
import { onlyAlarms } from '../../domain/rollbacks/index.js'
import type { WaitingAnswer, WaitingList, WaitingRow } from '../../server/api/status-port/index.js'
import { ChangeTable, State } from '../changes/change-table.js'
import { JoinRequest, useJoinRequests } from '../join/requests.js'
import { CannotSign, useKeyObstacle } from '../keys/can-sign.js'
import { keyLink } from '../keys/key-link.js'
import { Empty } from '../parts/answered.js'
import { Badge, Id } from '../parts/badge.js'
import { Notice, Panel } from '../parts/layout.js'
import { standingPathOf } from '../../core/approval/index.js'
import { RelatedParagraphs } from '../related/related.js'
import { useRelated, waitingAs } from '../related/use-related.js'
import { Age, Upcoming, useNow } from '../parts/time.js'
import { linkTo } from '../routes.js'
import { useStandingList } from '../standing/standing-list.js'

/** Must match the node's `changesListedMax`. */
export const waitingShownMax = 200

interface ListProps {
  readonly list: WaitingList
  /** True if the longest list that the node allows was requested. */
  readonly isAll: boolean
}

export function WaitingForYou({
  answer: { own, rollouts, keys },
  person,
  openKeyId,
  isAll,
}: Pick<ListProps, 'isAll'> & {
  readonly answer: WaitingAnswer
  readonly person: string
  readonly openKeyId: string
}) {
  const toAcknowledge = keys.filter(({ state }) => state === 'pending').length
  const requests = useJoinRequests(person)
  const obstacle = useKeyObstacle()
  const ownCount = own.count + rollouts.count + toAcknowledge + requests.length
  const isBatch =
    own.count > own.changes.length ||
    own.changes.filter(({ needs }) => needs === 'approval').length > 1
  return (
    <Panel
      title="Waiting for you"
      count={ownCount}
      class="overview-own"
      actions={
        isBatch && (
          <a class="button first" href={linkTo(['review'])}>
            Review all
          </a>
        )
      }
    >
      {keys.map((key) => (
        <NewKey key={key.keyId} standing={key} isOpen={key.keyId === openKeyId} />
      ))}
      {requests.map((rows) => (
        <JoinRequest key={`${rows[0].id} ${rows[0].shortCode}`} rows={rows} />
      ))}
      <Renewals person={person} />
      {rollouts.count > 0 && (
        <List label="Rollouts waiting for you" list={rollouts} isOwn isAll={isAll} />
      )}
      {own.count > 0 && <List label="Waiting for you" list={own} isOwn isAll={isAll} />}
      {ownCount === 0 &&
        (obstacle === null ? (
          <Empty>No change needs an approval from {escapeLine(person)}.</Empty>
        ) : (
          <CannotSign obstacle={obstacle} />
        ))}
    </Panel>
  )
}

/** Names the standing approvals that the person uses or answers for, if they need a renewal now or soon. */
function Renewals({ person }: { readonly person: string }) {
  const list = useStandingList()
  if (list.kind !== 'ready') return null
  return list.value.approvals.map((view) => {
    const { name, people, approvers, maySuspend } = view
    const warning = standingWarning(view, Date.now())
    const isOwn = [people, approvers, maySuspend].some((ids) => ids.includes(person))
    return isOwn && warning !== undefined && <Renewal key={name} name={name} warning={warning} />
  })
}

function Renewal({ name, warning }: { readonly name: string; readonly warning: string }) {
  const waiting = waitingAs('edit', useRelated({ path: standingPathOf(name) }))
  return (
    <Notice tone="warn">
      {warning} {waiting.length === 0 && <a href={linkTo(['switch'], { renew: name })}>Renew it</a>}
      <RelatedParagraphs of={waiting} />
    </Notice>
  )
}

export function WaitingForOthers({ list, isAll }: ListProps) {
  if (list.count === 0) return null
  const title = 'Waiting for others'
  return (
    <Panel title={title} count={list.count}>
      <List label={title} list={list} isOwn={false} isAll={isAll} />
    </Panel>
  )
}

/** Stands for both lists while no key is open. */
export function WaitingForAnybody({ list, isAll }: ListProps) {
  const title = 'Waiting changes'
  return (
    <Panel
      title={title}
      count={list.count}
      actions={list.count > 0 && <a href={keyLink()}>Which of these wait for me?</a>}
    >
      {list.count > 0 ? (
        <List label={title} list={list} isOwn={false} isAll={isAll} />
      ) : (
        <Empty>
          No open changes. Propose one on <a href={linkTo(['values'])}>any value</a>.
        </Empty>
      )}
    </Panel>
  )
}

function NewKey({
  standing: { keyId, state, countsFrom },
  isOpen,
}: {
  readonly standing: WaitingAnswer['keys'][number]
  readonly isOpen: boolean
}) {
  return (
    <Notice>
      Your new key <Id of={keyId} />{' '}
      {state !== 'pending' ? (
        <>
          is in its cool-off, which ends{' '}
          {countsFrom === undefined ? 'later' : <Upcoming ms={countsFrom} />}. It can approve
          changes that are proposed after that.
        </>
      ) : isOpen ? (
        <>
          cannot sign yet. <a href={keyLink()}>Acknowledge it</a>.
        </>
      ) : (
        <>
          cannot sign yet. <a href={keyLink()}>Open it here</a> and acknowledge it, or run{' '}
          <code>countersign key ack</code> where it is. If it is not yours, have it revoked.
        </>
      )}
    </Notice>
  )
}

/** Two labels for each thing that a change needs: one if the user can do it, one if only others can. */
const asks = {
  approval: ['Approve', null],
  activation: ['Activate', 'to be activated'],
  ratification: ['Ratify', 'to be ratified'],
  answer: ['Answer', null],
  rollback: ['Roll back', null],
  pause: ['Pause', null],
  resume: ['Resume', null],
  waiver: ['Pass stage', null],
  check: [null, 'blocked by a check'],
  time: [null, null],
} as const

function List({
  label,
  list: { count, changes },
  isOwn,
  isAll,
}: ListProps & { readonly label: string; readonly isOwn: boolean }) {
  const stateOf = (row: WaitingRow) => {
    const hasFailed =
      row.needs === 'approval' && row.trials?.some(({ state }) => state === 'failed')
    const ask = isOwn && hasFailed === true ? 'Review' : asks[row.needs][isOwn ? 0 : 1]
    if (ask === null) return <State change={row} />
    return isOwn ? <strong class="overview-ask">{ask}</strong> : <Badge tone="open">{ask}</Badge>
  }
  const more = (count - changes.length).toLocaleString('en')
  return (
    <>
      <ChangeTable
        label={label}
        changes={changes}
        state={{ title: isOwn ? 'To do' : 'State', of: stateOf }}
        marks={(row) => <Marks row={row} />}
        time={{ title: 'Due', of: (row) => <Due row={row} /> }}
      />
      {count > changes.length && (
        <p class="changes-more">
          {isAll ? (
            <a href={linkTo(['changes'], { show: 'Open' })}>{more} more are less urgent</a>
          ) : (
            <a href={linkTo([''], { show: 'all' })}>Show {more} more</a>
          )}
        </p>
      )}
    </>
  )
}

function Marks({ row: { askedBy, rejectedBy } }: { readonly row: WaitingRow }) {
  const [first] = askedBy
  const others = askedBy.length > 1 ? ` and ${askedBy.length - 1} more` : ''
  return (
    <>
      {rejectedBy.length > 0 && <span class="tag bad">has a rejection</span>}
      {first !== undefined && (
        <span class="tag warn">
          question from {escapeLine(first)}
          {others}
        </span>
      )}
    </>
  )
}

const words = {
  expires: ['expires', 'has expired'],
  reverts: ['rolls back', 'overdue'],
  alarms: ['overwritten, due', 'overdue'],
  opens: ['can go live', 'can go live'],
  closes: ['window closes', 'window has closed'],
} as const

function Due({ row: { due, isUrgent, ratification } }: { readonly row: WaitingRow }) {
  const isPast = useNow((nowMs) => due !== null && due.atMs - nowMs <= 5000)
  if (due === null) return <span class="quiet">–</span>
  const [ahead, past] = words[onlyAlarms(ratification) ? 'alarms' : due.what]
  const text = isPast ? (
    past
  ) : (
    <>
      {ahead} <Age ms={due.atMs} />
    </>
  )
  return <span class={isUrgent ? 'overview-urgent' : undefined}>{text}</span>
}
