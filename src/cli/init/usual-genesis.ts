/** Recognises a genesis that `init` made from its options, because only that can be summed up without hiding anything. */
import type { Genesis, PersonKey } from '../../core/approval/index.js'
import {
  analyserId,
  detectorOf,
  lacksReporter,
  makeGenesis,
  reporterId,
  withAnalyser,
  withDetectors,
  withReporter,
  type GenesisPlan,
} from '../../tasks/provisioning/index.js'
import { genesisLines } from '../present/genesis-sheet.js'
import { foundersGroup, policiesOf } from './genesis-document.js'
import { approvalsMin, lowRiskGlobs, type RuleSettings } from './settings.js'

/** Returns the options from which `init` makes this genesis, or undefined if there are none. */
export function usualRules(genesis: Genesis): RuleSettings | undefined {
  const rules = guessRules(genesis)
  const rebuilt = makeGenesis(
    withServices(planFor(genesis, rules), genesis),
    genesis.nodes.map((node) => ({ ...node, role: 'voter' })),
    genesis.createdAt,
  )
  // The whole sheet has every field that has an effect.
  return genesisLines(rebuilt).join('\n') === genesisLines(genesis).join('\n') ? rules : undefined
}

function guessRules({
  name,
  coolOff,
  floor: minimum,
  policies,
  readers,
  login,
}: Genesis): RuleSettings {
  const rules = new Map(
    policies.flatMap(({ document }) => document.rules.map((rule) => [rule.id, rule])),
  )
  return {
    name,
    coolOff,
    lowRisk: rules.get('low-risk')?.paths ?? minimum.lowRisk,
    ...(minimum.lowRiskPipelines === undefined &&
      minimum.lowRisk.length > 0 && { lowRiskPipelines: false }),
    approvals: rules.get('governance')?.need?.[0]?.count ?? approvalsMin,
    paths: rules.get('config')?.paths ?? [],
    stages: rules.get('config')?.stages !== undefined,
    pipelines: rules.has('deployments'),
    emergencies: rules.has('emergency'),
    private: readers !== undefined,
    ...(login && { login }),
  }
}

function planFor(genesis: Genesis, rules: RuleSettings): GenesisPlan {
  const { name, coolOff } = rules
  const humans = genesis.people.filter(({ kind }) => kind === 'human')
  const members = humans.map(({ id }) => id)
  const policies = Object.entries(policiesOf(rules, genesis.nodes.length))
  return {
    name,
    coolOff,
    people: humans.map((person) => ({ ...person, status: 'active' })),
    keys: members.flatMap((id) => usualKeys(genesis, id, ['approve', 'propose'])),
    groups: [{ name: foundersGroup, purpose: '', members }],
    policies: policies.map(([name, document]) => ({ name, document })) as GenesisPlan['policies'],
    floor: { config: approvalsMin, sys: approvalsMin, lowRisk: lowRiskGlobs(rules) },
    ...(rules.lowRiskPipelines === false && { lowRiskPipelines: 'deny' }),
    ...(rules.private === true && { readers: 'members' }),
    ...(rules.login && { login: rules.login }),
  }
}

function withServices(plan: GenesisPlan, genesis: Genesis): GenesisPlan {
  const { nodes } = genesis
  const [reporter] = lacksReporter(plan) ? usualKeys(genesis, reporterId, ['propose']) : []
  const analysers = usualKeys(genesis, analyserId, ['analyse'], nodes.length)
  const detectors = nodes.flatMap(({ id }) =>
    usualKeys(genesis, detectorOf(id), ['detect']).map((key) => ({ node: id, key })),
  )
  const reporting = reporter === undefined ? plan : withReporter(plan, reporter)
  return withDetectors(withAnalyser(reporting, analysers), detectors)
}

/** Returns a person's keys, but only as many as `init` registers, and with the uses that it gives them. */
function usualKeys({ keys }: Genesis, id: string, uses: PersonKey['uses'], count = 1): PersonKey[] {
  return keys
    .filter(({ person }) => person === id)
    .slice(0, count)
    .map((key) => ({ ...key, uses }))
}
