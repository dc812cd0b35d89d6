/** Reads numbers with their units: `90s`, `PT1H`, `512Mi`, `250m`, `15%`, `100r/s`. */
import parseDuration from 'parse-duration'
import { definedFields } from '../../../base/defined-fields.js'
import { memoized } from '../memoized.js'

/** The base units are milliseconds, bytes, events per second, percent and one. */
const dimensions = ['time', 'size', 'rate', 'share', 'count'] as const
export type Dimension = (typeof dimensions)[number]

/** An amount in the base unit of each dimension that it may have: `5m` is five minutes or five megabytes. */
type Amounts = Readonly<Partial<Record<Dimension, number>>>

export interface Quantity {
  /** The number as written. A duration of several parts has its milliseconds here. */
  readonly number: number
  /** The unit as written, or empty. */
  readonly unit: string
  readonly amounts: Amounts
}

/**
 * Returns undefined if the text is not a number with a known unit or none. `name` has the lower-case words of the
 * setting's name, which may give the unit (`timeout_ms`) or say that `m` is a thousandth (`cpu`).
 */
export function readQuantity(text: string, name: readonly string[] = []): Quantity | undefined {
  if (text.length > lengthMax) return undefined
  const single = /^([+-]?(?:\d+(?:[_,]\d{3})*(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?) ?(\D.*)?$/.exec(
    text,
  )
  const [, digits = '', unit = ''] = single ?? []
  const number = Number(digits.replace(/[_,]/g, ''))
  const one = single === null ? undefined : unit === '' ? unitInName(name) : unitOf(unit, name)
  if (one !== undefined && Number.isFinite(number)) {
    const amounts = Object.entries(one).map(([dimension, size]) => [dimension, size * number])
    return { number, unit, amounts: Object.fromEntries(amounts) as Amounts }
  }
  const time = longDuration(text)
  return time === undefined ? undefined : { number: time, unit: 'ms', amounts: { time } }
}

const lengthMax = 60

/** Returns both amounts in one unit, or undefined if they have no dimension in common. */
export function inSameUnit(
  one: Quantity,
  other: Quantity,
): readonly [one: number, other: number, dimension: Dimension] | undefined {
  for (const dimension of dimensions) {
    const a = one.amounts[dimension]
    const b = other.amounts[dimension]
    if (a !== undefined && b !== undefined) return [a, b, dimension]
  }
  return undefined
}

function unitOf(unit: string, name: readonly string[]): Amounts | undefined {
  if (unit === '%') return { share: 1 }
  if (unit === 'm' && name.some((word) => /^(v?cpus?|cores?)$/.test(word))) return { count: 0.001 }
  const rate = rateOf(unit)
  if (rate !== undefined) return { rate }
  const amounts = definedFields({
    time: timeOf(unit),
    size: sizes.get(unit.toLowerCase()),
    count: multiples.get(unit),
  })
  return Object.keys(amounts).length === 0 ? undefined : amounts
}

/** Units of time are lower case, because `M` and `MS` mean other things. */
const timeOf = memoized((unit): number | undefined => {
  if (!/^[a-zµ]{1,14}$/.test(unit)) return undefined
  return parseDuration(`1${javaUnits.get(unit) ?? unit}`) ?? undefined
})

const javaUnits: ReadonlyMap<string, string> = new Map([
  ...['milli', 'millis', 'msec', 'msecs'].map((unit) => [unit, 'ms'] as const),
  ['micros', 'us'],
  ['nanos', 'ns'],
])

/** All size units are binary, because programs disagree about `MB` and the difference is a few percent. */
const sizes: ReadonlyMap<string, number> = new Map(
  ['b', 'k', 'm', 'g', 't', 'p', 'e'].flatMap((letter, power) =>
    (letter === 'b'
      ? ['b', 'byte', 'bytes']
      : [letter, `${letter}b`, `${letter}i`, `${letter}ib`]
    ).map((unit) => [unit, 1024 ** power] as const),
  ),
)

const multiples: ReadonlyMap<string, number> = new Map([
  ['k', 1e3],
  ['K', 1e3],
  ['M', 1e6],
])

/** Reads `r/s`, `/min`, `requests per hour`, `/10s`, `MB/s`, `rps` and `Mbps`. A rate of data is in bytes. */
function rateOf(unit: string): number | undefined {
  const short = /^[rqt]p([smh])$/.exec(unit)?.[1]
  if (short !== undefined) return 1000 / (timeOf(short) ?? 1000)
  const bits = /^([kmgt]?)(?:bps|bit(?:\/s)?)$/i.exec(unit)?.[1]
  if (bits !== undefined) return (sizes.get(bits.toLowerCase()) ?? 1) / 8
  const [, what = '', times = '', per = ''] =
    /^([A-Za-z]*) ?(?:\/|\bper )([1-9]\d*)? ?([a-z]+)$/.exec(unit) ?? []
  const period = timeOf(per)
  if (period === undefined) return undefined
  return ((sizes.get(what.toLowerCase()) ?? 1) * 1000) / (period * Number(times || 1))
}

/** A plain number is always a count too, so that it can be compared with another plain number. */
function unitInName(name: readonly string[]): Amounts {
  const last = name.at(-1) ?? ''
  if (name.at(-2) === 'per') return { count: 1, ...definedFields({ rate: rateOf(`/${last}`) }) }
  if (name.some((word) => /^(percent|percentage|pct)$/.test(word))) return { count: 1, share: 1 }
  const time = timeWord.test(last) ? timeOf(last) : undefined
  const size = /^([kmgt]i?b|bytes)$/.test(last) ? sizes.get(last) : undefined
  return { count: 1, ...definedFields({ time, size }) }
}

/** `min` and `m` are left out, because they often mean other things in a name. */
const timeWord =
  /^([mun]?s|m?secs?|millis|micros|nanos|(milli|micro|nano)?seconds|mins|minutes|h|hrs|hours|days|weeks|months|years)$/

/** Reads a duration of several parts (`1m30s`, `1h 30min`) or in ISO 8601 (`PT30S`). */
function longDuration(text: string): number | undefined {
  const iso = /^P(?=.)((?:\d+[YMWD])*)(?:T((?:\d+(?:\.\d+)?[HMS])+))?$/.exec(text)
  const parts =
    iso === null ? text : `${(iso[1] ?? '').replace('M', 'mo')}${iso[2] ?? ''}`.toLowerCase()
  if (!/^(\d+(\.\d+)?[a-zµ]+ ?)+$/.test(parts)) return undefined
  // The library skips what it does not know.
  const isKnown = (parts.match(/[a-zµ]+/g) ?? []).every((unit) => timeOf(unit) !== undefined)
  return isKnown ? (parseDuration(parts) ?? undefined) : undefined
}
