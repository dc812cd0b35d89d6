import { useOwnStatus } from './own-status.js'
import { useRef } from 'preact/hooks'
import { cellsOf, isUnwellCell } from '../../domain/trouble/index.js'
import type { ServiceList } from '../../domain/queries/index.js'
import type { WaitingAnswer } from '../../server/api/status-port/index.js'
import { ChangeTable, decided } from '../changes/change-table.js'
import { Alarms } from '../find/alarms.js'
import { RollbackNotice } from '../find/rollback-notice.js'
import { useSearch, type SearchResult } from '../find/search.js'
import {
  WaitingForAnybody,
  WaitingForOthers,
  WaitingForYou,
  waitingShownMax,
} from '../find/waiting.js'
import { useAnswer } from '../http.js'
import { useSigner } from '../keys/signer.js'
import { Answered, Empty, FailureNote } from '../parts/answered.js'
import { Panel } from '../parts/layout.js'
import { onDemand } from '../parts/on-demand.js'
import { linkTo, routeWith, type Query } from '../routes.js'
import { useLiveAnswer } from '../services/live-answer.js'
import { InForce } from '../standing/in-force.js'
import { useLive } from '../store.js'
import { FreezeNotice } from '../timeline/freezes.js'
import { Health } from './health.js'

const Troubles = onDemand(async () => (await import('./trouble.js')).Troubles)

const waitingShown = 3
const decidedShown = 3

export function Overview({ query }: { readonly query: Query }) {
  const version = useLive(({ nodeState }) => nodeState?.version) ?? 0
  const status = useOwnStatus(version)
  const signer = useSigner()
  const isAll = query['show'] === 'all'
  // A deadline can pass while `version` stays the same, so also refetch when log time advances.
  const waiting = useAnswer<WaitingAnswer>(
    routeWith('/waiting', {
      limit: isAll ? waitingShownMax : waitingShown,
      person: signer?.person,
    }),
    `${version} ${status?.logTimeMs ?? 0}`,
  )
  const recent = useSearch({ text: '', order: 'decided', limit: decidedShown }, version)
  const health = useLiveAnswer<ServiceList>('/services')
  const services = health.kind === 'ready' ? health.value : undefined
  const isTroubled =
    (services !== undefined && cellsOf(services).some(isUnwellCell)) ||
    (health.kind !== 'waiting' && (status?.ongoingIncidents.length ?? 0) > 0)
  // The temporary changes load after the lists, so that they do not delay what waits for the user.
  const isListed = useRef(false)
  isListed.current ||=
    waiting.kind !== 'waiting' && (!recent.isRunning || recent.changes.length > 0)
  return (
    <div class="stack">
      <h1 class="unseen">Overview</h1>
      {status !== undefined && isTroubled && <Troubles status={status} services={services} />}
      {status !== undefined && <Alarms status={status} />}
      {status !== undefined && <Health answer={health} rollouts={status.rollouts} />}
      <Answered answer={waiting}>
        {(answer) =>
          signer === null ? (
            <WaitingForAnybody list={answer.others} isAll={isAll} />
          ) : (
            <WaitingForYou {...{ answer, isAll }} person={signer.person} openKeyId={signer.keyId} />
          )
        }
      </Answered>
      <RollbackNotice />
      <FreezeNotice />
      {isListed.current && <InForce />}
      {signer !== null && waiting.kind === 'ready' && (
        <WaitingForOthers list={waiting.value.others} isAll={isAll} />
      )}
      {!isTroubled && <Decided recent={recent} />}
    </div>
  )
}

function Decided({ recent: { changes, isRunning, failure } }: { readonly recent: SearchResult }) {
  const title = 'Recently decided'
  return (
    <Panel title={title} actions={<a href={linkTo(['changes'], { show: 'Decided' })}>See all</a>}>
      {failure !== null && <FailureNote failure={failure} />}
      {changes.length > 0 && <ChangeTable label={title} changes={changes} time={decided} />}
      {changes.length === 0 && !isRunning && failure === null && (
        <Empty>Nothing has been decided yet.</Empty>
      )}
    </Panel>
  )
}
