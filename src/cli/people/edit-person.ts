/** The commands that alter one field of a person; each is a row of command-table.ts. */
import type { Command } from 'commander'
import type { Person } from '../../approval/index.js'
import type { OpenSession } from '../command-module.js'
import type { Governance } from '../documents/governed-documents.js'
import { badInput } from '../failures.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'
import { findPerson, nameOf } from './find-person.js'
import { proposeIdentity, putPerson, type IdentityPlan } from './propose-identity.js'

interface PersonEdit {
  /** Whom it is about; then what is given beside them, if anything. */
  readonly takes: readonly (readonly [name: string, meaning: string])[]
  readonly remark?: string
  readonly edit: (
    person: Person,
    value: string,
    found: Governance,
  ) => { readonly person: Person } & Omit<IdentityPlan, 'ops' | 'json'>
}

const anyPerson = ['<person>', 'id or full name'] as const

const edits = {
  rename: {
    takes: [anyPerson, ['<name>', 'the new display name']],
    remark: 'The id cannot change, because signatures refer to it.',
    edit: (person, displayName) => ({
      person: { ...person, displayName },
      title: `${person.id} is called ${displayName}`,
    }),
  },
  suspend: {
    takes: [anyPerson],
    remark:
      'The person keeps their keys and groups, but their signatures do not count\nuntil `countersign person resume`.',
    edit: (person) => ({
      person: { ...person, status: 'suspended' },
      title: `Suspend ${person.id}`,
      next: [`To let them sign again: countersign person resume ${person.id}`],
    }),
  },
  resume: {
    takes: [anyPerson],
    edit: (person) => ({
      person: { ...person, status: 'active' },
      title: `${person.id} is back`,
    }),
  },
  sponsor: {
    takes: [
      ['<agent>', 'the agent that gets a new sponsor'],
      ['<person>', 'the human who will be responsible for it'],
    ],
    edit(person, human, found) {
      if (person.kind !== 'agent') {
        throw badInput(`${person.id} is a ${person.kind}. Only an agent has a sponsor.`)
      }
      const sponsor = findPerson(found, human)
      if (sponsor.kind !== 'human' || sponsor.status !== 'active') {
        throw badInput(
          `${sponsor.id} is not an active human.`,
          'Choose another sponsor: see `countersign people`.',
        )
      }
      return {
        person: { ...person, sponsor: sponsor.id },
        title: `${sponsor.id} answers for ${person.id}`,
      }
    },
  },
} as const satisfies Readonly<Record<string, PersonEdit>>

export type PersonEditName = keyof typeof edits

export function definePersonEdit(command: Command, open: OpenSession, name: PersonEditName): void {
  const { takes, remark, edit }: PersonEdit = edits[name]
  for (const [argument, meaning] of takes) command.argument(argument, meaning)
  addTextOptions(command)
  if (remark !== undefined) command.addHelpText('after', `\n${remark}`)
  command.action(async (text: string, ...given: readonly unknown[]) => {
    // After the arguments of the command come its options.
    const value = takes.length > 1 ? String(given[0]) : ''
    await proposeIdentity(
      open(),
      (found) => {
        const person = findPerson(found, text)
        if (person.status === 'removed') {
          throw badInput(
            `${nameOf(person)} was removed, and that cannot be undone.`,
            'Add them again with a new id: `countersign person add`.',
          )
        }
        const { person: after, ...plan } = edit(person, value, found)
        return { ...plan, ops: [putPerson(after)], json: { person: person.id } }
      },
      command.opts<TextOptions>(),
    )
  })
}
