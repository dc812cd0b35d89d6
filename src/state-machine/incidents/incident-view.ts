/** What readers get to see of an incident: an active change that was blamed for harm, or rolled back. */
import { shortId } from '../../base/short-id.js'
import { beginningOf, type Hex16, type Id, type Ms, type Revision } from '../../approval/index.js'
import type { DetectionRow } from '../state/records.js'

/**
 * `open`: it was blamed, and can still be rolled back by its own approvals. `rolled-back`: its values went
 * back. `frozen`: they could not, and its paths stand still. `watched`: it was blamed, nothing followed in
 * the time that there was, and the change stays.
 */
export type IncidentState = 'open' | 'rolled-back' | 'frozen' | 'watched'

/** There is one for each change at most, so it has the id of the change. */
export interface IncidentSummary {
  readonly changeId: Hex16
  readonly title: string
  readonly state: IncidentState
  /** The signal that a detector named first; absent when people noticed. */
  readonly trigger?: Id
  /** Log index of the first word of a detector, else of the rollback; orders and pages the list. */
  readonly beganIndex: Revision
  /** Log time, as all others but `firstBadAt`. */
  readonly activatedAt: Ms
  /** Of the earliest bad sample, by the clocks of those who measured. */
  readonly firstBadAt?: Ms
  /** The first word of a detector, or of a person who asked for the rollback. */
  readonly detectedAt: Ms
  /** The values went back, or the time for that was over. */
  readonly endedAt?: Ms
  /** From the earliest bad sample; absent without one. */
  readonly timeToDetectMs?: Ms
  /** From the earliest bad sample, else from the first word; absent while the change stands. */
  readonly timeToRestoreMs?: Ms
}

export interface IncidentStep {
  readonly at: Ms
  readonly index: Revision
  readonly what:
    'activated' | 'staged' | 'paused' | 'resumed' | 'blamed' | 'asked' | 'frozen' | 'rolled-back'
  /** Of `staged`: the one that began, from 0. */
  readonly stage?: number
  /** Whose signatures made it happen, sorted. */
  readonly by: readonly Id[]
  /** The change that rolls this one back, when it is not its own rollback. */
  readonly through?: Hex16
}

/** The word of a detector with the bytes that it signed. */
export type DetectionView = Omit<DetectionRow, 'changeId' | 'contentDigest' | 'keyId' | 'result'>

export interface IncidentView extends IncidentSummary {
  /** In log order. */
  readonly timeline: readonly IncidentStep[]
  /** The first word of each detector. */
  readonly detections: readonly DetectionView[]
  /** Words of detectors that are in neither of the two. */
  readonly omitted: number
  /** Why an active change cannot be rolled back by its own approvals now; empty when it can. */
  readonly obstacle: string
  /** Later changes that build on this one, the newest first: they have to go back before it. */
  readonly inTheWay: readonly Hex16[]
  /** Indexes of leaves in the audit log; absent without one. */
  readonly leaves?: {
    readonly activated?: number
    readonly takenBack?: number
    /** Of the latest leaf about the change. */
    readonly last: number
  }
}

/** The timeline of an incident in words, with the moment at which the signal went bad. */
export interface TimelineLine {
  readonly at: number
  /** Log index; absent for what no entry says. */
  readonly index?: number
  readonly what: IncidentStep['what'] | 'went-bad'
  /** Not escaped. */
  readonly text: string
}

/** As much of an incident as can be told without the bytes that detectors signed. */
export interface TimelineFacts extends Pick<IncidentView, 'timeline' | 'firstBadAt' | 'trigger'> {
  readonly detections: readonly Pick<
    DetectionView,
    'index' | 'node' | 'trigger' | 'action' | 'scorePpm'
  >[]
}

export function describeTimeline(incident: TimelineFacts): readonly TimelineLine[] {
  const { timeline, firstBadAt, trigger } = incident
  const lines: TimelineLine[] = timeline.map((step) => ({
    at: step.at,
    index: step.index,
    what: step.what,
    text: textOf(step, incident),
  }))
  if (firstBadAt === undefined) return lines
  // Log time may be some seconds behind the clocks of those who measured: nobody blames before it is bad.
  const after = lines.findIndex(({ at, what }) => at > firstBadAt || what === 'blamed')
  const text = `${trigger ?? 'the signal'} goes bad`
  const began = { at: firstBadAt, what: 'went-bad', text } as const
  return lines.toSpliced(after < 0 ? lines.length : after, 0, began)
}

function textOf(
  { what, by, index, through, stage = 0 }: IncidentStep,
  { detections }: TimelineFacts,
): string {
  const who = by.join(', ')
  switch (what) {
    case 'activated':
      return `activated, approved by ${who}`
    case 'staged':
      return `stage ${stage + 1} begins`
    case 'paused':
      return by.length === 0 ? 'paused: an emergency change overwrote it' : `paused by ${who}`
    case 'resumed':
      return `resumed by ${who}`
    case 'blamed': {
      const word = detections.find((detection) => detection.index === index)
      if (word === undefined) return `${who} blames it again`
      // Without a score it is one of several that may have done it.
      const speaks = word.scorePpm === 0 ? 'suspects' : 'blames'
      return `${who} on ${word.node} ${speaks} it for ${word.trigger} and asks for ${wishes[word.action]}`
    }
    case 'asked':
      return through === undefined
        ? `${who} asks for a rollback`
        : `${who} proposes a rollback, change ${shortId(through)}`
    case 'frozen':
      return `paths frozen by ${who}`
    case 'rolled-back':
      if (by.length === 0 && index > 0 && index === beginningOf(index)) {
        return 'rolled back: the cluster was restored before its last stage'
      }
      if (by.length === 0) return 'rolled back: the emergency change was not ratified in time'
      return through === undefined
        ? `rolled back by ${who}`
        : `rolled back by change ${shortId(through)}, approved by ${who}`
  }
}

const wishes = { rollback: 'a rollback', freeze: 'a freeze' } as const
