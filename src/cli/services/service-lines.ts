/** One service: a block for each environment, and then its units. */
import { definedFields } from '../../base/defined-fields.js'
import { groupedBy } from '../../base/grouped-by.js'
import { shortId } from '../../base/short-id.js'
import { distanceText, timeText } from '../../base/time-text.js'
import { counted, firstFew } from '../../base/wording.js'
import { maskSecrets } from '../../client/import/index.js'
import {
  comparisonText,
  configurationText,
  endText,
  environmentText,
  needsAttention,
  quotedText,
  serviceRolloutText,
  serviceSwitchText,
  serviceWaitText,
  switchWarning,
  uncomparedText,
  unitStateText,
  unitStateTones,
  wordText,
} from '../../client/review/index.js'
import type {
  NamedChange,
  ServiceCell,
  ServiceDetail,
  ServiceUnit,
  SettingDifference,
} from '../../queries/index.js'
import type { Json } from '../../signing/index.js'
import { table } from '../columns.js'
import type { Output } from '../output.js'
import { fact } from '../present/review.js'
import { escapeLine, type Lines, type Style } from '../terminal-text.js'
import { colours, healthLine } from './tones.js'

/** `--verbose` shows all that the node has sent. */
const briefMax = { units: 20, differences: 10 }

type Shown = Pick<Output, 'style' | 'detail'>

export function serviceLines(service: ServiceDetail, output: Shown, nowMs: number): Lines {
  const { style, detail } = output
  const units = detail === 'whole' ? service.units : service.units.slice(0, briefMax.units)
  const unlisted = service.unitsTotal - units.length
  return [
    service.cells.map((cell, at) => [
      at > 0 && '',
      `${style.bold([service.name, cell.environment].filter(Boolean).map(escapeLine).join(' in '))}  ${healthLine(cell, style)}`,
      factLines(cell),
      renewalLines(cell, nowMs),
      differenceLines(cell, service.differences, output),
    ]),
    units.length > 0 && '',
    table(
      ['UNIT', 'ENVIRONMENT', 'STATE', 'SINCE', 'RUNS'],
      units.map((unit) => unitRow(unit, style, nowMs)),
    ),
    unlisted > 0 &&
      `${counted(unlisted, 'more unit')} not shown. Find one with --unit TEXT${detail === 'whole' ? '' : ', or add --verbose'}.`,
    reasonLines(units),
  ]
}

function factLines(cell: ServiceCell): Lines {
  const { record, reads, counts } = cell
  const titleOf = ({ title }: NamedChange): string => (title === '' ? '' : ` ${quotedText(title)}`)
  const nameOf = (change: NamedChange): string =>
    escapeLine(shortId(change.changeId)) + titleOf(change)
  const running = cell.running.map((one) => {
    const [name, ...without] = configurationText(one).split(' without ')
    const titled = [`${name ?? ''}${titleOf(one)}`, ...without].join(' without ')
    return `${one.units} on ${titled}${one.isLatest ? ' (latest)' : ''}`
  })
  return [
    fact('reads', escapeLine(`${reads.join(', ') || 'nothing'}${record ? ` as ${record}` : ''}`)),
    cell.isPartial && fact('restricted', 'the paths that you may not read are left out'),
    facts('runs', counts.running, running),
    facts(
      'rolling out',
      counts.rollouts,
      cell.rollouts.map((one) => `${nameOf(one)} ${serviceRolloutText(one)}`),
    ),
    facts(
      'waiting',
      counts.waiting,
      cell.waiting.map((one) => `${nameOf(one)} ${serviceWaitText(one, timeText)}`),
    ),
    facts(
      'temporary',
      counts.temporary,
      cell.temporary.map((one) => `${nameOf(one)} ${endText(one.end, timeText)}`),
    ),
    facts(
      'may switch',
      counts.switches,
      cell.switches.map((one) => `${escapeLine(one.name)}: ${serviceSwitchText(one, timeText)}`),
    ),
  ]
}

function renewalLines({ switches }: ServiceCell, nowMs: number): Lines {
  return switches.map((one) => {
    const [name, warning] = [escapeLine(one.name), switchWarning(one, nowMs)]
    return (
      warning !== undefined &&
      fact('warning', `${name} ${warning}. To renew it: countersign allow ${name} --renew`)
    )
  })
}

function facts(name: string, total: number, texts: readonly string[]): readonly string[] {
  const all = total > texts.length ? [...texts, `and ${total - texts.length} more`] : texts
  return all.flatMap((text, at) => fact(at === 0 ? name : '', text))
}

function differenceLines(
  { environment, folder, source }: ServiceCell,
  all: readonly SettingDifference[],
  { detail }: Shown,
): Lines {
  if (source === undefined) return []
  const shown = all
    .filter((one) => one.environment === environment)
    .slice(0, detail === 'whole' ? undefined : briefMax.differences)
    .map(({ path, value = 'not set', sourceValue = 'not set' }) =>
      escapeLine(`${path.slice(folder.length)}: ${value} (${source.environment}: ${sourceValue})`),
    )
  return [
    fact('settings', [comparisonText(source), uncomparedText(source)].filter(Boolean).join('; ')),
    facts('', source.differing, shown),
  ]
}

function unitRow(
  { unit, environment, state, since, runs }: ServiceUnit,
  style: Style,
  nowMs: number,
): readonly string[] {
  return [
    wordText(unit),
    environmentText(environment),
    style[colours[unitStateTones[state]]](unitStateText(state)),
    distanceText(Math.min(since, nowMs), nowMs),
    runs === undefined ? '-' : configurationText(runs),
  ]
}

/** Replicas mostly fail alike, so each reason is shown once. */
function reasonLines(units: readonly ServiceUnit[]): Lines {
  const lines = [...groupedBy(units, ({ why = '' }) => why)]
    .filter(([why]) => why !== '')
    .map(([why, some]) => `${firstFew(some, 2, ({ unit }) => wordText(unit))}: ${quotedText(why)}`)
  return lines.length > 0 && ['', lines]
}

/** The commands are about the environment with the worst health, and of several about the last. */
export function serviceNotes({ health, cells }: ServiceDetail): Lines {
  const cell =
    (needsAttention(health) ? cells.findLast((one) => one.health === health) : undefined) ??
    cells.at(-1)
  if (cell === undefined || cell.folder === '' || cell.health === 'restricted') return []
  const { folder, source, rollouts, running, waiting } = cell
  const heldBack = running.flatMap(({ without }) => without)
  const mayBeChange = needsAttention(cell.health) && cell.health !== 'drifted'
  const suspects = mayBeChange ? running.filter(({ isLatest }) => isLatest) : []
  const [changeId = ''] = [
    ...heldBack,
    ...[...rollouts, ...suspects, ...waiting].map((one) => one.changeId),
  ]
  const commands = [
    changeId === '' ? [] : ['The change:', `show ${shortId(changeId)}`],
    folder.endsWith('/') ? ['Its settings:', `list ${folder}`] : [],
    ['Its history:', `history ${folder}`],
    source?.differing ? ['Differences:', `diff ${folder} ${source.folder}`] : [],
  ]
  return [
    '',
    commands.map(
      ([what, command = '']) => what !== undefined && `${what} countersign ${escapeLine(command)}`,
    ),
  ]
}

/** Hides passwords that were never sealed, as `diff` does. */
export function maskDifference(difference: SettingDifference): SettingDifference {
  const { path, value, sourceValue } = difference
  const mask = (text: string | undefined): string | undefined => {
    if (text === undefined || text.startsWith('(')) return text
    const after = { kind: 'value', value: JSON.parse(text) as Json } as const
    const masked = maskSecrets([{ path, modRevision: 0, after }])[0]?.after
    return masked?.kind === 'value' ? JSON.stringify(masked.value) : text
  }
  return { ...difference, ...definedFields({ value: mask(value), sourceValue: mask(sourceValue) }) }
}
