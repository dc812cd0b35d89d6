/** Everything that happened in a period, in one form for the marks of the chart and for the lists. */
import type { ComponentChildren } from 'preact'
import { isSystemPath } from '../../core/approval/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { TimelineAnswer } from '../../server/api/status-port/index.js'
import type { TimelineEvent } from '../../domain/queries/index.js'
import { withArrows } from '../parts/arrows.js'
import { Time } from '../parts/time.js'
import { UserText } from '../parts/user-text.js'
import { linkTo } from '../routes.js'
import { FreezeFacts } from './freezes.js'

export const lanes = ['Changes', 'Deploys', 'Freezes', 'Nodes'] as const

export interface TimelineEntry {
  readonly key: string
  readonly lane: (typeof lanes)[number]
  /** The class of its mark. */
  readonly look: string
  readonly at: number
  /** Set for what lasts. */
  readonly until?: number
  readonly what: string
  /** What it is about, as plain text. */
  readonly name: string
  readonly details: () => ComponentChildren
  readonly event?: TimelineEvent
}

/** Newest first. */
export function entriesOf(answer: TimelineAnswer): readonly TimelineEntry[] {
  const entries = [
    ...answer.events.map((event) => eventEntry(event)),
    ...answer.freezes.map(freezeEntry),
    ...answer.failures.map((failure) => failureEntry(failure, answer.nowMs)),
    ...startEntry(answer),
  ]
  return entries.sort((a, b) => b.at - a.at)
}

export function eventEntry(event: TimelineEvent, difference = ''): TimelineEntry {
  const { kind, at, index, changeId, title, node, path, pathCount, by, standing } = event
  const look = event.isEnd === true ? 'activation' : kind
  const key = `${index} ${kind} ${changeId}`
  if (node !== undefined) {
    const details = () => <a href={linkTo(['nodes', node])}>{node}</a>
    return { key, at, lane: 'Nodes', look: 'node', what: whatOf(event), name: node, details }
  }
  if (kind === 'restore') {
    const name = 'The cluster, from a backup'
    return { key, at, lane: 'Nodes', look: 'node', what: whatOf(event), name, details: () => name }
  }
  const paths = escapeLine(path) + (pathCount > 1 ? ` and ${pathCount - 1} more` : '')
  const details = () => (
    <>
      <a href={linkTo([look === 'rollback' ? 'incidents' : 'changes', changeId])}>
        <UserText of={title} />
      </a>
      <span class="quiet small">
        <code>{difference === '' || kind === 'rollback' ? paths : withArrows(difference)}</code>
        {by.length > 0 && ` by ${by.join(', ')}`}
        {standing !== undefined &&
          kind !== 'rollback' &&
          ` under the standing approval ${standing}`}
      </span>
    </>
  )
  const lane = kind === 'deployment' ? 'Deploys' : 'Changes'
  return { key, at, lane, look, what: whatOf(event), name: escapeLine(title), details, event }
}

function whatOf({ kind, stage, isEmergency, isEnd }: TimelineEvent): string {
  if (isEnd === true) return 'Ended'
  if (stage !== undefined) return `Stage ${stage.number} of ${stage.of}`
  if (kind === 'activation' && isEmergency) return 'Emergency'
  return words[kind]
}

const words: Readonly<Record<TimelineEvent['kind'], string>> = {
  activation: 'Activated',
  deployment: 'Deployment',
  stage: 'Next stage',
  rollback: 'Rolled back',
  restore: 'Restored',
  isolated: 'Isolated',
  released: 'Released',
  replaced: 'Replaced',
}

function freezeEntry(freeze: TimelineAnswer['freezes'][number]): TimelineEntry {
  const { id, from: at, until, paths } = freeze
  const details = () => (
    <span>
      <FreezeFacts freeze={freeze} /> Until <Time ms={until} isShort />.
    </span>
  )
  const name = escapeLine(paths.join(', '))
  return {
    key: `${id} ${at}`,
    lane: 'Freezes',
    look: 'freeze',
    at,
    until,
    what: 'Freeze',
    name,
    details,
  }
}

type Failure = TimelineAnswer['failures'][number]

const symptomWords: Readonly<Record<Failure['symptoms'][number], string>> = {
  silent: 'no contact with a majority',
  paused: 'pauses',
  flapping: 'broken connections',
  'slow-disk': 'a slow disk',
  'slow-link': 'a slow network',
}

function failureEntry({ node, from: at, until, symptoms }: Failure, nowMs: number): TimelineEntry {
  const why = symptoms.map((symptom) => symptomWords[symptom]).join(', ')
  const details = () => (
    <span>
      <a href={linkTo(['nodes', node])}>{node}</a> {until === null ? 'has' : 'had'} {why}
      {until !== null && (
        <>
          {' '}
          until <Time ms={until} />
        </>
      )}
      .
    </span>
  )
  const shown = { look: 'outage', what: 'Node failure', name: `${node}: ${why}`, details }
  return { key: `${node} ${at}`, lane: 'Nodes', at, until: until ?? nowMs, ...shown }
}

function startEntry({
  node: { id, startedAtMs: at },
  from,
  to,
}: TimelineAnswer): readonly TimelineEntry[] {
  if (at < from || at > to) return []
  const details = () => <a href={linkTo(['nodes', id])}>{id}</a>
  return [{ key: 'start', lane: 'Nodes', look: 'node', at, what: 'Started', name: id, details }]
}

/** `note` returns what is said under the time of an entry. */
export function EntryList({
  label,
  entries,
  note,
}: {
  readonly label: string
  readonly entries: readonly TimelineEntry[]
  readonly note?: (entry: TimelineEntry) => string
}) {
  return (
    <ol class="timeline-entries" aria-label={label}>
      {entries.map((entry) => (
        <li key={entry.key}>
          <span class="when">
            <Time ms={entry.at} /> {note && <span class="quiet small">{note(entry)}</span>}
          </span>
          <span class="what">
            <span class={`timeline-mark ${entry.look}`} aria-hidden="true" /> {entry.what}
          </span>
          <span class="about">{entry.details()}</span>
          {entry.event && <Action event={entry.event} name={entry.name} />}
        </li>
      ))}
    </ol>
  )
}

function Action({ event, name }: { readonly event: TimelineEvent; readonly name: string }) {
  const { kind, state, changeId, path } = event
  if (kind === 'rollback') return null
  if (state === 'ROLLED_BACK') return <span class="action quiet small">no longer active</span>
  // A key or a freeze is not what makes a signal go bad, and many such documents cannot go back.
  if (isSystemPath(path)) return null
  return (
    <a
      class="action button"
      href={linkTo(['rollback'], { change: changeId })}
      aria-label={`Roll back ${name}`}
    >
      Roll back
    </a>
  )
}
