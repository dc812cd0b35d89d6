import { textBytesOf } from './bodies/report.js'
import { limits } from './limits.js'
import type { UnitReport } from './types.js'

/** Marks a unit that runs nothing, because it waits for its first values. */
export const waitingLabel = 'countersign/waiting'

/** Marks a unit that has accepted newer values, which its program gets at its next start. */
export const restartDueLabel = 'countersign/restart-due'

/** Marks a unit whose files were edited or deleted, with the time at which it noticed. No rollout depends on it. */
export const driftedLabel = 'countersign/drifted'

/** Marks a unit whose program is still within its time to start, with how its health check has failed. No rollout depends on it. */
export const unreadyLabel = 'countersign/unready'

/** Marks a unit that has written its files, and does not know whether its program has loaded them. No rollout depends on it. */
export const writtenLabel = 'countersign/written'

/** A relay's count of the processes that report under one name. */
export const processesLabel = 'countersign/processes'

/** Adds the label only if it fits, because the nodes would refuse the whole report. */
export function withLabel(report: UnitReport, name: string, value: string): UnitReport {
  const labels = [...(report.labels ?? []), { name, value }]
  const marked = { ...report, labels }
  const fits =
    labels.length <= limits.readerLabelsMax && textBytesOf(marked) <= limits.reportedUnitBytesMax
  return fits ? marked : report
}

/** The reasons why a unit can lack a change while it takes later ones. Each has a label that lists their deliveries. */
type Gap = 'held-back' | 'skipped' | 'ahead' | 'early'

const gapLabels: Readonly<Record<Gap, string>> = {
  'held-back': 'countersign/held-back',
  skipped: 'countersign/skipped',
  // This one lists the later ones, and the unit's revision stays below what it lacks. So no older node lifts a stop.
  ahead: 'countersign/ahead',
  // This one lists the activations that a new unit took before their stages reached it. No rollout depends on it.
  early: 'countersign/early',
}

/** Keeps the newest revisions if the label cannot hold all. */
export function withGaps(report: UnitReport, gap: Gap, revisions: readonly number[]): UnitReport {
  if (revisions.length === 0) return report
  const text = ` ${revisions.join(' ')}`.slice(-limits.readerTextMax)
  return withLabel(report, gapLabels[gap], text.slice(text.indexOf(' ') + 1))
}

export function gapsIn(
  { labels }: Pick<UnitReport, 'labels'>,
  gap: Gap,
): readonly number[] | undefined {
  return labels
    ?.find(({ name }) => name === gapLabels[gap])
    ?.value.split(' ')
    .map(Number)
}

/** A unit waits for its turn to take the values of this revision, or has taken them and does not know the outcome yet. */
export interface ReportedTurn {
  readonly state: 'waiting' | 'taking'
  readonly revision: number
  /** Behind stopped turns, the deliveries that it could take alone, or the one that it takes. */
  readonly alone?: readonly number[]
  /** True if a node has told it that the turns are stopped. Only `status` shows that. */
  readonly isStopped?: boolean
}

/** Stands in `alone` for the end of a temporary change whose paths were overwritten. No delivery has this revision. */
export const unwrittenEnd = 1

const turnLabel = 'countersign/turn'
export const stoppedLabel = 'countersign/stopped'

export function withTurn(report: UnitReport, turn: ReportedTurn | undefined): UnitReport {
  if (turn === undefined) return report
  const { state, revision, alone = [], isStopped = false } = turn
  const marked = withLabel(report, turnLabel, [state, revision, ...alone].join(' '))
  return isStopped ? withLabel(marked, stoppedLabel, 'yes') : marked
}

export function turnOf({ labels }: Pick<UnitReport, 'labels'>): ReportedTurn | undefined {
  const label = labels?.find(({ name }) => name === turnLabel)
  if (label === undefined) return undefined
  const [state, revision, ...alone] = label.value.split(' ')
  return state === 'waiting' || state === 'taking'
    ? {
        state,
        revision: Number(revision) || 0,
        ...(alone.length > 0 && { alone: alone.map(Number) }),
      }
    : undefined
}

/**
 * A failing replica's part in a comparison. It offers an attempt, tries the values from before a change, or has
 * restarted with the approved ones. With `ended`, its program has crashed, and it will offer again after the next crash.
 */
export type ReportedAttempt =
  | { readonly kind: 'offer' | 'ended'; readonly changeId?: undefined; readonly health?: undefined }
  | {
      readonly kind: 'earlier' | 'approved'
      readonly changeId: string
      readonly health: (typeof attemptStates)[number]
    }

const attemptStates = ['starting', 'healthy', 'failing', 'declined'] as const
const attemptLabel = 'countersign/comparison'

export function withAttempt(report: UnitReport, attempt: ReportedAttempt | undefined): UnitReport {
  if (attempt === undefined) return report
  const { kind, changeId, health } = attempt
  return withLabel(
    report,
    attemptLabel,
    changeId === undefined ? kind : `${kind} ${changeId} ${health}`,
  )
}

export function attemptOf({ labels }: Pick<UnitReport, 'labels'>): ReportedAttempt | undefined {
  const label = labels?.find(({ name }) => name === attemptLabel)
  if (label === undefined) return undefined
  const [kind, changeId = '', state] = label.value.split(' ')
  if (kind === 'offer' || kind === 'ended') return { kind }
  const health = attemptStates.find((one) => one === state)
  return health !== undefined && (kind === 'earlier' || kind === 'approved')
    ? { kind, changeId, health }
    : undefined
}

const artifactLabel = 'countersign/artifact'
const artifactLengthMax = 2 * limits.readerTextMax

/**
 * Adds the image or version that the unit runs. No text can get the report refused: it is reduced to printable ASCII,
 * keeps its end, where the digest is, and is left out unless all of it fits. The Python and Go clients do the same.
 */
export function withArtifact(report: UnitReport, artifact: string): UnitReport {
  const text = artifact
    .trim()
    .replace(/[^ -~]/gu, '?')
    .slice(-artifactLengthMax)
  const parts = [text.slice(0, limits.readerTextMax), text.slice(limits.readerTextMax)]
  const added = parts.filter(Boolean).map((value) => ({ name: artifactLabel, value }))
  const marked = { ...report, labels: [...(report.labels ?? []), ...added] }
  // The label that a relay adds must still find room.
  const fits = withLabel(marked, processesLabel, '99') !== marked
  return added.length > 0 && fits ? marked : report
}

/** Returns an empty text if the unit does not say what it runs. Any program can report, so the text is not safe to print. */
export function artifactIn({ labels = [] }: Pick<UnitReport, 'labels'>): string {
  const parts = labels.filter(({ name }) => name === artifactLabel).map(({ value }) => value)
  // A cut within a character would give a text that gRPC cannot carry.
  return parts
    .join('')
    .slice(-artifactLengthMax)
    .replace(/^\p{Cs}/u, '')
}
