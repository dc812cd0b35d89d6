/** The wording of a rule's fields about rollouts: `stages`, `promote`, `bake.reports` and `bake.overlap`. */
import type { Rule, RulePromotion, RuleReports } from '../../../core/approval/documents/types.js'
import { durationMs } from '../../../core/approval/forms/duration.js'
import { isAsCareful, requiredPlan } from '../../../core/approval/rules/required-plan.js'
import { appliedByDefault } from '../../../core/approval/rules/terms.js'
import type { Stage, Tier } from '../../../core/approval/types.js'
import {
  clause,
  compareFields,
  insteadOf,
  listed,
  names,
  type FieldWording,
  type Sides,
} from '../../wording/index.js'
import { planText } from '../../../core/approval/plan-text.js'

/** Looser stages weaken nothing if those of a lower tier ask for as much. */
export function stagesAt(tier: Tier, rules: Sides<Rule>): FieldWording<readonly Stage[]> {
  const planOf = (rule: Rule | undefined) => rule && requiredPlan([{ rule }], tier)
  return (before, after) => {
    const weakens = !isAsCareful(planOf(rules.after), planOf(rules.before)) && 'safeguard'
    if (after === undefined) {
      return [clause(`no longer requires the stages ${planText(before ?? [])}`, weakens)]
    }
    const old = before && planText(before)
    return [clause(`requires the stages ${planText(after)}${insteadOf(old)}`, weakens)]
  }
}

function promotionText({ from, to, stood, except }: RulePromotion): string {
  const others = except === undefined ? '' : ` (except ${except.join(', ')})`
  return `a value for ${to}${others} has been in force under ${from} for ${stood}`
}

export const promote: FieldWording<RulePromotion> = (before, after) => {
  if (before === undefined) return after ? [clause(`requires that ${promotionText(after)}`)] : []
  if (before.from === after?.from && before.to === after.to) {
    const growth = durationMs(after.stood) - durationMs(before.stood)
    const text = `requires that ${promotionText(after)} instead of ${before.stood}`
    const except = names(
      (globs) => clause(`${globs} can be set without a promotion`, 'safeguard'),
      (globs) => clause(`${globs} can no longer be set without a promotion`),
    )
    return [
      ...(growth === 0 ? [] : [clause(text, growth < 0 && 'safeguard')]),
      ...except(before.except, after.except, { before, after }),
    ]
  }
  const dropped = clause(`no longer requires that ${promotionText(before)}`, 'safeguard')
  return after === undefined
    ? [dropped]
    : [dropped, clause(`requires that ${promotionText(after)}`)]
}

export const reports: FieldWording<RuleReports> = (before, after) => {
  if (after === undefined) {
    const text = 'reports of replicas no longer hold a stage or roll a change back'
    return [clause(text, 'monitoring')]
  }
  const old = before?.applied ?? appliedByDefault
  const now = after.applied ?? appliedByDefault
  const waits = `a stage waits until ${now} % of its replicas have applied the change`
  const relays = names(
    (groups) =>
      clause(`${groups} can report for the replicas of others`, before ? 'access' : false),
    (groups) => clause(`${groups} can no longer report for the replicas of others`, 'monitoring'),
  )
  if (before === undefined) {
    const text = `${waits}, as reported by ${listed(after.from, 'or')}, and their failures can roll it back`
    return [clause(text), ...relays(undefined, after.relays, { before, after })]
  }
  const from = names(
    (groups) => clause(`reports from ${groups} can pass a stage, or roll a change back`, 'access'),
    (groups) => clause(`reports from ${groups} no longer count`, 'monitoring'),
  )
  const applied = () =>
    now === old ? [] : [clause(`${waits}, instead of ${old} %`, now < old && 'monitoring')]
  return compareFields({ from, relays, applied }, before, after)
}

export const overlap: FieldWording<'allow'> = (_before, after) => [
  after === undefined
    ? clause('a later change to the same paths waits for the bake time')
    : clause(
        'a later change to the same paths need not wait for the bake time, and ends the rollback of the earlier one',
        'safeguard',
      ),
]
