/** Puts a forecast into words for those who sign. It names only times, ids and freezes, and never a value. */
import { durationText, isOpen, ratifyWithinMs, type Ms } from '../../../core/approval/index.js'
import type { Refusal } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import { timeText } from '../../../base/time-text.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import { deadlineOf } from '../../../core/state-machine/guard.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { ChangeView, TimingView } from '../views.js'
import { forecastOf, msToLastStage, type TimingForecast } from './forecast.js'
import { warnOfSignedTimes } from './signed-times.js'
import { findClosing, findFirstInTime, findOpening, outcomeOf } from './timetable.js'
import type { TimetableOutcome, Timetable, Wait } from './timetable.js'

/** Its warnings also join those of the view, which older programs show too. */
export function withTiming<View extends Pick<ChangeView, 'timing' | 'warnings'>>(
  view: View,
  context: ReadContext,
  change: ChangeRow,
  nowMs: Ms | undefined,
): View {
  const isLive = nowMs !== undefined && isOpen(change) && nowMs < (deadlineOf(change) ?? Infinity)
  if (!isLive) return view
  const timing = timingOf(context, change, forecastOf(context, change, nowMs))
  if (timing.warnings.length === 0) return timing.notes.length === 0 ? view : { ...view, timing }
  return { ...view, timing, warnings: [...timing.warnings, ...(view.warnings ?? [])] }
}

function timingOf(context: ReadContext, change: ChangeRow, forecast: TimingForecast): TimingView {
  const signed = warnOfSignedTimes(context, change, forecast)
  const { table, first } = forecast
  if (first !== undefined) {
    const notes = [...describeTimes(context, change, table, first)]
    return { notes, warnings: [...signed, ...warnOfApprovalTime(forecast, first)] }
  }
  const refusal = explainNever(context, change, table)
  const warnings = [`${refusal.message} ${refusal.details.next}`, ...signed]
  // People may collect approvals for a change while they also collect them for lifting its freeze.
  const freezes = table.freezes.filter(
    ({ id }) => context.state.changeIndex.openOn([`/sys/freezes/${id}`]).size === 0,
  )
  return { notes: [], warnings, ...(!isPossible({ ...table, freezes }) && { refusal }) }
}

function* describeTimes(
  { reader }: ReadContext,
  change: ChangeRow,
  table: Timetable,
  { opensAt, expiresAt, approvedAt }: TimetableOutcome,
): Iterable<string> {
  const { rules, terms } = reader.binding(change)
  const { waits } = promptOutcome(table)
  const isApproved = table.approvedAt !== undefined
  const approveBy = timeText(table.approveBy)
  if (opensAt > table.now) {
    yield `It can become active at ${timeText(opensAt)} at the earliest, after ${waitsText(table, waits)}.`
    if (!isApproved && table.approveBy <= opensAt) yield `It needs its approvals by ${approveBy}.`
  }
  if (change.kind === 'emergency') {
    yield `It must be active by ${approveBy}, and then ratified within ${durationText(ratifyWithinMs(rules))}.`
  } else if (table.isManual || waits.some(({ cause }) => cause === 'dependency')) {
    const condition = table.isManual ? 'it is activated' : 'what it depends on is active'
    // A time that moves with the clock would be out of date by the time that somebody signs.
    if (!isApproved && expiresAt === approvedAt + terms.useMs) {
      yield `It expires ${durationText(terms.useMs)} after its last approval, unless ${condition} by then.`
    } else {
      const moves = !isApproved && table.expiryAfter(table.approveBy - 1) > expiresAt
      yield `It expires at ${timeText(expiresAt)}, unless ${condition} by then.${moves ? ' A later approval can move that time.' : ''}`
    }
  }
  const closesAt = findClosing(table, opensAt)
  const holdsStages = closesAt <= opensAt + msToLastStage(reader.body(change).stages)
  const isUpToPeople = table.isManual || (!isApproved && opensAt === table.now)
  if (holdsStages || (isUpToPeople && closesAt < expiresAt)) {
    const gap = findOpening(table, closesAt)
    const what = holdsStages ? 'its remaining stages would wait' : 'it would wait'
    yield `From ${timeText(closesAt)}, ${what} ${waitText(table, gap.waits, gap.at)}.`
  }
}

function* warnOfApprovalTime(
  { table, prompt, miss }: TimingForecast,
  first: TimetableOutcome,
): Iterable<string> {
  if (!prompt.isInTime) {
    yield `Give the last approval after ${timeText(first.approvedAt)}. With an earlier one, it expires while it waits for ${waitsText(table, prompt.waits)}.`
  }
  if (miss === undefined) return
  const again = findFirstInTime(table, miss)
  const from = timeText(miss.approvedAt)
  const when = again ? `between ${from} and ${timeText(again.approvedAt)}` : `after ${from}`
  yield `If its last approval comes ${when}, it expires while it waits for ${waitsText(table, miss.waits)}.`
}

const promptOutcome = (table: Timetable): TimetableOutcome =>
  outcomeOf(table, table.approvedAt ?? table.now)

const isPossible = (table: Timetable): boolean =>
  findFirstInTime(table, promptOutcome(table)) !== undefined

function explainNever(
  context: ReadContext,
  change: ChangeRow,
  table: Timetable,
): Refusal & { readonly details: { readonly next: string; readonly isFinal: boolean } } {
  // People can lift a freeze, and revise or replace another change. Without those waits, what is left is final.
  const isFixed = ({ cause, id = '' }: Wait): boolean =>
    cause === 'dependency' ? context.state.changes.get(id)?.closed !== undefined : cause !== 'bake'
  const fixed = { ...table, freezes: [], waits: table.waits.filter(isFixed) }
  const isFinal = !isPossible(fixed)
  const { waits, opensAt } = promptOutcome(isFinal ? fixed : table)
  const expiresAt = table.expiryAfter(table.approvedAt ?? table.approveBy)
  const decisive =
    waits.find(({ cause, until }) => until >= expiresAt && (isFinal || cause !== 'window')) ??
    (isFinal ? undefined : waits.findLast(({ cause }) => cause !== 'window'))
  const { openMs, useMs } = context.reader.binding(change).terms
  if (decisive === undefined || openMs === 0 || useMs === 0) {
    const message =
      'It can never become active: it has no time to collect approvals or to activate.'
    const next = 'Give it more time with --open and --use, or in its rules.'
    return { code: 'EXPIRED', message, details: { next, isFinal } }
  }
  const verdict = isFinal
    ? 'It can never become active'
    : 'As things stand, it cannot become active'
  const { code, advice } = causes[decisive.cause]
  const id = decisive.id ?? ''
  if (decisive.until === Infinity) {
    const [why, next] =
      decisive.cause === 'window'
        ? [
            'the windows of its rules never overlap',
            'Split it into one change for each rule, or correct the windows.',
          ]
        : [
            `it depends on change ${shortId(id)}, which ${isFinal ? 'is closed' : 'cannot either'}`,
            'Propose a new change that does not depend on it.',
          ]
    return { code, message: `${verdict}: ${why}.`, details: { next, isFinal } }
  }
  const message = `${verdict}: it expires by ${timeText(expiresAt)}, and waits ${waitText(table, waits, opensAt)}.`
  const lifeEnd = change.lifeDeadline ?? table.now + context.constants.lifeMaxMs
  // The time to activate starts at the schedule, so a change that is scheduled for the end of its wait outlasts it.
  const isSchedulable = change.kind !== 'emergency' && opensAt < lifeEnd
  const next = [
    isSchedulable &&
      `Schedule it with --not-before ${timeText(opensAt).replace(' ', 'T')} to let it wait.`,
    `${isSchedulable ? 'Or propose' : 'Propose'} ${advice(id)}`,
    opensAt >= lifeEnd && `A change lasts ${context.constants.genesis.lifeMax} at most.`,
  ]
  return { code, message, details: { next: next.filter(Boolean).join(' '), isFinal } }
}

interface Cause {
  readonly code: Refusal['code']
  readonly name: (id: string, table: Timetable) => string
  /** What to propose instead. */
  readonly advice: (id: string) => string
}

const closer = 'a new change closer to that time'

const causes: Readonly<Record<Wait['cause'], Cause>> = {
  schedule: {
    code: 'OUTSIDE_WINDOW',
    name: () => 'its scheduled time',
    advice: () => `${closer}, or give an earlier --not-before.`,
  },
  delay: {
    code: 'OUTSIDE_WINDOW',
    name: (_, { delayMs }) => `the delay of ${durationText(delayMs)} from its last approval`,
    advice: () => 'it as a new change, or without the part that weakens the rules.',
  },
  window: {
    code: 'OUTSIDE_WINDOW',
    name: () => 'the start of its next window',
    advice: () => `${closer}.`,
  },
  promotion: {
    code: 'NOT_PROMOTED',
    name: () => 'the time that its values must be healthy before promotion',
    advice: () => `${closer}.`,
  },
  bake: {
    code: 'OVERLAPS_BAKE',
    name: (id) => `the bake time of change ${shortId(id)}`,
    advice: () => `${closer}.`,
  },
  dependency: {
    code: 'DEP_NOT_READY',
    name: (id) => `change ${shortId(id)}`,
    advice: () => `${closer}.`,
  },
  freeze: {
    code: 'FROZEN',
    name: (id) => `the end of the freeze ${id}`,
    advice: (id) => `${closer}, or first propose \`countersign freeze lift ${id}\`.`,
  },
}

/** The last waits are the ones that decide. */
const namedMax = 3

function waitsText(table: Timetable, waits: readonly Wait[]): string {
  const names = waits.map(({ cause, id = '' }) => causes[cause].name(id, table))
  return [...new Set(names.toReversed())].slice(0, namedMax).reverse().join(' and ')
}

function waitText(table: Timetable, waits: readonly Wait[], until: Ms): string {
  return `${until === Infinity ? '' : `until ${timeText(until)} `}for ${waitsText(table, waits)}`
}
