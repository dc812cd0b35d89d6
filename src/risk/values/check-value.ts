import { compareCodeUnits } from '../../signing/index.js'
import type { Finding } from '../subject.js'
import { describedChoices, isSecret, mentionsNumber, shownValue, type Setting } from './setting.js'
import { brokenPath, mismatch, mismatchOf, type Form, type Mismatch } from './forms.js'
import type { KnownValues } from './known-values.js'
import { isTypoOf } from './names.js'
import { amountOf, readSwitch, readValue } from './read-value.js'

/** Checks that a value is plausible for its key. A value that was accepted before always passes. */
export function checkValue(known: KnownValues, setting: Setting): Finding | undefined {
  const accepted = known.accepted(setting.name)
  if (accepted.includes(setting.text)) return undefined
  const found = findMismatch(known, setting, accepted)
  if (found === undefined) return undefined
  return {
    ruleId: `values.${found.rule}`,
    severity: 'medium',
    path: setting.name,
    message: `${shownValue(setting)} ${found.why}`,
    advice: found.advice,
  }
}

function findMismatch(
  known: KnownValues,
  setting: Setting,
  accepted: readonly string[],
): Mismatch | undefined {
  const { text } = setting
  const described = checkByDescription(setting)
  if (described !== undefined) return described === 'listed' ? undefined : described
  const form = known.formOf(setting)
  return (
    (form === undefined ? undefined : mismatchOf(form, text)) ??
    brokenPath(text) ??
    rangeMismatch(setting, accepted, form) ??
    (form === 'switch' || isSecret(setting) ? undefined : choiceMismatch(text, accepted))
  )
}

const isWord = (text: string): boolean => /^[A-Za-z][\w-]*$/.test(text)

/** Returns undefined if the key's description lists no values. */
function checkByDescription({ text, note = '' }: Setting): 'listed' | Mismatch | undefined {
  const choices = isWord(text) ? describedChoices(note) : undefined
  if (choices === undefined) return undefined
  return choices.toLowerCase().includes(text.toLowerCase())
    ? 'listed'
    : mismatch(
        'choice',
        'is not one of the values that its description lists',
        'Use one of those values.',
      )
}

/** Reports a word that was never accepted for this key, if the accepted words are likely to be the only valid ones. */
function choiceMismatch(text: string, accepted: readonly string[]): Mismatch | undefined {
  const choices = [...new Set(accepted)].sort(compareCodeUnits)
  if (choices.length === 0 || !choices.every(isWord)) return undefined
  const fault = (advice: string) => mismatch('choice', 'is not a known value of this key', advice)
  const meant = choices.find((word) => isTypoOf(word, text) || isCutFrom(word, text))
  if (meant !== undefined) return fault(`Did you mean ${meant}?`)
  const known = `Known values: ${choices.join(', ')}.`
  if (!choices.some((word) => styleOf(word) === styleOf(text))) return fault(known)
  const times = new Map<string, number>()
  for (const word of accepted) times.set(word, (times.get(word) ?? 0) + 1)
  // The share of values seen only once estimates the probability that the next one is new (Good-Turing).
  const once = [...times.values()].filter((count) => count === 1).length
  return accepted.length >= 3 && once * 3 <= accepted.length ? fault(known) : undefined
}

function isCutFrom(a: string, b: string): boolean {
  const [short, long] = a.length < b.length ? [a, b] : [b, a]
  return short.length >= 4 && long.startsWith(short) && /^[A-Za-z]+$/.test(long.slice(short.length))
}

/** Returns the letter case of a word. A system usually accepts its words in only one style. */
function styleOf(text: string): string {
  if (!isWord(text) || readSwitch(text) !== undefined) return 'other'
  if (text === text.toUpperCase()) return 'upper'
  return text === text.toLowerCase() ? 'lower' : 'mixed'
}

/** Reports a number of the right kind that is far outside the key's usual range. */
function rangeMismatch(
  { text, note = '' }: Setting,
  accepted: readonly string[],
  form: Form | undefined,
): Mismatch | undefined {
  const reading = readValue(text)
  const amount = amountOf(reading)
  if (amount === undefined || form === undefined || mentionsNumber(note, text)) return undefined
  const known = accepted.flatMap((value) => amountOf(readValue(value)) ?? [])
  const least = Math.min(...known)
  if (amount < (least >= 1 && known.length > 0 ? 0 : codeMin)) {
    return mismatch('range', 'is negative', 'Use 0 or more.')
  }
  if (reading.kind === 'int' && amount > Math.max(int32Max, ...known) && narrow.has(form)) {
    const advice = 'Check the unit and the number of digits.'
    return mismatch('range', 'does not fit into a 32-bit integer, which most systems use', advice)
  }
  return magnitudeMismatch(amount, known)
}

/** Negative numbers down to this one are often special codes, such as -1 for "no limit". */
const codeMin = -9

const int32Max = 2 ** 31 - 1

/** The forms that usually have to fit into 32 bits. Sizes are usually 64-bit. */
const narrow: ReadonlySet<Form> = new Set<Form>(['count', 'duration', 'extent'])

/**
 * Compares the value's ratio to the median with the interquartile ratio of the accepted values. A factor of 1000
 * usually means a wrong unit.
 */
function magnitudeMismatch(amount: number, known: readonly number[]): Mismatch | undefined {
  const sorted = known.filter((value) => value > 0).sort((a, b) => a - b)
  const at = (share: number): number => sorted[Math.floor(share * (sorted.length - 1))] ?? 1
  if (amount <= 0 || sorted.length === 0) return undefined
  const median = at(0.5)
  const spread = at(0.75) / at(0.25)
  const ratio = amount > median ? amount / median : median / amount
  if (ratio < Math.max(wrongUnitFactor, spread ** 3)) return undefined
  const why = `is ${Math.round(ratio)} times ${amount > median ? 'more' : 'less'} than usual`
  return mismatch('range', why, 'Check the unit and the number of digits.')
}

/** Tuning changes a value by less than this factor, and a wrong unit (ms for s, KB for MB) by more. */
const wrongUnitFactor = 500
