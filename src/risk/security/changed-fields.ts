/**
 * Breaks edits down into the individual fields that they change, including nested ones. The security rules mostly
 * recognise a field by the words in its name (`tls.skipVerify`, `ALLOWED_CIDRS`).
 */
import { differencesOf, type Compared } from '../changes/compare.js'
import { isScalar } from '../changes/differences.js'
import type { Finding, Severity } from '../subject.js'

export type Scalar = string | number | boolean | null

export interface ChangedField {
  /** The configuration path that holds the field. */
  readonly path: string
  /** The field's location within the value, such as `listeners[0].tls`. Empty if the value itself is the field. */
  readonly inside: string
  /** The lower-case words of the enclosing names, followed by those of the field's own name. */
  readonly words: readonly string[]
  /** The words of the field's own name. */
  readonly name: readonly string[]
  /** A single value is a list of one. Undefined if the field was not set. */
  readonly before: readonly Scalar[] | undefined
  /** Undefined if the change removes the field. */
  readonly after: readonly Scalar[] | undefined
}

/** A list of single values is one field, because its items grant or deny access together. */
export function changedFields(subject: Compared): readonly ChangedField[] {
  const { leaves, lists } = differencesOf(subject)
  const listOf = (value: Scalar | undefined) => (value === undefined ? undefined : [value])
  return [
    ...leaves
      .filter(({ isItem }) => !isItem)
      .map((leaf) => ({ ...leaf, before: listOf(leaf.before), after: listOf(leaf.after) })),
    ...lists
      .filter(({ before = [], after = [] }) => before.some(isScalar) || after.some(isScalar))
      .map((list) => ({
        ...list,
        before: list.before?.filter(isScalar),
        after: list.after?.filter(isScalar),
      })),
  ]
}

/** Returns the texts that were opened as whole fields. A secret may be in a part that no field has, such as a comment. */
export function openedTexts(subject: Compared): readonly ChangedField[] {
  return differencesOf(subject).texts.flatMap(({ after, ...text }) =>
    after === undefined ? [] : { ...text, before: undefined, after: [after] },
  )
}

interface FindingWords {
  readonly rule: string
  readonly severity: Severity
  /** The effect of the new value, such as `allows every address`. */
  readonly what: string
  readonly advice: string
}

export function finding(
  field: ChangedField,
  { rule, severity, what, advice }: FindingWords,
): Finding {
  const { path, inside, before, after } = field
  const place = inside === '' ? '' : `${inside}: `
  const message = `${place}${shown(before)} -> ${shown(after)} ${what}`
  return { ruleId: rule, severity, path, message, advice }
}

const shownMax = 4
const charactersMax = 60

function shown(values: readonly Scalar[] | undefined): string {
  if (values === undefined) return '(not set)'
  const text = values.slice(0, shownMax).map(displayed).join(', ')
  const more = values.length - shownMax
  return more > 0 ? `${text} and ${more} more` : text === '' ? '(empty)' : text
}

/** Hides random-looking strings, because more people read the report than the value, and they may be secrets. */
function displayed(value: Scalar): string {
  const text = String(value)
  if (looksRandom(text)) return '(a random string)'
  return text.length > charactersMax ? `${text.slice(0, charactersMax)}...` : text
}

export function hasAny(words: readonly string[], wanted: readonly string[]): boolean {
  return words.some((word) => wanted.includes(word))
}

/** A substring without separators that could be a token. */
interface Run {
  readonly length: number
  /** The entropy per character. */
  readonly bits: number
}

/** Below 20 characters, words cannot be distinguished from tokens by their entropy. */
const lengthMin = 20
/** Long random hex has almost 4 bits per character. Words spelled with a to f stay far below 3. */
const hexBitsMin = 3
/** Twenty characters of random base64 have about 4.1 bits each. Long English identifiers have 3.6. */
const mixedBitsMin = 3.9

/** Returns the first substring that is random enough to be a key or token, or undefined. */
export function randomRun(text: string): Run | undefined {
  for (const run of text.match(/[A-Za-z0-9+/_=-]{20,}/g) ?? []) {
    const bits = entropyOf(run)
    if (/^[0-9a-f]+$/i.test(run)) {
      if (run.length >= 32 && /[a-f]/i.test(run) && bits >= hexBitsMin) return shape(run, bits)
    } else if (isMixed(run) && bits >= mixedBitsMin) return shape(run, bits)
  }
  return undefined
}

function looksRandom(text: string): boolean {
  return text.length >= lengthMin && randomRun(text) !== undefined
}

function shape(run: string, bits: number): Run {
  return { length: run.length, bits }
}

/** Requires a long word with both letters and digits, which excludes harmless paths and phrases. */
function isMixed(run: string): boolean {
  const words = run.split(/[/_=+-]+/)
  return words.some((word) => word.length >= 12 && /[0-9]/.test(word) && /[A-Za-z]/.test(word))
}

/** Shannon entropy, in bits per character. */
function entropyOf(text: string): number {
  const counts = new Map<string, number>()
  for (const letter of text) counts.set(letter, (counts.get(letter) ?? 0) + 1)
  let bits = 0
  for (const count of counts.values()) {
    const share = count / text.length
    bits -= share * Math.log2(share)
  }
  return bits
}
