/**
 * Parses a column of times as monitoring systems and spreadsheets write them. The column is read as a whole, because
 * other cells may settle an ambiguous one such as `04/03/2026`. If none does, the column is refused.
 */
import { definedFields } from '../../../base/defined-fields.js'
import { badInput } from '../../../base/failures.js'

export interface SampleColumn {
  readonly cells: readonly string[]
  /** Returns a row's position for error messages: "latency.csv, line 5". */
  readonly placeOf: (row: number) => string
}

export function looksLikeTime(text: string): boolean {
  return /^\d+([.,]\d+)?$/.test(text) ? scaleOf(text) !== undefined : partsOf(text) !== undefined
}

export const isDay = (text: string): boolean => partsOf(text)?.clock === undefined
export const isNumber = (text: string): boolean => /^\d+([.,]\d+)?$/.test(text)

/** Returns the times in milliseconds since 1970, in the order of the cells. */
export function readTimes({ cells, placeOf }: SampleColumn): readonly number[] {
  // A fast path for the common case. It reads a large file several times faster.
  if (cells.every(isPlainIso)) return cells.map((cell) => Date.parse(cell))
  const first = cells[0] ?? ''
  const form = compact.find((each) => cells.every((cell) => isCompact(cell, each)))
  if (form !== undefined) {
    return cells.map((cell) => momentOf(compactParts(cell, form), 'day first') ?? 0)
  }
  const perMs = isNumber(first) ? scaleOf(first) : undefined
  if (perMs !== undefined) {
    return cells.map((cell, row) => {
      // A cell of a different magnitude has a different unit or has lost digits.
      if (isNumber(cell) && scaleOf(cell) === perMs) {
        return Math.round(Number(cell.replace(',', '.')) / perMs)
      }
      throw noTime(placeOf(row), cell)
    })
  }
  const parts = withMidnights(
    cells.map((cell, row) => {
      const found = partsOf(cell)
      if (found === undefined) throw noTime(placeOf(row), cell)
      return found
    }),
  )
  const order = orderOf({ cells, placeOf }, parts)
  const times = parts.map((each, row) => {
    const at = momentOf(each, order)
    if (at !== undefined) return at
    throw badInput(`${placeOf(row)}: "${cells[row] ?? ''}" is a date or time that does not exist.`)
  })
  return parts.some(({ zone, clock }) => zone === undefined && clock !== undefined)
    ? inOrder(times)
    : times
}

/** R and some spreadsheets omit the time of day when it is 00:00. */
function withMidnights(parts: readonly DateParts[]): readonly DateParts[] {
  let near = parts.find(({ clock }) => clock !== undefined)
  if (near === undefined) return parts
  return parts.map((each) => {
    if (each.clock !== undefined) return (near = each)
    const zone = near?.zone
    return { ...each, clock: [0, 0, 0, 0], ...definedFields({ zone }) }
  })
}

const plainIso =
  /^\d{4}-(0[1-9]|1[0-2])-(0[1-9]|[12]\d|3[01])T([01]\d|2[0-3]):[0-5]\d:[0-5]\d(\.\d+)?Z$/

/** Also checks the day, because Date.parse would turn 30 February into 2 March. */
const isPlainIso = (cell: string): boolean =>
  plainIso.test(cell) &&
  (cell.slice(8, 10) <= '28' || new Date(cell).getUTCDate() === Number(cell.slice(8, 10)))

export function noTime(place: string, cell: string): Error {
  const what = cell === '' ? 'the time is missing' : `"${cell.slice(0, 60)}" is not a time`
  const shortened = /^\d+([.,]\d+)?e\+?\d+$/i.test(cell)
  const dayNumber = /^[2-7]\d{4}([.,]\d+)?$/.test(cell)
  if (/^##+$/.test(cell)) {
    return badInput(
      `${place}: ${what}.`,
      'A spreadsheet writes this when a column is too narrow. Widen the column and save again.',
    )
  }
  return badInput(
    `${place}: ${what}.`,
    shortened || dayNumber
      ? 'A spreadsheet wrote the time as a number. Give the column a date format and save again.'
      : 'Write ISO 8601, such as 2026-03-04T09:00:00Z, or seconds since 1970.',
  )
}

/** The unit of a timestamp by its magnitude, as units per millisecond. Each range covers the years 1973 to 5138. */
const scales: readonly (readonly [from: number, perMs: number])[] = [
  [1e17, 1e6],
  [1e14, 1e3],
  [1e11, 1],
  [1e8, 1e-3],
]

function scaleOf(text: string): number | undefined {
  const number = Number(text.replace(',', '.'))
  if (number >= 1e20) return undefined
  const found = scales.find(([from]) => number >= from)?.[1]
  return found ?? (isCompact(text, /^(\d{4})(\d\d)(\d\d)$/) ? 0 : undefined)
}

/** Dates and times without separators. A column in which every number is such a date is not read as Unix timestamps. */
const compact: readonly RegExp[] = [
  /^(\d{4})(\d\d)(\d\d)$/,
  /^(\d{4})(\d\d)(\d\d)(\d\d)$/,
  /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)$/,
  /^(\d{4})(\d\d)(\d\d)(\d\d)(\d\d)(\d\d)$/,
]

function isCompact(text: string, form: RegExp): boolean {
  if (!/^(19[7-9]|20)\d{6,12}$/.test(text) || !form.test(text)) return false
  return momentOf(compactParts(text, form), 'day first') !== undefined
}

function compactParts(text: string, form: RegExp): DateParts {
  const [, year = '', month = '', day = '', hour, minute = '0', second = '0'] =
    form.exec(text) ?? []
  const date = { year: Number(year), first: Number(day), second: Number(month), isAmbiguous: false }
  if (hour === undefined) return date
  return { ...date, clock: [Number(hour), Number(minute), Number(second), 0] }
}

/** A parsed date. If `isAmbiguous` is true, it is not known yet whether `first` or `second` is the month. */
interface DateParts {
  readonly year: number
  /** The day, unless the month is written first. */
  readonly first: number
  readonly second: number
  readonly isAmbiguous: boolean
  /** True if the date is written with dots, which implies that the day comes first. */
  readonly isDotted?: boolean
  readonly clock?: readonly [hour: number, minute: number, second: number, ms: number]
  /** Minutes ahead of UTC. */
  readonly zone?: number
}

const yearFirst = /^(\d{4})([-/.])(\d{1,2})\2(\d{1,2})(?!\d)/
const yearLast = /^(\d{1,2})([./-])(\d{1,2})\2(\d{4}|\d\d)(?!\d)/
const dayAndName =
  /^(?:[a-z]{2,9}\.?,? )?(\d{1,2})(?:\. ?|[ /-])([a-z]{3,9})\.?[ ,/-]{1,2}(\d{4})(?!\d)/i
const nameAndDay = /^(?:[a-z]{3,9},? )?([a-z]{3,9})\.? (\d{1,2}),? (\d{4})(?!\d)/i
const clockAndZone =
  /^(?:(?:T|:|,? )(\d{1,2}):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?(?: ?([ap])\.?m\.?)?(?: ?(Z|UTC|GMT))?(?: ?([+-]\d\d)(?::?(\d\d))?(?: [A-Z]{3,4}| \([^)]*\))?)?)?$/i

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']

function partsOf(written: string): DateParts | undefined {
  const text = written.replace(/^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(?=\d\d)/, '$1-$2-$3T$4:$5:')
  const date = dateOf(text)
  if (date === undefined) return undefined
  const rest = clockAndZone.exec(text.slice(date.length))
  if (rest === null) return undefined
  const [, hour, minute, second = '0', fraction = '', half, name, ahead, more = '0'] = rest
  if (hour === undefined) return date.parts
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (/p/i.test(half) ? 12 : 0)
  const ms = Number(fraction.slice(0, 3).padEnd(3, '0'))
  const clock = [hours, Number(minute), Number(second), ms] as const
  if (name === undefined && ahead === undefined) return { ...date.parts, clock }
  const sign = ahead?.startsWith('-') === true ? -1 : 1
  return { ...date.parts, clock, zone: Number(ahead ?? 0) * 60 + sign * Number(more) }
}

function dateOf(text: string): { readonly parts: DateParts; readonly length: number } | undefined {
  const iso = yearFirst.exec(text)
  if (iso !== null) {
    const [{ length }, year, , month, day] = iso
    const parts = {
      year: Number(year),
      first: Number(day),
      second: Number(month),
      isAmbiguous: false,
    }
    return { parts, length }
  }
  const numbers = yearLast.exec(text)
  if (numbers !== null) {
    const [{ length }, first, sign, second, year = ''] = numbers
    const isDotted = sign === '.'
    // 26/03/04 may begin with the year.
    if (year.length === 2 && !isDotted && Number(second) <= 12) return undefined
    const parts = { first: Number(first), second: Number(second), isAmbiguous: true, isDotted }
    return { parts: { ...parts, year: Number(year.padStart(4, '20')) }, length }
  }
  const named = dayAndName.exec(text)
  const [{ length }, day, name = '', year] =
    named ?? swapped(nameAndDay.exec(text)) ?? ([{ length: 0 }] as const)
  const month = months.indexOf(name.slice(0, 3).toLowerCase()) + 1
  if (month === 0) return undefined
  const parts = { year: Number(year), first: Number(day), second: month, isAmbiguous: false }
  return { parts, length }
}

const swapped = (found: RegExpExecArray | null) =>
  found === null ? undefined : ([found[0], found[2], found[1], found[3]] as const)

type Order = 'day first' | 'month first'

/** Returns undefined if the day or the time does not exist. */
function momentOf(parts: DateParts, order: Order): number | undefined {
  const isSwapped = parts.isAmbiguous && order === 'month first'
  const [day, month] = isSwapped ? [parts.second, parts.first] : [parts.first, parts.second]
  const { year, clock, zone } = parts
  const date = new Date(Date.UTC(year, month - 1, day))
  if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) return undefined
  if (clock === undefined) return date.getTime()
  const [hour, minute, second, ms] = clock
  if (hour > 23 || minute > 59 || second > 60) return undefined
  return zone === undefined
    ? new Date(year, month - 1, day, hour, minute, second, ms).getTime()
    : Date.UTC(year, month - 1, day, hour, minute, second, ms) - zone * 60_000
}

function orderOf({ cells, placeOf }: SampleColumn, parts: readonly DateParts[]): Order {
  const open = parts.filter(({ isAmbiguous, first, second }) => isAmbiguous && first !== second)
  if (open.length === 0) return 'day first'
  const dayFirst = open.some(({ first, isDotted }) => first > 12 || isDotted === true)
  const monthFirst = open.some(({ second }) => second > 12)
  if (dayFirst !== monthFirst) return dayFirst ? 'day first' : 'month first'
  const byMidnight = dayFirst ? undefined : orderByMidnight(parts)
  if (byMidnight !== undefined) return byMidnight
  const row = parts.findIndex(({ isAmbiguous, first, second }) => isAmbiguous && first !== second)
  const { year, first, second } = parts[row] ?? { year: 0, first: 0, second: 0 }
  const dateText = (month: number, day: number) =>
    [String(year), String(month).padStart(2, '0'), String(day).padStart(2, '0')].join('-')
  throw badInput(
    `${placeOf(row)}: "${cells[row] ?? ''}" is ambiguous: the day or the month may come first.`,
    `Write ISO 8601: ${[
      ...(second <= 12 ? [dateText(second, first)] : []),
      ...(first <= 12 ? [dateText(first, second)] : []),
    ].join(' or ')}.`,
  )
}

const day = 86_400_000

/** Detects the order from the steps between samples: at midnight the date advances by a day, not by a month. */
function orderByMidnight(parts: readonly DateParts[]): Order | undefined {
  const longest = (order: Order): number => {
    const times = parts.map((each) => momentOf(each, order) ?? 0)
    return times
      .slice(1)
      .reduce((most, at, row) => Math.max(most, Math.abs(at - (times[row] ?? at))), 0)
  }
  if (parts.some(({ clock }) => clock === undefined)) return undefined
  const byDay = longest('day first')
  const byMonth = longest('month first')
  if (byDay < day / 2 && byMonth > 20 * day) return 'day first'
  return byMonth < day / 2 && byDay > 20 * day ? 'month first' : undefined
}

const hour = 3_600_000

/** Resolves the repeated hour at the end of daylight saving time, using the previous row. */
function inOrder(times: readonly number[]): readonly number[] {
  const isNewestFirst = (times[0] ?? 0) > (times.at(-1) ?? 0)
  const read = isNewestFirst ? times.toReversed() : [...times]
  for (const [row, at] of read.entries()) {
    const before = read[row - 1] ?? at
    const isTwice = at < before && new Date(at + hour).getHours() === new Date(at).getHours()
    if (isTwice && at + hour >= before) read[row] = at + hour
  }
  return isNewestFirst ? read.reverse() : read
}
