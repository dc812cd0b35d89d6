/** Turns the settings of a new cluster into a genesis file. */
import { stringify } from 'yaml'
import {
  deploymentFields,
  deploymentsRule,
  emergencyPolicy,
  hotfixPolicy,
  hotfixPolicyName,
  noRollbackFields,
  rolloutFields,
} from '../../tasks/provisioning/index.js'
import type { Rule } from '../../core/approval/index.js'
import { asJson, copyKeyDescription, type Json } from '../../core/signing/index.js'
import {
  approvalsMin,
  hasEmergencies,
  hasHotfixes,
  hasLowRiskPipelines,
  hasStages,
  isPrivate,
  lowRiskGlobs,
  mayReach,
  ordinaryPaths,
  stagingPaths,
  proposesSettings,
  type InitSettings,
  type RuleSettings,
} from './settings.js'

export const foundersGroup = 'operators'

export function genesisDocument(settings: InitSettings): Json {
  const { name, founders, coolOff } = settings
  const ids = founders.map(({ id }) => id)
  return {
    name,
    people: founders.map(({ id, accounts }) => ({
      id,
      kind: 'human',
      ...(accounts && { accounts }),
    })),
    keys: founders.map((one) => ({ person: one.id, ...(copyKeyDescription(one) as object) })),
    groups: [{ name: foundersGroup, purpose: 'Propose and approve changes', members: ids }],
    policies: policiesOf(settings, settings.places.length) as Json,
    floor: {
      config: approvalsMin,
      sys: approvalsMin,
      lowRisk: lowRiskGlobs(settings),
      ...(hasLowRiskPipelines(settings) && { lowRiskPipelines: 'allow' }),
      ...(settings.lowRiskPipelines === false && { lowRiskPipelines: 'deny' }),
    },
    coolOff,
    readers: isPrivate(settings) ? 'members' : 'anybody',
    ...(settings.login && { login: asJson(settings.login) }),
  }
}

export function policiesOf(settings: RuleSettings, nodes: number): Record<string, object> {
  const { approvals, pipelines } = settings
  const deployments: Rule = {
    ...deploymentsRule(approvals),
    ...deploymentFields(nodes),
    secrets: 'sealed',
  }
  const emergencies = emergencyPolicy(ordinaryPaths(settings), approvals)
  const hotfixes = hasHotfixes(settings) && hotfixPolicy([deployments])
  return {
    config: { format: 1, rules: configRules(settings, nodes) },
    ...(pipelines && { deployments: { format: 1, rules: [deployments] } }),
    ...(hasEmergencies(settings) && { emergencies }),
    governance: { format: 1, rules: [rule('governance', ['/sys/**'], approvals)] },
    ...(hotfixes && { [hotfixPolicyName]: hotfixes }),
  }
}

function configRules(settings: RuleSettings, nodes: number): object[] {
  const { approvals, lowRisk } = settings
  const paths = ordinaryPaths(settings)
  const fields = (isStaged: boolean): object => ({
    ...(proposesSettings(settings) && {
      propose: { groups: [foundersGroup], agents: 'sponsored' },
    }),
    ...rolloutFields({ nodes, stages: isStaged, reports: true }),
    secrets: 'sealed',
  })
  // One person must not undo a stricter policy or a new key, or bring back an exception of an admission policy.
  const reached = ['admission', 'sys'].filter((top) => paths.some((glob) => mayReach(glob, top)))
  const guarded = reached.map((top) => `/${top}/**`)
  return [
    { ...rule('config', paths, approvals), ...fields(hasStages(settings)) },
    { ...rule('low-risk', lowRisk, 1), ...fields(false) },
    { id: 'no-rollback', paths: guarded, ...noRollbackFields },
    { ...rule('staging', stagingPaths(settings), approvals), ...fields(false) },
  ].filter((each) => each.paths.length > 0)
}

function rule(id: string, paths: readonly string[], count: number) {
  return {
    id,
    paths,
    propose: { groups: [foundersGroup] },
    need: [{ count, group: foundersGroup }],
  }
}

export function genesisFileText(answers: InitSettings): string {
  const text = stringify(genesisDocument(answers), {
    version: '1.2',
    schema: 'core',
    aliasDuplicateObjects: false,
  })
  return `# Genesis file. Use it with: countersign init --genesis-file <this file> --node ID=HOST ...\n# Each field is described in docs/operating/founding.md#the-genesis-file.\n${text}`
}
