/** Invites a node, finds its request in the mailboxes, and leaves its certificate there. */
import { exists } from '../../base/durable-files.js'
import { badInput, failure } from '../../base/failures.js'
import {
  analyserOf,
  decodeKeyRequest,
  decodeNodeRequest,
  detectorOf,
  enrolmentFileOf,
  readEnrolment,
  refuseOtherCluster,
  type KeyRequest,
  type NodeRequest,
  type AddedNodeRequests,
} from '../../tasks/provisioning/index.js'
import type { Json } from '../../core/signing/index.js'
import { invitationIdOf, signedTermsOf } from '../../client/api/invitations/index.js'
import { arrives } from '../people/await-request.js'
import { findInvited, type RequestChoice } from '../people/invited.js'
import { makeInvitation } from '../people/make-invitation.js'
import type { Session } from '../session.js'
import { askEach } from './ask-every-node.js'

export interface InvitedNode extends AddedNodeRequests {
  readonly request: NodeRequest
}

/** Prints an invitation, and waits for the request that `join` makes with it. */
export async function inviteNode(
  session: Session,
  id: string,
  authorityKeyFile: string,
): Promise<InvitedNode | undefined> {
  // Nobody should set up a machine for a request that cannot be answered.
  if (!(await exists(authorityKeyFile))) {
    throw badInput(
      `The CA's private key is not at ${authorityKeyFile}.`,
      'Name it with --ca-key. It signs the certificate of the new node.',
    )
  }
  const invitation = await makeInvitation(session, undefined, { node: id, for: '1d' })
  if (!(await arrives(session, invitation))) {
    throw failure(
      'CANCELLED',
      'Stopped waiting. The invitation stays valid.',
      'Run the same command again once `join` shows its fingerprint.',
    )
  }
  return findInvitedNode(session, id, { invitationId: invitationIdOf(signedTermsOf(invitation)) })
}

export async function findInvitedNode(
  session: Session,
  id: string,
  choice: RequestChoice,
): Promise<InvitedNode | undefined> {
  const found = await findInvited(session, { adds: 'node', id }, choice)
  if (found === undefined) return undefined
  const source = `The request of ${id}`
  const request = decodeNodeRequest(found.node as Json, source)
  const { clusterId } = await session.cluster()
  const services = (found.services ?? []).map((one) => decodeKeyRequest(one as Json, source))
  // Only the node's own request is covered by its short code, so a service gets no other key, name or use.
  const service = (person: string, keyId: string, use: 'analyse' | 'detect'): KeyRequest => {
    const own = services.find((one) => one.keyId === keyId && one.person === person)
    if (own === undefined) throw badInput(`${source} has no key request for ${person}.`)
    refuseOtherCluster(own, clusterId, source)
    return { ...own, uses: [use] }
  }
  return {
    request,
    analyser: service(analyserOf(id), request.keys.analyser.keyId, 'analyse'),
    detector: service(detectorOf(id), request.keys.detector.keyId, 'detect'),
  }
}

export async function leaveCertificate(session: Session, id: string): Promise<void> {
  const client = await session.client()
  const { certificate } = await readEnrolment(enrolmentFileOf(session.directory, id))
  const how = { deadlineMs: session.eachNodeMs }
  const left = await askEach(client, (at) => client.mailbox.leaveCertificate(at, certificate, how))
  if (left.every(({ error }) => error !== undefined)) {
    session.output.warn(`no node took the certificate. Run \`countersign node add ${id}\` again.`)
  }
}
