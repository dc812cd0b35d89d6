/** The emergency rule of a new cluster (docs/policies.md#break-glass). */
import type { PolicyDocument, Rule } from '../approval/index.js'
import { secretsFields } from './default-rollouts.js'
import type { GenesisPlan } from './genesis.js'

/** The author and one approver act at once. Ratifying takes the usual `approvals`, so every team that can approve can ratify. */
export function emergencyPolicy(
  paths: readonly string[],
  approvals: number,
  featureLevel: number,
): PolicyDocument {
  const group = 'operators'
  const rule: Rule = {
    id: 'emergency',
    paths,
    propose: { groups: [group] },
    need: [{ count: 1, group }],
    kind: 'emergency',
    ttl: '2h',
    ratify: { need: [{ count: approvals, group }], within: '24h', else: 'inverse' },
    ...secretsFields(featureLevel),
  }
  return { format: 1, rules: [rule] }
}

export function withExampleEmergencies(founding: GenesisPlan, featureLevel: number): GenesisPlan {
  const document = emergencyPolicy(['/prod/**'], founding.floor.config, featureLevel)
  return { ...founding, policies: [...founding.policies, { name: 'emergencies', document }] }
}
