/** The table of services. A cell has a line for its health, and one for each thing that is not as usual. */
import { maxOf } from '../../base/lists.js'
import { shortId } from '../../base/short-id.js'
import { distanceText } from '../../base/time-text.js'
import { counted, firstFew } from '../../base/wording.js'
import {
  comparisonText,
  configurationText,
  endText,
  environmentText,
  needsAttention,
  serviceRolloutText,
  serviceWaitText,
  switchWarning,
} from '../../client/review/index.js'
import type { NamedChange, ServiceCell, ServiceList } from '../../queries/index.js'
import { table } from '../columns.js'
import { wrap } from '../layout/wrap.js'
import type { Output } from '../output.js'
import { escapeLine, flatLines, type Lines, type Style } from '../terminal-text.js'
import { healthLine } from './tones.js'

/** With less room than this for each, the environments go below each other. */
const cellColumnsMin = 24
const gap = 2

export function listLines(
  { environments, services }: ServiceList,
  { style, columns }: Pick<Output, 'style' | 'columns'>,
  nowMs: number,
): readonly string[] {
  if (services.length === 0) return ['There are no services yet.']
  const linesOf = (cell: ServiceCell): readonly string[] => flatLines(cellLines(cell, style, nowMs))
  const nameColumns = maxOf(
    ['SERVICE', ...services.map(({ name }) => name)].map((one) => one.length),
  )
  const room = Math.floor((columns - nameColumns) / environments.length) - gap
  if (room < cellColumnsMin) {
    const rows = services.flatMap(({ name, cells }) =>
      cells.flatMap((cell) =>
        sideBySide([[escapeLine(name)], [environmentText(cell.environment)], linesOf(cell)]),
      ),
    )
    return table(['SERVICE', 'ENVIRONMENT', 'STATE'], rows)
  }
  const rows = services.flatMap(({ name, cells }) => {
    const texts = environments.map((environment) => {
      const cell = cells.find((one) => one.environment === environment)
      return cell === undefined ? ['-'] : linesOf(cell).flatMap((line) => wrap(line, room, gap))
    })
    return sideBySide([[style.bold(escapeLine(name))], ...texts])
  })
  return table(['SERVICE', ...environments.map((one) => environmentText(one).toUpperCase())], rows)
}

function sideBySide(cells: readonly (readonly string[])[]): readonly (readonly string[])[] {
  const length = maxOf(cells.map((lines) => lines.length))
  return Array.from({ length }, (_, at) => cells.map((lines) => lines[at] ?? ''))
}

function cellLines(cell: ServiceCell, style: Style, nowMs: number): Lines {
  const { running, rollouts, waiting, temporary, counts, source } = cell
  const time = (ms: number): string => distanceText(ms, nowMs)
  const [only] =
    counts.running === 1 && cell.health === 'healthy' && !cell.states.unreporting ? running : []
  const usable = cell.switches.filter(({ state }) => state === 'in-force')
  const unlisted = counts.running - running.length
  return [
    healthLine(cell, style) + (only ? ` on ${configurationText(only)}` : ''),
    only ? [] : running.map((one) => `${one.units} on ${configurationText(one)}`),
    unlisted > 0 && `and ${counted(unlisted, 'more configuration')}`,
    changeLines(rollouts, counts.rollouts, 'are rolling out', serviceRolloutText),
    changeLines(waiting, counts.waiting, 'are waiting', (one) => serviceWaitText(one, time)),
    changeLines(temporary, counts.temporary, 'are temporary', ({ end }) => endText(end, time)),
    source !== undefined && source.differing > 0 && comparisonText(source),
    usable.length > 0 && `may switch: ${firstFew(usable, 2, ({ name }) => escapeLine(name))}`,
    cell.switches.map((one) => {
      const warning = switchWarning(one, nowMs)
      return warning !== undefined && style.yellow(`switch ${escapeLine(one.name)} ${warning}`)
    }),
    cell.isPartial && cell.health !== 'restricted' && 'partly restricted',
  ]
}

function changeLines<Change extends NamedChange>(
  changes: readonly Change[],
  count: number,
  many: string,
  textOf: (change: Change) => string,
): readonly string[] {
  if (count > 2) return [`${count} changes ${many}`]
  return changes.map((one) => `${escapeLine(shortId(one.changeId))} ${textOf(one)}`)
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
    `Units and details: countersign services ${escapeLine(first.name)}`,
  ]
}
