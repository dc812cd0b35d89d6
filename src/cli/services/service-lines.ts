/** One service: a block for each environment, and then its replicas. */
import { definedFields } from '../../base/defined-fields.js'
import { groupedBy } from '../../base/grouped-by.js'
import { shortId } from '../../base/short-id.js'
import { distanceText, timeText } from '../../base/time-text.js'
import { counted, firstFew } from '../../base/wording.js'
import { plainText, renewalCommand } from '../../domain/wording/index.js'
import { maskSecrets } from '../../tasks/file-sync/index.js'
import {
  cellFacts,
  environmentText,
  needsAttention,
  replicaArtifactText,
  replicaStateText,
  replicaStateTones,
  replicaValuesPhrase,
} from '../../domain/services/index.js'
import { quotedText, wordText } from '../../domain/rollouts/words/index.js'
import { switchWarning } from '../../domain/changes/index.js'
import type {
  NamedChange,
  ServiceCell,
  ServiceDetail,
  ServiceRow,
  ServiceSwitch,
  ServiceReplica,
  SettingDifference,
} from '../../domain/queries/index.js'
import type { Json } from '../../core/signing/index.js'
import { table } from '../columns.js'
import type { Output } from '../output.js'
import { fact } from '../present/review.js'
import { escapeLine, type Lines, type Style } from '../terminal-text.js'
import { colours, factTexts, healthLine } from './tones.js'

/** `--verbose` shows all that the node has sent. */
const briefMax = { units: 20, differences: 10, changes: 5 }

type Shown = Pick<Output, 'style' | 'detail'>

export function serviceLines(service: ServiceDetail, output: Shown, nowMs: number): Lines {
  const { style, detail } = output
  const replicas = detail === 'whole' ? service.units : service.units.slice(0, briefMax.units)
  const hasVersions = replicas.some(({ artifact }) => artifact !== undefined)
  const versionOf = (replica: ServiceReplica): string => replicaArtifactText(replica, service)
  const unlisted = service.unitsTotal - replicas.length
  return [
    service.cells.map((cell, at) => [
      at > 0 && '',
      `${style.bold([service.name, cell.environment].filter(Boolean).map(escapeLine).join(' in '))}  ${healthLine(cell, style)}`,
      factLines(service, cell, output, nowMs),
      renewalLines(cell, nowMs),
    ]),
    replicas.length > 0 && '',
    table(
      ['REPLICA', 'ENVIRONMENT', 'STATE', 'SINCE', ...(hasVersions ? ['VERSION'] : []), 'VALUES'],
      replicas.map((replica) =>
        replicaRow(replica, hasVersions ? [versionOf(replica)] : [], style, nowMs),
      ),
    ),
    unlisted > 0 &&
      `${counted(unlisted, 'more replica')} not shown. Find one with --replica TEXT${detail === 'whole' ? '' : ', or add --verbose'}.`,
    reasonLines(replicas),
  ]
}

function factLines(service: ServiceDetail, cell: ServiceCell, output: Shown, nowMs: number): Lines {
  const { record, reads } = cell
  return [
    fact('reads', escapeLine(`${reads.join(', ') || 'nothing'}${record ? ` as ${record}` : ''}`)),
    cellFacts(service, cell, { isBrief: false, nowMs, time: timeText }).map((one) => [
      factTexts(one, output.style).map((text, at) => fact(at === 0 ? one.label : '', text)),
      one.label === 'settings' && differenceLines(cell, service.differences, output),
    ]),
  ]
}

function renewalLines({ switches }: ServiceCell, nowMs: number): Lines {
  return switches.map((one) => {
    const name = escapeLine(one.name)
    const warning = switchWarning(one, nowMs)
    return (
      warning !== undefined &&
      fact('warning', `${name} ${warning}. To renew it: ${renewalCommand(name)}`)
    )
  })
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
    .map(({ path, value = 'not set', sourceValue = 'not set' }) => {
      // Two long or masked values read alike. The notes name the command that compares them.
      const text =
        value === sourceValue
          ? `differs from ${source.environment}`
          : `${value} (${source.environment}: ${sourceValue})`
      return escapeLine(`${path.slice(folder.length)}: ${text}`)
    })
  const more = source.differing - shown.length
  return [shown.map((text) => fact('', text)), more > 0 && fact('', `and ${more} more`)]
}

function replicaRow(
  one: ServiceReplica,
  version: readonly string[],
  style: Style,
  nowMs: number,
): readonly string[] {
  const { unit, environment, state, since } = one
  return [
    wordText(unit),
    environmentText(environment),
    style[colours[replicaStateTones[state]]](replicaStateText(state)),
    distanceText(Math.min(since, nowMs), nowMs),
    ...version,
    plainText(replicaValuesPhrase(one)) || '-',
  ]
}

/** Replicas mostly fail alike, so each reason is shown once. */
function reasonLines(replicas: readonly ServiceReplica[]): Lines {
  const lines = [...groupedBy(replicas, ({ why = '' }) => why)]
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
  const { folder, source, rollouts, running, updates = [] } = cell
  const mayBeChange = needsAttention(cell.health) && cell.health !== 'drifted' && !cell.unread
  const waiting = cells.flatMap((one) => one.waiting)
  const changes: readonly NamedChange[] = [
    ...updates.filter(({ units, readers }) => units < readers),
    ...rollouts,
    ...running.filter(({ isLatest }) => mayBeChange && isLatest),
    ...waiting.filter(({ after }) => waiting.every(({ changeId }) => changeId !== after)),
  ]
  const titles = new Map(changes.map(({ changeId, title }) => [changeId, title]))
  const targets = new Set(cell.deployments?.map(({ target }) => target))
  const commands = [
    ...[...titles]
      .filter(([changeId]) => changeId !== '')
      .slice(0, briefMax.changes)
      .map(([changeId, title]) => [`${quotedText(title)}:`, `show ${shortId(changeId)}`]),
    ...[...targets].map((target) => ['Its deployments:', `deployments ${target}`]),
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

/** Hides a password that was never sealed, as `diff` does. */
function mask(path: string, text: string | undefined): string | undefined {
  if (text === undefined || text.startsWith('(')) return text
  const after = { kind: 'value', value: JSON.parse(text) as Json } as const
  const masked = maskSecrets([{ path, modRevision: 0, after }])[0]?.after
  return masked?.kind === 'value' ? JSON.stringify(masked.value) : text
}

export function maskDifference(difference: SettingDifference): SettingDifference {
  const { path, value, sourceValue } = difference
  return {
    ...difference,
    ...definedFields({ value: mask(path, value), sourceValue: mask(path, sourceValue) }),
  }
}

export function maskPositions<Row extends ServiceRow>(row: Row): Row {
  const maskSwitch = (one: ServiceSwitch): ServiceSwitch => {
    const positions = one.positions?.map((position) => ({
      ...position,
      ...definedFields({ value: mask(position.path, position.value) }),
    }))
    return { ...one, ...definedFields({ positions }) }
  }
  const cells = row.cells.map((cell) => ({ ...cell, switches: cell.switches.map(maskSwitch) }))
  return { ...row, cells }
}
