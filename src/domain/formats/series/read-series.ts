/**
 * Reads time series from the exports of monitoring systems and spreadsheets, and detects the time and value columns.
 */
import type { Sample } from '../../incidents/index.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { decodeText } from '../../../base/text.js'
import { readBytes } from '../documents/read-text.js'
import { badInput } from '../../../base/failures.js'
import { looksLikeValue, readNumbers, isMissing } from './sample-numbers.js'
import { readTables, refuseSparse, type SampleTable } from './sample-table.js'
import {
  isDay,
  isNumber,
  looksLikeTime,
  noTime,
  readTimes,
  type SampleColumn,
} from './sample-times.js'

/** Room for a month of samples taken every five seconds. */
const samplesBytesMax = 32 * 1024 * 1024

export interface MeasuredSeries {
  /** The name in the file: a column header or labels. */
  readonly name: string
  /** Samples, oldest first. A missing value is NaN. */
  readonly samples: readonly Sample[]
}

/** Returns the file's only series, or the one named `wanted`. */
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
  return withUniqueNames(series)
}

/** Numbers duplicate names, so that every series can be selected. */
function withUniqueNames(series: readonly MeasuredSeries[]): readonly MeasuredSeries[] {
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

function seriesOf(table: SampleTable): readonly MeasuredSeries[] {
  const { first, names } = findHeader(table)
  const header = names.join('\n')
  const kept = table.rows.flatMap((cells, row) =>
    // Concatenated files repeat their header.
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
  const columnAt = (at: number): SampleColumn => ({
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
    // This throws an error that names the cell that is not a number.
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

/** Refuses a series that mixes several sources, which would look like one erratic signal. */
function refuseMixed(
  rows: readonly number[],
  times: readonly number[],
  numbers: readonly number[],
  { cells, placeOf }: SampleColumn,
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
  // Monitoring systems occasionally write a timestamp twice.
  if (first === undefined || mixed.length * mixedShare <= rows.length) return
  const [row, before] = first
  const lineBefore = placeOf(before).replace(/^.*, (?=\w+ \d+$)/, '')
  throw badInput(
    `${placeOf(row)}: "${cells[row] ?? ''}" has a different value in ${lineBefore}.`,
    'Export only one series, or add a column "series" with their names. If the times have no seconds, export them with seconds.',
  )
}

/** Reports whether a time occurs twice. Strictly ordered times, the usual case, need no set to find out. */
function hasRepeated(times: readonly number[]): boolean {
  const isOrdered = [1, -1].some((way) =>
    times.every((at, row) => row === 0 || way * (at - (times[row - 1] ?? at)) > 0),
  )
  return !isOrdered && new Set(times).size < times.length
}

/** Up to one row in this many may repeat a time with a different value. */
const mixedShare = 20

function oldestFirst(samples: readonly Sample[]): readonly Sample[] {
  if (samples.every(({ at }, row) => at >= (samples[row - 1]?.at ?? at))) return samples
  const isNewestFirst = (samples[0]?.at ?? 0) > (samples.at(-1)?.at ?? 0)
  return (isNewestFirst ? samples.toReversed() : [...samples]).sort((a, b) => a.at - b.at)
}

const timeName =
  /^[_@]?(time|times|timestamp|timestamps|ts|date|date[ _-]?time|day|zeit|datum|zeitpunkt|zeitstempel|uhrzeit|tag|fecha|hora|heure|date et heure|horodatage|data|tijd|datum[ /]+(uhr)?zeit)( ?[([].*[)\]])?$/i

/** Finds the first sample row and the column names. Title rows above the header are skipped. */
function findHeader({ columns, rows, placeOf }: SampleTable): {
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
  // A row between the header and the first sample, or one with a number but no time, is a broken sample.
  const odd =
    named >= 0 ? named + 1 : rows.slice(0, first < 0 ? rows.length : first).findIndex(hasNumber)
  if (odd >= 0 && odd < rows.length && odd !== first) {
    // The row has a valid time, so its value is wrong. Reading the column reports that.
    if (named >= 0 && rows[odd]?.some(looksLikeTime) === true) {
      return { first: odd, names: trimmed(rows[named] ?? []) }
    }
    throw noTime(placeOf(odd), rows[odd]?.find((cell) => cell !== '') ?? '')
  }
  if (first < 0) return { first: rows.length, names: [] }
  const names = trimmed(rows[first - 1] ?? [])
  // A single cell is a title, not a header.
  return { first, names: names.length > 1 ? names : [] }
}

/** Drops the empty columns that a trailing delimiter creates. */
function trimmed(cells: readonly string[]): readonly string[] {
  return cells.slice(0, cells.findLastIndex((cell) => cell !== '') + 1)
}

interface TimeColumn {
  readonly time: SampleColumn
  readonly at: number
  /** The column with the time of day, if that is separate from the date. */
  readonly clockAt?: number
}

function timeColumn(columns: readonly SampleColumn[], names: readonly string[]): TimeColumn {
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
  // Byte counts can be as large as Unix timestamps, but they are rarely sorted.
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

interface NamedColumn extends SampleColumn {
  readonly at: number
  readonly name: string
}

/** Returns the column named "value", or else all mostly numeric columns. */
function valueColumns(columns: readonly NamedColumn[]): readonly NamedColumn[] {
  const numeric = columns.filter(({ cells }) => {
    const given = cells.filter((cell) => !isMissing(cell))
    // A majority is enough. The other cells are reported later, with their line.
    return given.length > 0 && given.filter(looksLikeValue).length * 2 > given.length
  })
  const called = numeric.filter(({ name }) => /^_?(value|wert)s?$/i.test(name))
  if (called.length === 1) return called
  if (numeric.length > 0) return numeric
  // All values are missing.
  return columns.filter(({ cells }) => cells.every(isMissing)).slice(0, 1)
}

/** Detects the row numbers that spreadsheets and pandas write before each row. */
const countsRows = ({ cells, name }: Omit<NamedColumn, 'at'>): boolean =>
  /^(|#|index|id|nr\.?|no\.?|row|unnamed: 0)$/i.test(name) &&
  /^[01]$/.test(cells[0] ?? '') &&
  cells.every((cell, row) => cell === String(Number(cells[0]) + row))

/**
 * Returns the columns that distinguish several series: text columns named like a source, and any text column if times
 * repeat. A numeric column counts only if times repeat and its name fits, because `status` can also be the measurement.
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
  // At least one value column must remain.
  const taken = new Set(labels)
  const isLeft = columns.some((column) => !taken.has(column) && column.cells.some(isNumeric))
  return isLeft ? labels : labels.filter(({ cells }) => !cells.every(looksLikeValue))
}

const isNumeric = (cell: string): boolean => !isMissing(cell) && looksLikeValue(cell)

const sourceName =
  /^(.*[ ._-])?(host|hostname|server|machine|instance|node|pod|container|service|app|application|job|target|device|sensor|series|metric|region|zone|shard|partition|endpoint|route)([ ._-]?(name|id))?$/i

const numberedName =
  /^(.*[ ._-])?(status|code|le|quantile|instance|node|pod|shard|partition|core|device|sensor|series)([ ._-]?(code|id))?$/i
