/** What the rules of a new cluster say about bake time, rollback and stages (docs/guides/rollouts.md#set-up-stages). */
import { reportersGroup, type Line, type PersonKey, type Rule } from '../../core/approval/index.js'
import { detectorsGroup, withPeople, type GenesisPlan } from './genesis.js'

/** The service with whose key replicas and edges report. */
export const reporterId = 'reporter'

export interface RolloutChoices {
  /** The number of nodes. Each has a detector. */
  readonly nodes: number
  readonly stages: boolean
  /** Failing replicas undo a change. Stages bring that with them. */
  readonly reports?: boolean
}

/** Returns the fields for the rule that covers the configuration. */
export function rolloutFields({
  nodes,
  stages,
  reports = false,
}: RolloutChoices): Pick<Rule, 'bake' | 'rollback' | 'stages'> {
  return {
    ...(stages && { stages: usualStages }),
    bake: { ...usualBake, ...((stages || reports) && { reports: usualReports }) },
    rollback: rollbackFor(nodes),
  }
}

export const usualStages = [
  { share: 10, bake: '5m' },
  { share: 100, bake: '15m' },
] as const

export const usualBake = { for: '15m', overlap: 'allow' } as const

/** Nodes sign for the replicas that report over plain HTTP. */
export const usualReports = { from: [reportersGroup], relays: [detectorsGroup] }

/** No policy lets one service act alone, so the detector of a single node cannot. */
export function majorityOfDetectors(nodes: number): Line {
  return { count: Math.max(2, Math.floor(nodes / 2) + 1), group: detectorsGroup }
}

function rollbackFor(nodes: number): NonNullable<Rule['rollback']> {
  return { plan: 'inverse', by: [{ count: 1, group: 'operators' }, majorityOfDetectors(nodes)] }
}

/** All releases of a target write one path. Neither the next one nor a revocation may wait for the bake time. */
export function deploymentFields(nodes: number): Partial<Rule> {
  return { bake: { for: '1h', overlap: 'allow' }, rollback: rollbackFor(nodes) }
}

/** For a rule whose paths one person must not roll back, even if another rule would allow it. */
export const noRollbackFields = { rollback: { plan: 'none' } } as const

export function withExampleRollouts(founding: GenesisPlan, choices: RolloutChoices): GenesisPlan {
  const fields: Readonly<Record<string, Partial<Rule>>> = {
    'prod-default': { ...rolloutFields(choices), secrets: 'sealed' },
    deployments: { ...deploymentFields(choices.nodes), secrets: 'sealed' },
    // One change can write under both /prod/ and /admission/.
    admission: noRollbackFields,
  }
  const policies = founding.policies.map(({ name, document }) => ({
    name,
    document: { ...document, rules: document.rules.map((one) => ({ ...one, ...fields[one.id] })) },
  }))
  return { ...founding, policies }
}

/** Reports whether a rule takes reports from the group `reporters`, and the founders have left that group to `init`. */
export function lacksReporter({ policies, groups, people }: GenesisPlan): boolean {
  // The policies of a genesis file are not validated yet, so they are searched as text.
  return (
    new RegExp(`"from":\\[[^\\]]*"${reportersGroup}"`).test(JSON.stringify(policies)) &&
    !groups.some(({ name }) => name === reportersGroup) &&
    !people.some(({ id }) => id === reporterId)
  )
}

export function withReporter(founding: GenesisPlan, key: PersonKey): GenesisPlan {
  return withPeople(founding, {
    people: [
      { id: reporterId, kind: 'service', displayName: 'Replicas and edges', status: 'active' },
    ],
    keys: [key],
    groups: [
      { name: reportersGroup, purpose: 'Report what replicas have applied', members: [reporterId] },
    ],
  })
}
