/** Words all of a flag, for one that is new or goes away, and for what its steps have in common. */
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { Ruled } from '../index.js'
import { listed } from '../../wording/index.js'
import type { Speller } from './speller.js'

interface Options {
  readonly isPast?: boolean
  /** False where the names of the variants tell their values. */
  readonly listsVariants?: boolean
  /** The position of the rule whose percentage differs from step to step. */
  readonly stepAt?: number
}

export function wholeFlagClauses(
  { rules, flag }: Ruled,
  spell: Speller,
  { isPast = false, listsVariants = true, stepAt }: Options = {},
): readonly string[] {
  const is = isPast ? 'was' : 'is'
  const ofRules = spell.few(rules, (rule, at) => {
    const text = spell.rule(rule, isPast, at === stepAt ? 'the chosen share' : undefined)
    return rules.length === 1 ? text : `by rule ${at + 1}, ${text}`
  })
  if (flag === undefined) return rules.length > 0 ? ofRules : ['no rules']
  const variants = spell.few(
    Object.entries(flag.variants).sort(([a], [b]) => compareCodeUnits(a, b)),
    ([name, value]) => `${spell.name(name)} ${is} ${spell.value(value)}`,
  )
  return [
    ...ofRules,
    `all ${rules.length === 0 ? '' : 'other '}users ${spell.gets(flag.otherwise, isPast)}`,
    ...(listsVariants ? [listed(variants)] : []),
  ]
}
