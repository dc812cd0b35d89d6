import { definedFields } from '../../base/defined-fields.js'
import { shortId } from '../../base/short-id.js'
import {
  foldTrials,
  shownTrials,
  trialSummaryText,
  trialsUnfoldedMax,
  type ShownTrial,
  type TrialRow,
} from '../../domain/trials/index.js'
import { shownSimulations } from '../../domain/flags/words/index.js'
import { writeFinding } from '../../domain/checks/index.js'
import type { ChangeSummary, ChangeView } from '../../domain/queries/index.js'
import type { Detail } from '../output.js'
import { escapeLine, flatLines, type Style } from '../terminal-text.js'

interface Options {
  readonly style: Style
  readonly detail?: Detail
}

const colours = {
  failed: 'red',
  warned: 'yellow',
  inconclusive: 'yellow',
  running: 'yellow',
  outdated: 'yellow',
  passed: 'green',
  untried: 'yellow',
} as const satisfies Record<ShownTrial['state'], keyof Style>

/** One service must not push the difference off an approver's screen. */
const rowLinesMax = 8

export function trialLines(
  change: ChangeView,
  { style, detail }: Options,
  trials = shownTrials(change),
): string[] {
  const unfoldedMax = detail === 'whole' ? Infinity : trialsUnfoldedMax
  const isFolded = trials.filter(({ results }) => results.length > 0).length > unfoldedMax
  const show = `countersign show ${shortId(change.changeId)}`
  const shortened = (lines: readonly string[]): readonly string[] =>
    detail === 'whole' || lines.length <= rowLinesMax + 1
      ? lines
      : [
          ...lines.slice(0, rowLinesMax),
          `  ... ${lines.length - rowLinesMax} more lines: ${show} --verbose`,
        ]
  return flatLines([
    foldTrials(trials, unfoldedMax).flatMap((row) => [
      ...shortened(rowLines(row, style)),
      ...(row.state === 'running' ? [`  To see its verdict later: ${show}`] : []),
    ]),
    isFolded && style.dim(`To see every trial: ${show} --verbose`),
    shownSimulations(change).map(
      ({ head, text, isWarning }) => `${isWarning ? style.yellow(head) : head}: ${text}`,
    ),
  ])
}

/** The service's words are quoted, so that they cannot pass for the command's own output. */
function rowLines({ head, state, required, note, results }: TrialRow, style: Style): string[] {
  const quoted = (text: string): string => `"${escapeLine(text)}"`
  const mark = style[colours[state]](head)
  const why = note === undefined ? '' : ` ${note}`
  if (state === 'untried' && !required) return [style.dim(`${head}.${why}`)]
  const first = note === undefined ? results[0]?.verdict : undefined
  return flatLines([
    first === undefined ? `${mark}.${why}` : `${mark}: ${quoted(first)}`,
    ...results.map(({ verdict, findings, details }, at) => [
      verdict !== undefined && (at > 0 || first === undefined) && `  ${quoted(verdict)}`,
      findings.map((finding) => `  ${style.yellow('!')} ${quoted(writeFinding(finding))}`),
      details !== undefined && style.dim(`  ${quoted(details)}`),
    ]),
  ])
}

/** Returns the `--json` fields, which are absent for a change that reaches no service. */
export function trialsJson(change: ChangeView | undefined): Pick<ChangeView, 'simulations'> & {
  readonly trials?: readonly ShownTrial[]
} {
  const trials = change === undefined ? [] : shownTrials(change)
  return trials.length === 0
    ? {}
    : { trials, ...definedFields({ simulations: change?.simulations }) }
}

/** A job's log may have more readers than the values that a trial's text quotes. */
export function trialsForLog(change: ChangeView): readonly ShownTrial[] {
  return shownTrials(change).map((trial) => ({ ...trial, results: [] }))
}

/** Returns the mark of a change in a list, if it has been tried. */
export function trialMarks({ trials = [] }: ChangeSummary, style: Style): string[] {
  const text = trialSummaryText(trials)
  if (text === undefined) return []
  return [trials.some(({ state }) => state === 'failed') ? style.red(text) : text]
}
