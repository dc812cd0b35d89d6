/**
 * The folder of a node that joins a cluster which is there already. It appears whole, with the
 * document to be proposed beside it (member.json), so that an interrupted `node add` goes on from it.
 */
import { readFile, rename, rm } from 'node:fs/promises'
import path from 'node:path'
import type { GenesisNode } from '../../approval/index.js'
import { jsonBytes, textIn } from '../../base/text.js'
import type { Json } from '../../signing/index.js'
import type { ClusterDirectory } from '../../client/index.js'
import { badInput } from '../failures.js'
import { Fields } from '../documents/fields.js'
import { generateSigner } from '../../signing/key-file.js'
import { makeKeyRequest } from '../people/key-request.js'
import { authorityOf } from './authority.js'
import { draftBeside, exists, refuseExisting, syncFolder, writeFileSynced } from './draft.js'
import { detectorOf } from './genesis.js'
import { jsonText, namesOf, newNodeKeys, nodeDocument, writeNodeFolder } from './material.js'
import { nodeFile, type NodePlace } from './places.js'

export interface AddedNodeRequest {
  readonly cluster: ClusterDirectory
  readonly place: NodePlace
  readonly owner: string
  readonly role: 'voter' | 'learner'
  readonly folder: string
  /** PEM file of the private key of the cluster's CA. */
  readonly authorityKeyFile: string
  readonly listen?: string
  readonly alsoNames: readonly string[]
  /** The current members. The new node dials them until it learns the membership from the log. */
  readonly members: readonly GenesisNode[]
  readonly nowMs: number
  /** As a NodeFolder has it (material.ts). */
  readonly dataLater?: true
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
  const draft = await draftBeside(folder)
  try {
    await writeNodeFolder(draft.at, {
      authority,
      genesisBytes: jsonBytes(await readFile(path.join(cluster.directory, 'genesis.json'))),
      clusterId: cluster.clusterId,
      id: place.id,
      keys,
      names: namesOf(place, request),
      configuration: joiningNodeFile(request, document),
      ...(request.dataLater && { dataLater: true }),
    })
    await writeFileSynced(path.join(draft.at, memberFile), jsonText(document))
    const { nowMs } = request
    const { clusterId } = cluster
    for (const [file, keyRequest] of [
      [
        analyserRequestFile,
        await makeKeyRequest({ clusterId, person: analyserOf(place.id), nowMs }, analyser, [
          'analyse',
        ]),
      ],
      [
        detectorRequestFile,
        await makeKeyRequest({ clusterId, person: detectorOf(place.id), nowMs }, detector, [
          'detect',
        ]),
      ],
    ] as const) {
      await writeFileSynced(path.join(draft.at, file), jsonText(keyRequest))
    }
    await syncFolder(draft.at)
    await rename(draft.at, folder)
    await syncFolder(path.dirname(folder))
  } catch (thrown) {
    await rm(draft.at, { recursive: true, force: true })
    throw thrown
  }
  return document
}

const memberFile = 'member.json'
/** Asks for the registration of the key with which the node signs its risk reports. */
export const analyserRequestFile = 'analyser.key-request.json'
/** The same for the key with which it blames changes. */
export const detectorRequestFile = 'detector.key-request.json'

/** The service that signs the risk reports of an added node. */
export function analyserOf(nodeId: string): string {
  return `analyser-${nodeId}`
}

function joiningNodeFile(request: AddedNodeRequest, self: GenesisNode): object {
  // Itself too: so the node can tell that its key file is its own.
  const members = [...request.members, self].map(({ id, address, incarnation: life, nodeKey }) => ({
    id,
    address,
    incarnation: life,
    nodeKey,
  }))
  return {
    ...nodeFile(request.place, request.listen),
    join: true,
    incarnation: self.incarnation,
    members,
  }
}

async function resumeEarlierRun(request: AddedNodeRequest): Promise<GenesisNode> {
  const { folder, place, role } = request
  const file = path.join(folder, memberFile)
  const fields = new Fields(JSON.parse(textIn(await readFile(file))) as Json, file)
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
  const asked = nodeDocument(place, newNodeKeys(), { owner: made.owner, role: made.role })
  if (made.id !== asked.id || made.address !== asked.address) {
    throw badInput(
      `An earlier run created ${folder} for ${made.id} at ${made.address}.`,
      'Use the same id and address to continue, or delete the folder and start again.',
    )
  }
  return { ...made, role }
}
