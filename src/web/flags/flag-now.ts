/** Reads from a flag's value what its controls show. */
import type { AllowedValues } from '../../core/approval/index.js'
import { canonicalText, type Json } from '../../core/signing/index.js'
import {
  flagInValue,
  hasVariants,
  meaningOfWord,
  rulesPathOf,
  stepOf,
  stepsAmong,
  type Targeted,
} from '../../domain/flags/index.js'
import type { StandingView } from '../../domain/queries/index.js'

/** A plain value counts as one of the `variants` that the flag had before its kill switch, given to all users. */
export function flagNow(
  path: string,
  value: Json,
  variants = flagInValue(path, value)?.flag.variants ?? {},
): Targeted | undefined {
  if (hasVariants(value)) return flagInValue(path, value)?.flag
  const [otherwise] =
    Object.entries(variants).find(([, one]) => canonicalText(one) === canonicalText(value)) ?? []
  return otherwise === undefined ? undefined : { variants, otherwise, rules: [] }
}

export const percentOf = (path: string, value: Json): number | undefined =>
  stepOf(path, value)?.percent

export function takesPercent(path: string, value: Json): boolean {
  const stored = flagInValue(path, value)
  return stored !== undefined && meaningOfWord(stored, '1%', '1%').kind === 'value'
}

/** Returns the paths that a switch of this flag may write. */
const pathsOfFlag = (path: string): readonly string[] => [path, rulesPathOf(path)]

/** Returns what the approval allows for this flag by itself. */
export function allowedFor(
  path: string,
  { document, state }: StandingView,
): readonly AllowedValues[] {
  if (state === 'ended') return []
  return (document.choices ?? []).flatMap((choice) =>
    choice.length === 1 ? choice.filter((one) => pathsOfFlag(path).includes(one.path)) : [],
  )
}

export function approvedSteps(path: string, approvals: readonly StandingView[]): readonly number[] {
  const steps = approvals
    .flatMap((approval) => allowedFor(path, approval))
    .flatMap((one) => {
      if ('percents' in one) return one.percents
      return 'values' in one
        ? (stepsAmong(one.path, one.values) ?? []).map(({ percent }) => percent)
        : []
    })
  return [...new Set(steps)].sort((a, b) => a - b)
}
