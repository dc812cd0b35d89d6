/** `join --node` in a running cluster: makes the node's keys, waits for the quorum and its certificate, and runs it. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { computeClusterId } from '../../core/approval/index.js'
import { identityProblem } from '../../base/certificates.js'
import { exists } from '../../base/durable-files.js'
import { badInput, usage } from '../../base/failures.js'
import { membersOf } from '../../base/unknown-json.js'
import {
  fetchPublicFiles,
  valueOf,
  type CountersignClient,
  type PublicFiles,
} from '../../client/api/index.js'
import { signRequest, type MemberInvitation } from '../../client/api/invitations/index.js'
import { nodeCode } from '../../domain/review/index.js'
import { readDocument } from '../../domain/formats/index.js'
import {
  decodeNodeRequest,
  endpointsText,
  nodeRequestSuffix,
  parseNodeEndpoints,
  requestCode,
  serviceRequests,
  type NodeRequest,
} from '../../tasks/provisioning/index.js'
import { shortCode, type JsonObject } from '../../core/signing/index.js'
import { readKeyFile } from '../../core/signing/key-file.js'
import { nodePath } from '../../client/changes/governed-documents.js'
import { installEnrolment } from '../nodes/accept-enrolment.js'
import { makeNodeKeys } from '../nodes/new-node-keys.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { learnMembers } from './learn-members.js'
import type { JoinOptions } from './options.js'
import { startNode } from './start-node.js'
import { entryAt, waitUntilAdded } from './wait.js'

interface OwnNode {
  readonly folder: string
  readonly document: JsonObject
  readonly request: NodeRequest
}

export async function joinAsMemberNode(
  session: Session,
  invitation: MemberInvitation,
  options: JoinOptions,
): Promise<void> {
  const { id, clusterId } = invitation.terms
  const { node } = options
  if (node === undefined || parseNodeEndpoints(node).id !== id || node === `${id}=HOST`) {
    throw usage(
      `This invitation is for the node ${id}.`,
      `Add --node ${id}=HOST. HOST is the name or address at which the others reach this machine.`,
    )
  }
  const folder = session.resolve(options.place ?? id)
  const configuration = path.join(folder, 'node.json')
  if (!(await exists(configuration))) {
    const files = await fetchPublicFiles(
      invitation,
      session.timeoutMs(),
      session.options.address,
      session.route.via,
    )
    await enrol(session, invitation, files, await ownNode(session, { ...options, node }, folder))
  } else if (computeClusterId(await readFile(path.join(folder, 'genesis.json'))) !== clusterId) {
    throw badInput(`${folder} is a node of another cluster.`, 'Name a new folder with --place.')
  }
  await startNode(session, configuration, options)
}

/** Reads the request of an earlier run, or else makes the node's keys. */
async function ownNode(
  session: Session,
  options: JoinOptions & { readonly node: string },
  folder: string,
): Promise<OwnNode> {
  const place = parseNodeEndpoints(options.node)
  const file = path.join(folder, `${place.id}${nodeRequestSuffix}`)
  if (!(await exists(file))) await makeNodeKeys(session, options)
  const document = (await readDocument(file)) as JsonObject
  const request = decodeNodeRequest(document, file)
  const made = endpointsText(request.place)
  const { listen } = request
  if (made === endpointsText(place) && listen === options.listen)
    return { folder, document, request }
  throw usage(
    `The keys in ${folder} were made for --node ${made}${listen === undefined ? '' : ` --listen ${listen}`}.`,
    'Repeat those options. For another address, delete the folder and ask for a new invitation.',
  )
}

async function enrol(
  session: Session,
  invitation: MemberInvitation,
  files: PublicFiles,
  own: OwnNode,
): Promise<void> {
  const { environment, output } = session
  const { id, clusterId } = invitation.terms
  const { folder, request } = own
  const how = {
    addresses: session.options.address ?? invitation.nodes.map((node) => node.client),
    ca: files.ca,
    deadlineMs: session.timeoutMs(),
  }
  output.note(
    `Joining as ${id}. The fingerprint of the cluster is ${shortCode(clusterId)}.`,
    `Another change adds its analyser, ${shortCode(request.keys.analyser.keyId)}, and its detector, ${shortCode(request.keys.detector.keyId)}.`,
  )
  const trust = { genesis: Buffer.from(files.genesis), restores: invitation.restores }
  const plain = await environment.connect(how)
  try {
    const certificate = await certificateFor(session, plain, { invitation, ca: files.ca }, own)
    const members = await learnMembers(environment, { ...how, trust })
    const enrolment = { ...files, place: request.place, certificate, members }
    const { genesis } = await installEnrolment(session, enrolment, folder, 'The certificate')
    output.result(
      { event: 'joined', kind: 'node', id, folder, name: genesis.name, clusterId },
      () => [
        `${id} is in the cluster "${escapeLine(genesis.name)}". Its files are in ${escapeLine(folder)}`,
      ],
    )
  } finally {
    plain.close()
  }
}

async function certificateFor(
  session: Session,
  client: CountersignClient,
  { invitation, ca }: { readonly invitation: MemberInvitation; readonly ca: string },
  { folder, document, request }: OwnNode,
): Promise<string> {
  const { id, clusterId } = invitation.terms
  const { environment } = session
  const keys = {
    analyser: await readKeyFile(path.join(folder, 'analyser.key.pem')),
    detector: await readKeyFile(path.join(folder, 'detector.key.pem')),
  }
  const texts = await serviceRequests({ id, clusterId, nowMs: environment.wallMs() }, keys)
  const services = texts.map(([, text]) => JSON.parse(text) as object)
  const key = await readFile(path.join(folder, 'certificate.key.pem'), 'utf8')
  const fits = (certificate = ''): boolean =>
    identityProblem(
      { ca, certificate, key },
      { nowMs: environment.wallMs(), name: `${id}.node` },
    ) === null
  let roundsAsMember = 0
  return waitUntilAdded(session, client, {
    request: signRequest(invitation, { node: document, services }),
    path: nodePath(id),
    async outcome(answers, say) {
      const entry = await entryAt(client, nodePath(id))
      if (entry === undefined) return undefined
      if (nodeCode(membersOf(valueOf(entry.content))) !== requestCode(request)) {
        throw badInput(
          `${id} was added with other keys than those in ${folder}.`,
          `If that was not you, tell the others now: they should remove ${id}.`,
        )
      }
      const certificate = answers.map((answer) => answer.certificate).find(fits)
      // The first rounds may have asked the nodes before they applied the change.
      if (certificate === undefined && ++roundsAsMember > 3) {
        say(
          `No node has the certificate. Ask the person with the CA's key to run: countersign node add ${id}`,
        )
      }
      return certificate
    },
  })
}
