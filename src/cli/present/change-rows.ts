/** The rows of `changes`: facts in columns, then the title and what the change does. */
import { shortId } from '../../base/short-id.js'
import type { ChangeSummary } from '../../domain/queries/index.js'
import { cut, table } from '../columns.js'
import type { Session } from '../session.js'
import { escapeLine, escapeSentence } from '../terminal-text.js'
import { rolloutText } from './rollout.js'
import { ratificationText } from './state.js'
import { endAt } from './standing-state.js'

interface ListedRow {
  /** Already escaped. */
  readonly cells: readonly string[]
  readonly title: string
  readonly difference?: string | undefined
}

/** In fewer columns than this, the title and the difference would both be cut to a few words. */
const sideBySideMin = 70
const titleMin = 20
const underRow = ' '.repeat(10)

/**
 * A pipe gets one whole line for each change. A narrow terminal gets the difference in a line of its own.
 * With `titleMayMove`, the title goes into that line too if the cells leave it no room.
 */
export function changeRowLines(
  { output, environment }: Pick<Session, 'output' | 'environment'>,
  head: readonly string[],
  rows: readonly ListedRow[],
  { titleMayMove = false }: { readonly titleMayMove?: boolean } = {},
): string[] {
  const differences = rows.map(({ difference = '' }) => escapeSentence(difference))
  const lines = (titleColumns: number, last?: (at: number) => string): string[] =>
    table(
      [...head, 'TITLE', ...(last ? ['DIFFERENCE'] : [])],
      rows.map(({ cells, title }, at) => [
        ...cells,
        cut(escapeLine(title), titleColumns),
        ...(last ? [last(at)] : []),
      ]),
    )
  if (!environment.stdout.isTerminal) return lines(Infinity, (at) => differences[at] ?? '')
  const room = output.columns - (lines(0)[0] ?? '').indexOf('TITLE')
  if (room >= sideBySideMin) {
    const titleColumns = Math.floor(room / 2) - 2
    const taken = (lines(titleColumns, () => '')[0] ?? '').indexOf('DIFFERENCE')
    return lines(titleColumns, (at) => cut(differences[at] ?? '', output.columns - taken))
  }
  if (titleMayMove && room < titleMin) {
    return table(
      head,
      rows.map(({ cells }) => cells),
    ).flatMap((line, at) => {
      const rest = [escapeLine(rows[at - 1]?.title ?? ''), differences[at - 1]].filter(Boolean)
      return at === 0 ? [line] : [line, cut(underRow + rest.join(': '), output.columns)]
    })
  }
  return lines(Math.max(titleMin, room)).flatMap((line, at) => {
    const difference = differences[at - 1] ?? ''
    return difference === ''
      ? [line]
      : [line, underRow + cut(difference, output.columns - underRow.length)]
  })
}

/** Says which of these changes wait for a ratification, for further stages or for their end. */
export function unfinishedLines(
  { output, environment }: Pick<Session, 'output' | 'environment'>,
  changes: readonly ChangeSummary[],
): string[] {
  const shown = { style: output.style, nowMs: environment.wallMs() }
  return [
    ...changes.flatMap(({ changeId, review }) =>
      review === undefined || review.state === 'ratified'
        ? []
        : `${shortId(changeId)} ${ratificationText(review, shown)}`,
    ),
    ...changes.flatMap(({ changeId, rollout }) =>
      rollout === undefined || rollout.state === 'everywhere' || rollout.state === 'ended'
        ? []
        : `${shortId(changeId)} ${rolloutText(rollout, shown)}`,
    ),
    ...changes.flatMap(({ changeId, end }) =>
      end?.state === 'running' ? `${shortId(changeId)} ${endAt(end, shown.nowMs)}` : [],
    ),
  ]
}
