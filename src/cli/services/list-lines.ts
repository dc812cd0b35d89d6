/** The table of services. A cell has a line for its health, and one for each thing that is not as usual. */
import { maxOf } from '../../base/lists.js'
import { distanceText } from '../../base/time-text.js'
import { counted, firstFew } from '../../base/wording.js'
import { cellFacts, environmentText, needsAttention } from '../../domain/services/index.js'
import type { ServiceCell, ServiceList } from '../../domain/queries/index.js'
import { sideBySide, table } from '../columns.js'
import { wrap } from '../layout/wrap.js'
import type { Output } from '../output.js'
import { escapeLine, type Lines, type Style } from '../terminal-text.js'
import { factTexts, healthLine } from './tones.js'

/** With less room than this for each, the environments go below each other. */
const cellColumnsMin = 24
const gap = 2

export function listLines(
  { environments, services }: ServiceList,
  { style, columns }: Pick<Output, 'style' | 'columns'>,
  nowMs: number,
): readonly string[] {
  if (services.length === 0) return ['There are no services yet.']
  const nameColumns = maxOf(
    ['SERVICE', ...services.map(({ name }) => name)].map((one) => one.length),
  )
  const room = Math.floor((columns - nameColumns) / environments.length) - gap
  if (room < cellColumnsMin) {
    const rows = services.flatMap(({ name, cells }) =>
      cells.flatMap((cell) =>
        sideBySide([
          [escapeLine(name)],
          [environmentText(cell.environment)],
          cellLines(cells, cell, style, nowMs),
        ]),
      ),
    )
    return table(['SERVICE', 'ENVIRONMENT', 'STATE'], rows)
  }
  const rows = services.flatMap(({ name, cells }) => {
    const texts = environments.map((environment) => {
      const cell = cells.find((one) => one.environment === environment)
      return cell === undefined
        ? ['-']
        : cellLines(cells, cell, style, nowMs).flatMap((line) => wrap(line, room, gap))
    })
    return sideBySide([[style.bold(escapeLine(name))], ...texts])
  })
  return table(['SERVICE', ...environments.map((one) => environmentText(one).toUpperCase())], rows)
}

function cellLines(
  cells: readonly ServiceCell[],
  cell: ServiceCell,
  style: Style,
  nowMs: number,
): readonly string[] {
  const time = (ms: number): string => distanceText(ms, nowMs)
  const facts = cellFacts({ cells }, cell, { isBrief: true, nowMs, time }).filter(
    ({ label }) => label !== 'settings' || cell.source?.differing !== 0,
  )
  // The table has no labels, and the name of a switch does not say what it is.
  const named = facts.map((one) =>
    one.label === 'switches' ? { ...one, lines: one.lines.map((line) => ['switch ', line]) } : one,
  )
  return [healthLine(cell, style), ...named.flatMap((one) => factTexts(one, style))]
}

/** The top of a long table has scrolled away, so the trouble is named again below it. */
export function listNotes({ services, total }: ServiceList): Lines {
  const [first] = services
  if (first === undefined) return 'Add one: countersign invite shop --reads /prod/shop/'
  const unwell = services.filter(({ health }) => needsAttention(health))
  const names = firstFew(unwell, 5, ({ name }) => escapeLine(name))
  return [
    '',
    unwell.length > 0 &&
      `${unwell.length} of ${counted(total, 'service')} ${unwell.length === 1 ? 'needs' : 'need'} attention: ${names}.`,
    total > services.length &&
      `Only ${services.length} of ${total} services are shown. Ask for another by its name.`,
    `Replicas and details: countersign services ${escapeLine(first.name)}`,
  ]
}
