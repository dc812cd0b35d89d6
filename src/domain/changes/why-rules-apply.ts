/** Explains the rules that bind a change through its effect, although none of their paths matches it. */
import {
  Effect,
  featureLevelMax,
  isLayoutPath,
  isStandingPath,
  isSystemPath,
  ruleMatches,
} from '../../core/approval/index.js'
import type { ChangeView } from '../queries/index.js'
import { escapeLine } from '../wording/index.js'

/** Returns one line for each such rule, safe to print. */
export function whyRulesApply({
  rules,
  paths,
}: Pick<ChangeView, 'rules' | 'paths'>): readonly string[] {
  const governed = { featureLevel: featureLevelMax, policies: () => [] }
  return rules.flatMap(({ policy, rule }) => {
    if (paths.some((path) => ruleMatches(rule, path))) return []
    if (paths.some(isStandingPath)) {
      return escapeLine(
        `The rule ${policy}/${rule.id} applies because it covers what this standing approval can set.`,
      )
    }
    if (paths.some(isSystemPath)) {
      return escapeLine(
        `The rule ${policy}/${rule.id} applies because this change gives somebody access to restricted values.`,
      )
    }
    const [byName] = new Effect(paths, governed).pathsReaching(rule.paths)
    const path =
      byName ??
      new Effect(paths, governed, () => ['unknown']).pathsReaching(rule.paths)[0] ??
      new Effect(paths.filter(isLayoutPath), governed, () => ['any']).pathsReaching(
        rule.paths,
      )[0] ??
      'one of its values'
    const how = isLayoutPath(path)
      ? 'decides the names, types and order of settings that it covers'
      : byName === undefined
        ? 'can hold settings that it covers'
        : 'can reach programs under the name of a setting that it covers'
    return escapeLine(`The rule ${policy}/${rule.id} applies because ${path} ${how}.`)
  })
}
