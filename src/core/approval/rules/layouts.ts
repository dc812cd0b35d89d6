/**
 * A layout decides the order and quoting of all values under its prefix. People who may change it under a broad rule could
 * otherwise reorder a table that a narrower rule protects. Feature levels 13 and 14 refuse such a layout. Later ones
 * bind it to the narrower rule (effect.ts).
 */
import { refusal, type Refusal } from '../../../base/errors.js'
import type { EffectiveRule, RuleKind } from '../documents/types.js'
import { globsOverlap, parseGlob } from '../forms/path.js'
import type { NamedPolicy } from '../governed.js'
import type { Path } from '../types.js'
import { globsOf, ruleKindOf, ruleMatches } from './effective.js'

/** Returns the first rule, by policy name, that covers paths under the layout's prefix but not the layout. */
export function ruleAroundLayout(
  governed: { policies(): Iterable<NamedPolicy> },
  layout: Path,
  kind: RuleKind = 'ordinary',
): EffectiveRule | undefined {
  // The glob is shorter than the layout's path, so it is within the limits.
  const under = parseGlob(`${layout.slice(0, layout.lastIndexOf('/'))}/**`) ?? []
  let first: EffectiveRule | undefined
  for (const { name, document } of governed.policies()) {
    if (first !== undefined && first.policy < name) continue
    const rule = document.rules.find(
      (each) =>
        ruleKindOf(each) === kind &&
        !ruleMatches(each, layout) &&
        globsOf(each).some((glob) => globsOverlap(glob, under)),
    )
    if (rule !== undefined) first = { policy: name, rule }
  }
  return first
}

export function layoutRefusal(path: Path, { policy, rule }: EffectiveRule): Refusal {
  const message = `${path} would order values of the rule ${policy}/${rule.id}, which does not cover it. Add it to the paths of that rule.`
  return refusal('AUTHOR_NOT_ALLOWED', message, { path, policy, rule: rule.id })
}
