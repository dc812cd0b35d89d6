import type { Command, Option } from 'commander'
import { serviceScopeOf } from '../../core/approval/index.js'
import { exists } from '../../base/durable-files.js'
import { usage } from '../../base/failures.js'
import {
  addCommand,
  invitationIdOf,
  signedTermsOf,
  type InvitationTerms,
} from '../../client/api/invitations/index.js'
import { defaultCaKeyFile } from '../../tasks/provisioning/index.js'
import type { OpenSession } from '../command-module.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import { proposeNewNode } from '../nodes/node-change.js'
import { proposeRecipient } from '../sealing/invited-recipient.js'
import type { Session } from '../session.js'
import { addTextOptions, gather, type TextOptions } from '../shared-options.js'
import { addPrefixes } from './add-prefixes.js'
import { arrives, canConfirm } from './await-request.js'
import { parsePrefixes } from './invited-prefixes.js'
import { idTaken, invitedId, type InvitationOptions } from './invitation-subject.js'
import { makeInvitation, showReaderLine } from './make-invitation.js'
import { proposeNewKey } from './new-key.js'
import { addProgramOptions } from './program-options.js'
import { proposePerson } from './person-add.js'
import { withdrawInvitations } from './withdraw-invitations.js'

interface Options extends TextOptions, InvitationOptions {
  readonly wait: boolean
  readonly readOnly?: true
  readonly withdraw?: true
  readonly caKey?: string
}

const proposers = {
  person: proposePerson,
  recipient: proposeRecipient,
  key: proposeNewKey,
  node: proposeNewNode,
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument(
      '[id]',
      'a new person, pipeline, AI agent or service, or a member who needs another key',
    )
    .option(
      '--reads <prefix>',
      'invite a service that reads this prefix, opens its secrets and reports; repeatable, its own first',
      gather,
    )
    .option(
      '--also-in <environment>',
      'with --reads: invite the service for this environment too, with keys of its own; repeatable',
      gather,
    )
    .option('--group <name>', 'a group for the new member; repeatable', gather)
  const described = addProgramOptions(command)
    .option(
      '--uses <list>',
      'for a service: propose (default), detect, analyse, or only check (a trial key, if it joined with --reads)',
    )
    .option('--sealed', 'invite a service to make the key with which it opens sealed values')
    .option('--read-only', 'print a line that only fetches the public files; it needs no approval')
    .option('--node <id>', 'invite a node instead')
    .option('--ca-key <file>', "with --node: the CA's private key (default: <dir>/ca.key.pem)")
    .option('--for <time>', 'how long the invitation is valid, at most 7d', '1d')
    .option('--page <url>', 'the web page for the link and the QR code (default: that of a node)')
    .option('--no-wait', 'only print the invitation; propose its request later')
    .option('--withdraw', 'end all invitations for this id, and drop their requests')
  addTextOptions(described)
    .addHelpText('after', remarks)
    .action(async (person: string | undefined, options: Options) => {
      const session = open()
      const given = command.options.filter(
        (one) => command.getOptionValueSource(one.attributeName()) === 'cli',
      )
      if (options.readOnly) {
        if (person !== undefined || given.length > 1) {
          throw usage(
            '--read-only adds nobody, so it takes no id and no other option.',
            'Run `countersign invite --read-only`. One line serves any number of machines.',
          )
        }
        await showReaderLine(session)
        return
      }
      if (options.withdraw) {
        if (given.some((one) => !['withdraw', 'node'].includes(one.attributeName()))) {
          throw usage(
            '--withdraw ends all invitations for one id, so it takes no other option.',
            'Write it like `countersign invite erin --withdraw`.',
          )
        }
        await withdrawInvitations(session, invitedId(person, options))
        return
      }
      if (await addsToService(session, invitedId(person, options), options, given)) return
      const invitation = await makeInvitation(session, person, options)
      const { terms } = invitation
      const invitationId = invitationIdOf(signedTermsOf(invitation))
      if (!(await canPropose(session, terms, options)) || !(await arrives(session, invitation))) {
        session.output.note(
          `The request will show in \`countersign inbox\`. To propose it: ${addCommand(terms)}${session.dirOption}`,
        )
        return
      }
      await proposers[terms.adds](session, terms.id, { ...options, invitationId })
    })
}

const remarks = `
Prints a line to send, waits for the request, and proposes it. An invitation lets
its holder ask to join, and nothing else: the change needs the usual approvals.
Compare the fingerprint by phone or in person, because anybody who sees the
invitation can use it.

With --also-in staging, the service shop of /prod/shop/ is also invited as
shop-staging, which reads /staging/shop/. One join and one change add both.

For a service that exists, --reads invites nobody. It proposes that the service
reads those prefixes too.`

const onlyForInvitations = ['--also-in', '--group', '--sealed', '--for', '--page']

/** Returns false unless `--reads` is given for a service that exists. */
async function addsToService(
  session: Session,
  id: string,
  options: Options,
  given: readonly Option[],
): Promise<boolean> {
  if (options.reads === undefined) return false
  const prefixes = parsePrefixes(id, options.reads)
  await session.signer() // Report a missing key first.
  const { genesis } = await session.cluster()
  const known = (await readGovernance(await session.client(), genesis)).governed.person(id)
  if (known?.status !== 'active' || serviceScopeOf(known) === undefined) return false
  const unfit = onlyForInvitations.find((flag) => given.some(({ long }) => long === flag))
  if (unfit !== undefined) throw idTaken(id, `To add a prefix to it, leave out ${unfit}.`)
  await addPrefixes(session, known, prefixes, options)
  return true
}

async function canPropose(
  session: Session,
  { adds }: InvitationTerms,
  options: Options,
): Promise<boolean> {
  if (!options.wait || !canConfirm(session)) return false
  if (adds !== 'node') return true
  if (await exists(session.resolve(options.caKey ?? defaultCaKeyFile(session.directory))))
    return true
  session.output.note("The CA's key is not here. Only a person who has it can propose the node.")
  return false
}
