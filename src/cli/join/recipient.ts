/** `join` for a service that opens sealed values: it makes the identity, and hands in only its public key. */
import path from 'node:path'
import { exists } from '../../base/durable-files.js'
import { makeSecretFolder } from '../../base/out-of-git.js'
import { badInput } from '../../base/failures.js'
import { replaceFile } from '../../base/replace-file.js'
import { shortId } from '../../base/short-id.js'
import { readService } from '../../client/changes/index.js'
import { generateIdentity } from '../../client/api/index.js'
import {
  invitationIdOf,
  servicePath,
  signedTermsOf,
  signRequest,
  type MemberInvitation,
} from '../../client/api/invitations/index.js'
import { recipientCode } from '../../domain/review/index.js'
import { readTextFile } from '../../domain/formats/index.js'
import { shortCode } from '../../core/signing/index.js'
import { readKeyFile } from '../../core/signing/key-file.js'
import type { Session } from '../session.js'
import { escapeLine, shellWord, shortPath } from '../terminal-text.js'
import { clusterOf, connectTo, listCluster } from './cluster-files.js'
import { waitUntilAdded } from './wait.js'
import { identityFileOf, listJoinedServices } from '../joined-services.js'

export async function joinAsRecipient(
  session: Session,
  invitation: MemberInvitation,
): Promise<void> {
  const { environment, output } = session
  const { id, clusterId, replaces } = invitation.terms
  const cluster = await clusterOf(session, invitation)
  const { directory: folder, name } = cluster
  output.note(
    `Joining "${escapeLine(name)}" as the service ${id}. The fingerprint of the cluster is ${shortCode(clusterId)}.`,
  )
  const identityFile = identityFileOf(folder, id)
  const recipient = await findOrMakeIdentity(identityFile, invitation)
  const where = listCluster(session, cluster)
  // A private cluster shows the service's document only to a member, such as the service that has joined here.
  const signer = await readKeyFile(path.join(folder, 'people', `${id}.key.pem`), {}).catch(
    () => undefined,
  )
  const client = await connectTo(session, cluster, signer && { member: { person: id, signer } })
  const outcome = async (): Promise<true | undefined> => {
    const now = (await readService(client, id))?.recipient
    if (now === recipient) return true
    if (now === replaces) return undefined
    throw badInput(
      `${id} has got another key than yours. Your key, with the fingerprint ${recipientCode(recipient)}, is not registered.`,
      `If that was not you, tell the others now: they must seal nothing for ${id}. If it was, copy that identity file here.`,
    )
  }
  try {
    const request = signRequest(invitation, { recipient })
    if ((await outcome()) === undefined) {
      await waitUntilAdded(session, client, { request, path: servicePath(id), outcome })
    }
  } finally {
    client.close()
  }
  output.result(
    { event: 'joined', kind: 'recipient', id, recipient, identityFile, folder, name, clusterId },
    () => [
      `Values can now be sealed for ${id}. Its identity is in ${escapeLine(identityFile)}`,
      'Keep that file secret, and keep a copy: nothing else opens those values.',
    ],
  )
  const isJoined = (await listJoinedServices(folder)).includes(id)
  const identity = shellWord(shortPath(environment, identityFile))
  output.note(
    escapeLine(
      isJoined
        ? `Next: copy the file to the replicas of ${id}, and restart them.`
        : `Next: countersign exec PREFIX/ --identity ${identity}${where} -- PROGRAM`,
    ),
    replaces !== undefined &&
      escapeLine(
        `Then a person seals its secrets again: countersign sealed reseal --for ${id} --identity ${identity}${where} --as <person>`,
      ),
  )
}

/**
 * Returns the recipient. Each invitation gets a new identity, because an earlier one may have been stolen. The earlier
 * ones stay in the file, which then opens old and new values.
 */
export async function findOrMakeIdentity(
  file: string,
  invitation: MemberInvitation,
): Promise<string> {
  const mark = `# ${invitation.terms.id}, invitation ${shortId(invitationIdOf(signedTermsOf(invitation)))}: `
  const lines = (await exists(file)) ? (await readTextFile(file)).trimEnd().split('\n') : []
  const made = lines.find((line) => line.startsWith(mark))
  if (made !== undefined) return made.slice(mark.length).trim()
  const { secret, recipient } = await generateIdentity()
  await makeSecretFolder(path.dirname(file))
  const text = [...lines, mark + recipient, secret, ''].join('\n')
  await replaceFile(file, text, lines.length === 0 ? 0o600 : undefined)
  return recipient
}
