import type { Command } from 'commander'
import type { Person } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { shortId } from '../../base/short-id.js'
import { readService } from '../../client/changes/index.js'
import type { ProposedOp } from '../../client/api/index.js'
import { invitedPerson, serviceOps, trialKeyOps } from '../../client/api/invitations/index.js'
import type { CountersignError } from '../../base/errors.js'
import { withMember } from '../../tasks/people/index.js'
import { isKeyOfNode } from '../../domain/queries/index.js'
import type { OpenSession } from '../command-module.js'
import { badInput, usage } from '../../base/failures.js'
import { readGovernance, putKey, putPerson } from '../../client/changes/governed-documents.js'
import { accountOption } from './key-request-file.js'
import { keyDocument, withAccounts, type KeyRequest } from '../../tasks/provisioning/index.js'
import { gather, addTextOptions, type TextOptions } from '../shared-options.js'
import { groupNamed, personName, refuseKnownKey } from './find-person.js'
import { acknowledgeText, compareCodeText, readKeyRequest, type KeySource } from './new-key.js'
import { idleAgentWarning } from './rights.js'
import { codeOption, findInvited } from './invited.js'
import {
  addProgramOptions,
  agentFieldsIn,
  kindIn,
  refuseWithoutSponsor,
  type ProgramOptions,
} from './program-options.js'
import { proposeEnvironments } from './propose-environments.js'
import type { Session } from '../session.js'
import { proposeOps } from '../changes/propose-change.js'

interface Options extends TextOptions, KeySource, ProgramOptions {
  readonly group?: readonly string[]
  readonly displayName?: string
  readonly account?: readonly string[]
  readonly beside?: string
}

export function define(command: Command, open: OpenSession): void {
  const described = addProgramOptions(command)
    .argument('<person>', 'id: a-z, 0-9 and "-"')
    .option('--group <name>', 'a group to join; repeatable', gather)
    .option('--display-name <text>', 'name shown to people (default: the id)')
    .option(...accountOption)
    .option(
      '--key-file <file>',
      'key request from `key new`, or the private key itself (default: the request of `join`)',
    )
    .addOption(codeOption())
    .option('--beside <node>', 'for a detector: the node whose samples it checks')
  addTextOptions(described).action(async (id: string, options: Options) => {
    await proposePerson(open(), id, options)
  })
}

export async function proposePerson(session: Session, id: string, options: Options): Promise<void> {
  await session.signer() // Report a missing key first.
  const { genesis } = await session.cluster()
  const kind = kindIn(options)
  // Options that name a kind must be complete, which is reported before a missing request.
  if (kind !== undefined) personOf(invitedPerson({ id }), options)
  const subject = { adds: 'person', id } as const
  const request = await readKeyRequest(session, subject, kind, options)
  if (request.invited?.together !== undefined) {
    refuseOverrides(id, options)
    await proposeEnvironments(session, request.invited, options)
    return
  }
  const person = personOf(invitedPerson(request.invited?.terms ?? { id }), options)
  const groups = options.group ?? request.invited?.terms.groups ?? []
  const document = withAccounts(person, [...(options.account ?? []), ...(request.accounts ?? [])])
  const client = await session.client()
  if (document.kind === 'human' && groups.length === 0) {
    session.output.warn(
      `${id} will not be in any group, and so cannot propose or approve. Add --group <name>. \`countersign people\` lists the groups.`,
    )
  }
  // `invite` has warned already.
  if (document.kind === 'agent' && options.invitationId === undefined) {
    const idle = idleAgentWarning((await readGovernance(client, genesis)).governed, document)
    if (idle !== undefined) session.output.warn(idle)
  }
  // The sheet of a service has its codes, and the inviter is the user.
  const isBriefService =
    session.output.detail === 'brief' &&
    options.invitationId !== undefined &&
    request.invited?.recipient !== undefined
  if (!isBriefService && !isKeyOfNode(request, options.beside) && request.idToken === undefined)
    session.output.note(compareCodeText(request), '')
  const joined = groups.length === 0 ? '' : ` to ${groups.join(', ')}`
  await proposeOps(session, async () => {
    // This throws if a rival request has arrived while the user was reading.
    if (request.invited !== undefined) await findInvited(session, subject, options)
    const found = await readGovernance(client, genesis)
    const known = found.governed.person(id)
    if (known !== undefined) throw alreadyExists(known, request)
    refuseKnownKey(found, request)
    const ops: ProposedOp[] = [
      putPerson(document),
      putKey(keyDocument(request)),
      ...(request.invited ? trialKeyOps(request.invited) : []),
      ...groups.map((name) => withMember(groupNamed(found, name), id)),
      ...(request.invited
        ? serviceOps(request.invited, document, await readService(client, id))
        : []),
    ]
    return {
      ops,
      title: options.title ?? `Add ${id} (${document.kind})${joined}`,
      reason: options.reason,
      ...definedFields(request, ['idToken']),
    }
  })
  if (isBriefService) return
  session.output.note(
    isKeyOfNode(request, options.beside)
      ? 'When the change is active, the node starts to use the key automatically.'
      : (request.authenticator?.origins ?? request.invited ?? request.idToken) === undefined
        ? `When the change is active, ${id} runs: countersign key ack --as ${id}`
        : acknowledgeText(request),
  )
}

function refuseOverrides(id: string, options: Options): void {
  const { group, displayName, account, beside } = options
  const [field] = Object.keys(agentFieldsIn(options))
  if ((group ?? displayName ?? account ?? beside ?? field) === undefined) return
  throw usage(
    `${id} was invited in several environments, which are proposed as they were invited.`,
    `Run \`countersign person add ${id}\` without the options that describe it.`,
  )
}

/** Options override what the invitation says. */
function personOf(invited: Person, options: Options): Person {
  const kind = kindIn(options) ?? invited.kind
  const person = {
    ...invited,
    kind,
    ...agentFieldsIn(options),
    ...definedFields({ displayName: options.displayName, node: options.beside }),
  }
  refuseWithoutSponsor(person)
  if (kind !== 'service' && options.beside !== undefined) {
    throw usage('--beside is only for services.', 'Add --kind service.')
  }
  return person
}

function alreadyExists(person: Person, { keyId }: KeyRequest): CountersignError {
  const { id, status } = person
  if (status === 'removed') {
    return badInput(
      `${personName(person)} was removed, and an id cannot be used again.`,
      'Choose another id.',
    )
  }
  return badInput(
    `The person ${personName(person)} already exists.`,
    `To give ${id} the key ${shortId(keyId)}: countersign key add ${id} --key-file <file>. For a different person, choose another id.`,
  )
}
