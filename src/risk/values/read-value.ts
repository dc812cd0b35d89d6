/**
 * The classification of a value by its text alone. The narrowest kind wins: `true` is a bool and not a word, and `1` is
 * an int and not a fraction.
 */
import { definedFields } from '../../base/defined-fields.js'
export type Reading =
  /** An empty string, or a word such as `none`. */
  | { readonly kind: 'empty' }
  /** A value that is computed elsewhere, and unknown here: `${dir}/x`, `{{ port }}`, `$HOME`, `60 * 60`. */
  | { readonly kind: 'reference' }
  | { readonly kind: 'bool'; readonly pair: string }
  | { readonly kind: 'int'; readonly amount: number }
  | { readonly kind: 'fraction'; readonly amount: number }
  | { readonly kind: 'percentage' }
  /** A number with a known unit. */
  | { readonly kind: 'measure'; readonly amount: number; readonly unit: Unit }
  /** A number followed by letters that are not a known unit. */
  | { readonly kind: 'odd-measure'; readonly unit: string }
  | { readonly kind: 'clock' }
  | { readonly kind: 'ip' }
  | { readonly kind: 'url' }
  | { readonly kind: 'path' }
  /** A class with its package: `org.example.Name`. */
  | { readonly kind: 'class' }
  /** Other names joined by dots: a host, a file, a version. */
  | { readonly kind: 'dotted' }
  | { readonly kind: 'word' }
  | { readonly kind: 'text' }

const pairs = ['true/false', 'yes/no', 'on/off']
const pairOf = new Map(pairs.flatMap((pair) => pair.split('/').map((word) => [word, pair])))

/** Returns the pair of words that a boolean is written in, such as `true/false`, or undefined for any other text. */
export function readSwitch(text: string): string | undefined {
  return pairOf.get(text.toLowerCase())
}

/** Matches a placeholder, a function call or a product of numbers. */
const elsewhere =
  /\$\{|\{\{|##\w|^@\w+@$|^<\w[^>]*>$|^\$\w|%\(|<%|^[\w.]+\(.*\)$|^\d+(\s*\*\s*\d+)+$/

export function readValue(text: string): Reading {
  if (/^(|none|null|nil|~)$/i.test(text)) return { kind: 'empty' }
  if (elsewhere.test(text)) return { kind: 'reference' }
  const pair = readSwitch(text)
  if (pair !== undefined) return { kind: 'bool', pair }
  if (/^[+-]?\d+[lL]?$/.test(text)) return { kind: 'int', amount: Number.parseInt(text, 10) }
  if (/^[+-]?(\d+\.\d*|\.\d+|\d+(?=[eE]))([eE][+-]?\d+)?[fFdD]?$/.test(text)) {
    return { kind: 'fraction', amount: Number.parseFloat(text) }
  }
  if (/^\d+(\.\d+)?\s?%$/.test(text)) return { kind: 'percentage' }
  const measure = /^([+-]?\d+(?:\.\d+)?)\s?([A-Za-zµ]+)$/.exec(text)
  if (measure !== null) {
    const [, amount = '', written = ''] = measure
    const unit = unitOf(written)
    return unit === undefined
      ? { kind: 'odd-measure', unit: written }
      : { kind: 'measure', amount: Number.parseFloat(amount), unit }
  }
  const parts = durationOf(text)
  if (parts !== undefined) return { kind: 'measure', amount: parts, unit: { ms: 1 } }
  if (/^\d{1,2}:\d{2}(:\d{2})?$/.test(text)) return { kind: 'clock' }
  if (/^\d{1,3}(\.\d{1,3}){3}(:\d+|\/\d+)?$/.test(text)) return { kind: 'ip' }
  if (/^[a-z][a-z0-9+.-]*:\/\/./i.test(text)) return { kind: 'url' }
  if (/^(\/|~\/|\.{1,2}\/|[A-Za-z]:\\)/.test(text)) return { kind: 'path' }
  if (/^([a-z_]\w*\.)+[A-Z][\w$]*$/.test(text)) return { kind: 'class' }
  if (/^[\w$-]+(\.[\w$-]+)+$/.test(text)) return { kind: 'dotted' }
  return /^[A-Za-z_][\w-]*$/.test(text) ? { kind: 'word' } : { kind: 'text' }
}

/** Returns a value as a number in milliseconds, in bytes or without a unit. Undefined if it is not numeric. */
export function amountOf(reading: Reading): number | undefined {
  switch (reading.kind) {
    case 'int':
    case 'fraction':
      return reading.amount
    case 'measure':
      return reading.amount * (reading.unit.bytes ?? reading.unit.ms ?? 1)
    default:
      return undefined
  }
}

/** A unit of time (lower case only) or of size (any case). `m` is both a minute and a megabyte. */
interface Unit {
  readonly ms?: number
  readonly bytes?: number
}

const second = 1000
const minute = 60 * second
const hour = 60 * minute
const day = 24 * hour

const timeUnits: ReadonlyMap<string, number> = new Map(
  (
    [
      [1e-6, ['ns', 'nanos', 'nanosecond', 'nanoseconds']],
      [1e-3, ['us', 'µs', 'micros', 'microsecond', 'microseconds']],
      [1, ['ms', 'msec', 'msecs', 'milli', 'millis', 'millisecond', 'milliseconds']],
      [second, ['s', 'sec', 'secs', 'second', 'seconds']],
      [minute, ['m', 'min', 'mins', 'minute', 'minutes']],
      [hour, ['h', 'hr', 'hrs', 'hour', 'hours']],
      [day, ['d', 'day', 'days']],
      [7 * day, ['w', 'week', 'weeks']],
      [30 * day, ['month', 'months']],
      [365 * day, ['y', 'year', 'years']],
    ] as const
  ).flatMap(([ms, names]) => names.map((name) => [name, ms] as const)),
)

/** Parses a compound duration (`1m30s`, `1h 30min`) or an ISO 8601 duration (`PT30S`) into milliseconds. */
function durationOf(text: string): number | undefined {
  const iso = /^P(?=.)(?:(\d+)D)?(?:T(?=.)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/.exec(text)
  if (iso !== null) {
    const sizes = [day, hour, minute, second]
    return sizes.reduce((sum, size, at) => sum + size * Number(iso[at + 1] ?? 0), 0)
  }
  if (!/^(\d+(\.\d+)?[a-zµ]+\s?){2,}$/.test(text)) return undefined
  let sum = 0
  for (const [, amount = '', unit = ''] of text.matchAll(/([\d.]+)([a-zµ]+)/g)) {
    const ms = timeUnits.get(unit)
    if (ms === undefined) return undefined
    sum += ms * Number(amount)
  }
  return sum
}

/** All size units are binary, because only the order of magnitude matters. */
const sizeUnits: ReadonlyMap<string, number> = new Map(
  ['b', 'k', 'm', 'g', 't', 'p', 'e'].flatMap((letter, power) =>
    (letter === 'b'
      ? ['b', 'byte', 'bytes']
      : [letter, `${letter}b`, `${letter}i`, `${letter}ib`]
    ).map((name) => [name, 1024 ** power] as const),
  ),
)

function unitOf(written: string): Unit | undefined {
  const ms = timeUnits.get(written)
  const bytes = sizeUnits.get(written.toLowerCase())
  if (ms === undefined && bytes === undefined) return undefined
  return { ...definedFields({ ms, bytes }) }
}
