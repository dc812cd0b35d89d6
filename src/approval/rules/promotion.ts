/** Finds where the values of a change must have stood first (docs/rollouts.md#promote-from-another-environment). */
import type { EffectiveRule } from '../documents/types.js'
import type { Duration, Path } from '../types.js'
import { ruleMatches } from './effective.js'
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
): readonly Promotion[] {
  return rules.flatMap(({ rule }) => {
    if (rule.promote === undefined) return []
    const { from, to, stood } = rule.promote
    return paths
      .filter((path) => path.startsWith(to) && isRolledOut(path) && ruleMatches(rule, path))
      .map((path) => ({ path, source: from + path.slice(to.length), stood }))
  })
}
