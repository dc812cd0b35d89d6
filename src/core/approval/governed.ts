/**
 * A read-only view of the documents that approval depends on. The state machine implements it for the current state,
 * and `overlay` (documents/transition.ts) for the state after a change, so the same code checks both.
 *
 * The documents are immutable, so derived data can be cached by object identity.
 */
import { caches } from '../../base/caches.js'
import { compareCodeUnits } from '../signing/json.js'
import type {
  Genesis,
  GenesisNode,
  Group,
  Person,
  PersonKey,
  PolicyDocument,
} from './documents/types.js'
import type { Hex32, Id } from './types.js'

export interface NamedPolicy {
  readonly name: Id
  readonly document: PolicyDocument
}

export interface Governed {
  person(id: Id): Person | undefined
  key(keyId: Hex32): PersonKey | undefined
  group(name: Id): Group | undefined
  policy(name: Id): PolicyDocument | undefined
  node(id: Id): GenesisNode | undefined
  /** These iterate in any order. Callers sort where the order matters. */
  people(): Iterable<Person>
  keys(): Iterable<PersonKey>
  groups(): Iterable<Group>
  policies(): Iterable<NamedPolicy>
  nodes(): Iterable<GenesisNode>
}

export function governedBy(genesis: Genesis): Governed {
  return wrapTables({
    person: new Map(genesis.people.map((one) => [one.id, one])),
    key: new Map(genesis.keys.map((one) => [one.keyId, one])),
    group: new Map(genesis.groups.map((one) => [one.name, one])),
    policy: new Map(genesis.policies.map((one) => [one.name, one.document])),
    node: new Map(genesis.nodes.map((one) => [one.id, one])),
  })
}

interface Tables {
  readonly person: Map<Id, Person>
  readonly key: Map<Hex32, PersonKey>
  readonly group: Map<Id, Group>
  readonly policy: Map<Id, PolicyDocument>
  readonly node: Map<Id, GenesisNode>
}

export function wrapTables(tables: Tables): Governed {
  return {
    person: (id) => tables.person.get(id),
    key: (keyId) => tables.key.get(keyId),
    group: (name) => tables.group.get(name),
    policy: (name) => tables.policy.get(name),
    node: (id) => tables.node.get(id),
    people: () => tables.person.values(),
    keys: () => tables.key.values(),
    groups: () => tables.group.values(),
    policies: () => [...tables.policy].map(([name, document]) => ({ name, document })),
    nodes: () => tables.node.values(),
  }
}

/** Returns a mutable copy. */
export function copyTables(governed: Governed): Tables {
  return {
    person: new Map([...governed.people()].map((one) => [one.id, one])),
    key: new Map([...governed.keys()].map((one) => [one.keyId, one])),
    group: new Map([...governed.groups()].map((one) => [one.name, one])),
    policy: new Map([...governed.policies()].map((one) => [one.name, one.document])),
    node: new Map([...governed.nodes()].map((one) => [one.id, one])),
  }
}

/** Returns the active humans with an active `approve` key, including keys still in their cool-off. */
export function possibleApprovers(governed: Governed): ReadonlySet<Id> {
  return activeHumansWith(governed, 'approve')
}

/** Like {@link possibleApprovers}, for device-bound keys only. */
export function deviceBoundApprovers(governed: Governed): ReadonlySet<Id> {
  return activeHumansWith(governed, 'approve', isDeviceBound)
}

/** This relies on the authenticator's own claim. There is no attestation. */
export function isDeviceBound({ authenticator }: Pick<PersonKey, 'authenticator'>): boolean {
  return authenticator?.deviceBound === 'yes'
}

export function possibleAuthors(governed: Governed): ReadonlySet<Id> {
  return activeHumansWith(governed, 'propose')
}

function activeHumansWith(
  governed: Governed,
  use: 'approve' | 'propose',
  fits: (key: PersonKey) => boolean = () => true,
): ReadonlySet<Id> {
  const holders = new Set<Id>()
  for (const key of governed.keys()) {
    if (key.status !== 'active' || !key.uses.includes(use) || !fits(key)) continue
    if (isActiveHuman(governed.person(key.person))) holders.add(key.person)
  }
  return holders
}

export function isActiveHuman(person: Person | undefined): person is Person {
  return person?.kind === 'human' && person.status === 'active'
}

export function findAccountOwners(
  governed: Pick<Governed, 'people'>,
  accounts: readonly string[],
): Id[] {
  if (accounts.length === 0) return []
  const owners = [...governed.people()].filter((person) =>
    person.accounts?.some((account) => accounts.includes(account)),
  )
  return sortedIds(owners.map(({ id }) => id))
}

const memberSet = caches.memoize((group: Group): ReadonlySet<Id> => new Set(group.members))

/** Uses the current membership. An unknown group has no members. */
export function isMember(governed: Pick<Governed, 'group'>, group: Id, person: Id): boolean {
  return membersOf(governed, group).has(person)
}

export function membersOf(governed: Pick<Governed, 'group'>, name: Id): ReadonlySet<Id> {
  const group = governed.group(name)
  return group === undefined ? noMembers : memberSet(group)
}

const noMembers: ReadonlySet<Id> = new Set()

export function sortedIds(ids: Iterable<Id>): Id[] {
  return [...ids].sort(compareCodeUnits)
}
