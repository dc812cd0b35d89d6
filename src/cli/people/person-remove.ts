import type { CountersignClient } from '../../client/api/index.js'
import { accountOfEmail } from '../../domain/logins/index.js'
import type { Command } from 'commander'
import type { Genesis, Person } from '../../core/approval/index.js'
import { findLeaverSecrets } from '../../tasks/secret-exposure/index.js'
import {
  agentsOf,
  lastingLoginText,
  lostSponsorText,
  planRemoval,
  readerListsOf,
} from '../../tasks/people/index.js'
import { founderKeysOf, reporterId } from '../../tasks/provisioning/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import type { Governance } from '../../client/changes/governed-documents.js'
import { proposeIdentity } from './propose-identity.js'
import { findPerson, findSponsor, personName } from './find-person.js'
import { findMemberElsewhere } from './member-elsewhere.js'
import { handOver } from './hand-over.js'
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
          session.output.note((await findMemberElsewhere(session, person)).lines)
          throw badInput(
            `${personName(person)} was already removed.`,
            'There is nothing to do here.',
          )
        }
        const readers = await readerListsOf(client, person.id)
        const author = (await session.signer()).person
        const to = chooseSponsor(found, person, author, options.sponsor)
        const agents = agentsOf(found, person.id).map(({ id }) => id)
        const report = async (): Promise<object> => {
          const leaver = {
            name: person.id,
            ids: [person.id],
            agents,
            isHuman: person.kind === 'human',
          }
          const { lines, json } = await findLeaverSecrets(session, leaver)
          session.output.note(
            '',
            lines.map(escapeLine),
            founderLines(found, genesis, person),
            await loginLines(client, person),
          )
          const elsewhere = await findMemberElsewhere(session, person)
          session.output.note(elsewhere.lines)
          return { ...json, otherClusters: elsewhere.json }
        }
        const removal = planRemoval(found, genesis, person, readers)
        const sponsored = agentsOf(found, person.id).map((one) => sponsorLine(one, person.id, to))
        const plan = { ...removal, remarks: [...sponsored, ...(removal.remarks ?? [])], report }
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
secrets that they have seen, which you should rotate, and your other clusters
in which they are still a member.`

function sponsorLine(agent: Person, from: string, to: string | undefined): string {
  return to === undefined
    ? `${lostSponsorText(agent)} Give it a new one: countersign person sponsor ${agent.id} <person>`
    : `${from} is the sponsor of ${agent.id}. A second change hands it over to ${to}. --sponsor chooses who takes over.`
}

async function loginLines(client: CountersignClient, person: Person): Promise<string[]> {
  const text = await lastingLoginText(client, person)
  if (text === undefined) return []
  return [
    `${text} To end that too: countersign person rename ${person.id} --account ${accountOfEmail('ADDRESS')}`,
  ]
}

function founderLines({ governed }: Governance, genesis: Genesis, person: Person): string[] {
  const { id } = person
  const keys = founderKeysOf(governed, genesis, person)
  if (keys === undefined) return []
  return [
    `${id} is a founder. If ${id} ran \`init\`, replace the keys that it left in their folder (docs/guides/people.md#when-the-founder-leaves):`,
    '  ca.key.pem can issue node certificates. Unless the CA was replaced since, begin with: countersign certificate new-ca',
    ...(keys.hasFirstReporterKey
      ? [
          `  ${reporterId}.key.pem can hold or roll back a rollout. If nothing reports with it: countersign key revoke ${reporterId}`,
        ]
      : []),
  ]
}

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
