/** The steps of `node add` and `node replace`: get the node's request or create its files, propose it, print what to do next. */
import { readFile } from 'node:fs/promises'
import type { Command } from 'commander'
import { isAddress, isId, type GenesisNode } from '../../core/approval/index.js'
import { splitAddress } from '../../base/address.js'
import { invariant } from '../../base/invariant.js'
import { pushAll } from '../../base/lists.js'
import { definedFields } from '../../base/defined-fields.js'
import { decodeLeniently } from '../../base/text.js'
import {
  readClusterDirectory,
  type ClusterFile,
  type ClusterNode,
  type ProposedOp,
} from '../../client/api/index.js'
import { nodeCode } from '../../domain/review/index.js'
import { shortCode } from '../../core/signing/index.js'
import {
  nodePath,
  openChangeOf,
  putDocument,
  readNodes,
  wasRemoved,
} from '../../client/changes/governed-documents.js'
import { badInput, usage } from '../../base/failures.js'
import {
  addedNode,
  defaultCaKeyFile,
  enrolledNode,
  enrolmentFileOf,
  hostPort,
  readNodeRequest,
  readServiceRequests,
  requestCode,
  requestLine,
  serviceSteps,
  type NodeEndpoints,
  type NodeRequest,
} from '../../tasks/provisioning/index.js'
import { proposeOps } from '../changes/propose-change.js'
import { replaceFile } from '../../base/replace-file.js'
import { asDryRunEnd } from '../dry-run.js'
import { canConfirm } from '../people/await-request.js'
import { codeOption, type RequestChoice } from '../people/invited.js'
import type { Session } from '../session.js'
import {
  addTextOptions,
  alsoNameOption,
  listenOption,
  type TextOptions,
} from '../shared-options.js'
import type { Output } from '../output.js'
import { approveAllLine } from '../standing/renew.js'
import { proposeCompanions, type Companion } from './companions.js'
import { endKeysWith } from './end-keys.js'
import { findInvitedNode, inviteNode, leaveCertificate, type InvitedNode } from './invited-node.js'
import { proposeServices, type NodeServices } from './node-services.js'
import { autopilotFor } from './standby.js'
import path from 'node:path'

export interface NewNodeOptions extends TextOptions, RequestChoice {
  readonly keyFile?: string
  readonly peer?: string
  readonly clientPort?: string
  readonly statusPort?: string
  readonly place?: string
  readonly owner?: string
  readonly learner?: true
  readonly listen?: string
  readonly alsoName?: readonly string[]
  readonly caKey?: string
}

export function addNewNodeOptions(command: Command): Command {
  const described = command
    .option('--key-file <file>', 'the request that the node wrote with `key new --node`')
    .addOption(codeOption())
    .option('--peer <host:port>', 'without a request: create its keys here, for this peer address')
    .option('--client-port <port>', 'port for clients (default: peer port + 100)')
    .option('--status-port <port>', 'port for status and the web page (default: peer port + 200)')
    .option('--place <folder>', 'write its folder here (default: <dir>/nodes/<id>)')
    .option('--owner <text>', 'who operates it (default: the person who proposes)')
    .option('--learner', 'add it as a standby: it replicates, but does not vote or attest time')
    .option(...listenOption)
    .option(...alsoNameOption)
    .option('--ca-key <file>', "the CA's private key (default: <dir>/ca.key.pem)")
  return addTextOptions(described)
}

/** `instead` names a node that the same change removes. */
export async function proposeNewNode(
  session: Session,
  id: string,
  options: NewNodeOptions,
  instead?: string,
): Promise<void> {
  const { person } = await session.signer()
  const cluster = await session.cluster()
  const client = await session.client()
  const known = (await readNodes(client)).find((node) => node.id === id)
  const isNew = known === undefined && isId(id) && (await openChangeOf(client, id)) === undefined
  const invited = await invitedNodeFor(session, id, options, isNew)
  const isPromotion = known?.role === 'learner' && options.learner === undefined
  // For a request that still waits, `node add` also issues the certificate again.
  if (isPromotion && leavesPlaceOpen(options) && (invited === undefined || instead !== undefined)) {
    await promote(session, known, options, instead)
    return
  }
  const nodeRequest = invited?.request ?? (await readRequestFile(session, id, options))
  const place = nodeRequest?.place ?? placeOf(id, options)
  // The wait for a request may have taken hours.
  const members = await readNodes(client)
  const present = members.find((node) => node.id === id)
  if (
    nodeRequest !== null &&
    present !== undefined &&
    nodeCode(present) !== requestCode(nodeRequest)
  ) {
    throw badInput(
      `${id} is already a member, with other keys.`,
      'Choose an id that was never used before.',
    )
  }
  if (invited !== undefined && present === undefined && (await openChangeOf(client, id))) {
    // No proposal follows that would ask, and a certificate must not be issued unasked.
    await session.confirm(`Issue a certificate for ${id}?`)
  }
  const role = options.learner === true ? 'learner' : 'voter'
  const common = {
    cluster,
    isDryRun: session.isDryRun,
    owner: options.owner ?? person,
    role,
    authorityKeyFile: authorityKeyFileOf(session, options),
    alsoNames: options.alsoName ?? [],
    members: members.filter((node) => node.id !== id && node.id !== instead),
  } as const
  const folder =
    options.place === undefined
      ? path.join(session.directory, 'nodes', id)
      : session.resolve(options.place)
  const document: GenesisNode =
    nodeRequest === null
      ? await addedNode({
          ...common,
          place,
          folder,
          nowMs: session.environment.wallMs(),
          ...definedFields({ listen: options.listen }),
        })
      : present === undefined
        ? await enrolledNode(common, nodeRequest)
        : { ...present, role }
  // The mailboxes forget a certificate when their nodes restart, so it is issued again.
  if (invited !== undefined && present !== undefined) await enrolledNode(common, invited.request)
  await forgetRemovedNodes(session, members)
  await putClusterNode(session, {
    id,
    client: hostPort(place.host, place.clientPort),
    status: hostPort(place.host, place.statusPort),
    joined: true,
  })
  const enrolment = enrolmentFileOf(cluster.directory, id)
  const material =
    nodeRequest === null
      ? { node: id, folder, configuration: path.join(folder, 'node.json') }
      : { node: id, folder: '', configuration: '', enrolment, nodeCode: requestCode(nodeRequest) }
  const changeIds: string[] = []
  const { reason } = options
  if (present !== undefined && isSame(present, document)) {
    reportNothingToPropose(session, material, `${id} is already a member.`)
  } else {
    const companions: Companion[] = instead === undefined ? [] : [endKeysWith(session, instead)]
    const isSuccessor = instead !== undefined && nodeRequest === null
    if (isSuccessor) companions.push(servicesIn(session, folder, { id, person, reason }))
    if (invited !== undefined && role === 'learner') companions.push(autopilotFor(session, id))
    const proposed = await submitNodes(session, options, {
      about: id,
      ops: opsToPut(document, instead),
      title: titleFor(id, role, instead),
      companions,
      json: material,
    })
    pushAll(changeIds, proposed)
    session.output.note(
      invited !== undefined
        ? [`When the change is active, \`join\` starts ${id} by itself.`]
        : nodeRequest === null
          ? [
              ...stepsWithFolder(id, folder),
              ...(isSuccessor ? [] : serviceSteps(id, person, folder)),
            ]
          : stepsWithEnrolment(enrolment),
    )
  }
  if (instead !== undefined && present === undefined) session.output.note(stopLine(instead))
  if (invited !== undefined) {
    if (!session.isDryRun) await leaveCertificate(session, id)
    const [nodeChangeId] = changeIds
    const services = { ...invited, id, reason, nodeChangeId, isAside: false }
    const changeId = await proposeServices(session, services)
    if (changeId !== undefined) changeIds.push(changeId)
  }
  askForApprovals(session, changeIds)
}

const stopLine = (id: string): string => `When the change is active, stop ${id} if it still runs.`

function opsToPut(node: GenesisNode, instead: string | undefined): readonly ProposedOp[] {
  return [
    putDocument(nodePath(node.id), node),
    ...(instead === undefined ? [] : [{ action: 'delete', path: nodePath(instead) } as const]),
  ]
}

function authorityKeyFileOf(session: Session, { caKey }: NewNodeOptions): string {
  return session.resolve(caKey ?? defaultCaKeyFile(session.directory))
}

function servicesIn(
  session: Session,
  folder: string,
  { person, ...about }: Pick<NodeServices, 'id' | 'reason'> & { readonly person: string },
): Companion {
  return {
    field: 'services',
    propose: async (nodeChangeId) =>
      proposeServices(session, {
        ...(await readServiceRequests(folder)),
        ...about,
        nodeChangeId,
        isAside: true,
      }),
    subject: `The registration of the keys of ${about.id}`,
    otherwise: serviceSteps(about.id, person, folder).join('\n'),
  }
}

/** Lets a learner vote. It has its certificate and its keys already. */
async function promote(
  session: Session,
  learner: GenesisNode,
  options: TextOptions,
  instead: string | undefined,
): Promise<void> {
  const { id } = learner
  await proposeNodes(session, options, {
    about: id,
    ops: opsToPut({ ...learner, role: 'voter' }, instead),
    title: titleFor(id, 'voter', instead),
    companions: instead === undefined ? [] : [endKeysWith(session, instead)],
    next: instead === undefined ? [] : [stopLine(instead)],
    json: { node: id, folder: '', configuration: '' },
  })
}

/** False if the options name a request's file or an address. */
function leavesPlaceOpen(options: NewNodeOptions): boolean {
  const { keyFile, peer, clientPort, statusPort, place, listen } = options
  return [keyFile, peer, clientPort, statusPort, place, listen].every((one) => one === undefined)
}

/** Returns the request that `join` has handed in. If there is none for a new id, it invites the node and waits. */
async function invitedNodeFor(
  session: Session,
  id: string,
  options: NewNodeOptions,
  isNew: boolean,
): Promise<InvitedNode | undefined> {
  if (!leavesPlaceOpen(options)) {
    if (options.code === undefined) return undefined
    throw usage(
      'With --fingerprint, the request says where the node is.',
      'Leave out --key-file and the addresses.',
    )
  }
  const mayInvite = isNew && options.invitationId === undefined && canConfirm(session)
  const invited =
    (await findInvitedNode(session, id, options)) ??
    (mayInvite ? await inviteNode(session, id, authorityKeyFileOf(session, options)) : undefined)
  if (invited !== undefined) {
    session.output.note(
      requestLine(invited.request),
      'Ask its operator whether `join` showed that fingerprint.',
    )
  }
  return invited
}

/** Reads the `--key-file` request. Returns null if the keys are to be created here. */
async function readRequestFile(
  session: Session,
  id: string,
  { keyFile, peer, clientPort, statusPort, place, listen }: NewNodeOptions,
): Promise<NodeRequest | null> {
  if (keyFile === undefined) return null
  if ([peer, clientPort, statusPort, place, listen].some((given) => given !== undefined)) {
    throw usage(
      'With --key-file, the request says where the node is.',
      'Leave out --peer, --client-port, --status-port, --place and --listen.',
    )
  }
  const request = await readNodeRequest(session.resolve(keyFile))
  if (request.place.id !== id) {
    throw badInput(`${keyFile} is the request of ${request.place.id}, not of ${id}.`)
  }
  session.output.note(
    requestLine(request),
    'Ask its operator whether `key new --node` showed that fingerprint.',
  )
  return request
}

function stepsWithEnrolment(file: string): string[] {
  return [
    'Next, in any order:',
    `  Send ${file} to its operator, who runs:`,
    `                countersign key ack --node ${path.basename(file)}`,
    '  Approve it:   countersign approve <change>    (each approver)',
    'The node catches up before it votes. Watch it with `countersign status`.',
  ]
}

function stepsWithFolder(id: string, folder: string): string[] {
  return [
    `Folder of ${id}: ${folder}`,
    'It has the private keys of the node: anybody who keeps a copy can act as that node.',
    'Next:',
    '  Approve it:   countersign approve <change>    (each approver)',
    `  Start it:     countersign node --config ${path.join(folder, 'node.json')}`,
    '                (move the folder to its machine first)',
    'The node catches up before it votes. Watch it with `countersign status`.',
  ]
}

interface NodeProposal {
  readonly about: string
  readonly companions?: readonly Companion[]
  readonly ops: readonly ProposedOp[]
  readonly title: string
  readonly json: object
}

/** Signs and proposes the change. If a change for the same node is already open, shows that one instead. */
export async function proposeNodes(
  session: Session,
  options: TextOptions,
  proposal: NodeProposal & { readonly next: readonly string[] },
): Promise<void> {
  const changeIds = await submitNodes(session, options, proposal)
  session.output.note(proposal.next)
  askForApprovals(session, changeIds)
}

/** A single change has said how to approve it. */
function askForApprovals(session: Session, changeIds: readonly string[]): void {
  if (changeIds.length > 1) session.output.note(approveAllLine(session, changeIds))
}

/** Returns the ids of the change and of its companions. */
async function submitNodes(
  session: Session,
  options: TextOptions,
  proposal: NodeProposal,
): Promise<readonly string[]> {
  await session.signer() // Report a missing key first.
  const open = await openChangeOf(await session.client(), proposal.about)
  const { output } = session
  // With --json there is only one line, which also has to name the companions.
  let json: object = {}
  const result: Output['result'] = (value, lines) => {
    if (output.json) json = value
    else output.result(value, lines)
  }
  let changeId = open?.changeId
  if (open !== undefined) {
    const { revision, state, contentDigest } = open
    result(
      {
        changeId,
        revision,
        state,
        contentDigest,
        shortCode: shortCode(contentDigest),
        index: open.updatedIndex,
        repeated: true,
        ...proposal.json,
      },
      () => [`change ${open.changeId}  ${state}  (already proposed)`],
    )
  } else {
    const { title = proposal.title, reason } = options
    const [proposed] = await proposeOps(
      { ...session, output: { ...output, result } },
      { ops: proposal.ops, title, reason },
      proposal.json,
    ).catch((thrown: unknown) => {
      const { companions = [] } = proposal
      throw asDryRunEnd(thrown).followedBy(
        companions.map(({ subject }) => `${subject} would be proposed too, if it is needed.`),
      )
    })
    changeId = proposed?.changeId
  }
  invariant(changeId !== undefined, 'The change of a node has no id.')
  const others = await proposeCompanions(session, changeId, proposal.companions ?? [])
  if (output.json) output.result({ ...json, ...others.json }, () => [])
  return [changeId, ...others.changeIds]
}

/** Reports that nothing had to be proposed. `--json` has the main fields of a proposal, with empty values. */
export function reportNothingToPropose(session: Session, json: object, sentence: string): void {
  const empty = { changeId: '', revision: 0, state: 'ACTIVE', contentDigest: '', index: 0 }
  session.output.result({ ...empty, repeated: true, ...json }, () => [sentence])
}

function placeOf(id: string, options: NewNodeOptions): NodeEndpoints {
  if (!isId(id)) throw badInput(`"${id}" is not a valid id. Use a-z, 0-9 and "-".`)
  const { peer: address } = options
  if (address === undefined) {
    throw usage(
      'The request of the node is missing.',
      `To invite a new node, run this in a terminal or add --yes. Or run \`countersign key new --node ${id}=HOST\` on its machine, and add --key-file <file>. To create its keys here, add --peer <host:port>.`,
    )
  }
  if (!isAddress(address)) {
    throw usage(`--peer ${address} is not host:port.`, 'Write it like 10.0.0.14:7100.')
  }
  const { host, port: peerPort } = splitAddress(address)
  const place: NodeEndpoints = {
    id,
    host,
    peerPort,
    clientPort: portOf('--client-port', options.clientPort, peerPort + 100),
    statusPort: portOf('--status-port', options.statusPort, peerPort + 200),
  }
  if (new Set([place.peerPort, place.clientPort, place.statusPort]).size !== 3) {
    throw usage('The three ports of a node must differ.')
  }
  return place
}

function portOf(option: string, text: string | undefined, otherwise: number): number {
  const port = text === undefined ? otherwise : Number(text)
  if (Number.isInteger(port) && port >= 1 && port <= 65_535) return port
  throw usage(`${option} ${text ?? String(port)} is not a port.`, 'Use a number from 1 to 65535.')
}

function titleFor(id: string, role: string, instead: string | undefined): string {
  return instead === undefined
    ? `Add the node ${id} (${role})`
    : `Replace the node ${instead} by ${id} (${role})`
}

function isSame(a: GenesisNode, b: GenesisNode): boolean {
  const fields = ['address', 'role', 'incarnation', 'nodeKey', 'logKey', 'cosignerKey'] as const
  return fields.every((field) => a[field] === b[field])
}

type Folder = Pick<Session, 'directory' | 'isDryRun'>

export async function putClusterNode(folder: Folder, node: ClusterNode): Promise<void> {
  await update(folder, (nodes) => [...nodes.filter(({ id }) => id !== node.id), node])
}

/** A listed node that has no history still waits for its approval, so it stays. */
async function forgetRemovedNodes(
  session: Session,
  members: readonly GenesisNode[],
): Promise<void> {
  const client = await session.client()
  for (const { id } of (await readClusterDirectory(session.directory)).nodes) {
    if (members.some((node) => node.id === id)) continue
    if (await wasRemoved(client, id)) await dropClusterNode(session, id)
  }
}

/** Returns true if cluster.json listed it. */
export async function dropClusterNode(folder: Folder, id: string): Promise<boolean> {
  return update(folder, (nodes) => nodes.filter((node) => node.id !== id))
}

async function update(
  { directory, isDryRun }: Folder,
  change: (nodes: readonly ClusterNode[]) => readonly ClusterNode[],
): Promise<boolean> {
  const file = path.join(directory, 'cluster.json')
  const before = decodeLeniently(await readFile(file))
  const cluster = JSON.parse(before) as ClusterFile
  const nodes = change(cluster.nodes)
  const after = `${JSON.stringify({ ...cluster, nodes }, null, 2)}\n`
  if (after === before) return false
  if (!isDryRun) await replaceFile(file, after)
  return true
}
