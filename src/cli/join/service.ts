/** What `join` adds for a service that was invited with `--reads`. */
import {
  documentIn,
  serviceRecordOf,
  serviceScopeOf,
  type ServiceRecord,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { badInput, withAdvice } from '../../base/failures.js'
import { readService } from '../../client/changes/index.js'
import type { ClusterDirectory, CountersignClient } from '../../client/api/index.js'
import {
  addsOnlyTrialKey,
  addsReportingKey,
  addsScopedService,
  invitedPerson,
  servicePath,
  signRecipient,
  signTrialKey,
  type MemberInvitation,
  type RequestContent,
  type InvitationTerms,
} from '../../client/api/invitations/index.js'
import { recipientCode } from '../../domain/review/index.js'
import { readTextFile } from '../../domain/formats/index.js'
import { makeKeyRequest } from '../../tasks/provisioning/index.js'
import { shortCode, type AsyncSigner } from '../../core/signing/index.js'
import {
  identityFileOf,
  listJoinedServices,
  readScope,
  scopeFileOf,
  trialKeyFileOf,
  withApproved,
  writeScope,
  type ApprovedScope,
} from '../joined-services.js'
import { closedSecretsText, findClosedSecrets } from '../sealing/closed-secrets.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { connectTo, type JoiningMember } from './cluster-files.js'
import { findOrMakeIdentity } from './recipient.js'
import { TrialKeyFile } from './trial-key.js'
import { entryAt, unlessPrivate } from './wait.js'

interface Joining {
  readonly invitation: MemberInvitation
  readonly cluster: ClusterDirectory
  /** The key that the invitation is for. */
  readonly signer: AsyncSigner
}

/** Makes the keys that a service asks for beside the invited one, and shows their codes. */
export async function requestOtherKeys(
  session: Session,
  client: CountersignClient,
  { invitation, cluster, signer }: Joining,
  isOneOfSeveral: boolean,
): Promise<RequestContent> {
  const { terms } = invitation
  const { id: person, clusterId } = terms
  const recipient = addsScopedService(terms)
    ? await makeRecipient(session, client, invitation, cluster.directory)
    : undefined
  const trialKey = addsReportingKey(terms)
    ? await new TrialKeyFile(session, cluster, person).toRequest(client)
    : undefined
  const codes = [
    ...(recipient === undefined ? [] : [`key for sealed values: ${recipientCode(recipient)}`]),
    ...(trialKey === undefined ? [] : [`trial key: ${shortCode(trialKey.keyId)}`]),
  ]
  if (codes.length > 0) {
    const whose = isOneOfSeveral ? `For ${person}, approvers` : 'Approvers'
    session.output.note(`${whose} also see the fingerprint of its ${codes.join(', and of its ')}`)
  }
  const holder = { clusterId, person, nowMs: session.environment.wallMs() }
  return {
    ...(recipient !== undefined && (await signRecipient(recipient, signer))),
    ...(trialKey &&
      (await signTrialKey(await makeKeyRequest(holder, trialKey, ['check']), signer))),
  }
}

/** Returns the recipient to ask for. It is always made here, because the answer of a node could be anybody's. */
async function makeRecipient(
  { output }: Session,
  client: CountersignClient,
  invitation: MemberInvitation,
  folder: string,
): Promise<string> {
  const { id } = invitation.terms
  const recipient = await findOrMakeIdentity(identityFileOf(folder, id), invitation)
  if ((await readService(client, id).catch(unlessPrivate))?.recipient !== undefined) {
    output.warn(
      `this replaces the key of ${id} for sealed values. Have its secrets sealed again with the old identity: \`countersign sealed reseal --for ${id} --identity FILE\`.`,
    )
  }
  return recipient
}

export type ApprovedService = ServiceRecord & ApprovedScope

/** Returns what the approvers have signed. The invitation is one person's word, and the change may have been revised. */
export async function readApprovedService(
  session: Session,
  cluster: ClusterDirectory,
  member: JoiningMember,
): Promise<ApprovedService> {
  const id = member.person
  const client = await connectTo(session, cluster, { proven: true, member })
  const [{ value: person }, document] = await Promise.all([
    client.get(`/sys/people/${id}`),
    entryAt(client, servicePath(id)),
  ])
    .catch((thrown: unknown) => {
      throw withAdvice(
        CountersignError.from(thrown),
        `${id} is added, but its scope is not verified yet. Run this command again.`,
      )
    })
    .finally(() => {
      client.close()
    })
  const record = serviceRecordOf(documentIn('person', person), documentIn('service', document))
  if (record === undefined || record.status === 'described') {
    throw badInput(
      `${id} was invited as a service with a scope, but was approved as something else.`,
      `Tell the approvers, who should remove ${id}. Then ask for an invitation under another name.`,
    )
  }
  return { ...record, revision: person.modRevision }
}

interface Joined {
  readonly terms: InvitationTerms
  readonly service: ApprovedService
  readonly member: JoiningMember
  /** The option with which commands find the folder, or nothing. */
  readonly where: string
  /** A Secret is printed next, so nobody runs `exec` with the folder. */
  readonly isForPods: boolean
}

export async function finishService(
  session: Session,
  cluster: ClusterDirectory,
  { terms, service, where, member, isForPods }: Joined,
): Promise<void> {
  const { output } = session
  const { name, prefixes } = service
  const folder = cluster.directory
  const file = scopeFileOf(folder, name)
  const scope = withApproved(await readScope(file, cluster), service)
  await writeScope(file, cluster, scope)
  const asked = (serviceScopeOf(invitedPerson(terms)) ?? []).join(' and ')
  const approved = prefixes.join(' and ')
  if (asked !== approved) {
    output.warn(
      `the invitation was for ${escapeLine(asked)}, but the approved scope is ${approved}. ${name} reads what was approved. If you did not expect that, ask the approvers before you start it.`,
    )
  }
  if (addsOnlyTrialKey(terms)) {
    const keyFile = escapeLine(trialKeyFileOf(folder, name))
    output.note(
      `Next: copy ${keyFile} to the replicas that try changes (docs/guides/trials.md). Keep it secret.`,
    )
    return
  }
  const problem =
    (await findRecipientProblem(folder, service)) ??
    (await findSecretsProblem(session, cluster, service, member))
  if (problem !== undefined) output.warn(problem)
  if (isForPods) return
  const as = (await listJoinedServices(folder)).length > 1 ? ` --as ${name}` : ''
  output.note('Keep that folder secret, and keep a copy. Replicas share it.')
  output.note(
    escapeLine(
      `Next: countersign exec${(service.defaultPrefixes ?? scope.prefix) === undefined ? ' PREFIX/' : ''}${as}${where} --health URL --trial -- PROGRAM`,
    ),
  )
}

/** The service has joined by now, so a read that fails must not fail the command. */
async function findSecretsProblem(
  session: Session,
  cluster: ClusterDirectory,
  service: ServiceRecord,
  member: JoiningMember,
): Promise<string | undefined> {
  const { name, prefixes, defaultPrefixes = prefixes } = service
  const client = await connectTo(session, cluster, { member })
  try {
    const lists = await Promise.all(
      defaultPrefixes.map((one) => client.list(one, { reader: 'tree' })),
    )
    const closed = findClosedSecrets(
      service,
      lists.flatMap(({ value }) => value),
    )
    return closed.length === 0 ? undefined : closedSecretsText(name, closed, 'For that')
  } catch (thrown) {
    if (!(thrown instanceof CountersignError)) throw thrown
    return `the secrets of ${name} could not be checked. Before you start it, see \`countersign sealed list --for ${name}\`.`
  } finally {
    client.close()
  }
}

async function findRecipientProblem(
  folder: string,
  { name, recipient }: ServiceRecord,
): Promise<string | undefined> {
  const invite = `\`countersign invite ${name} --sealed\``
  if (recipient === undefined)
    return `${name} has no approved key for sealed values. Ask for ${invite}.`
  const identities = await readTextFile(identityFileOf(folder, name)).catch(() => undefined)
  if (identities === undefined) {
    return `this folder cannot open the secrets of ${name}. Copy sealed/${name}.identity here, or ask for ${invite}.`
  }
  // `join` writes the recipient above each identity that it makes.
  if (identities.includes(recipient)) return undefined
  return `the approved key for sealed values, ${recipientCode(recipient)}, is another key than the one made here. Anybody who has it can open the secrets of ${name}. Tell the others now to seal nothing for ${name}, and ask for ${invite}.`
}
