/** Says whether the rules let a deployment that waits become an emergency. */
import {
  deploymentsPrefix,
  effectiveRules,
  globsOverlap,
  parseGlob,
  type Path,
  type Rule,
} from '../../core/approval/index.js'

type Policies = Parameters<typeof effectiveRules>[0]

export const noHotfixRuleText = 'No rule lets two people deploy a hotfix in an emergency.'

/** A team without any rule for emergencies has chosen so. Its rule for hotfixes is `unwanted`, and not `missing`. */
export function hotfixAllowance(governed: Policies): 'allowed' | 'missing' | 'unwanted' {
  const rules = rulesOf(governed)
  const urgent = rules.filter(({ kind }) => kind === 'emergency')
  if (urgent.some(reachesDeployments)) return 'allowed'
  return urgent.length > 0 && rules.some(reachesDeployments) ? 'missing' : 'unwanted'
}

export function hasEmergencyRule(governed: Policies, path: Path): boolean {
  return effectiveRules(governed, { kind: 'emergency', paths: [path] }).length > 0
}

export function deploymentRules(governed: Policies): readonly Rule[] {
  return rulesOf(governed).filter(reachesDeployments)
}

function rulesOf(governed: Policies): readonly Rule[] {
  return [...governed.policies()].flatMap(({ document }) => document.rules)
}

function reachesDeployments({ paths }: Rule): boolean {
  const all = parseGlob(`${deploymentsPrefix}**`) ?? []
  return paths.some((glob) => globsOverlap(parseGlob(glob) ?? [], all))
}
