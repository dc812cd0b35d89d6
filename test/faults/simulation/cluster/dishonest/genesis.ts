/**
 * The genesis of a run with a dishonest member and a dishonest agent. Mallory is an ordinary operator, and any operator
 * alone may veto and roll back, which is the most power that a policy can give one person.
 */
import type { Person, PersonKey, Rule } from '../../../../../src/core/approval/index.js'
import type { GenesisPlan } from '../../../../../src/tasks/provisioning/genesis.js'

export const member = 'mallory'
export const agent = 'rogue'

export type DishonestId = typeof member | typeof agent

export const dishonestPeople: readonly { id: DishonestId; uses: PersonKey['uses'] }[] = [
  { id: member, uses: ['approve', 'propose'] },
  { id: agent, uses: ['propose'] },
]

export function isDishonest(person: string): boolean {
  return person === member || person === agent
}

/** The limits are small, so that few messages reach them. One person can use up the cluster-wide limit. */
export const changeLimits = { openChanges: 60, openChangesPerPerson: 60, revisionsPerChange: 4 }

const one = [{ count: 1, group: 'operators' }]
const two = [{ count: 2, group: 'operators' }]
const propose = { groups: ['operators'] }
const alone = { veto: one, bake: { for: '1h' }, rollback: { plan: 'inverse', by: one } } as const

const rules: readonly Rule[] = [
  { id: 'people', paths: ['/sys/groups/**', '/sys/keys/**', '/sys/people/**'], ...alone },
  {
    id: 'lab',
    paths: ['/lab/**'],
    need: two,
    ...alone,
    propose: { ...propose, agents: 'sponsored' },
  },
  { id: 'low', paths: ['/low/**'], propose, need: one },
  {
    id: 'urgent',
    kind: 'emergency',
    paths: ['/lab/**'],
    propose,
    need: one,
    ttl: '1h',
    ratify: { need: two, within: '5s', else: 'inverse' },
  },
]

/** `founding.keys` must already contain both users' keys. `sponsor` is the agent's sponsor. */
export function withDishonest(founding: GenesisPlan, sponsor: string): GenesisPlan {
  const people: readonly Person[] = [
    { id: member, kind: 'human', displayName: 'Mallory', status: 'active' },
    {
      id: agent,
      kind: 'agent',
      displayName: 'A stolen agent',
      status: 'active',
      sponsor,
      scope: ['/lab/**'],
      quota: { open: 8, perDay: 10_000 },
    },
  ]
  return {
    ...founding,
    people: [...founding.people, ...people],
    groups: founding.groups.map((group) => ({ ...group, members: [...group.members, member] })),
    policies: [...founding.policies, { name: 'shared', document: { format: 1, rules } }],
    floor: { ...founding.floor, lowRisk: ['/low/**'] },
    limits: changeLimits,
  }
}
