import type { Command } from 'commander'
import type { Genesis, Person } from '../../approval/index.js'
import { findLeaverSecrets } from '../../workflows/exposure/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import { putPerson, revokeKey, type Governance } from '../../changes/governed-documents.js'
import {
  delayOf,
  documentsOf,
  proposeIdentity,
  withoutMember,
  type IdentityPlan,
} from './propose-identity.js'
import { activeKeysOf, readerListsOf, findPerson, findSponsor, nameOf } from './find-person.js'
import { agentsOf, handOver } from './hand-over.js'
import { escapeLine } from '../terminal-text.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'

export function define(command: Command, open: OpenSession): void {
  addTextOptions(command.argument('<person>', 'the person to remove: id or full name'))
    .option('--sponsor <person>', 'who takes over their pipelines and AI agents (default: you)')
    .addHelpText('after', remarks)
    .action(async (text: string, options: TextOptions & { readonly sponsor?: string }) => {
      const session = open()
      const client = await session.client()
      await proposeIdentity(session, options, async (found, genesis) => {
        const person = findPerson(found, text)
        if (person.status === 'removed') {
          throw badInput(`${nameOf(person)} was already removed.`, 'There is nothing to do.')
        }
        const readers = await readerListsOf(client, person.id)
        const author = (await session.signer()).person
        const to = chooseSponsor(found, person, author, options.sponsor)
        const agents = agentsOf(found, person.id).map(({ id }) => id)
        const report = async (): Promise<object> => {
          const leaver = { name: person.id, ids: [person.id], agents }
          const { lines, json } = await findLeaverSecrets(session, leaver)
          session.output.note('', lines.map(escapeLine))
          return json
        }
        const plan = { ...planOf(found, genesis, person, readers, to), report }
        if (to === undefined || agents.length === 0) return plan
        return { ...plan, followUp: (id: string) => handOver(session, { from: person.id, to }, id) }
      })
    })
}

const remarks = `
Removes the person, revokes their keys and takes them out of their groups, in
one change. The id cannot be used again. For a temporary absence use
\`countersign person suspend\`. If they sponsor pipelines or AI agents, a second
change gives those a new sponsor. One command approves both. It then names the
secrets that they have seen, which you should rotate.`

function chooseSponsor(
  found: Governance,
  leaving: Person,
  author: string,
  named: string | undefined,
): string | undefined {
  if (named === undefined)
    return author !== leaving.id && found.governed.person(author)?.kind === 'human'
      ? author
      : undefined
  const { id } = findSponsor(found, named)
  if (id !== leaving.id) return id
  throw badInput(`${id} is the person who leaves.`, 'Give --sponsor somebody who stays.')
}

function planOf(
  found: Governance,
  genesis: Genesis,
  person: Person,
  readers: readonly string[],
  sponsor: string | undefined,
): IdentityPlan {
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
      ...agents.map((agent) =>
        sponsor !== undefined
          ? `${id} is the sponsor of ${agent.id}. A second change hands it over to ${sponsor}. --sponsor chooses who takes over.`
          : `${agent.id} will not be able to propose, because ${id} is its sponsor. Give it a new one: countersign person sponsor ${agent.id} <person>`,
      ),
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
