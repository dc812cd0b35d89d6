/** Finds where the values of a change must have stood first (docs/promotion.md). */
import type { EffectiveRule } from '../documents/types.js'
import type { Duration, Path } from '../types.js'
import { Effect } from './effect.js'
import { isRolledOut } from './required-plan.js'

export interface Promotion {
  readonly path: Path
  readonly source: Path
  readonly stood: Duration
}

/** A path appears once for each rule that promotes it. */
export function requiredPromotions(
  rules: readonly Pick<EffectiveRule, 'rule'>[],
  paths: readonly Path[],
  effect = new Effect(paths),
): readonly Promotion[] {
  return rules.flatMap(({ rule }) => {
    if (rule.promote === undefined) return []
    const { from, to, stood } = rule.promote
    return effect
      .pathsReaching(rule.paths)
      .filter((path) => path.startsWith(to) && isRolledOut(path))
      .map((path) => ({ path, source: from + path.slice(to.length), stood }))
  })
}

/** Returns a path that changes promoted settings from outside their prefix, and so has no source to be compared with. */
export function findUnpromotable(
  rules: readonly Pick<EffectiveRule, 'rule'>[],
  effect: Effect,
): { readonly path: Path; readonly to: string } | undefined {
  for (const { rule } of rules) {
    if (rule.promote === undefined) continue
    const { to } = rule.promote
    const bound = effect.pathsReaching(rule.paths).filter(isRolledOut)
    const path = effect
      .pathsReaching([`${to}**`])
      .find((each) => !each.startsWith(to) && bound.includes(each))
    if (path !== undefined) return { path, to }
  }
  return undefined
}
