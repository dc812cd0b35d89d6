import {
  featureLevelMax,
  limits,
  type Genesis,
  type GenesisNode,
  type Person,
  type PersonKey,
  type PolicyDocument,
  type Rule,
} from '../../core/approval/index.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import { parseTime } from '../../base/time-text.js'
import { missingDefaults } from './missing-defaults.js'

/** The choices that people make for a new cluster. `init` adds the nodes, the time and the defaults. */
export interface GenesisPlan extends Pick<Genesis, Chosen>, Partial<Pick<Genesis, WithDefault>> {
  /** `anybody` is how a genesis file asks for an open cluster. Genesis itself has no field for that. */
  readonly readers?: 'members' | 'anybody'
  /** The default is `allow` wherever it can have an effect. */
  readonly lowRiskPipelines?: 'allow' | 'deny'
}

type Chosen = 'name' | 'people' | 'keys' | 'groups' | 'policies' | 'floor'
type WithDefault = Exclude<
  keyof Genesis,
  Chosen | 'format' | 'createdAt' | 'featureLevel' | 'nodes' | 'readers'
>

/** Returns the plan with more people, their keys, and their groups. */
export function withPeople(
  founding: GenesisPlan,
  { people = [], keys = [], groups = [] }: Partial<GenesisPlan>,
): GenesisPlan {
  return {
    ...founding,
    people: [...founding.people, ...people],
    keys: [...founding.keys, ...keys],
    groups: [...founding.groups, ...groups],
  }
}

export function makeGenesis(
  founding: GenesisPlan,
  nodes: readonly GenesisNode[],
  createdAt: number,
): Genesis {
  const { readers, login } = founding
  return {
    format: 1,
    name: founding.name,
    createdAt,
    featureLevel: featureLevelMax,
    nodes: sortedBy(nodes, (node) => node.id),
    ...(readers === 'members' && { readers }),
    ...(login && { login }),
    people: sortedBy(founding.people, (person) => person.id),
    keys: sortedBy(founding.keys, (key) => key.keyId),
    groups: sortedBy(founding.groups, (group) => group.name),
    policies: sortedBy(founding.policies, (policy) => policy.name),
    schemas: sortedBy(founding.schemas ?? [], (schema) => schema.name),
    floor: { ...founding.floor, ...(allowsPipelines(founding) && { lowRiskPipelines: 'allow' }) },
    coolOff: founding.coolOff ?? '24h',
    riskTimeout: founding.riskTimeout ?? '2m',
    agreementWindow: founding.agreementWindow ?? '60s',
    defaults: founding.defaults ?? { open: '72h', use: '8h' },
    lifeMax: founding.lifeMax ?? '30d',
    limits: founding.limits ?? {
      openChanges: 1000,
      openChangesPerPerson: 100,
      revisionsPerChange: 16,
    },
  }
}

function allowsPipelines({ lowRiskPipelines, floor: minimum }: GenesisPlan): boolean {
  if (lowRiskPipelines !== undefined) return lowRiskPipelines === 'allow'
  return minimum.lowRisk.length > 0
}

/**
 * The example cluster: three people who approve for each other, and an agent that alice sponsors. It has no cool-off,
 * so a fourth person can be added and approve a minute later.
 */
export function exampleGenesisPlan(keys: readonly PersonKey[]): GenesisPlan {
  const production: Rule = {
    ...operatorsRule('prod-default', '/prod/**'),
    propose: { groups: ['operators'], agents: 'sponsored' },
  }
  const governance = operatorsRule('governance', '/sys/**')
  return {
    name: 'example',
    people: [
      { id: 'alice', kind: 'human', displayName: 'Alice', status: 'active' },
      { id: 'bob', kind: 'human', displayName: 'Bob', status: 'active' },
      { id: 'carol', kind: 'human', displayName: 'Carol', status: 'active' },
      {
        id: 'agent',
        kind: 'agent',
        displayName: "Alice's agent",
        status: 'active',
        sponsor: 'alice',
        scope: ['/prod/**'],
        quota: { open: 10, perDay: 100 },
      },
    ],
    keys,
    groups: [
      { name: 'operators', purpose: 'Run the platform', members: ['alice', 'bob', 'carol'] },
    ],
    policies: [
      { name: 'prod', document: { format: 1, rules: [production] } },
      { name: 'governance', document: { format: 1, rules: [governance] } },
    ],
    floor: { config: 2, sys: 2, lowRisk: [] },
    coolOff: '0s',
  }
}

/** An operator proposes, and two others approve. */
function operatorsRule(id: string, glob: string): Rule {
  const need = [{ count: 2, group: 'operators' }]
  return { id, paths: [glob], propose: { groups: ['operators'] }, need }
}

export const pipelineId = 'pipeline'

/** The rule of docs/guides/deployments.md, under which a sponsored pipeline proposes a release. */
export function deploymentsRule(approvals: number): Rule {
  const one = [{ count: 1, group: 'operators' }]
  return {
    id: 'deployments',
    paths: ['/deployments/**'],
    propose: { groups: ['operators'], agents: 'sponsored' },
    need: [{ count: approvals, group: 'operators' }],
    veto: one,
    bake: { for: '1h' },
    rollback: { plan: 'inverse', by: one },
  }
}

/** Adds what `countersign gate` and `countersign admission` need: a pipeline, and the rules of docs/guides/deployments.md. */
export function withDeployments(founding: GenesisPlan, key: PersonKey): GenesisPlan {
  const pipeline: Person = {
    id: pipelineId,
    kind: 'agent',
    displayName: 'The deployment pipeline',
    status: 'active',
    sponsor: 'alice',
    scope: ['/deployments/**'],
  }
  const document: PolicyDocument = {
    format: 1,
    rules: [operatorsRule('admission', '/admission/**'), deploymentsRule(2)],
  }
  return {
    ...withPeople(founding, { people: [pipeline], keys: [key] }),
    policies: [...founding.policies, { name: 'deployments', document }],
  }
}

/** Gives each human of the example a GitHub account of the same name. */
export function withExampleAccounts(founding: GenesisPlan): GenesisPlan {
  const people = founding.people.map((person) =>
    person.kind === 'human' ? { ...person, accounts: [`github:${person.id}`] } : person,
  )
  return { ...founding, people }
}

/** The service that signs risk reports, with one key on each node (docs/decisions/034). */
export const analyserId = 'analyser'

export function withAnalyser(founding: GenesisPlan, keys: readonly PersonKey[]): GenesisPlan {
  if (keys.length === 0) return founding
  const analyser: Person = {
    id: analyserId,
    kind: 'service',
    displayName: 'Risk reports of the nodes',
    status: 'active',
  }
  return withPeople(founding, { people: [analyser], keys })
}

/** The group of all detectors, so that a rule can require several to agree. */
export const detectorsGroup = 'detectors'

/** Returns the id of a node's detector service. Each node has its own, so that agreeing detectors can be counted. */
export function detectorOf(nodeId: string): string {
  return `detector-${nodeId}`.slice(0, limits.idLengthMax)
}

export function withDetectors(
  founding: GenesisPlan,
  detectors: readonly { readonly node: string; readonly key: PersonKey }[],
): GenesisPlan {
  if (detectors.length === 0) return founding
  const people = detectors.map(({ node, key }): Person => ({
    id: key.person,
    kind: 'service',
    displayName: `What ${node} notices`,
    status: 'active',
    node,
  }))
  const members = people.map(({ id }) => id).sort(compareCodeUnits)
  const group = { name: detectorsGroup, purpose: 'Notice that a change does harm', members }
  return withPeople(founding, { people, keys: detectors.map(({ key }) => key), groups: [group] })
}

export const examplePeople: readonly { readonly id: string; readonly uses: PersonKey['uses'] }[] = [
  { id: 'alice', uses: ['approve', 'propose'] },
  { id: 'bob', uses: ['approve', 'propose'] },
  { id: 'carol', uses: ['approve', 'propose'] },
  { id: 'agent', uses: ['propose'] },
]

function sortedBy<T>(items: readonly T[], name: (item: T) => string): T[] {
  return [...items].sort((a, b) => compareCodeUnits(name(a), name(b)))
}

export function warningsOf(genesis: Genesis, example: boolean): string[] {
  const warnings: string[] = []
  if (example) {
    warnings.push(
      'this is an example cluster: all private keys are in one folder, so one person can sign for everybody',
    )
  }
  if (parseTime(genesis.coolOff) < 3_600_000) {
    const when = parseTime(genesis.coolOff) === 0 ? 'immediately' : `after only ${genesis.coolOff}`
    warnings.push(`coolOff is ${genesis.coolOff}: a newly added key can approve changes ${when}`)
  }
  const operators = approversOf(genesis)
  const wanted = genesis.floor.sys + 2
  if (operators < wanted) {
    warnings.push(
      `only ${operators} people can approve changes under /sys/. If one loses a key, nobody can change people or policies again. ` +
        `Add people soon: you need ${wanted} to survive a lost key`,
    )
  }
  return [...warnings, ...missingDefaults(genesis)]
}

/** Counts the humans who have an approving key and are in a group that a rule for /sys/** requires. */
function approversOf(genesis: Genesis): number {
  const groups = new Set(
    genesis.policies
      .flatMap(({ document }) => document.rules)
      .filter((rule) =>
        rule.paths.some((glob) => glob.startsWith('/sys/') || glob.startsWith('/*')),
      )
      .flatMap((rule) => (rule.need ?? []).map((line) => line.group)),
  )
  const members = new Set(
    genesis.groups.filter(({ name }) => groups.has(name)).flatMap((group) => group.members),
  )
  return genesis.people.filter(
    ({ id, kind }) =>
      kind === 'human' &&
      members.has(id) &&
      genesis.keys.some((key) => key.person === id && key.uses.includes('approve')),
  ).length
}
