/** Finds where the values of a change must have stood first (docs/guides/rollouts.md#promote-a-change). */
import { maxOf } from '../../../base/lists.js'
import { deploymentsPrefix } from '../deployment-path.js'
import type { EffectiveRule, RulePromotion, RuleReports } from '../documents/types.js'
import { durationMs } from '../forms/duration.js'
import type { Ms, Path, Revision } from '../types.js'
import { Effect, type PoliciesAtLevel } from './effect.js'
import { effectiveRules } from './effective.js'
import { isRolledOut } from './required-plan.js'
import { appliedByDefault, type ReportTerms } from './terms.js'

export interface Promotion {
  readonly path: Path
  readonly source: Path
  readonly promote: RulePromotion
  readonly requiredMs: Ms
  /** Set if the change asks for it by following another one, and no rule does. */
  readonly isLinked?: true
  /** Set if that other change is a source, and not the first of two linked changes: the index at which it wrote `source`. */
  readonly sourceIndex?: Revision
}

/** A path appears once for each rule that promotes it, even if the rule excepts it. Digests appear only `withDigests`. */
export function requiredPromotions(
  rules: readonly Pick<EffectiveRule, 'rule'>[],
  effect: Effect,
  withDigests = false,
): readonly Promotion[] {
  return rules.flatMap(({ rule }) => {
    const { promote } = rule
    if (promote === undefined) return []
    const { from, to, stood } = promote
    const requiredMs = durationMs(stood)
    const takesAll = withDigests && [from, to].every((one) => one.startsWith(deploymentsPrefix))
    return effect
      .pathsReaching(rule.paths)
      .filter((path) => path.startsWith(to) && (takesAll || isRolledOut(path)))
      .map((path) => ({ path, source: from + path.slice(to.length), promote, requiredMs }))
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

/** Returns the promotions that can take the values of these paths. */
export function promotionsFrom(
  governed: PoliciesAtLevel,
  sources: readonly Path[],
): readonly Promotion[] {
  const rules = [...governed.policies()].flatMap(({ document }) => document.rules)
  return rules.flatMap((rule) => {
    if (rule.promote === undefined) return []
    const { from, to } = rule.promote
    const targets = sources.flatMap((path) =>
      path.startsWith(from) ? to + path.slice(from.length) : [],
    )
    return requiredPromotions([{ rule }], new Effect(targets, governed, () => ['unknown']))
  })
}

/** The terms that say whose reports count before a change is promoted. */
export interface SourceTerms {
  /** The paths of the change from which rules promote. */
  readonly paths: readonly Path[]
  /** How long these rules want them to stand. */
  readonly timesMs: readonly Ms[]
  readonly reports: ReportTerms
  /** True if the rules of `paths` themselves ask for reports. Time without a replica then does not count. */
  readonly needsUnit: boolean
}

/** The reporters are those that the rules of the sources name, or else those of the targets. Undefined without any. */
export function findSourceTerms(
  governed: PoliciesAtLevel,
  promotions: readonly Promotion[],
): SourceTerms | undefined {
  if (promotions.length === 0) return undefined
  const askedAt = (paths: readonly Path[]): readonly RuleReports[] =>
    effectiveRules(governed, {
      kind: 'config',
      paths,
      effect: new Effect(paths, governed),
    }).flatMap(({ rule }) => rule.bake?.reports ?? [])
  const paths = [...new Set(promotions.map(({ source }) => source))]
  const own = askedAt(paths)
  const asked = own.length > 0 ? own : askedAt(promotions.map(({ path }) => path))
  if (asked.length === 0) return undefined
  const reports = {
    from: [asked.flatMap(({ from }) => from)],
    relays: [asked.flatMap(({ relays = [] }) => relays)],
    applied: maxOf(asked.map(({ applied = appliedByDefault }) => applied)),
  }
  const timesMs = [...new Set(promotions.map(({ requiredMs }) => requiredMs))]
  return { paths, timesMs, reports, needsUnit: own.length > 0 }
}
