/** The stages that rules require of a change, and whether a plan is careful enough for them. */
import { isDeploymentPath } from '../deployment-path.js'
import type { EffectiveRule, Rule } from '../documents/types.js'
import { durationMs } from '../forms/duration.js'
import { isSystemPath } from '../forms/path.js'
import type { Duration, Label, Path, Stage, Tier } from '../types.js'
import type { Effect } from './effect.js'

type Plan = readonly Stage[]

const tiers: readonly Tier[] = ['low', 'medium', 'high']

/** Documents under `/sys/` and approvals of deployments hold for everybody at once, so nothing rolls them out. */
export function isRolledOut(path: Path): boolean {
  return !isSystemPath(path) && !isDeploymentPath(path)
}

export function asksForStages({ stages, risk }: Rule): boolean {
  return (stages ?? risk?.medium?.stages ?? risk?.high?.stages) !== undefined
}

/** Returns the rules whose stages bind a change with this effect. */
export function stagingRules(
  rules: readonly EffectiveRule[],
  effect: Effect,
): readonly EffectiveRule[] {
  return rules.filter(
    ({ rule }) => asksForStages(rule) && effect.pathsReaching(rule.paths).some(isRolledOut),
  )
}

/**
 * Merges the stages of the rules, up to this tier, into one plan. Undefined if they require none. Where one rule begins
 * with labels and another with a share, the labels come first. Pass the result of {@link stagingRules}.
 */
export function requiredPlan(
  rules: readonly Pick<EffectiveRule, 'rule'>[],
  tier: Tier,
): Plan | undefined {
  const plans = rules.flatMap(({ rule: { stages, risk } }) =>
    [stages, risk?.medium?.stages, risk?.high?.stages]
      .slice(0, tiers.indexOf(tier) + 1)
      .filter((plan) => plan !== undefined),
  )
  return plans.length === 0 ? undefined : plans.reduce(merge)
}

/** A proposer cannot know the tier, so a plan for a higher tier will always do. */
export function isPlanAllowed(
  plan: Plan | undefined,
  rules: readonly Pick<EffectiveRule, 'rule'>[],
  tier: Tier,
): boolean {
  return tiers
    .slice(tiers.indexOf(tier))
    .some((each) => isAsCareful(plan, requiredPlan(rules, each)))
}

/**
 * Each required stage must have its own stage in the plan, in order, that lasts at least as long: with the same labels,
 * or with a share that is no larger. Further stages may reach only readers that the required ones reach by then.
 */
export function isAsCareful(plan: Plan | undefined, required: Plan | undefined): boolean {
  if (required === undefined) return true
  let met = 0
  for (const stage of plan ?? []) {
    const next = required[met]
    if (next === undefined) break
    if (!required.slice(0, met + 1).some((reach) => isWithin(stage, reach))) return false
    // Only the last stage reaches everybody, so no earlier one can stand for it.
    const isInPlace = met < required.length - 1 || stage === plan?.at(-1)
    if (isInPlace && standsFor(stage, next)) met++
  }
  return met === required.length
}

/** Reports whether the later version of a rule requires stages that are at least as careful, at every tier. */
export function keepsStages(before: Rule, after: Rule): boolean {
  return tiers.every((tier) =>
    isAsCareful(requiredPlan([{ rule: after }], tier), requiredPlan([{ rule: before }], tier)),
  )
}

/** Reports whether a rule gains a stage of labels. Nobody can tell from the policy how many readers have them. */
export function addsLabels(before: Rule | undefined, after: Rule): boolean {
  const known = (before && requiredPlan([{ rule: before }], 'high')) ?? []
  return (requiredPlan([{ rule: after }], 'high') ?? []).some(
    (stage) => 'labels' in stage && !known.some((old) => 'labels' in old && isWithin(stage, old)),
  )
}

/** Narrower labels do not stand for a stage, because they might match no reader. */
function standsFor(stage: Stage, required: Stage): boolean {
  const isReach = 'share' in required ? isWithin(stage, required) : hasSameLabels(stage, required)
  return isReach && durationMs(stage.bake) >= durationMs(required.bake)
}

function isWithin(stage: Stage, outer: Stage): boolean {
  if ('share' in outer)
    return outer.share === 100 || ('share' in stage && stage.share <= outer.share)
  return 'labels' in stage && outer.labels.every((label) => includes(stage.labels, label))
}

function includes(labels: readonly Label[], { name, value }: Label): boolean {
  return labels.some((label) => label.name === name && label.value === value)
}

function hasSameLabels(a: Stage, b: Stage): boolean {
  return 'labels' in a && 'labels' in b && isWithin(a, b) && isWithin(b, a)
}

function merge(a: Plan, b: Plan): Plan {
  const bake = longer(a.at(-1)?.bake, b.at(-1)?.bake)
  return [...interleave(a.slice(0, -1), b.slice(0, -1)), { share: 100, bake }]
}

function interleave(a: Plan, b: Plan): Plan {
  const [x, ...afterX] = a
  const [y, ...afterY] = b
  if (x === undefined || y === undefined) return [...a, ...b]
  if ('share' in x && 'share' in y) {
    const both = { share: Math.min(x.share, y.share), bake: longer(x.bake, y.bake) }
    return [both, ...interleave(afterX, afterY)]
  }
  if (hasSameLabels(x, y)) {
    return [{ ...x, bake: longer(x.bake, y.bake) }, ...interleave(afterX, afterY)]
  }
  // A stage that the other plan has later waits for its place there.
  const xWaits = afterY.some((later) => hasSameLabels(later, x))
  const yWaits = afterX.some((later) => hasSameLabels(later, y))
  const isXFirst = xWaits === yWaits ? 'labels' in x : yWaits
  return isXFirst ? startWith(x, afterX, b) : startWith(y, afterY, a)
}

/** If two plans order the same labels differently, the stage comes once, for the longer time. */
function startWith(stage: Stage, rest: Plan, other: Plan): Plan {
  const twin = other.find((each) => hasSameLabels(each, stage))
  const others = other.filter((each) => each !== twin)
  const lower = others.find((each) => 'share' in each)
  // Shares must rise, so a share that passes the other plan's next share takes its place too.
  if ('share' in stage && lower !== undefined && lower.share <= stage.share) {
    const both = { share: lower.share, bake: longer(stage.bake, lower.bake) }
    return [
      both,
      ...interleave(
        rest,
        others.filter((each) => each !== lower),
      ),
    ]
  }
  return [{ ...stage, bake: longer(stage.bake, twin?.bake) }, ...interleave(rest, others)]
}

function longer(a: Duration = '0s', b: Duration = '0s'): Duration {
  return durationMs(b) > durationMs(a) ? b : a
}
