import { maxOf, minOf } from '../../../base/lists.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import { inSameUnit, readQuantity } from '../quantities/read-quantity.js'
import type { Finding } from '../subject.js'
import {
  describedChoices,
  isSecret,
  mentionsNumber,
  shownValue,
  type RiskSetting,
} from './setting.js'
import { brokenPath, mismatch, mismatchOf, type ValueForm, type Mismatch } from './forms.js'
import { isFreeText, isProse, type KnownValues } from './known-values.js'
import { isTypoOf, wordsOf } from './names.js'
import { amountOf, isBoolean, readValue } from './read-value.js'

/** Checks that a value is plausible for its key. A value that was accepted before always passes. */
export function checkValue(known: KnownValues, setting: RiskSetting): Finding | undefined {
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
  setting: RiskSetting,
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
    (form === 'switch' || isSecret(setting)
      ? undefined
      : choiceMismatch(setting, accepted, 'files'))
  )
}

const isWord = (text: string): boolean => /^[A-Za-z][\w-]*$/.test(text)

/** Returns undefined if the key's description lists no values. */
function checkByDescription({ text, note = '' }: RiskSetting): 'listed' | Mismatch | undefined {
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

/**
 * Reports a word that is nearly an accepted one, or that is new although the accepted ones seem to be all there are.
 * Known-good files are independent examples, so even one word that they all share is evidence. The history of one key
 * needs several words that came back.
 */
export function choiceMismatch(
  { name, text }: RiskSetting,
  accepted: readonly string[],
  source: 'files' | 'history',
): Mismatch | undefined {
  const choices = [...new Set(accepted)].sort(compareCodeUnits)
  if (choices.length === 0 || !choices.every(isWord) || isProse(name)) return undefined
  const fault = (advice: string) => mismatch('choice', 'is not a known value of this key', advice)
  const meant = choices.find((word) => isTypoOf(word, text))
  if (meant !== undefined) {
    const isGuess = source === 'history' && differsInAbbreviation(meant, text)
    return { ...fault(`Did you mean ${meant}?`), ...(isGuess && { isGuess }) }
  }
  if (isFreeText(name)) return undefined
  const near = choices.find(
    (word) => isCutFrom(word, text) || word.toLowerCase() === text.toLowerCase(),
  )
  if (near !== undefined) {
    // Programs often take both `postgres` and `postgresql`, or both `info` and `INFO`.
    return { ...fault(`Did you mean ${near}?`), ...(source === 'history' && { isGuess: true }) }
  }
  if (source === 'history' && choices.length < 2) return undefined
  const known = `Known values: ${choices.join(', ')}.`
  const isOtherStyle = !choices.some((word) => styleOf(word) === styleOf(text))
  if (source === 'files' && isOtherStyle) return fault(known)
  const times = new Map<string, number>()
  for (const word of accepted) times.set(word, (times.get(word) ?? 0) + 1)
  // The share of values seen only once estimates the probability that the next one is new (Good-Turing).
  const once = [...times.values()].filter((count) => count === 1).length
  const examplesMin = source === 'files' ? 3 : 6
  return accepted.length >= examplesMin && once * 3 <= accepted.length ? fault(known) : undefined
}

/** Abbreviations such as `lru` and `lfu` differ by one letter on purpose. Two swapped letters are still a typo. */
function differsInAbbreviation(a: string, b: string): boolean {
  const old = wordsOf(a)
  const now = wordsOf(b)
  const at = old.findIndex((word, at) => word !== now[at])
  const one = old[at] ?? ''
  const other = now[at] ?? ''
  const replaced = one.split('').filter((letter, at) => letter !== other[at])
  return one.length <= 3 && one.length === other.length && replaced.length === 1
}

function isCutFrom(a: string, b: string): boolean {
  const [short, long] = a.length < b.length ? [a, b] : [b, a]
  return short.length >= 4 && long.startsWith(short) && /^[A-Za-z]+$/.test(long.slice(short.length))
}

/** Returns the letter case of a word. A system usually accepts its words in only one style. */
function styleOf(text: string): string {
  if (!isWord(text) || isBoolean(text)) return 'other'
  if (text === text.toUpperCase()) return 'upper'
  return text === text.toLowerCase() ? 'lower' : 'mixed'
}

/** Reports a number of the right kind that is far outside the key's usual range. */
export function rangeMismatch(
  { name, text, note = '' }: RiskSetting,
  accepted: readonly string[],
  form: ValueForm | undefined,
): Mismatch | undefined {
  const reading = readValue(text)
  const amount = amountOf(reading)
  if (amount === undefined || form === undefined || mentionsNumber(note, text)) return undefined
  const known = accepted.flatMap((value) => amountOf(readValue(value)) ?? [])
  const least = minOf(known)
  if (amount < (least >= 1 && known.length > 0 ? 0 : codeMin)) {
    return mismatch('range', 'is negative', 'Use 0 or more.')
  }
  if (reading.kind === 'int' && amount > maxOf([int32Max, ...known]) && narrow.has(form)) {
    const advice = 'Check the unit and the number of digits.'
    return mismatch('range', 'does not fit into a 32-bit integer, which most systems use', advice)
  }
  return form === 'port' || form === 'named port'
    ? undefined
    : magnitudeMismatch(ratiosTo({ name, text }, accepted))
}

/** Negative numbers down to this one are often special codes, such as -1 for "no limit". */
const codeMin = -9

const int32Max = 2 ** 31 - 1

/** The forms that usually have to fit into 32 bits. Sizes are usually 64-bit. */
const narrow: ReadonlySet<ValueForm> = new Set<ValueForm>(['count', 'duration', 'extent'])

/**
 * Compares the value's ratio to the median with the interquartile ratio of the accepted values. A factor of 1000
 * usually means a wrong unit.
 */
function magnitudeMismatch(ratios: readonly number[]): Mismatch | undefined {
  const sorted = ratios.toSorted((a, b) => a - b)
  const at = (share: number): number => sorted[Math.floor(share * (sorted.length - 1))] ?? 1
  const median = at(0.5)
  const spread = at(0.75) / at(0.25)
  const factor = median < 1 ? 1 / median : median
  if (factor < Math.max(wrongUnitFactor, spread ** 3)) return undefined
  const times = factor < 1e12 ? Math.round(factor) : 'very many'
  const why = `is ${times} times ${median < 1 ? 'more' : 'less'} than usual`
  return mismatch('range', why, 'Check the unit and the number of digits.')
}

/** Divides each accepted value by the new one. Those in no comparable unit are left out: 30 may well mean `30s`. */
function ratiosTo({ name, text }: RiskSetting, accepted: readonly string[]): readonly number[] {
  const words = wordsOf(name)
  const now = readQuantity(text, words)
  if (now === undefined) return []
  return accepted.flatMap((value) => {
    const old = readQuantity(value, words)
    const [known = 0, amount = 0] = (old && inSameUnit(old, now)) ?? []
    return known > 0 && amount > 0 ? known / amount : []
  })
}

/** Tuning changes a value by less than this factor, and a wrong unit (ms for s, KB for MB) by more. */
const wrongUnitFactor = 500
