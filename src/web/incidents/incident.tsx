import { replicaReportsTrigger } from '../../core/approval/index.js'
import {
  endedByText,
  isCleanRollback,
  recoveryTimeText,
  tookText,
  triggerText,
} from '../../domain/incidents/words/index.js'
import { escapeLine, plainWords } from '../../domain/wording/index.js'
import { readEvidence, rollbackHarmText } from '../../domain/incidents/index.js'
import type {
  ChangesView,
  IncidentAnswer,
  IncidentMetrics,
} from '../../server/api/status-port/index.js'
import { describeTimeline, type IncidentSummary } from '../../domain/queries/index.js'
import { useAnswer } from '../http.js'
import { Answered, Empty, FailureNote } from '../parts/answered.js'
import { Badge, Id, type Tone } from '../parts/badge.js'
import { PageHeader, Panel } from '../parts/layout.js'
import { Facts, Table } from '../parts/table.js'
import { duration, Time, useBeat } from '../parts/time.js'
import { Stragglers, Replicas } from '../parts/replicas.js'
import { UserText } from '../parts/user-text.js'
import { Related } from '../related/related.js'
import { linkTo } from '../routes.js'
import { useLive } from '../store.js'
import { MetricPlots } from './incident-metrics.js'

const trail = <a href={linkTo(['incidents'])}>Incidents</a>

/** `id` is the change id or a prefix of it. */
export function Incident({ id }: { readonly id: string }) {
  const version = useIncidentsVersion()
  const isShort = /^[0-9a-f]{4,31}$/.test(id)
  const named = useAnswer<ChangesView>(
    isShort ? `/changes?id=${id}&state=ACTIVE,ROLLED_BACK` : null,
  )
  const candidates = named.kind === 'ready' ? named.value.changes : []
  const changeId = !isShort ? id : candidates.length === 1 ? candidates[0]?.changeId : undefined
  const answer = useAnswer<{ readonly incident: IncidentAnswer }>(
    changeId === undefined ? null : `/incidents/${encodeURIComponent(changeId)}`,
    version,
  )
  if (answer.kind === 'ready') return <Page incident={answer.value.incident} />
  if (changeId !== undefined && answer.kind === 'waiting')
    return <Answered answer={answer}>{() => null}</Answered>
  return (
    <>
      <PageHeader title="Incident" trail={trail} />
      {answer.kind === 'failed' ? (
        <FailureNote failure={answer.failure} />
      ) : (
        <Answered answer={named}>
          {() => (
            <Empty>
              {candidates.length === 0 ? 'No incident has' : 'Several changes have'} an id that
              begins with <code>{id}</code>.{' '}
              <a href={linkTo(['changes'], { q: id })}>Search the changes</a>
            </Empty>
          )}
        </Answered>
      )}
    </>
  )
}

/** A recovery updates an incident without updating its change. */
export function useIncidentsVersion(): string {
  return useLive(({ nodeState }) => {
    const recovered = nodeState?.incidents.map((one) => [
      one.recoveredAt,
      one.awaitsRecovery,
      one.firstBadAt,
      one.endedBy,
    ])
    return [nodeState?.version, recovered].join()
  })
}

function Page({ incident }: { readonly incident: IncidentAnswer }) {
  const { changeId, title, state, firstBadAt, detectedAt, endedAt } = incident
  const began = firstBadAt ?? detectedAt
  const isRecent = endedAt === undefined || Date.now() - endedAt < shownAfterMs
  const beat = useBeat(isRecent ? everyMs : null)
  const around = useAnswer<IncidentMetrics>(`/incidents/${changeId}/signals`, beat)
  const hasMetrics = around.kind === 'ready' && around.value.signals.length > 0
  const failed =
    incident.detections
      .map(({ evidence }) => readEvidence(evidence ?? undefined).stragglers)
      .find(({ length }) => length > 0) ?? []
  const harm = rollbackHarmText(incident)
  const actions = (
    <>
      {state !== 'rolled-back' && (
        <a
          class={state === 'open' ? 'button first' : 'button'}
          href={linkTo(['rollback'], { change: changeId })}
        >
          Roll back
        </a>
      )}
      <a class="button" href={linkTo(['changes', changeId])}>
        Open change <Id of={changeId} />
      </a>
    </>
  )
  return (
    <div class="incident">
      <PageHeader title={<UserText of={title} />} trail={trail} actions={actions}>
        <IncidentBadge incident={incident} />{' '}
        <span>
          {states[state][2]} {incident.keepsRunning}
        </span>
      </PageHeader>
      <div class="stack">
        <Related to={{ changeId }} />
        <Obstacle incident={incident} />
        {harm !== undefined && <p class="failure">Note that {harm}.</p>}
        <Figures incident={incident} began={began} />
        <Replicas changeId={changeId} />
        <div class="incident-columns">
          <Panel title="What happened">
            <Timeline incident={incident} began={began} />
            <Proof incident={incident} />
          </Panel>
          {failed.length > 0 && (
            <Panel title="Replicas that failed" class="units">
              <Stragglers label="Replicas that failed" of={failed} />
            </Panel>
          )}
          {(incident.trigger !== replicaReportsTrigger || hasMetrics) && (
            <Panel title="Metrics measured by this node">
              <Answered answer={around}>
                {(found) => <MetricPlots incident={incident} around={found} />}
              </Answered>
            </Panel>
          )}
        </div>
        <Panel title="What each node saw">
          <Detections incident={incident} />
        </Panel>
      </div>
    </div>
  )
}

/** Metrics are refreshed for this long after the incident has ended. */
const shownAfterMs = 300_000
const everyMs = 5000

function Figures({
  incident,
  began,
}: {
  readonly incident: IncidentAnswer
  readonly began: number
}) {
  const recovery = recoveryTimeText(incident)
  const endedBy = endedByText(incident)
  return (
    <Facts
      label="Figures"
      class="panel incident-figures"
      rows={[
        ['Detected by', triggerText(incident.trigger ?? 'people')],
        ['Started', <Time ms={began} />],
        ['Time to detect', tookText(incident.timeToDetectMs)],
        ['Time to roll back', tookText(incident.timeToRestoreMs)],
        recovery === undefined ? null : ['Time to recover', recovery],
        endedBy === undefined ? null : ['Ended by', endedBy],
      ]}
    />
  )
}

function Obstacle({ incident }: { readonly incident: IncidentAnswer }) {
  const { state, obstacle, inTheWay } = incident
  if (state === 'rolled-back' || (obstacle === '' && inTheWay.length === 0)) return null
  return (
    <p class="failure">
      {escapeLine(plainWords(obstacle))}{' '}
      {inTheWay.length > 0 && (
        <>
          Roll these back first:{' '}
          {inTheWay.map((id) => (
            <Id key={id} of={id} to={linkTo(['changes', id])} />
          ))}
        </>
      )}
    </p>
  )
}

function Proof({ incident }: { readonly incident: IncidentAnswer }) {
  const { leaves, changeId } = incident
  if (leaves === undefined) return null
  const named = [
    ['the activation', leaves.activated],
    ['the rollback', leaves.takenBack],
  ] as const
  return (
    <p class="quiet">
      In the audit log:{' '}
      {named.map(([what, leaf]) =>
        leaf === undefined ? null : (
          <span key={what}>
            <a href={linkTo(['audit'], { leaf })}>{what}</a>,{' '}
          </span>
        ),
      )}
      <a href={linkTo(['audit'], { change: changeId })}>all events of the change</a>.
    </p>
  )
}

interface Step {
  readonly at: number
  readonly index?: number
  readonly what: string
  readonly text: string
}

function Timeline({
  incident,
  began,
}: {
  readonly incident: IncidentAnswer
  readonly began: number
}) {
  const steps = stepsOf(incident)
  const isBad = steps.findIndex(({ what }) => what === 'went-bad')
  return (
    <ol class="timeline">
      {steps.map(({ at, index, what, text }, i) => (
        <li key={i} class={what}>
          <span class="after">{afterText(at - began, isBad >= 0 && i >= isBad)}</span>
          <span class="what">{text}</span>
          <span class="quiet">
            <Time ms={at} />
            {index !== undefined && <> at log index {index}</>}
          </span>
        </li>
      ))}
    </ol>
  )
}

function stepsOf(incident: IncidentAnswer): readonly Step[] {
  const before = incident.before.map(({ what, at, index, by }) => ({
    what,
    at,
    index,
    text: what === 'proposed' ? `${by} proposes it` : `${by} approves it`,
  }))
  return [...before, ...describeTimeline(incident)]
}

/** Log time can lag the detectors' clocks by seconds, so a later step is never shown with a negative offset. */
function afterText(ms: number, isLater: boolean): string {
  if (ms === 0 || (isLater && ms < 0)) return '0'
  return `${ms < 0 ? '−' : '+'}${duration(Math.abs(ms))}`
}

function Detections({ incident }: { readonly incident: IncidentAnswer }) {
  const { detections } = incident
  if (detections.length === 0)
    return <Empty>No detector reported this change. People noticed the problem.</Empty>
  const rows = detections.map((word) => ({
    ...word,
    read: readEvidence(word.evidence ?? undefined),
  }))
  return (
    <Table
      label="What each node saw"
      rows={rows}
      keyOf={({ person }) => person}
      columns={[
        { title: 'Node', of: ({ node }) => node },
        { title: 'Reported', of: ({ at }) => <Time ms={at} /> },
        { title: 'Symptom', of: ({ read, trigger }) => escapeLine(read.why || trigger) },
        {
          title: 'Why this change',
          of: ({ read }) => escapeLine(read.blamed) || 'no reason given',
        },
        { title: 'Asks for', of: ({ action }) => requests[action] },
      ]}
    />
  )
}

const requests = { rollback: 'a rollback', freeze: 'a freeze' } as const

const states: Readonly<Record<IncidentSummary['state'], readonly [Tone, string, string]>> = {
  open: ['bad', 'open', 'The change was blamed and is still active. It can be rolled back.'],
  'rolled-back': ['good', 'rolled back', 'The change was rolled back.'],
  frozen: ['warn', 'frozen', 'The change could not be rolled back, so its paths are frozen.'],
  watched: [
    'plain',
    'not rolled back',
    'The change was blamed, but nobody rolled it back in time.',
  ],
}

export function IncidentBadge({ incident }: { readonly incident: IncidentSummary }) {
  const [tone, word, hint] = states[incident.state]
  if (incident.awaitsRecovery === true) {
    return (
      <Badge tone="bad" hint={hint}>
        {word}, not recovered
      </Badge>
    )
  }
  return (
    <Badge tone={tone === 'good' && !isCleanRollback(incident) ? 'warn' : tone} hint={hint}>
      {word}
    </Badge>
  )
}
