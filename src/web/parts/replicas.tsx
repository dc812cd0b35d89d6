/** Who runs a change: the sentence, and the replicas that do not. */
import { useRef } from 'preact/hooks'
import {
  adoptionText,
  isWorthShowing,
  livenessOf,
  nextStepTexts,
  stragglerStateText,
  waitsForText,
  type Liveness,
} from '../../domain/rollouts/words/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { Adoption, Straggler } from '../../domain/rollouts/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { useAnswer } from '../http.js'
import { ToService } from '../services/links.js'
import { useLive } from '../store.js'
import { Advice } from './advice.js'
import { Badge, type Tone } from './badge.js'
import { Panel } from './layout.js'
import { clockText, dayText } from './moments.js'
import { onDemand } from './on-demand.js'
import { Table } from './table.js'
import { Time, useBeat } from './time.js'
import { UserText } from './user-text.js'

const Requests = onDemand(async () => (await import('./requests.js')).Requests)

/** Reports are not in the log, so no event tells of them. The page asks more often while it expects news. */
const everyMs = { moving: 1000, settled: 5000 }

/** Shows nothing if the node cannot say, or if the cluster does not use reports. */
export function Replicas({
  changeId,
  rules,
  title = 'Replicas',
  hasEnded = false,
}: {
  /** True for a temporary change that has ended. Its replicas have nothing to recover from. */
  readonly hasEnded?: boolean
  readonly title?: string
  readonly changeId: string
  readonly rules?: ChangeView['rules']
}) {
  const isMoving = useRef(false)
  const beat = useBeat(isMoving.current ? everyMs.moving : everyMs.settled)
  const isLost = useLive(({ connection }) => connection === 'lost')
  const answer = useAnswer<Adoption>(`/changes/${changeId}/adoption`, beat)
  const adoption = answer.kind === 'ready' ? answer.value : undefined
  isMoving.current = adoption !== undefined && adoption.units > 0 && !adoption.isComplete
  if (adoption === undefined || !isWorthShowing(adoption, rules)) return null
  const [tone, words] = badges[livenessOf(adoption)]
  const waitsFor = waitsForText(adoption)
  return (
    <Panel title={title} class="units">
      <p role="status">
        {isLost ? (
          <Badge>last known</Badge>
        ) : (
          <Badge tone={tone}>
            {words[hasEnded && adoption.of === 'rollback' ? 'end' : adoption.of]}
          </Badge>
        )}{' '}
        · {adoptionText(adoption, shortTimeText)}
      </p>
      {waitsFor !== undefined && <p class="quiet">This stage: {waitsFor}</p>}
      {nextStepTexts(adoption).map((text) => (
        <p key={text}>
          <Advice of={text} />
        </p>
      ))}
      {adoption.requests?.map((one, at) => (
        <Requests key={at} of={one} />
      ))}
      <Stragglers label="Replicas without the values" of={adoption.stragglers} />
    </Panel>
  )
}

const badges: Readonly<Record<Liveness, readonly [Tone, Record<Adoption['of'] | 'end', string>]>> =
  {
    live: ['good', { change: 'live', rollback: 'recovered', end: 'ended' }],
    written: ['plain', { change: 'written', rollback: 'written', end: 'written' }],
    'under-way': ['open', { change: 'not live yet', rollback: 'not recovered yet', end: 'ending' }],
    failing: [
      'bad',
      {
        change: 'not live everywhere',
        rollback: 'not recovered everywhere',
        end: 'not ended everywhere',
      },
    ],
    unknown: ['plain', { change: 'unknown', rollback: 'unknown', end: 'unknown' }],
  }

export function shortTimeText(ms: number): string {
  const nowMs = Date.now()
  return dayText(ms) === dayText(nowMs) ? clockText(ms) : `${dayText(ms, nowMs)}, ${clockText(ms)}`
}

export function Stragglers({
  label,
  of,
}: {
  readonly label: string
  readonly of: readonly Straggler[]
}) {
  const rows = of.filter(({ state }) => state !== 'unreporting').map((one, at) => ({ ...one, at }))
  if (rows.length === 0) return null
  return (
    <Table
      label={label}
      rows={rows}
      keyOf={({ at }) => String(at)}
      columns={[
        { title: 'Replica', of: ({ unit }) => <UserText of={unit} /> },
        { title: 'State', of: ({ state }) => stragglerStateText(state) },
        // For a pending replica, `since` is when it got its earlier values.
        { title: 'Since', of: ({ state, since }) => state !== 'pending' && <Time ms={since} /> },
        {
          title: 'Reporter',
          of: ({ person }) => <ToService of={{ record: person }}>{escapeLine(person)}</ToService>,
        },
        { title: 'Reason', of: ({ why = '' }) => <UserText of={why} /> },
      ]}
    />
  )
}
