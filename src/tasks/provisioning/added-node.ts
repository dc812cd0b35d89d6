/**
 * Creates the folder of a node that joins an existing cluster. The folder appears atomically and includes the document
 * to propose (member.json), so an interrupted `node add` can resume from it.
 */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import type { GenesisNode } from '../../core/approval/index.js'
import { jsonBytes, decodeLeniently } from '../../base/text.js'
import type { Json, Signer } from '../../core/signing/index.js'
import type { ClusterDirectory } from '../../client/api/index.js'
import { badInput } from '../../base/failures.js'
import { DocumentFields, readDocument } from '../../domain/formats/index.js'
import { generateSigner } from '../../core/signing/key-file.js'
import { decodeKeyRequest, makeKeyRequest, type KeyRequest } from './key-request.js'
import { authorityOf } from './authority.js'
import { createFolder, exists, refuseExisting, writeFileSynced } from '../../base/durable-files.js'
import { memberOf, writeEnrolment, type EnrolledMember } from './enrolment.js'
import { detectorOf, detectorsGroup } from './genesis.js'
import {
  certifyRequest,
  jsonText,
  certificateNames,
  newNodeKeys,
  nodeDocument,
  writeNodeFolder,
} from './cluster-folder.js'
import type { NodeRequest } from './node-request.js'
import { nodeFile, hostPort, type NodeEndpoints } from './node-addresses.js'

export interface AddedNodeRequest {
  readonly cluster: ClusterDirectory
  readonly place: NodeEndpoints
  readonly owner: string
  readonly role: 'voter' | 'learner'
  readonly folder: string
  /** The PEM file with the private key of the cluster's CA. */
  readonly authorityKeyFile: string
  readonly listen?: string
  readonly alsoNames: readonly string[]
  /** The current members. The new node dials them until it learns the membership from the log. */
  readonly members: readonly GenesisNode[]
  readonly nowMs: number
  readonly dataLater?: true
  /** Only the document is wanted: no file is written, and no certificate is issued. */
  readonly isDryRun?: boolean
}

/** Creates the folder, or reuses that of an earlier run for the same node. */
export async function addedNode(request: AddedNodeRequest): Promise<GenesisNode> {
  const { folder } = request
  if (await exists(path.join(folder, memberFile))) return resumeEarlierRun(request)
  await refuseExisting([folder])
  const { cluster, place, owner, role } = request
  const authority = await authorityOf(cluster, request.authorityKeyFile)
  const analyser = generateSigner()
  const detector = generateSigner()
  const keys = { ...newNodeKeys(), analyser, detector }
  const document = nodeDocument(place, keys, { owner, role })
  if (request.isDryRun === true) return document
  await createFolder(folder, memberFile, async (draft) => {
    await writeNodeFolder(draft, {
      authority,
      genesisBytes: jsonBytes(await readFile(path.join(cluster.directory, 'genesis.json'))),
      clusterId: cluster.clusterId,
      id: place.id,
      keys,
      names: certificateNames(place, request),
      configuration: joiningNodeFile(request, document),
      ...(request.dataLater && { dataLater: true }),
    })
    await writeFileSynced(path.join(draft, memberFile), jsonText(document))
    const holder = { id: place.id, clusterId: cluster.clusterId, nowMs: request.nowMs }
    for (const [name, text] of await serviceRequests(holder, keys)) {
      await writeFileSynced(path.join(draft, name), text)
    }
  })
  return document
}

/** Writes the enrolment file (genesis, CA, certificate) for a node that made its own keys. Returns its document. */
export async function enrolledNode(
  request: Omit<AddedNodeRequest, 'place' | 'folder' | 'listen' | 'nowMs'>,
  handed: NodeRequest,
): Promise<GenesisNode> {
  const { cluster, alsoNames } = request
  const { place, keys } = handed
  const authority = await authorityOf(cluster, request.authorityKeyFile)
  if (request.isDryRun === true) return nodeDocument(place, keys, request)
  await writeEnrolment(cluster.directory, {
    place,
    genesis: decodeLeniently(cluster.genesisBytes),
    ca: cluster.ca,
    certificate: await certifyRequest(authority, handed, alsoNames),
    members: request.members.map(memberOf),
    ...(request.dataLater && { restored: true }),
  })
  return nodeDocument(place, keys, request)
}

const memberFile = 'member.json'
const analyserRequestFile = 'analyser.key-request.json'
const detectorRequestFile = 'detector.key-request.json'

export interface AddedNodeRequests {
  readonly analyser: KeyRequest
  readonly detector: KeyRequest
}

export function analyserOf(nodeId: string): string {
  return `analyser-${nodeId}`
}

/** Returns the names and contents of the key requests for the node's analyser and detector. */
export async function serviceRequests(
  { id, ...holder }: { readonly id: string; readonly clusterId: string; readonly nowMs: number },
  keys: { readonly analyser: Signer; readonly detector: Signer },
): Promise<readonly (readonly [name: string, text: string])[]> {
  const analyser = await makeKeyRequest({ ...holder, person: analyserOf(id) }, keys.analyser, [
    'analyse',
  ])
  const detector = await makeKeyRequest({ ...holder, person: detectorOf(id) }, keys.detector, [
    'detect',
  ])
  return [
    [analyserRequestFile, jsonText(analyser)],
    [detectorRequestFile, jsonText(detector)],
  ]
}

/** Reads the requests that `addedNode` has written into a node's folder. */
export async function readServiceRequests(folder: string): Promise<AddedNodeRequests> {
  const read = async (name: string): Promise<KeyRequest> => {
    const file = path.join(folder, name)
    return decodeKeyRequest(await readDocument(file), file)
  }
  return { analyser: await read(analyserRequestFile), detector: await read(detectorRequestFile) }
}

/** Returns the instructions for `person` to register both keys from the requests in `folder`. */
export function serviceSteps(id: string, person: string, folder: string): string[] {
  return [
    'Register its analyser key, so that it can sign risk reports as the leader:',
    `  countersign person add ${analyserOf(id)} --as ${person} --kind service --key-file ${path.join(folder, analyserRequestFile)}`,
    'Register its detector key, so that it can report harmful changes:',
    `  countersign person add ${detectorOf(id)} --as ${person} --kind service --beside ${id} --group ${detectorsGroup} --key-file ${path.join(folder, detectorRequestFile)}`,
  ]
}

export function joiningNodeFile(
  request: Pick<AddedNodeRequest, 'place' | 'listen' | 'dataLater'> & {
    readonly members: readonly EnrolledMember[]
  },
  self: GenesisNode,
): object {
  // The list includes the node itself, so that it can check that its key file is its own.
  const members = [...request.members.filter(({ id }) => id !== self.id), self].map(memberOf)
  return {
    ...nodeFile(request.place, request.listen),
    join: true,
    incarnation: self.incarnation,
    members,
    // The other nodes of a restore are as new as this one.
    ...(request.dataLater === undefined && { inherit: true }),
  }
}

async function resumeEarlierRun(request: AddedNodeRequest): Promise<GenesisNode> {
  const { folder, place, role } = request
  const file = path.join(folder, memberFile)
  const fields = new DocumentFields(JSON.parse(decodeLeniently(await readFile(file))) as Json, file)
  const made: GenesisNode = {
    id: fields.text('id'),
    owner: fields.text('owner'),
    address: fields.text('address'),
    role: fields.text('role') === 'voter' ? 'voter' : 'learner',
    incarnation: fields.text('incarnation'),
    nodeKey: fields.text('nodeKey'),
    logKey: fields.text('logKey'),
    cosignerKey: fields.text('cosignerKey'),
  }
  fields.end()
  if (made.id !== place.id || made.address !== hostPort(place.host, place.peerPort)) {
    throw badInput(
      `An earlier run created ${folder} for ${made.id} at ${made.address}.`,
      'Use the same id and address to continue, or delete the folder and start again.',
    )
  }
  return { ...made, role }
}
