import type { ProposeBody } from '../../core/approval/index.js'
import type { Refusal } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import {
  curedText,
  forecastTexts,
  isExplainedByReplicas,
  nextStagePhrase,
  rolloutPhrase,
  selectionText,
  stageText,
  waiverNeedsText,
  type ShownProgress,
} from '../../domain/rollouts/words/index.js'
import {
  describeRollback,
  rollbackNeedsText,
  ungrantedPlanText,
} from '../../domain/rollbacks/index.js'
import {
  plainText,
  plainWords,
  renderPhrase,
  stageNumberText,
  type Phrase,
} from '../../domain/wording/index.js'
import { timingText } from '../../domain/changes/index.js'
import { isTrueCopyText } from '../../domain/governance/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import type {
  ChangeView,
  EntryRollout,
  RollbackView,
  RolloutView,
} from '../../domain/queries/index.js'
import type { Detail } from '../output.js'
import { readReport, startWarningOf } from '../../domain/risk/index.js'
import type { Json } from '../../core/signing/index.js'
import { escapeLine, flatLines, type Style } from '../terminal-text.js'
import { distanceText, timeText } from '../../base/time-text.js'

interface Options {
  readonly style: Style
  readonly nowMs: number
  /** `whole` if absent. */
  readonly detail?: Detail
}

export function rolloutText(rollout: ShownProgress, { style, nowMs }: Options): string {
  return colouredText(rolloutPhrase(rollout, nowMs), style)
}

/** A note for a path whose new value is still being rolled out. */
export function pendingRolloutText(rollout: EntryRollout, has: number): string {
  const { changeId, modRevision } = rollout
  const change = `change ${shortId(changeId)}, ${stageNumberText(rollout)}`
  return has === modRevision
    ? `not all replicas have this value yet: ${change}`
    : `index ${modRevision} is being rolled out: ${change}`
}

/** Renders each stage and what blocks the next. `reviewLines` shows a rollout that has not started. */
export function rolloutLines(
  change: Pick<ChangeView, 'state' | 'rollout' | 'explanation' | 'waiver' | 'end'>,
  options: Options & { readonly adoption?: Adoption | undefined },
): string[] {
  const { rollout, explanation, waiver } = change
  if (rollout === undefined || rollout.state === 'planned') return []
  const { state, plan, stage, paused, asked } = rollout
  const { style } = options
  const isOver = state === 'everywhere' || state === 'ended'
  // While paused, the first obstacle is the pause itself, which gets its own line.
  const holds = isOver ? [] : explanation.blocked.slice(paused === undefined ? 0 : 1)
  // Every stage with reports waits for them, so that is no hold until its time is over.
  const usual = state === 'running' ? holds.find(isAboutReports) : undefined
  const isUncertain = usual !== undefined && (rollout.until ?? 0) > options.nowMs
  const isBrief = options.detail === 'brief'
  // The node that answers may be content with the replicas, while too few others are.
  const isToldByReplicas =
    options.adoption !== undefined && (state !== 'held' || options.adoption.waitsFor !== undefined)
  const unexplained = holds
    .filter((hold) => !(isToldByReplicas && isExplainedByReplicas(hold)))
    .filter((hold) => !isBrief || hold !== usual || (rollout.until ?? Infinity) <= options.nowMs)
  const waiving = waiver?.floor.have === 0 ? undefined : waiverNeedsText(change)
  const cured = curedText(rollout)
  const current = plan[stage]
  // Just after a resume or a waiver, nothing holds it but the next tick.
  const progress =
    state === 'held' && holds.length === 0 ? { ...rollout, state: 'running' as const } : rollout
  const next = colouredText(
    nextStagePhrase({ ...progress, hasEnd: change.end !== undefined }, options.nowMs),
    style,
  )
  const isUndone = state === 'everywhere' && change.state === 'ROLLED_BACK'
  const undone = `was complete before the ${change.end?.state === 'ended' ? 'change ended' : 'rollback'}`
  const where =
    isBrief && !isOver && current !== undefined
      ? `${stageText(current)} (${stageNumberText(rollout)}); `
      : ''
  return flatLines([
    `Staged rollout: ${where}${isUndone ? undone : next}${isUncertain ? ', at the earliest' : ''}`,
    !isBrief && stageLines(rollout, isOver, style),
    cured !== undefined && `  ${cured}`,
    paused !== undefined && !isOver && `  ${style.yellow(pauseText(paused, options))}`,
    unexplained.map((hold) => {
      const text = escapeLine(plainWords(hold.message))
      return hold === usual
        ? `  ${text}`
        : `  ${style.yellow('on hold')}: ${text} ${style.dim(`(${escapeLine(hold.code)})`)}`
    }),
    waiving !== undefined && `  ${waiving}`,
    asked.length > 0 &&
      `  ${paused === undefined ? 'pause' : 'resume'} requested by ${names(asked)}`,
  ])
}

function stageLines(rollout: RolloutView, isOver: boolean, style: Style): string[] {
  const { plan, moves, stage } = rollout
  const selected = selectionText(rollout)
  return [
    ...plan.map((each, at) => {
      const begun = moves.find((move) => move.stage === at)
      const isNow = begun !== undefined && at === stage && !isOver
      const mark = isNow ? style.green('now ') : begun === undefined ? '-   ' : 'done'
      const since =
        begun === undefined ? '' : `, since index ${begun.index} (${timeText(begun.at)})`
      return `  ${mark} ${stageText(each)} for ${each.bake}${since}`
    }),
    ...(selected === undefined ? [] : [`  selected replicas: ${selected}`]),
  ]
}

const isAboutReports = ({ details }: Refusal): boolean => details?.['waitsFor'] === 'reports'

function pauseText(
  { at, by, emergency, standing }: NonNullable<RolloutView['paused']>,
  { nowMs }: Options,
): string {
  const when = distanceText(at, nowMs)
  const kind = standing === undefined ? 'emergency change' : 'the switch in change'
  return emergency === undefined
    ? `paused ${when} by ${names(by)}`
    : `paused ${when}: ${kind} ${shortId(emergency)} overwrote it`
}

function names(people: readonly string[]): string {
  return people.map(escapeLine).join(', ')
}

export function nodeWarningLines(
  view: Pick<ChangeView, 'warnings' | 'timing' | 'forecast'> | undefined,
  style: Style,
  risk?: Json,
): string[] {
  // A finding of the report that is shown beside them need not be read twice.
  const said = new Set(readReport(risk)?.findings.map(startWarningOf))
  const warnings = (view?.warnings ?? [])
    .filter((text) => !said.has(text))
    .map(
      (text) =>
        `${isTrueCopyText(text) ? 'Checked' : style.yellow('warning')}: ${escapeLine(text)}`,
    )
  const timing = view && timingText(view)
  const watched = forecastTexts(view ?? {}).map((text) => `Watched: ${text}`)
  return [...(timing === undefined ? [] : [`Timing: ${timing}`]), ...watched, ...warnings]
}

export function ungrantedPlanLines(
  body: ProposeBody,
  rollbackPlan: RollbackView | undefined,
  style: Style,
): string[] {
  const text = ungrantedPlanText(body, rollbackPlan)
  return text === undefined ? [] : [`${style.yellow('warning')}: ${text}`]
}

/** True if the rollback simply undoes the whole change, nothing is in its way, and nobody has asked for it. */
export function isPlainRollback({
  state,
  steps,
  stays,
  first,
  asked,
  closes = [],
  suspends = [],
  overwrites = [],
}: RollbackView): boolean {
  return (
    (state === 'planned' || state === 'open') &&
    steps.every(({ does }) => does !== 'writes') &&
    [stays, first, asked, closes, suspends, overwrites].every(({ length }) => length === 0)
  )
}

const briefStepsMax = 3

export function rollbackLines(
  rollback: RollbackView | undefined,
  { style, nowMs, isStaged, detail }: Options & { readonly isStaged: boolean },
): string[] {
  // Below feature level 5 there are no pre-approved rollbacks, so print nothing.
  if (rollback === undefined || rollback.why === 'level') return []
  const { state, by } = rollback
  const { head, details } = describeRollback(rollback, {
    nowMs,
    isStaged,
    ...(detail === 'brief' && { stepsMax: briefStepsMax }),
  })
  if (detail === 'brief' && isPlainRollback(rollback)) {
    return [`Rollback: ${plainText(head)}; ${rollbackNeedsText(rollback)}`]
  }
  const lines = details.map((line) => `  ${colouredText(line, style)}`)
  // Most changes never had a rollback window, which is not worth a line.
  if (state === 'closed' && by.length === 0) return lines
  const name = state === 'planned' || state === 'open' ? 'Rollback: ' : ''
  return [`${name}${plainText(head)}`, ...lines]
}

function colouredText(line: Phrase, style: Style): string {
  return renderPhrase(line, ({ as, text }) => (as === 'warning' ? style.yellow(text) : text)).join(
    '',
  )
}
