/** Warns of rules about rollouts that are valid, and yet would block changes or protect less than they seem to. */
import {
  asksForStages,
  durationMs,
  globsOverlap,
  isPlanAllowed,
  limits,
  mayBindTogether,
  membersOf,
  parsedGlobs,
  planText,
  reportersGroup,
  requiredPlan,
  serviceScopeOf,
  type Governed,
  type PolicyDocument,
  type Rule,
} from '../../core/approval/index.js'
import { flatLines } from '../terminal-text.js'

/** A warning about a policy field that is valid but has no effect or is unsafe. */
export interface PolicyRemark {
  readonly rule: string
  readonly field: string
  readonly message: string
}

/** `after` is the cluster with this policy in force. Without it, only the policy's own rules are compared. */
export function rolloutRemarks(
  policy: PolicyDocument,
  after: Governed | undefined,
): PolicyRemark[] {
  const all = after ? [...after.policies()].flatMap(({ document }) => document.rules) : policy.rules
  return policy.rules.flatMap((rule) => {
    const isAboutRollouts =
      asksForStages(rule) || (rule.promote ?? rule.bake?.reports ?? rule.rollback)
    const together = isAboutRollouts ? all.filter((other) => mayBindTogether(rule, other)) : []
    const found = {
      stages: stageWarnings(rule, together),
      promote: promotionWarnings(rule, all),
      'bake.reports': reportWarnings(rule, together, after),
      rollback: blockedStages(rule, together)
        .filter(({ id }) => !policy.rules.some((own) => own.id === id && asksForStages(own)))
        .map(
          ({ id }) =>
            `rule ${id} requires stages, which need a rollback: only emergencies can change the paths of both`,
        ),
    }
    return Object.entries(found).flatMap(([field, messages]) =>
      messages.map((message) => ({ rule: rule.id, field, message })),
    )
  })
}

function blockedStages(rule: Rule, together: readonly Rule[]): readonly Rule[] {
  return rule.rollback?.plan === 'none' ? together.filter(asksForStages) : []
}

function stageWarnings(rule: Rule, together: readonly Rule[]): string[] {
  const own = requiredPlan([{ rule }], 'high')
  if (own === undefined) return []
  const merged =
    requiredPlan(
      together.map((each) => ({ rule: each })),
      'high',
    ) ?? own
  const off = together.find(({ rollback }) => rollback?.plan === 'none')
  const bakes = [merged.at(-1)?.bake, ...together.map(({ bake }) => bake?.for)]
  return flatLines([
    off &&
      `stages need a rollback, and rule ${off.id} turns it off: only emergencies can change the paths of both`,
    together.every(({ rollback }) => rollback === undefined) &&
      'stages need a rollback, and no rule for these paths has one: add rollback: {plan: inverse, by: [...]}',
    bakes.every((time = '0s') => durationMs(time) === 0) &&
      'a rollback is only possible during the bake time: give the last stage one',
    merged.length > limits.stagesMax &&
      `the rules for these paths need ${merged.length} stages together, and a change has at most ${limits.stagesMax}`,
    !isPlanAllowed(merged, [{ rule }], 'high') &&
      `where other rules match too, the stages begin otherwise: ${planText(merged)}`,
  ])
}

function promotionWarnings({ promote, paths }: Rule, all: readonly Rule[]): string[] {
  if (promote === undefined) return []
  const { from, to } = promote
  const reaches = (globs: Rule['paths'], prefix: string): boolean =>
    parsedGlobs([`${prefix}**`]).some((under) =>
      parsedGlobs(globs).some((glob) => globsOverlap(glob, under)),
    )
  const back = all.find((other) => other.promote?.from === to && other.promote.to === from)
  return flatLines([
    !reaches(paths, to) && `no path of the rule lies under ${to}, so this has no effect`,
    back && `rule ${back.id} promotes the other way, so no new value can be the first`,
  ])
}

function reportWarnings(
  { bake }: Rule,
  together: readonly Rule[],
  after: Governed | undefined,
): string[] {
  if (bake?.reports === undefined) return []
  const members = (group: string) =>
    after === undefined ? [] : [...membersOf(after, group)].flatMap((id) => after.person(id) ?? [])
  const mayBeDetectors = ({ count, group }: { count: number; group: string }): boolean =>
    after === undefined ? count > 1 : members(group).some(({ node }) => node !== undefined)
  const grants = together.flatMap(({ rollback }) => rollback ?? [])
  const rollsBack =
    grants.length > 0 &&
    grants.every((grant) => grant.plan === 'inverse' && grant.by.some(mayBeDetectors))
  const hasServices = bake.reports.from.includes(reportersGroup)
  const services = [...(after?.people() ?? [])].filter(
    (person) => hasServices && serviceScopeOf(person) !== undefined,
  )
  const isEmpty = [...bake.reports.from.flatMap(members), ...services].every(
    ({ status }) => status !== 'active',
  )
  return flatLines([
    !rollsBack &&
      'failing replicas will not roll a change back: each `rollback.by` for these paths needs a line of detectors, such as {count: 2, group: detectors}',
    after !== undefined &&
      isEmpty &&
      `nobody active is in ${bake.reports.from.join(' or ')}, so no stage can pass`,
  ])
}
