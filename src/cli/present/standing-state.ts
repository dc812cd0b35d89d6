/** The state of standing approvals and temporary changes, as `status`, `show` and `list` print it. */
import { pathsOfStanding } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import { distanceText, timeText } from '../../base/time-text.js'
import { firstFew } from '../../base/wording.js'
import { renewalCommand } from '../../domain/wording/index.js'
import {
  endText,
  isStandingValid,
  keptText,
  standingStateText,
  standingWarning,
} from '../../domain/changes/index.js'
import type { ChangeView, EndView, StandingList, StandingView } from '../../domain/queries/index.js'
import { escapeLine, flatLines, type Style } from '../terminal-text.js'

interface Options {
  readonly style: Style
  readonly nowMs: number
}

const namesMax = 5
const names = (all: readonly string[]): string => firstFew(all, namesMax, escapeLine)

export function endAt(end: EndView, nowMs: number): string {
  return endText(end, (ms) => `${distanceText(ms, nowMs)} (${timeText(ms)})`)
}

export function standingListLines(
  { approvals, temporary }: StandingList,
  options: Options,
): string[] {
  return flatLines([
    approvals.flatMap((view) => [
      `standing approval ${escapeLine(view.name)} ${scopeText(view)}: ${stateText(view)}`,
      ...freezeLines(view),
      ...renewalLines(view, options),
    ]),
    temporary.flatMap(({ changeId, title, end, holds }) =>
      end === undefined || holds === undefined
        ? []
        : [
            `temporary change ${shortId(changeId)} "${escapeLine(title)}" ${endAt(end, options.nowMs)}`,
            ...keptLines(end.kept && { ...end.kept, paths: holds }, options),
          ],
    ),
  ])
}

function scopeText({ document }: StandingView): string {
  const paths = document.forms?.map(({ path }) => path) ?? pathsOfStanding(document)
  return `for ${names([...document.groups, ...document.people])} on ${firstFew(paths, 2, escapeLine)}`
}

function stateText(view: StandingView): string {
  const isValid = isStandingValid(view)
  return standingStateText(view) + (isValid ? `, expires ${timeText(view.document.until)}` : '')
}

export function freezeLines({ state, why }: StandingView): string[] {
  return state === 'frozen' ? [`  ${escapeLine(why)}`] : []
}

function renewalLines(view: StandingView, { style, nowMs }: Options): string[] {
  const warning = standingWarning(view, nowMs)
  if (warning === undefined) return []
  // The line above has already given the other reasons.
  const isTold = ['suspended', 'expired', 'restored'].includes(view.state)
  const only =
    view.state === 'suspended' && view.suspended?.why !== 'person' && view.document.choices
      ? ', except to go back to the previous values'
      : ''
  return [
    `  ${style.yellow('warning')}: ${isTold ? `Nobody can use it${only}.` : warning}`,
    `  To renew it: ${renewalCommand(escapeLine(view.name))}`,
  ]
}

function keptLines(kept: EndView['kept'], { style }: Options): string[] {
  return kept === undefined ? [] : [`  ${style.yellow('warning')}: ${keptText(kept)}`]
}

/** Describes the standing approval that a change has written or used. */
export function standingLines(
  { standingApproval: view, activation }: ChangeView,
  options: Options,
): string[] {
  if (activation?.standing !== undefined) {
    const id = escapeLine(shortId(activation.standing))
    return [`A quorum gave its standing approval in advance: countersign show ${id}`]
  }
  if (view === undefined) return []
  const name = escapeLine(view.name)
  return flatLines([
    `The standing approval ${name} is ${stateText(view)}.`,
    freezeLines(view),
    renewalLines(view, options),
    `  It now names ${names(view.people) || 'nobody'}.`,
    view.maySuspend.length > 0 &&
      `  Any of ${names(view.maySuspend)} can suspend it: countersign allow ${name} --suspend`,
  ])
}

export function endLines({ changeId, end, holds, mayEnd }: ChangeView, options: Options): string[] {
  if (end === undefined || end.state === 'planned') return []
  const id = shortId(changeId)
  const head = `It ${endAt(end, options.nowMs)}.`
  if (end.state !== 'running') {
    return [head, ...keptLines(end.kept && holds && { ...end.kept, paths: holds }, options)]
  }
  if (holds === undefined) return [`${head} Later changes have replaced its values, and stay.`]
  return flatLines([
    `${head} Then the earlier values of ${names(holds)} return.`,
    mayEnd && `  To end it now (${names(mayEnd)}): countersign withdraw ${id}`,
  ])
}
