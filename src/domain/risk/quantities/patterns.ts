/** Reports a regular expression that backtracks or does not compile. It is never run. */
import { RegExpParser, RegExpSyntaxError, type AST } from '@eslint-community/regexpp'
import { shown, type RiskWording } from '../changes/wording.js'
import type { Severity } from '../subject.js'
import { isExponential, longestChain, spend, statesOf, TooLarge, type Budget } from './automaton.js'
import { anyOf, type ChangedSetting } from './changed-setting.js'

/** Enough for some thousand ordinary patterns. */
export const newPatternBudget = (): Budget => ({ steps: 1_000_000 })

const lengthMax = 2000
/** One pattern cannot use up the budget of the others. */
const stepsMax = 100_000

const regexName = anyOf('regexp?s? | regexes | re')
const patternName = anyOf(
  'patterns? | match\\w* | rules? | filters? | expr\\w* | signatures? | rewrite | include | exclude | validat\\w+',
)
/** Globs, sentences and code have none of these. */
const regexSyntax = /\\[dwsSW.]|\(\?[:i]|[\])][*+]|\.[*+]|\]\{\d|^\^|\)\{\d|\|\)?\$?$/
const unmistakable = /^\^|\\[dws][*+]|\(\?:|[*+]\)[*+]|\][*+]/

export function checkPattern(setting: ChangedSetting, budget: Budget): RiskWording | undefined {
  const { leaf, name, before = '', after } = setting
  if (typeof leaf.after !== 'string') return undefined
  const isNamed = regexName.test(name)
  const syntax = patternName.test(setting.names.slice(-2).join(' ')) ? regexSyntax : unmistakable
  if (!isNamed && !syntax.test(after) && !syntax.test(before)) return undefined
  const fault = faultOf(after, budget)
  if (fault === undefined) return undefined
  // A text that was no sound pattern before may be no pattern at all, such as a glob.
  const wasSound = before !== '' && syntax.test(before)
  if (before !== '' && faultOf(before, budget) === fault) return undefined
  if (fault === invalid && !isNamed && !wasSound && !after.startsWith('^')) return undefined
  if (fault === unchecked && !isNamed && syntax === unmistakable) return undefined
  return { ...fault, what: `${shown(leaf, after)} ${fault.what}` }
}

const fault = (name: string, severity: Severity, what: string, advice: string): RiskWording => ({
  ruleId: `pattern.${name}`,
  severity,
  what,
  advice,
})

const rewrite =
  'Rewrite it so that each character can be matched in one way only, unless the engine is linear, as RE2 is.'
const exponential = fault(
  'backtracking',
  'high',
  'can take exponential time on a short text',
  rewrite,
)
const polynomial = fault(
  'backtracking',
  'medium',
  'has repetitions that compete for the same text, so a long text takes very long',
  rewrite,
)
const invalid = fault(
  'invalid',
  'medium',
  'is not a valid regular expression',
  'Check its brackets and escapes.',
)
const unchecked = fault(
  'unchecked',
  'low',
  'is too large to check for backtracking',
  'Try it on a long text that almost matches.',
)

function faultOf(text: string, budget: Budget): RiskWording | undefined {
  if (text.length > lengthMax || budget.steps <= 0) return unchecked
  const granted = Math.min(stepsMax, budget.steps)
  const own = { steps: granted }
  try {
    spend(own, text.length * 4)
    const pattern = new RegExpParser().parsePattern(inJavaScript(text), 0, undefined, {
      unicode: false,
    })
    // Possessive repetitions and atomic groups are how other engines avoid backtracking.
    return /[*+]\+|\(\?>/.test(text.replace(/\\./g, '')) ? undefined : costOf(pattern, own)
  } catch (error) {
    if (error instanceof TooLarge || error instanceof RangeError) return unchecked
    if (!(error instanceof RegExpSyntaxError)) throw error
    // Other errors may be the syntax of another engine.
    // eslint-disable-next-line local/no-sentence-matching -- The parser of patterns wrote it.
    return /Unterminated|Unmatched|out of order|at end of|Nothing to repeat/.test(error.message)
      ? invalid
      : undefined
  } finally {
    budget.steps -= granted - Math.max(own.steps, 0)
  }
}

/** Returns undefined for a text that is no regular expression. */
export function parsePattern(text: string): AST.Pattern | undefined {
  try {
    return new RegExpParser().parsePattern(inJavaScript(text))
  } catch {
    return undefined
  }
}

/** Rewrites the common syntax of PCRE, Python and RE2 that JavaScript lacks. */
function inJavaScript(text: string): string {
  return text
    .replace(/^~\*? /, '')
    .replace(/\\Q.*?\\E|\\p\{\w+\}|%\{[\w:]+\}/g, 'x')
    .replace(/\[:\w+:\]/g, 'x')
    .replace(/\(\?[a-zA-Z-]+\)/g, '')
    .replace(/\(\?(P?<\w+>|>|[a-z-]+:)/g, '(?:')
    .replace(/\\.|([*+?}])\+/g, (whole, quantifier?: string) => quantifier ?? whole)
    .replace(/^\\A/, '^')
    .replace(/\\[zZ]$/, '$')
}

function costOf(pattern: AST.Pattern, budget: Budget): RiskWording | undefined {
  const states = statesOf(pattern, budget)
  if (isExponential(states, budget)) return exponential
  const { length, isAdjacent } = longestChain(states, budget)
  return length >= (isAdjacent ? 3 : 4) ? polynomial : undefined
}
