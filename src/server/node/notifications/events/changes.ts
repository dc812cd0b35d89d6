/** The steps in the life of a change: approved, active, rejected, closed, and the reminders before its deadlines. */
import {
  durationText,
  trialName,
  type ChangeState,
  type Id,
} from '../../../../core/approval/index.js'
import { shortId } from '../../../../base/short-id.js'
import { lapseTexts } from '../../../../domain/deployments/words/index.js'
import { earlyEndText } from '../../../../domain/wording/index.js'
import type { Json } from '../../../../core/signing/index.js'
import {
  restrictedText,
  type ChangeSummary,
  type ChangeView,
  type Milestones,
  type DecisionView,
} from '../../../../domain/queries/index.js'
import type { CheckState } from '../../../../core/state-machine/index.js'
import { detachedIn, type NotificationSubject } from '../change-facts.js'
import { checkPatienceMs, expiryNoticeMsMax } from '../limits.js'
import {
  changeNotification,
  type Notification,
  type NotificationScan,
  type NotificationType,
  type NotificationWord,
} from '../notification.js'
import { say } from '../phrase.js'

/** Endings that no person decided. A withdrawal needs no notification. */
const endings: Readonly<Partial<Record<ChangeState, string>>> = {
  EXPIRED: 'has expired. Propose it again if it is still needed.',
  STALE: 'cannot take effect, because somebody changed one of its values first. Propose it again.',
  VOIDED: 'cannot take effect, because people or policies have changed. Propose it again.',
}

interface Step {
  readonly type: NotificationType
  /** Undefined if the step has not happened. */
  readonly at: number | undefined
  readonly word: NotificationWord
  /** Tells two steps of one type apart. */
  readonly variant?: string
}

type Times = Milestones & { readonly nowMs: number }

export function ofChange(scan: NotificationScan, change: ChangeSummary): readonly Notification[] {
  const { changeId, revision, openedIndex: index } = change
  const times = { ...scan.reads.milestones(changeId), nowMs: scan.nowMs }
  const steps = [
    ...outcomesOf(scan, change, times),
    expiryOf(change, times),
    endOf(change),
    ...checkStepsOf(change, times),
    trialFailureOf(change, times),
    ...ratificationStepsOf(change, times),
  ]
  const key = `${changeId}-${revision}`
  return steps.flatMap(({ type, at, word, variant = '' }) =>
    at === undefined
      ? []
      : changeNotification(
          scan,
          { type, at, key: key + variant, index, changeId },
          withOrigin(word),
        ),
  )
}

/** Adds the fields that say whose change it is and what it writes. */
export function withOrigin(word: NotificationWord): NotificationWord {
  return (name, subject) => {
    const { revision, author, sponsor = null, standing } = subject.view
    const use = standing !== undefined && {
      standing: subject.facts.isRestricted ? restrictedText : standing,
    }
    const wording = word(name, subject)
    const data = { revision, author, sponsor, paths: subject.facts.paths, ...use, ...wording.data }
    return { ...wording, data }
  }
}

function outcomesOf(
  scan: NotificationScan,
  { changeId, state, activatedIndex = 0 }: ChangeSummary,
  { approvedAt, activatedAt, closedAt }: Times,
): readonly Step[] {
  const ending = endings[state]
  return [
    {
      type: 'change.approved',
      at: approvedAt,
      word: (name, subject) => {
        const { view, facts, authors } = subject
        const approvedBy = peopleWho('approve', view)
        return {
          sentence:
            approvedBy.length === 0 && view.standing !== undefined
              ? say`${name} needs no further approval.${useText(subject)}`
              : say`${name} has all approvals it needs, from ${approvedBy.join(', ')}.${useText(subject)}`,
          data: { approvedBy },
          to: facts.needed?.what === 'activation' ? authors : [],
        }
      },
    },
    {
      type: 'change.active',
      at: activatedAt,
      word: (name, subject) => {
        const { end } = subject.view
        const length = end === undefined ? '' : ` for ${durationText(end.forMs)}`
        return {
          sentence: say`${name} is active${length}.${useText(subject)}`,
          data: { activatedIndex },
        }
      },
    },
    {
      type: 'change.rejected',
      at: state === 'REJECTED' ? closedAt : undefined,
      word: (name, { view, authors }) => {
        const rejectedBy = peopleWho('reject', view)
        return {
          sentence: say`${name} was rejected by ${rejectedBy.join(', ')}. Run "countersign show ${shortId(changeId)}" to see the reason.`,
          data: { rejectedBy },
          to: authors,
          quote: detachedText(view.decisions.findLast(({ decision }) => decision === 'reject')),
        }
      },
    },
    {
      type: 'change.closed',
      at: ending === undefined ? undefined : closedAt,
      word: (name, subject) => ({
        sentence: say`${name} ${overtakenText(scan, subject) ?? ending ?? ''}`,
        data: { state },
        to: subject.authors,
      }),
    },
  ]
}

/** The choices of a standing approval are public, so its name would tell what a restricted change wrote. */
function useText({ view: { author, standing }, facts }: NotificationSubject): string {
  if (standing === undefined) return ''
  return ` ${author} used ${facts.isRestricted ? 'a standing approval' : `the standing approval ${standing}`}.`
}

function endOf({ changeId, state, end }: ChangeSummary): Step {
  const { by = [], kept } = end ?? {}
  const how = by.length === 0 ? 'has ended as planned' : `was ${earlyEndText(by.join(', '))}`
  const outcome =
    state === 'ACTIVE'
      ? 'Later changes had replaced its values.'
      : 'The earlier values are back, except where a later change wrote others.'
  return {
    type: 'change.ended',
    at: end?.state === 'ended' ? end.endedAt : undefined,
    word: (name, { authors }) => ({
      sentence:
        kept === undefined
          ? say`${name} ${how}. ${outcome}`
          : say`${name} has reached its end, but some of its values had to stay. Run "countersign show ${shortId(changeId)}" to see why.`,
      data: { endedBy: by, keptValues: kept?.paths.length ?? 0 },
      to: kept === undefined ? [] : authors,
    }),
  }
}

/** These name the checks and leave out their texts, which may quote values. */
function checkStepsOf(
  { changeId, checks = [] }: ChangeSummary,
  { checkFailedAt, waitsForCheckSince = Infinity, nowMs }: Times,
): readonly Step[] {
  const namesIn = (...states: readonly CheckState[]): string[] => [
    ...new Set(checks.filter(({ state }) => states.includes(state)).map(({ name }) => name)),
  ]
  const failed = namesIn('failed')
  const pending = namesIn('missing', 'outdated')
  const overdueAt = waitsForCheckSince + checkPatienceMs
  return [
    {
      type: 'check.failed',
      at: checkFailedAt,
      word: (name, { authors }) => ({
        sentence: say`${name} has failed these checks: ${failed.join(', ')}. Run "countersign show ${shortId(changeId)}" to see why.`,
        data: { checks: failed },
        to: authors,
      }),
    },
    {
      type: 'check.overdue',
      at: overdueAt <= nowMs ? overdueAt : undefined,
      word: (name, { view, authors }) => ({
        sentence: say`${name} is approved, and still waits for these checks: ${pending.join(', ')}. ${overdueAdvice(view)}`,
        data: { checks: pending },
        to: authors,
      }),
    },
  ]
}

function overdueAdvice({ changeId, trials = [] }: ChangeView): string {
  return trials.some(({ required, state }) => required && state !== 'passed')
    ? `Run "countersign show ${shortId(changeId)}" to see why its trial has not passed.`
    : 'See whether their services are running.'
}

/** A trial that a rule requires is one of the checks. The author hears of any other too. */
function trialFailureOf({ changeId }: ChangeSummary, { trialFailedAt }: Times): Step {
  return {
    type: 'check.failed',
    variant: '-trial',
    at: trialFailedAt,
    word: (name, { authors }) => ({
      sentence: say`${name} has failed a trial, which does not block it. Run "countersign show ${shortId(changeId)}" to see why.`,
      data: { checks: [trialName] },
      to: authors,
    }),
  }
}

function expiryOf({ openedAt }: ChangeSummary, { approvedAt, expiresAt, nowMs }: Times): Step {
  const unless = approvedAt === undefined ? 'it is approved' : 'it takes effect'
  return {
    type: 'change.expiring',
    at: reminderAt(approvedAt ?? openedAt, expiresAt, nowMs),
    word: (name, subject) => ({
      sentence: say`${name} expires at ${timeOf(expiresAt)} unless ${unless}.`,
      data: { expiresAt: timeOf(expiresAt), people: candidatesOf(subject) },
      to: [...subject.authors, ...neededPeople(subject)],
    }),
  }
}

function ratificationStepsOf(
  { review }: ChangeSummary,
  { activatedAt, closedAt, nowMs }: Times,
): readonly Step[] {
  if (review?.state !== 'open' || activatedAt === undefined || closedAt !== undefined) return []
  const { until } = review
  const data = (subject: NotificationSubject): Record<string, Json> => ({
    until: timeOf(until),
    people: neededPeople(subject),
  })
  return [
    {
      type: 'ratification.wanted',
      // The deadline is known from the first Tick after the activation.
      at: until === undefined ? undefined : activatedAt,
      word: (name, subject) => ({
        sentence:
          review.retiresSecret === true
            ? say`${name} was activated in an emergency. Ratify it by ${timeOf(until)}, or it raises an alarm.`
            : say`${name} was activated in an emergency. Ratify it by ${timeOf(until)}, or it is rolled back.${lapseText(subject)}`,
        data: data(subject),
        to: neededPeople(subject),
      }),
    },
    {
      type: 'ratification.expiring',
      at: reminderAt(activatedAt, until, nowMs),
      word: (name, subject) => ({
        sentence:
          review.isOverwritten === true
            ? say`${name} was overwritten, but raises an alarm at ${timeOf(until)} unless it is ratified.`
            : review.retiresSecret === true
              ? say`${name} raises an alarm at ${timeOf(until)} unless it is ratified.`
              : say`${name} is rolled back at ${timeOf(until)} unless it is ratified.${lapseText(subject)}`,
        data: data(subject),
        to: [...subject.authors, ...neededPeople(subject)],
      }),
    },
  ]
}

/** The notification of a restricted change must not tell that it is a deployment. */
function lapseText({ view, facts }: NotificationSubject): string {
  const written = facts.isRestricted ? [] : (view.activation?.written ?? [])
  const texts = lapseTexts(
    written.map(({ path, previousModRevision: modRevision }) => ({ path, modRevision })),
  )
  return texts.length === 0 ? '' : ` If that happens: ${texts.join(' ')}`
}

/** An emergency that copies a change makes that one stale, and its authors must not be told to propose it again. */
function overtakenText(
  { reads }: NotificationScan,
  { view, facts }: NotificationSubject,
): string | undefined {
  const {
    state,
    closed,
    paths: [path = ''],
  } = view
  if (state !== 'STALE' || closed === undefined || facts.isRestricted) return undefined
  const [write] = reads.history(path, { limit: 1, before: closed.index + 1 })
  if (write?.modRevision !== closed.index || write.author === '') return undefined
  if (reads.change(write.changeId, undefined, 'latest')?.kind !== 'emergency') return undefined
  return `is closed, because the emergency ${shortId(write.changeId)} took effect first. If that does the same, it only needs to be ratified.`
}

/** A reminder is due when a quarter of the time is left, but at most a day before the deadline. */
function reminderAt(from: number, deadline: number | undefined, nowMs: number): number | undefined {
  if (deadline === undefined) return undefined
  const at = deadline - Math.min(expiryNoticeMsMax, (deadline - from) / 4)
  return at <= nowMs ? Math.round(at) : undefined
}

function timeOf(ms = 0): string {
  return new Date(ms).toISOString()
}

export function neededPeople({ facts }: NotificationSubject): readonly Id[] {
  return facts.needed?.people ?? []
}

export function candidatesOf(subject: NotificationSubject): string[] {
  const { explanation, standing, state } = subject.view
  // The one approval that a form needs is tied to no group.
  if (standing !== undefined && state === 'OPEN') return [...neededPeople(subject)].sort()
  return [...new Set(explanation.seats.flatMap(({ candidates }) => candidates))].sort()
}

/** Returns the text of a comment or a decision. */
export function detachedText(
  message: Parameters<typeof detachedIn>[0] | undefined,
): string | undefined {
  const text = message === undefined ? null : detachedIn(message)
  return typeof text === 'string' ? text : undefined
}

/** Returns the people whose last decision on the current revision is `word`. */
function peopleWho(word: 'approve' | 'reject', change: ChangeView): string[] {
  // A rejection after the activation suspends a standing approval, and takes no approval back.
  const isSuspension = ({ decision, index }: DecisionView): boolean =>
    decision === 'reject' && index > (change.activatedIndex ?? Infinity)
  const those = change.decisions.filter(
    (one) => one.revision === change.revision && !isSuspension(one),
  )
  const latest = new Map(those.map(({ person, decision }) => [person, decision]))
  return [...latest].flatMap(([person, decision]) => (decision === word ? [person] : []))
}
