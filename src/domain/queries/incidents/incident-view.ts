/** The view of an incident: an active change that detectors blamed, or that was rolled back. */
import { endingText } from '../../incidents/index.js'
import { triggerText } from '../../wording/index.js'
import { shortId } from '../../../base/short-id.js'
import {
  epochStartIndex,
  replicaReportsTrigger,
  type Hex16,
  type Id,
  type Ms,
  type Revision,
} from '../../../core/approval/index.js'
import type { DetectionRow } from '../../../core/state-machine/state/records.js'

/**
 * `open`: the change was blamed, and its pre-approved rollback is still available. `rolled-back`: its values were
 * restored. `frozen`: they could not be, and its paths were frozen. `watched`: it was blamed, no action followed in
 * time, and it stays active.
 */
export type IncidentState = 'open' | 'rolled-back' | 'frozen' | 'watched'

/** A change has at most one incident, so the change id identifies it. */
export interface IncidentSummary {
  readonly changeId: Hex16
  readonly title: string
  readonly state: IncidentState
  /** The signal that a detector named first. Absent if only people acted. */
  readonly trigger?: Id
  /** The log index of the first detection, or else of the rollback. The list is ordered and paged by it. */
  readonly beganIndex: Revision
  /** All times are log time, except `firstBadAt`. */
  readonly activatedAt: Ms
  /** The first harm, by the nodes' clocks: the earliest bad sample, or when the first unit began to fail. */
  readonly firstBadAt?: Ms
  /** The time of the first detection or rollback request. */
  readonly detectedAt: Ms
  /** When the change was rolled back, or the time for that ran out. */
  readonly endedAt?: Ms
  /** Measured from the first harm. Absent without one. */
  readonly timeToDetectMs?: Ms
  /**
   * Measured from the first harm, or else from `detectedAt`, to the rollback in the log. It says nothing of the
   * replicas. Absent while the change is active, and from feature level 13 if no time was measured.
   */
  readonly timeToRestoreMs?: Ms
  /** When a majority of the nodes saw the replicas healthy again, by their clocks. Absent if they knew none. */
  readonly recoveredAt?: Ms
  /** Measured from the first harm, or else from the activation, to `recoveredAt`. */
  readonly timeToRecoverMs?: Ms
  /** Its replicas still fail, or it is rolled back and the reports that its rules ask for show no recovery yet. */
  readonly awaitsRecovery?: boolean
  /**
   * `rollback`, `change`, `emergency`, `other-rollback`, `units` or `loss` (docs/reference/detectors.md#what-ended-it). Absent if no
   * unit failed, or the nodes cannot tell. Later versions may add words.
   */
  readonly endedBy?: string
  /** The change that `change`, `emergency` and `other-rollback` refer to. */
  readonly endedByChange?: Hex16
  /** With which values replicas began to fail: `change`, `rollback` or `both`. */
  readonly failedWith?: string
}

export interface IncidentStep {
  readonly at: Ms
  readonly index: Revision
  readonly what:
    | 'activated'
    | 'staged'
    | 'paused'
    | 'resumed'
    | 'blamed'
    | 'asked'
    | 'frozen'
    | 'rolled-back'
  /** For `staged`: the stage that began, counted from 0. */
  readonly stage?: number
  /** The people whose signatures caused the step, sorted. */
  readonly by: readonly Id[]
  /** The separate change that rolls this one back, if it is not the pre-approved rollback. */
  readonly through?: Hex16
}

/** A detector's report, with the bytes that it signed. */
export type DetectionView = Omit<DetectionRow, 'changeId' | 'contentDigest' | 'keyId' | 'result'>

export interface IncidentView extends IncidentSummary {
  /** In log order. */
  readonly timeline: readonly IncidentStep[]
  /** The first report of each detector. */
  readonly detections: readonly DetectionView[]
  /** The number of reports that are in neither `timeline` nor `detections`. */
  readonly omitted: number
  /** Why the pre-approved rollback of an active change cannot run now. Empty if it can. */
  readonly obstacle: string
  /** Later changes that build on this one and must be rolled back before it, newest first. */
  readonly inTheWay: readonly Hex16[]
  /** The indexes of its leaves in the audit log. Absent without an audit log. */
  readonly leaves?: {
    readonly activated?: number
    readonly takenBack?: number
    /** The latest leaf about the change. */
    readonly last: number
  }
}

/** One line of an incident's timeline in words: a step, or the time at which the signal went bad. */
export interface TimelineLine {
  readonly at: number
  /** The log index. Absent for a line that no entry records. */
  readonly index?: number
  readonly what: IncidentStep['what'] | 'went-bad' | 'recovered'
  /** Not escaped. */
  readonly text: string
}

/** The parts of an incident that the timeline needs, without the signed bytes. */
export interface TimelineFacts extends Pick<
  IncidentView,
  'timeline' | 'firstBadAt' | 'trigger' | 'recoveredAt' | 'endedBy' | 'endedByChange' | 'failedWith'
> {
  readonly detections: readonly Pick<
    DetectionView,
    'index' | 'node' | 'trigger' | 'action' | 'scorePpm'
  >[]
}

/** The most that log time lags when a command is applied. It limits what one detector's clock can add to a time. */
export const lagMsMax = 10_000

export function describeTimeline(incident: TimelineFacts): readonly TimelineLine[] {
  const { timeline, firstBadAt, trigger, recoveredAt, failedWith } = incident
  const lines: TimelineLine[] = timeline.map((step) => ({
    at: step.at,
    index: step.index,
    what: step.what,
    text: textOf(step, incident),
  }))
  if (recoveredAt !== undefined) {
    const text = endingText(incident) ?? 'the replicas are healthy without the change'
    lines.push({ at: recoveredAt, what: 'recovered', text })
  }
  if (firstBadAt === undefined) return lines
  // Log time may lag behind the nodes' clocks, but the harm must come before what answers it.
  const isBeforeRollback = failedWith === 'change' || failedWith === 'both'
  const after = lines.findIndex(
    ({ at, what }) =>
      at > firstBadAt ||
      what === 'blamed' ||
      (isBeforeRollback &&
        (what === 'asked' || what === 'rolled-back') &&
        at + lagMsMax >= firstBadAt),
  )
  const isOfReplicas = trigger === undefined || trigger === replicaReportsTrigger
  const text = isOfReplicas ? 'the first replica shows harm' : `${trigger} goes bad`
  const began = { at: firstBadAt, what: 'went-bad', text } as const
  if (after < 0) return [...lines, began]
  const later = lines.slice(after).map((line) => ({
    ...line,
    at: Math.min(Math.max(line.at, firstBadAt), line.at + lagMsMax),
  }))
  return [...lines.slice(0, after), began, ...later]
}

/** Returns the first harm, and the times that count from it. */
export function timesFrom(
  firstBadAt: Ms,
  {
    state,
    trigger,
    detectedAt,
    endedAt = 0,
    failedWith,
  }: Pick<IncidentSummary, 'state' | 'trigger' | 'detectedAt' | 'endedAt' | 'failedWith'>,
): Pick<IncidentSummary, 'firstBadAt' | 'timeToDetectMs' | 'timeToRestoreMs'> {
  // A person's rollback that came before all harm has detected nothing.
  if (trigger === undefined && failedWith === 'rollback') return { firstBadAt }
  const isMeasured = trigger !== undefined || detectedAt > firstBadAt
  return {
    firstBadAt,
    ...(isMeasured && { timeToDetectMs: Math.max(0, detectedAt - firstBadAt) }),
    ...(state === 'rolled-back' &&
      endedAt > firstBadAt && { timeToRestoreMs: endedAt - firstBadAt }),
  }
}

function textOf(
  { what, by, index, through, stage = 0 }: IncidentStep,
  { detections }: TimelineFacts,
): string {
  const who = by.join(', ')
  switch (what) {
    case 'activated':
      return by.length === 0 ? 'activated' : `activated, approved by ${who}`
    case 'staged':
      return `stage ${stage + 1} begins`
    case 'paused':
      return by.length === 0
        ? 'paused: an emergency change or a switch overwrote it'
        : `paused by ${who}`
    case 'resumed':
      return `resumed by ${who}`
    case 'blamed': {
      const word = detections.find((detection) => detection.index === index)
      if (word === undefined) return `${who} blames it again`
      // A score of 0 means that the change is one of several suspects.
      const verb = word.scorePpm === 0 ? 'suspects' : 'blames'
      const harm = triggerText(word.trigger)
      return `${who} on ${word.node} ${verb} it for ${harm} and asks for ${actionTexts[word.action]}`
    }
    case 'asked':
      return through === undefined
        ? `${who} asks for a rollback`
        : `${who} proposes a rollback, change ${shortId(through)}`
    case 'frozen':
      return `paths frozen by ${who}`
    case 'rolled-back':
      if (by.length === 0 && index > 0 && index === epochStartIndex(index)) {
        return 'rolled back: the cluster was restored before its last stage'
      }
      if (by.length === 0) return 'rolled back: the emergency change was not ratified in time'
      return through === undefined
        ? `rolled back by ${who}`
        : `rolled back by change ${shortId(through)}, approved by ${who}`
  }
}

const actionTexts = { rollback: 'a rollback', freeze: 'a freeze' } as const
