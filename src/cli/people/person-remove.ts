import type { CountersignClient } from '../../client/api/index.js'
import { accountOfEmail, hasEmail } from '../../domain/wording/review/index.js'
import type { Command } from 'commander'
import { documentIn, privacy, type Genesis, type Person } from '../../core/approval/index.js'
import { findLeaverSecrets } from '../../tasks/secret-exposure/index.js'
import { agentsOf, planRemoval } from '../../tasks/people/index.js'
import { reporterId } from '../../tasks/provisioning/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput } from '../../base/failures.js'
import type { Governance } from '../../client/changes/governed-documents.js'
import { proposeIdentity } from './propose-identity.js'
import { readerListsOf, findPerson, findSponsor, nameOf } from './find-person.js'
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
          throw badInput(`${nameOf(person)} was already removed.`, 'There is nothing to do.')
        }
        const readers = await readerListsOf(client, person.id)
        const author = (await session.signer()).person
        const to = chooseSponsor(found, person, author, options.sponsor)
        const agents = agentsOf(found, person.id).map(({ id }) => id)
        const report = async (): Promise<object> => {
          const leaver = { name: person.id, ids: [person.id], agents }
          const { lines, json } = await findLeaverSecrets(session, leaver)
          session.output.note(
            '',
            lines.map(escapeLine),
            founderLines(found, genesis, person),
            await loginLines(client, person),
          )
          return json
        }
        const plan = { ...planRemoval(found, genesis, person, readers, to), report }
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

/** The nodes end a login only if they know its address. */
async function loginLines(client: CountersignClient, person: Person): Promise<string[]> {
  const { id, kind } = person
  if (kind !== 'human' || hasEmail(person)) return []
  const { value: entries } = await client.list('/sys/readers/')
  const { login } =
    documentIn(
      'readers',
      entries.find(({ path }) => path === privacy.path),
    ) ?? {}
  if (login === undefined) return []
  return [
    `${id} can still read by logging in, until ${login.issuer} removes them. To end that too: countersign person rename ${id} --account ${accountOfEmail('ADDRESS')}`,
  ]
}

/** Genesis names the founders, but not which of them ran `init`, nor where its files are now. */
function founderLines({ governed }: Governance, genesis: Genesis, { id, kind }: Person): string[] {
  if (kind !== 'human' || !genesis.people.some((one) => one.id === id)) return []
  const hasFirstReporterKey = genesis.keys.some(
    ({ person, keyId }) => person === reporterId && governed.key(keyId)?.status === 'active',
  )
  return [
    `${id} is a founder. If ${id} ran \`init\`, replace the keys that it left in their folder (docs/guides/people.md#when-the-founder-leaves):`,
    '  ca.key.pem can issue node certificates. Unless the CA was replaced since, begin with: countersign certificate new-ca',
    ...(hasFirstReporterKey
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
