/** Measurements out of files of monitoring systems and spreadsheets: which column has the times, which the values. */
import type { Sample } from '../../incidents/index.js'
import { groupedBy } from '../../base/grouped-by.js'
import { decodeText } from '../../base/text.js'
import { readBytes } from '../documents/read-text.js'
import { badInput } from '../../base/failures.js'
import { looksLikeValue, readNumbers, isMissing } from './sample-numbers.js'
import { readTables, refuseSparse, type Table } from './sample-table.js'
import { isDay, isNumber, looksLikeTime, noTime, readTimes, type Column } from './sample-times.js'

/** A month of samples every five seconds. */
const samplesBytesMax = 32 * 1024 * 1024

export interface MeasuredSeries {
  /** As the file calls it: a column, or labels. */
  readonly name: string
  /** The oldest first. NaN is a missing one. */
  readonly samples: readonly Sample[]
}

/** The one series of a file, or the one that is asked for by its name. */
export async function readSamples(file: string, wanted?: string): Promise<readonly Sample[]> {
  const all = await readSeries(file)
  const names = all.map(({ name }) => `"${name}"`).join(', ')
  const found = wanted === undefined ? all : all.filter(({ name }) => name === wanted)
  const [one, ...more] = found
  if (one === undefined)
    throw badInput(`${file} has no series "${wanted ?? ''}".`, `It has ${names}.`)
  if (more.length === 0) return one.samples
  throw badInput(
    `${file} has ${found.length} series: ${names.slice(0, 300)}.`,
    'Choose one with --series, or keep only one column of values. Put numbers with a decimal comma in quotes.',
  )
}

export async function readSeries(file: string, text?: string): Promise<readonly MeasuredSeries[]> {
  const tables = await readTables(text ?? (await readSamplesText(file)), file)
  const series = tables.flatMap((table) => seriesOf(table))
  if (series.length === 0) throw badInput(`${file} contains no samples.`)
  return withOwnNames(series)
}

/** Each can be asked for, also where the file calls several the same. */
function withOwnNames(series: readonly MeasuredSeries[]): readonly MeasuredSeries[] {
  const times = new Map<string, number>()
  return series.map(({ name, samples }) => {
    const time = (times.get(name) ?? 0) + 1
    times.set(name, time)
    return { name: time === 1 ? name : `${name} (${time})`, samples }
  })
}

export async function readSamplesText(file: string): Promise<string> {
  const decoded = decodeText(await readBytes(file, samplesBytesMax))
  if (decoded.kind === 'ok') return decoded.text
  throw badInput(`${file} ${decoded.why}.`)
}

function seriesOf(table: Table): readonly MeasuredSeries[] {
  const { first, names } = beginOf(table)
  const header = names.join('\n')
  const kept = table.rows.flatMap((cells, row) =>
    // Files that were joined have their header again.
    row < first || (names.length > 0 && cells.join('\n') === header) ? [] : [row],
  )
  if (kept.length === 0) return []
  const placeOf = (row: number): string => table.placeOf(kept[row] ?? 0)
  const rows = kept.map((row) => table.rows[row] ?? [])
  const width = names.length === 0 ? (rows[0]?.length ?? 0) : names.length
  const long = rows.findIndex((cells) => cells.slice(width).some((cell) => cell !== ''))
  if (long >= 0) {
    throw badInput(
      `${placeOf(long)}: this line has more cells than ${names.length === 0 ? 'the first line' : 'the header'}.`,
      'Put numbers with a decimal comma in quotes, or separate the columns with semicolons.',
    )
  }
  const given = rows.reduce((sum, cells) => sum + cells.length, 0)
  refuseSparse(() => placeOf(0), width * rows.length, given)
  const columnAt = (at: number): Column => ({
    cells: rows.map((cells) => cells[at] ?? ''),
    placeOf,
  })
  const columns = Array.from({ length: width }, (_, at) => columnAt(at))
  const { time, at: timeAt, clockAt } = timeColumn(columns, names)
  const times = readTimes(time)
  const decimal = table.decimal ?? (/^\d{4}-|^\d+$/.test(time.cells[0] ?? '') ? '.' : undefined)
  const others = columns.flatMap((column, at) =>
    at === timeAt || at === clockAt ? [] : [{ ...column, at, name: names[at] ?? '' }],
  )
  const labels = labelsOf(others, times)
  const labelsAt = new Set(labels.map(({ at }) => at))
  const values = valueColumns(
    others.filter(({ at, ...column }) => (at > timeAt || !countsRows(column)) && !labelsAt.has(at)),
  )
  if (values.length === 0) {
    const odd = others.find(({ cells }) => cells.some((cell) => !isMissing(cell)))
    // Says which cell is none.
    if (odd !== undefined) readNumbers(odd, decimal)
    throw badInput(`${placeOf(0)}: there is a time, but no value.`, 'Write time,value.')
  }
  const allRows = [...times.keys()]
  const groups =
    labels.length === 0
      ? new Map([['', allRows]])
      : groupedBy(allRows, (row) => labels.map(({ cells }) => cells[row] ?? '').join(' '))
  return values.flatMap((column) => {
    const numbers = readNumbers(column, decimal)
    const called = column.name === '' ? `column ${column.at + 1}` : column.name
    const name = [table.name, values.length > 1 || table.name === '' ? called : '']
      .filter((part) => part !== '')
      .join(' ')
    return [...groups].map(([label, rowsOfIt]) => {
      refuseMixed(rowsOfIt, times, numbers, time)
      const samples = rowsOfIt.map((row) => ({
        at: times[row] ?? 0,
        value: numbers[row] ?? Number.NaN,
      }))
      return {
        name: label === '' ? name : `${label}${values.length > 1 ? ` ${name}` : ''}`,
        samples: oldestFirst(samples),
      }
    })
  })
}

/** Several sources in one series would look like one signal that jumps. */
function refuseMixed(
  rows: readonly number[],
  times: readonly number[],
  numbers: readonly number[],
  { cells, placeOf }: Column,
): void {
  if (!hasRepeated(rows.map((row) => times[row] ?? 0))) return
  const rowAt = new Map<number, number>()
  const mixed: (readonly [row: number, before: number])[] = []
  for (const row of rows) {
    const at = times[row] ?? 0
    const before = rowAt.get(at)
    if (before === undefined) rowAt.set(at, row)
    else if (numbers[row] !== numbers[before]) mixed.push([row, before])
  }
  const [first] = mixed
  // Monitoring systems write a moment twice now and then.
  if (first === undefined || mixed.length * mixedShare <= rows.length) return
  const [row, before] = first
  const lineBefore = placeOf(before).replace(/^.*, (?=\w+ \d+$)/, '')
  throw badInput(
    `${placeOf(row)}: "${cells[row] ?? ''}" has a different value in ${lineBefore}.`,
    'Export only one series, or add a column "series" with their names. If the times have no seconds, export them with seconds.',
  )
}

/** Most files are in order, and tell without a set of all their times. */
function hasRepeated(times: readonly number[]): boolean {
  const isOrdered = [1, -1].some((way) =>
    times.every((at, row) => row === 0 || way * (at - (times[row - 1] ?? at)) > 0),
  )
  return !isOrdered && new Set(times).size < times.length
}

/** One moment of so many. */
const mixedShare = 20

function oldestFirst(samples: readonly Sample[]): readonly Sample[] {
  if (samples.every(({ at }, row) => at >= (samples[row - 1]?.at ?? at))) return samples
  const isNewestFirst = (samples[0]?.at ?? 0) > (samples.at(-1)?.at ?? 0)
  return (isNewestFirst ? samples.toReversed() : [...samples]).sort((a, b) => a.at - b.at)
}

const timeName =
  /^[_@]?(time|times|timestamp|timestamps|ts|date|date[ _-]?time|day|zeit|datum|zeitpunkt|zeitstempel|uhrzeit|tag|fecha|hora|heure|date et heure|horodatage|data|tijd|datum[ /]+(uhr)?zeit)( ?[([].*[)\]])?$/i

/** Where the samples begin, and how the columns are called; titles above the header say nothing of them. */
function beginOf({ columns, rows, placeOf }: Table): {
  readonly first: number
  readonly names: readonly string[]
} {
  if (columns !== undefined) return { first: 0, names: columns }
  const isSample = (cells: readonly string[]): boolean => {
    const at = cells.findIndex(looksLikeTime)
    return at >= 0 && cells.some((cell, other) => other !== at && looksLikeValue(cell))
  }
  const isSampleOrTime = (cells: readonly string[]) =>
    isSample(cells) || (cells.length === 1 && looksLikeTime(cells[0] ?? ''))
  const first = rows.findIndex(isSampleOrTime)
  const named = rows
    .slice(0, first < 0 ? rows.length : first)
    .findIndex((cells) => cells.length > 1 && cells.some((cell) => timeName.test(cell)))
  const hasNumber = (cells: readonly string[]) =>
    cells.length > 1 &&
    cells.some((cell) => cell !== '' && !isMissing(cell) && looksLikeValue(cell))
  // A row between the header and the first time, or with a number and no time, is a broken sample.
  const odd =
    named >= 0 ? named + 1 : rows.slice(0, first < 0 ? rows.length : first).findIndex(hasNumber)
  if (odd >= 0 && odd < rows.length && odd !== first) {
    // Its time is good, so its value is at fault, and is named when the column is read.
    if (named >= 0 && rows[odd]?.some(looksLikeTime) === true) {
      return { first: odd, names: trimmed(rows[named] ?? []) }
    }
    throw noTime(placeOf(odd), rows[odd]?.find((cell) => cell !== '') ?? '')
  }
  if (first < 0) return { first: rows.length, names: [] }
  const names = trimmed(rows[first - 1] ?? [])
  // A single cell is a title.
  return { first, names: names.length > 1 ? names : [] }
}

/** A sign at the end of every line makes an empty column. */
function trimmed(cells: readonly string[]): readonly string[] {
  return cells.slice(0, cells.findLastIndex((cell) => cell !== '') + 1)
}

interface TimeColumn {
  readonly time: Column
  readonly at: number
  /** A column of its own for the time of day. */
  readonly clockAt?: number
}

function timeColumn(columns: readonly Column[], names: readonly string[]): TimeColumn {
  const first = (at: number): string => columns[at]?.cells[0] ?? ''
  const fitting = [...columns.keys()].filter((at) => looksLikeTime(first(at)))
  const named = fitting.filter((at) => timeName.test(names[at] ?? ''))
  const dates = fitting.filter((at) => !isNumber(first(at)))
  const candidates = [named, dates, fitting].find((some) => some.length > 0) ?? []
  const isOrdered = (column: number): boolean => {
    const numbers = columns[column]?.cells.map(Number) ?? []
    return [1, -1].some((way) =>
      numbers.every((number, row) => way * (number - (numbers[row - 1] ?? number)) >= 0),
    )
  }
  // Bytes may be as large as seconds since 1970, but seldom only grow.
  const [at = 0, other] =
    candidates === fitting && fitting.length > 1
      ? [...fitting.filter(isOrdered), ...fitting]
      : candidates
  const time = columns[at] ?? { cells: [], placeOf: () => '' }
  if (other !== undefined && candidates !== fitting) {
    const both = `"${names[at] ?? first(at)}" and "${names[other] ?? first(other)}"`
    throw badInput(`${time.placeOf(0)}: ${both} are both times.`, 'Keep only one time column.')
  }
  const clock = /^\d{1,2}:\d\d(:\d\d([.,]\d+)?)?( ?[ap]m)?$/i
  const clockAt = isDay(first(at))
    ? columns.findIndex(({ cells: [cell = ''] }) => clock.test(cell))
    : -1
  const beside = columns[clockAt]
  if (beside === undefined) return { time, at }
  const cells = time.cells.map((cell, row) => `${cell} ${beside.cells[row] ?? ''}`)
  return { time: { ...time, cells }, at, clockAt }
}

interface NamedColumn extends Column {
  readonly at: number
  readonly name: string
}

/** Those with numbers, or the one that is called so. */
function valueColumns(columns: readonly NamedColumn[]): readonly NamedColumn[] {
  const numeric = columns.filter(({ cells }) => {
    const given = cells.filter((cell) => !isMissing(cell))
    // The others are refused by their lines.
    return given.length > 0 && given.filter(looksLikeValue).length * 2 > given.length
  })
  const called = numeric.filter(({ name }) => /^_?(value|wert)s?$/i.test(name))
  if (called.length === 1) return called
  if (numeric.length > 0) return numeric
  // Nothing was measured at all.
  return columns.filter(({ cells }) => cells.every(isMissing)).slice(0, 1)
}

/** Spreadsheets and pandas write the number of the row before it. */
const countsRows = ({ cells, name }: Omit<NamedColumn, 'at'>): boolean =>
  /^(|#|index|id|nr\.?|no\.?|row|unnamed: 0)$/i.test(name) &&
  /^[01]$/.test(cells[0] ?? '') &&
  cells.every((cell, row) => cell === String(Number(cells[0]) + row))

/**
 * What tells several series apart: the names of what was measured, and any text where one moment has several
 * samples. Numbers do so only there, and by the name of their column: `status` may also be what was measured.
 */
function labelsOf(
  columns: readonly NamedColumn[],
  times: readonly number[],
): readonly NamedColumn[] {
  const isRepeated = hasRepeated(times)
  const labels = columns.filter(({ name, cells }) => {
    if (new Set(cells).size < 2) return false
    const isText = !cells.every(looksLikeValue)
    return isText ? isRepeated || sourceName.test(name) : isRepeated && numberedName.test(name)
  })
  // Something has to be left that was measured.
  const taken = new Set(labels)
  const isLeft = columns.some((column) => !taken.has(column) && column.cells.some(isNumeric))
  return isLeft ? labels : labels.filter(({ cells }) => !cells.every(looksLikeValue))
}

const isNumeric = (cell: string): boolean => !isMissing(cell) && looksLikeValue(cell)

const sourceName =
  /^(.*[ ._-])?(host|hostname|server|machine|instance|node|pod|container|service|app|application|job|target|device|sensor|series|metric|region|zone|shard|partition|endpoint|route)([ ._-]?(name|id))?$/i

const numberedName =
  /^(.*[ ._-])?(status|code|le|quantile|instance|node|pod|shard|partition|core|device|sensor|series)([ ._-]?(code|id))?$/i
