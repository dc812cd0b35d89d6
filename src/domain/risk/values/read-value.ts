/**
 * The classification of a value by its text alone. The narrowest kind wins: `true` is a bool and not a word, and `1` is
 * an int and not a fraction.
 */
import { memoized } from '../memoized.js'
import { readQuantity, type Quantity } from '../quantities/read-quantity.js'

export type ValueReading =
  /** An empty string, or a word such as `none`. */
  | { readonly kind: 'empty' }
  /** A value that is computed elsewhere, and unknown here: `${dir}/x`, `{{ port }}`, `$HOME`, `60 * 60`. */
  | { readonly kind: 'reference' }
  | { readonly kind: 'bool' }
  | { readonly kind: 'int'; readonly amount: number }
  | { readonly kind: 'fraction'; readonly amount: number }
  | { readonly kind: 'percentage' }
  /** A number with a known unit. */
  | { readonly kind: 'measure'; readonly quantity: Quantity }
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

/** The ways in which programs write a switch. */
export const on = /^(true|yes|on|enabled?|1)$/i
export const off = /^(false|no|off|disabled?|none|never|0)$/i

export function readSwitch(text = ''): boolean | undefined {
  return on.test(text) || (off.test(text) ? false : undefined)
}

/** Returns true for the words that can be nothing but a switch. */
export const isBoolean = (text: string): boolean => /^(true|false|yes|no|on|off)$/i.test(text)

/** Matches a placeholder, a function call or a product of numbers. */
const elsewhere =
  /\$[{(]|\{\{|\{\w+\}|##\w|^@\w+@$|^<\w[^>]*>$|^\$\w|%\(|<%|^[\w.]+\(.*\)$|^\d+(\s*\*\s*\d+)+$/

export const readValue = memoized((text): ValueReading => {
  if (/^(|none|null|nil|~)$/i.test(text)) return { kind: 'empty' }
  if (elsewhere.test(text)) return { kind: 'reference' }
  if (isBoolean(text)) return { kind: 'bool' }
  if (/^[+-]?\d+[lL]?$/.test(text)) return { kind: 'int', amount: Number.parseInt(text, 10) }
  if (/^[+-]?(\d+\.\d*|\.\d+|\d+(?=[eE]))([eE][+-]?\d+)?[fFdD]?$/.test(text)) {
    return { kind: 'fraction', amount: Number.parseFloat(text) }
  }
  if (/^\d+(\.\d+)?\s?%$/.test(text)) return { kind: 'percentage' }
  const quantity = readQuantity(text)
  if (quantity !== undefined && quantity.unit !== '') return { kind: 'measure', quantity }
  const unit = /^[+-]?\d+(?:\.\d+)?\s?([A-Za-zµ]+)$/.exec(text)?.[1]
  if (unit !== undefined) return { kind: 'odd-measure', unit }
  if (/^\d{1,2}:\d{2}(:\d{2})?$/.test(text)) return { kind: 'clock' }
  if (/^\d{1,3}(\.\d{1,3}){3}(:\d+|\/\d+)?$/.test(text)) return { kind: 'ip' }
  if (/^[a-z][a-z0-9+.-]*:\/\/./i.test(text)) return { kind: 'url' }
  if (/^(\/|~\/|\.{1,2}\/|[A-Za-z]:\\)/.test(text)) return { kind: 'path' }
  if (/^([a-z_]\w*\.)+[A-Z][\w$]*$/.test(text)) return { kind: 'class' }
  if (/^[\w$-]+(\.[\w$-]+)+$/.test(text)) return { kind: 'dotted' }
  return /^[A-Za-z_][\w-]*$/.test(text) ? { kind: 'word' } : { kind: 'text' }
})

/** Returns a value as a number in milliseconds, in bytes or without a unit. Undefined if it is not numeric. */
export function amountOf(reading: ValueReading): number | undefined {
  switch (reading.kind) {
    case 'int':
    case 'fraction':
      return reading.amount
    case 'measure': {
      const { size, time, rate } = reading.quantity.amounts
      return size ?? time ?? rate
    }
    default:
      return undefined
  }
}
