/** What follows the proposal of an invited node: its certificate goes to the mailboxes, and its services are proposed. */
import { openStates } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import type { ProposedOp } from '../../client/api/index.js'
import {
  analyserOf,
  decodeKeyRequest,
  decodeNodeRequest,
  detectorOf,
  detectorsGroup,
  enrolmentFileOf,
  keyDocument,
  readEnrolment,
  refuseOtherCluster,
  type KeyRequest,
  type NodeRequest,
} from '../../tasks/provisioning/index.js'
import type { Json } from '../../core/signing/index.js'
import { withMember } from '../../tasks/people/index.js'
import { proposeOps } from '../changes/propose-change.js'
import { readGovernance, putKey, putPerson } from '../../client/changes/governed-documents.js'
import { findInvited, type RequestChoice } from '../people/invited.js'
import type { Session } from '../session.js'
import type { TextOptions } from '../shared-options.js'
import { askEach } from './ask-every-node.js'

export interface InvitedNode {
  readonly request: NodeRequest
  readonly analyser: KeyRequest
  readonly detector: KeyRequest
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

export async function completeInvitedNode(
  session: Session,
  node: InvitedNode,
  options: TextOptions,
): Promise<void> {
  const { id } = node.request.place
  const client = await session.client()
  const { certificate } = await readEnrolment(enrolmentFileOf(session.directory, id))
  const how = { deadlineMs: session.eachNodeMs }
  const left = await askEach(client, (at) => client.mailbox.leaveCertificate(at, certificate, how))
  if (left.every(({ error }) => error !== undefined)) {
    session.output.warn(`no node took the certificate. Run \`countersign node add ${id}\` again.`)
  }
  await proposeServices(session, node, options)
}

/** People and nodes are different kinds of change, so the services need a change of their own. */
async function proposeServices(
  session: Session,
  { request, analyser, detector }: InvitedNode,
  { reason }: TextOptions,
): Promise<void> {
  const { id } = request.place
  const client = await session.client()
  const { genesis } = await session.cluster()
  const prefix = `/sys/keys/${detector.keyId}`
  const { value: open } = await client.listChanges({ states: openStates, prefix, limit: 1 })
  const { governed } = await readGovernance(client, genesis)
  if (open.length > 0 || [analyser, detector].some(({ person }) => governed.person(person))) return
  session.output.note(
    '',
    `A second change registers the keys with which ${id} signs risk reports and reports harm.`,
  )
  await proposeOps(session, async () => {
    const group = (await readGovernance(client, genesis)).governed.group(detectorsGroup)
    const service = { kind: 'service', status: 'active' } as const
    const ops: ProposedOp[] = [
      putPerson({ ...service, id: analyser.person, displayName: analyser.person }),
      putPerson({ ...service, id: detector.person, displayName: detector.person, node: id }),
      ...[analyser, detector].map((key) => putKey(keyDocument(key))),
      ...(group === undefined ? [] : [withMember(group, detector.person)]),
    ]
    return { ops, title: `Add the analyser and the detector of ${id}`, reason }
  })
}
