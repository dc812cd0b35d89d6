/** Words findings about a place in a value. More people read the report than the value, so secrets are hidden. */
import { mentionsSecret } from '../../../base/secret-names.js'
import { counted, firstFew } from '../../../base/wording.js'
import type { Json } from '../../../core/signing/index.js'
import type { Finding, Severity } from '../subject.js'
import { isList, isRecord, type DifferencePlace } from './differences.js'

export interface RiskWording {
  readonly ruleId: string
  readonly severity: Severity
  /** What happened at the place, such as `loses 15 of its 18 entries`. */
  readonly what: string
  readonly advice: string
}

export function findingAt(
  { path, inside }: Pick<DifferencePlace, 'path' | 'inside'>,
  { ruleId, severity, what, advice }: RiskWording,
): Finding {
  const message = inside === '' ? what : `${masked(inside, insideLengthMax)}: ${what}`
  return { ruleId, severity, path, message, advice }
}

/** Formats a location within a value. */
export function shownPlace(inside: string): string {
  return masked(inside, insideLengthMax)
}

const insideLengthMax = 160
const valueLengthMax = 60

/** Formats the value at a place. A record or a list is described by its size. */
export function shown(place: Pick<DifferencePlace, 'words'>, value: Json | undefined): string {
  if (value === undefined) return '(not set)'
  if (isList(value)) return `a list of ${value.length}`
  if (isRecord(value)) return `an object with ${counted(Object.keys(value).length, 'field')}`
  if (value === null || typeof value === 'boolean') return String(value)
  const text = String(value)
  if (text.trim() === '') return '(empty)'
  return isHidden(place, text) ? '(hidden)' : masked(text, valueLengthMax)
}

export function isHidden({ words }: Pick<DifferencePlace, 'words'>, text: string): boolean {
  return mentionsSecret(words.slice(-4).join(' ')) || (text !== 'private' && mentionsSecret(text))
}

/** Formats the first few names of a list. */
export function shownNames(names: readonly string[]): string {
  return firstFew(names, 4, (name) => masked(name, valueLengthMax))
}

/** Shortens a text, and hides credentials in URLs and words that could be tokens. */
function masked(text: string, lengthMax: number): string {
  const line = text
    .slice(0, 2000)
    .replace(/\s+/g, ' ')
    .replace(/:\/\/\S*@/g, '://…@')
    .replace(/(:\/\/[^\s?]{1,200})\?\S*/g, '$1?…')
    .replace(/[^\s:/]{1,64}:[^\s/]{1,200}@/g, '…@')
    .replace(/[A-Za-z0-9+]{16,}/g, (word) => (/\d/.test(word) || word.length > 32 ? '…' : word))
    .replace(/[0-9a-f]{8}-[0-9a-f-]{27}/gi, '…')
  return line.length > lengthMax ? `${line.slice(0, lengthMax)}…` : line
}
