/** The commands that edit one field of a person. Each has a row in command-table.ts. */
import type { Command } from 'commander'
import type { Person } from '../../core/approval/index.js'
import type { OpenSession } from '../command-module.js'
import { putPerson, type Governance } from '../../client/changes/governed-documents.js'
import { badInput, usage } from '../../base/failures.js'
import { addTextOptions, gather, type TextOptions } from '../shared-options.js'
import { accountOption } from './key-request-file.js'
import { readAccounts, withAccounts } from '../../tasks/provisioning/index.js'
import { findPerson, findSponsor, personName } from './find-person.js'
import { proposeIdentity, type IdentityPlan } from './propose-identity.js'

interface PersonEdit {
  /** The command's arguments: the person, then an optional value. */
  readonly takes: readonly (readonly [name: string, meaning: string])[]
  readonly options?: readonly (readonly [flags: string, meaning: string, parse: typeof gather])[]
  readonly remark?: string
  readonly edit: (
    person: Person,
    value: string | undefined,
    found: Governance,
    options: AccountOptions,
  ) => { readonly person: Person } & Omit<IdentityPlan, 'ops' | 'json'>
}

interface AccountOptions {
  readonly account?: readonly string[]
  readonly removeAccount?: readonly string[]
}

const anyPerson = ['<person>', 'id or full name'] as const

const edits = {
  rename: {
    takes: [anyPerson, ['[name]', 'the new display name']],
    options: [
      accountOption,
      ['--remove-account <system:name>', 'an account to take from them; repeatable', gather],
    ],
    remark: 'The id cannot change, because signatures refer to it.',
    edit(person, name, _found, options) {
      const { id, accounts = [] } = person
      const added = readAccounts(options.account)
      const removed = readAccounts(options.removeAccount)
      const unknown = removed.find((account) => !accounts.includes(account))
      if (unknown !== undefined) throw badInput(`${id} does not have the account ${unknown}.`)
      const both = added.find((account) => removed.includes(account))
      if (both !== undefined) throw usage(`${both} is in both --account and --remove-account.`)
      const parts = [
        ...(name === undefined ? [] : [`is called ${name}`]),
        ...(added.length === 0 ? [] : ['gets an account']),
        ...(removed.length === 0 ? [] : ['loses an account']),
      ]
      if (parts.length === 0) throw usage('Give a name, --account or --remove-account.')
      const kept = accounts.filter((account) => !removed.includes(account))
      return {
        person: withAccounts({ ...person, displayName: name ?? person.displayName }, [
          ...kept,
          ...added,
        ]),
        title: `${id} ${parts.join(' and ')}`,
      }
    },
  },
  suspend: {
    takes: [anyPerson],
    remark:
      'The person keeps their keys and groups, but their signatures do not count\nuntil `countersign person resume`.',
    edit: (person) => ({
      person: { ...person, status: 'suspended' },
      title: `Suspend ${person.id}`,
      otherwise: `First add another approver: \`countersign invite\`. If a key is stolen: countersign invite ${person.id} --no-wait, then countersign key replace ${person.id}`,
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
      ['<agent>', 'the pipeline or AI agent that gets a new sponsor'],
      ['<person>', 'the human who will be responsible for it'],
    ],
    remark: "This voids the agent's open changes. It can propose them again.",
    edit(person, human, found) {
      if (person.kind !== 'agent') {
        throw badInput(
          `${person.id} is a ${person.kind}. Only a pipeline or AI agent has a sponsor.`,
        )
      }
      const sponsor = findSponsor(found, human ?? '')
      return {
        person: { ...person, sponsor: sponsor.id },
        title: `${sponsor.id} answers for ${person.id}`,
      }
    },
  },
} as const satisfies Readonly<Record<string, PersonEdit>>

export function define(command: Command, open: OpenSession): void {
  const name = command.name() as keyof typeof edits
  const { takes, options = [], remark, edit }: PersonEdit = edits[name]
  for (const [argument, meaning] of takes) command.argument(argument, meaning)
  for (const option of options) command.option(...option)
  addTextOptions(command)
  if (remark !== undefined) command.addHelpText('after', `\n${remark}`)
  command.action(async (text: string, ...given: readonly unknown[]) => {
    // Commander passes the arguments first, then the options.
    const value = typeof given[0] === 'string' ? given[0] : undefined
    await proposeIdentity(open(), command.opts<TextOptions>(), (found) => {
      const person = findPerson(found, text)
      // The accounts of a removed person still decide whose login is refused.
      const { account, removeAccount } = command.opts<AccountOptions>()
      const isOfAccounts = value === undefined && (account ?? removeAccount) !== undefined
      if (person.status === 'removed' && !isOfAccounts) {
        throw badInput(
          `${personName(person)} was removed, and that cannot be undone.`,
          'Add them again with a new id: `countersign invite`.',
        )
      }
      const { person: after, ...plan } = edit(person, value, found, command.opts())
      return { ...plan, ops: [putPerson(after)], json: { person: person.id } }
    })
  })
}
