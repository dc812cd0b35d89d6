/** Counts the reviews of a run. */
import { markdownOf } from '../harness/markdown.js'
import { isRejectedDirectly, type Case } from './cases.js'
import { flags, type Review, type Verdict } from './review.js'

export interface Tried {
  readonly one: Case
  readonly after: Review
  readonly twin: Review
}

type Cell = (all: readonly Tried[]) => string

const isFlagged = ({ verdict }: Review): boolean => flags.some((flag) => flag === verdict)
const isUntold = ({ verdict }: Review): boolean => ['cannot tell', 'not tried'].includes(verdict)

export function findFault({ one, after, twin }: Tried): string | undefined {
  if (after.verdict === 'not tried' || twin.verdict === 'not tried') return 'not tried'
  if (isRejectedDirectly(one) && !isFlagged(after)) return 'the mistake is missed'
  return isFlagged(twin) ? 'the twin is flagged' : undefined
}

function count(holds: (tried: Tried) => boolean): Cell {
  return (all) => String(all.filter(holds).length)
}

const caughtBy = (verdict: Verdict): Cell => count(({ after }) => after.verdict === verdict)

function secondsCell(all: readonly Tried[]): string {
  const sorted = timesOf(all).sort((a, b) => a - b)
  const picked = [sorted[Math.floor(sorted.length / 2)], sorted.at(-1)]
  return picked.map((seconds) => seconds?.toFixed(1) ?? '-').join(', ')
}

const timesOf = (all: readonly Tried[]): number[] =>
  all.flatMap(({ after, twin }) => [after, twin]).flatMap(({ seconds }) => seconds ?? [])

const rows: Readonly<Record<string, Cell>> = {
  'mistakes, each with a twin': count(() => true),
  'rejected by the validator or a start, when run directly': count(({ one }) =>
    isRejectedDirectly(one),
  ),
  'of those, caught before approval': count(
    ({ one, after }) => isRejectedDirectly(one) && isFlagged(after),
  ),
  'refused by `import`': caughtBy('import'),
  'caught by the validator': caughtBy('validator'),
  'caught by the start': caughtBy('start'),
  'caught by a request': caughtBy('requests'),
  'mistakes with "cannot tell"': count(({ after }) => isUntold(after)),
  'mistakes that pass': caughtBy('passes'),
  'twins with an error or a warning': count(({ twin }) => isFlagged(twin)),
  'twins with "cannot tell"': count(({ twin }) => isUntold(twin)),
  'messages at the edited line or setting': count(
    ({ after }) => isFlagged(after) && after.isPlaced === true,
  ),
  'seconds to the result: median, most': secondsCell,
  'results within 10 s': (all) =>
    `${timesOf(all).filter((seconds) => seconds <= 10).length} of ${timesOf(all).length}`,
}

export function tableOf(columns: ReadonlyMap<string, readonly Tried[]>): string {
  const cells = Object.entries(rows).map(([name, cell]) => [
    name,
    ...[...columns.values()].map(cell),
  ])
  return markdownOf(['', ...columns.keys()], cells)
}
