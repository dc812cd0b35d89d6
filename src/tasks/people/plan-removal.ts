/** Plans the removal of a person: their record, their keys and their groups. */
import { documentIn, privacy, type Genesis, type Person } from '../../core/approval/index.js'
import { listOf, membersOf } from '../../base/unknown-json.js'
import { valueOf } from '../../client/api/index.js'
import type { ClusterReads } from '../../client/changes/index.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import { accountOfEmail, hasEmail } from '../../domain/logins/index.js'
import { putPerson, revokeKey, type Governance } from '../../client/changes/governed-documents.js'
import {
  activeKeysOf,
  withoutMember,
  delayOf,
  documentsOf,
  type IdentityChange,
} from './identity-change.js'
import { agentsOf } from './plan-handover.js'

export function planRemoval(
  found: Governance,
  genesis: Genesis,
  person: Person,
  readers: readonly string[],
): IdentityChange & { readonly json: object } {
  const { id } = person
  const keys = activeKeysOf(found, person)
  const groups = found.groups.filter(({ members }) => members.includes(id))
  const leaving = [putPerson({ ...person, status: 'removed' }), ...keys.map(revokeKey)]
  const whole = [...leaving, ...groups.map((group) => withoutMember(group, id))]
  // Removing a member from a group with a veto loosens the rules, and such changes are delayed. A removed person cannot
  // use the veto, so they can stay listed.
  const isAtOnce = delayOf(found, documentsOf(whole), genesis) === undefined
  const kept = isAtOnce
    ? []
    : groups.filter(
        (group) => delayOf(found, documentsOf([withoutMember(group, id)]), genesis) !== undefined,
      )
  const ops = [
    ...leaving,
    ...groups.filter((group) => !kept.includes(group)).map((group) => withoutMember(group, id)),
  ]
  const agents = agentsOf(found, id)
  return {
    ops,
    title: `Remove ${id}`,
    remarks: [
      ...kept.map(
        ({ name }) =>
          `${id} stays listed in ${name}. That group has a veto, so leaving it would delay this change. A removed person cannot use the veto.`,
      ),
      ...policiesCheckedBy(found, id).map(
        (name) =>
          `The policy ${name} still names ${id} under \`checks\`. Changes that need its result will wait until you take it out there.`,
      ),
      ...readers.map(
        (name) =>
          `/sys/readers/${name} still lists ${id}. Remove the name there in a separate change.`,
      ),
    ],
    json: {
      person: id,
      revokedKeys: keys.map(({ keyId }) => keyId),
      leftGroups: groups.filter((group) => !kept.includes(group)).map(({ name }) => name),
      agents: agents.map((agent) => agent.id),
      readers,
    },
  }
}

function policiesCheckedBy({ governed }: Governance, id: string): readonly string[] {
  return [...governed.policies()]
    .filter(({ document }) =>
      document.rules.some(({ checks }) => checks?.some(({ by }) => by.includes(id))),
    )
    .map(({ name }) => name)
}

const readersPrefix = '/sys/readers/'

/** Returns the names of the reader lists that contain this person (docs/operating/read-access.md). */
export async function readerListsOf(
  client: ClusterReads,
  person: string,
): Promise<readonly string[]> {
  const { value } = await client.list(readersPrefix)
  return value
    .filter(({ content }) => listOf(membersOf(valueOf(content))['people']).includes(person))
    .map(({ path }) => path.slice(readersPrefix.length))
}

/** The nodes end a login only if they know its address. Returns a warning if this person's would go on. */
export async function lastingLoginText(
  client: ClusterReads,
  person: Person,
): Promise<string | undefined> {
  if (person.kind !== 'human' || hasEmail(person)) return undefined
  const { value: entries } = await client.list(readersPrefix)
  const { login } =
    documentIn(
      'readers',
      entries.find(({ path }) => path === privacy.path),
    ) ?? {}
  return login && `${person.id} can still read by logging in, until ${login.issuer} removes them.`
}

/** This is a change of its own, because within a removal it would let the person veto that, and a freeze hold it up. */
export function planAddress(person: Person, email: string): IdentityChange {
  const accounts = [...(person.accounts ?? []), accountOfEmail(email)].sort(compareCodeUnits)
  return { ops: [putPerson({ ...person, accounts })], title: `Record the address of ${person.id}` }
}
