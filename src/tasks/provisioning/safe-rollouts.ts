/** Gives the rules of a running cluster the stages and the rollback by the nodes that a new one has. */
import {
  asksForStages,
  deploymentsPrefix,
  globsOverlap,
  usualPromotionOf,
  type Line,
  type NamedPolicy,
  type Rule,
} from '../../core/approval/index.js'
import { majorityOfDetectors, usualBake, usualReports, usualStages } from './default-rollouts.js'
import { detectorsGroup } from './genesis.js'
import { covers, guardedGlobs, parsed, rulesOver } from './missing-defaults.js'

export interface SafeRollouts {
  /** The globs under which failing replicas undo nothing. */
  readonly unwatched: readonly string[]
  /** The globs whose changes reach all replicas at once, other than those of staging and the low-risk ones. */
  readonly unstaged: readonly string[]
  /** The policies that must be edited, as they are afterwards. */
  readonly policies: readonly NamedPolicy[]
}

/** Adds to the rules for settings what `init` writes today. It takes nothing away, and gives no person a new right. */
export function planSafeRollouts(
  policies: readonly NamedPolicy[],
  { lowRisk, detectors }: { readonly lowRisk: readonly string[]; readonly detectors: number },
): SafeRollouts {
  if (detectors === 0) return { unwatched: [], unstaged: [], policies: [] }
  const rules = policies
    .flatMap(({ document }) => document.rules)
    .filter(({ kind = 'ordinary' }) => kind === 'ordinary')
  // Nothing under these goes out in stages, and the nodes get no new right there.
  const spared = [
    ...guardedGlobs,
    `${deploymentsPrefix}**`,
    ...rules.flatMap(({ rollback, paths }) => (rollback?.plan === 'none' ? paths : [])),
  ]
  const reaches = (rule: Rule, globs: readonly string[]): boolean =>
    rule.paths.some((one) => globs.some((glob) => globsOverlap(parsed(one), parsed(glob))))
  const lacking = (rule: Rule, areEnough: (covering: readonly Rule[]) => boolean): string[] =>
    rule.propose === undefined
      ? []
      : rule.paths
          .filter((glob) => !spared.some((one) => covers(one, glob)))
          .filter((glob) => !areEnough(rulesOver(rules, glob)))
  const unwatchedOf = (rule: Rule): string[] =>
    reaches(rule, spared) && !namesDetectors(rule) ? [] : lacking(rule, letNodesRollBack)
  const staging = usualPromotionOf(rules)?.promote?.from
  const atOnce = [...spared, ...lowRisk, ...(staging === undefined ? [] : [`${staging}**`])]
  const unstagedOf = (rule: Rule): string[] =>
    reaches(rule, atOnce) ? [] : lacking(rule, (covering) => covering.some(asksForStages))
  const unwatched = [...new Set(rules.flatMap(unwatchedOf))]

  const withDefaults = (rule: Rule): Rule => {
    const isUnwatched = unwatchedOf(rule).length > 0
    const by = rule.rollback?.plan === 'inverse' ? rule.rollback.by : undefined
    // A rollback needs a line of every rule that grants one.
    const mustAgree = by !== undefined && reaches(rule, unwatched) && !reaches(rule, spared)
    const fields: Partial<Rule> = {
      ...(unstagedOf(rule).length > 0 && { stages: usualStages }),
      ...(isUnwatched && { bake: { reports: usualReports, ...(rule.bake ?? usualBake) } }),
      ...((isUnwatched || mustAgree) &&
        !namesDetectors(rule) && {
          rollback: {
            ...rule.rollback,
            plan: 'inverse',
            by: [...(by ?? peopleWhoRollBack(rules, rule)), majorityOfDetectors(detectors)],
          },
        }),
    }
    return Object.keys(fields).length === 0 || !rules.includes(rule) ? rule : { ...rule, ...fields }
  }
  return {
    unwatched,
    unstaged: [...new Set(rules.flatMap(unstagedOf))],
    policies: policies.flatMap(({ name, document }) => {
      const edited = document.rules.map(withDefaults)
      const isSame = edited.every((rule, at) => rule === document.rules[at])
      return isSame ? [] : [{ name, document: { ...document, rules: edited } }]
    }),
  }
}

/** A new grant must not shut out the people whom another rule for these paths lets roll back. */
function peopleWhoRollBack(rules: readonly Rule[], { paths }: Rule): readonly Line[] {
  const [grant] = paths
    .flatMap((glob) => rulesOver(rules, glob))
    .flatMap(({ rollback }) => (rollback?.plan === 'inverse' ? rollback : []))
  return grant?.by.filter(({ group }) => group !== detectorsGroup) ?? []
}

function namesDetectors({ rollback }: Rule): boolean {
  return rollback?.plan === 'inverse' && rollback.by.some(({ group }) => group === detectorsGroup)
}

function letNodesRollBack(rules: readonly Rule[]): boolean {
  const granting = rules.filter(({ rollback }) => rollback !== undefined)
  return (
    granting.length > 0 &&
    granting.every(namesDetectors) &&
    rules.some(({ bake }) => bake?.reports !== undefined)
  )
}
