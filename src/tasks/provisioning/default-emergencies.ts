/** The emergency rules of a new cluster (docs/guides/policies.md#break-glass-in-an-emergency). */
import {
  deploymentsPrefix,
  type Line,
  type PolicyDocument,
  type Rule,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { detectorsGroup, type GenesisPlan } from './genesis.js'

/** Deployments have a policy of their own, so that a running cluster adds it without replacing one. */
export const hotfixPolicyName = 'hotfixes'

export function emergencyPolicy(paths: readonly string[], approvals: number): PolicyDocument {
  const group = 'operators'
  const rule: Rule = {
    id: 'emergency',
    paths,
    propose: { groups: [group] },
    ...emergencyFields({ count: approvals, group }),
    secrets: 'sealed',
  }
  return { format: 1, rules: [rule] }
}

/** The author and one approver act at once. Ratifying takes the `usual` approvals, so every team that can approve can ratify. */
function emergencyFields(usual: Line): Pick<Rule, 'need' | 'kind' | 'ttl' | 'ratify'> {
  return {
    need: [{ count: 1, group: usual.group }],
    kind: 'emergency',
    ttl: '2h',
    ratify: { need: [usual], within: '24h', else: 'inverse' },
  }
}

/**
 * Derives the rule for hotfixes from the rules that reach deployments. Returns undefined unless one rule and one group
 * decide who approves, because only the team knows whom an emergency may pass over.
 */
export function hotfixPolicy(rules: readonly Rule[]): PolicyDocument | undefined {
  const [usual, ...stricter] = rules.filter(
    ({ kind = 'ordinary', propose, need, veto, risk, keys, rollback }) =>
      kind === 'ordinary' && (propose ?? need ?? veto ?? risk ?? keys ?? rollback) !== undefined,
  )
  if (usual?.propose === undefined || stricter.length > 0) return undefined
  const [line, ...further] = [usual, usual.risk?.medium, usual.risk?.high].flatMap(
    (one) => one?.need ?? [],
  )
  const paths = usual.paths.filter((glob) => glob.startsWith(deploymentsPrefix))
  if (line === undefined || further.length > 0 || paths.length === 0) return undefined
  const rule: Rule = {
    id: 'hotfix',
    paths,
    propose: { groups: usual.propose.groups },
    ...emergencyFields(line),
    ...definedFields(usual, ['veto', 'keys', 'secrets', 'notSecret', 'ticket', 'notify']),
    ...rollbackByPeople(usual),
  }
  return { format: 1, rules: [rule] }
}

/** A hotfix goes out while the service is unwell, so detectors would blame it for the trouble that it is to end. */
function rollbackByPeople({ bake, rollback }: Rule): Pick<Rule, 'bake' | 'rollback'> {
  if (bake === undefined || rollback?.plan !== 'inverse') return {}
  const by = rollback.by.filter(({ group }) => group !== detectorsGroup)
  if (by.length === 0) return {}
  return {
    bake: { for: bake.for, ...definedFields(bake, ['overlap']) },
    rollback: { plan: 'inverse', by },
  }
}

export function withExampleEmergencies(founding: GenesisPlan): GenesisPlan {
  const document = emergencyPolicy(['/prod/**'], founding.floor.config)
  const rules = founding.policies.flatMap((policy) => policy.document.rules)
  const hotfixes = hotfixPolicy(rules.filter(({ id }) => id === 'deployments'))
  const added = [
    { name: 'emergencies', document },
    ...(hotfixes ? [{ name: hotfixPolicyName, document: hotfixes }] : []),
  ]
  return { ...founding, policies: [...founding.policies, ...added] }
}
