/** Recognises typos, which a stand-in must not hide. */
import { presenceOf } from './host-files.js'

/** True if the path is missing, and nearly one of `known` that exists. No other path is looked at. */
export async function isMistyped(file: string, known: Iterable<string>): Promise<boolean> {
  const meant = [...known].find((one) => isTypoOf(file, one))
  if (meant === undefined || (await presenceOf(meant)) === 'missing') return false
  return (await presenceOf(file)) === 'missing'
}

/** True if one letter is added, dropped, replaced or swapped with the next. Names that differ in digits are a series. */
export function isTypoOf(name: string, known: string): boolean {
  if (name === known || Math.abs(name.length - known.length) > 1) return false
  let at = 0
  while (name[at] === known[at]) at += 1
  const one = name.slice(at)
  const other = known.slice(at)
  if (/^\d/.test(one) || /^\d/.test(other)) return false
  const swapped = one.charAt(1) + one.charAt(0) + one.slice(2)
  return [one.slice(1), swapped].includes(other) || [one, one.slice(1)].includes(other.slice(1))
}
