/**
 * Creates the folder from which a new cluster starts:
 *
 * - cluster.json, genesis.json, ca.pem: the files that a client needs.
 * - .gitignore: keeps everything but those out of a repository.
 * - ca.key.pem: the CA's private key.
 * - reporter.key.pem: the key with which replicas and edges report, if a rule waits for their reports.
 * - people/<person>.key.pem: people's keys, only in the example cluster.
 * - nodes/<id>/: each node's configuration, keys and data. These may be placed elsewhere, such as on volumes.
 * - nodes/<id>/example-keys/: lets the page act as the people, only in an example cluster on loopback.
 * - enrolments/<id>.enrolment.json: replaces the folder of a node that made its own keys.
 *
 * The folder is written as a draft, synced and renamed, so an interrupted run leaves nothing that looks like a cluster.
 */
import { randomBytes } from 'node:crypto'
import { mkdir, rm } from 'node:fs/promises'
import { isIP } from 'node:net'
import path from 'node:path'
import {
  decodeGenesis,
  type Genesis,
  type GenesisNode,
  type PersonKey,
} from '../../core/approval/index.js'
import { keyFilesPattern, makeSecretFolder } from '../../base/out-of-git.js'
import { isLoopback } from '../../base/address.js'
import { CountersignError, type Refusal } from '../../base/errors.js'
import { decodeLeniently } from '../../base/text.js'
import { asJson, encodeCanonical, toBase64, type Signer } from '../../core/signing/index.js'
import { generateSigner, writeKeyFile } from '../../core/signing/key-file.js'
import { initialiseDataDirectory } from '../../server/storage/index.js'
import type { ClusterFile } from '../../client/api/index.js'
import {
  authorityPem,
  certifyNodeKey,
  issueNodeCertificate,
  makeAuthority,
  type CertificateAuthority,
} from './authority.js'
import {
  beginDraft,
  placeDraft,
  refuseExisting,
  syncFolder,
  writeFileSynced,
  writePrivateFile,
  type FileDraft,
} from '../../base/durable-files.js'
import { lacksReporter, reporterId, withReporter } from './default-rollouts.js'
import { enrolmentFileOf, writeEnrolment } from './enrolment.js'
import { markAsExample } from './example-mark.js'
import {
  analyserId,
  detectorOf,
  detectorsGroup,
  makeGenesis,
  withAnalyser,
  withDetectors,
  type GenesisPlan,
} from './genesis.js'
import {
  nodeKeyNames,
  type NodeRequest,
  type PlannedNode,
  type PublicHalf,
} from './node-request.js'
import { hostPort, nodeFile, clusterNodeOf, type NodeEndpoints } from './node-addresses.js'

export interface CreateClusterRequest {
  readonly directory: string
  readonly places: readonly PlannedNode[]
  /** The address to bind instead of the node's own host, such as `0.0.0.0` in containers. */
  readonly listen?: string
  /** Additional names or addresses that clients may dial. They go into every node's certificate. */
  readonly alsoNames: readonly string[]
  /** Node folders that are not at `<directory>/nodes/<id>`, by node id. */
  readonly elsewhere: ReadonlyMap<string, string>
  readonly founding: GenesisPlan
  /** People's private keys to write into the folder. Only the example cluster has any. */
  readonly peopleKeys: ReadonlyMap<string, Signer>
  /** Lets the page of nodes on loopback act with `peopleKeys`. */
  readonly isExample?: boolean
  readonly wallMs: number
  readonly progress: (what: string) => void
}

export interface CreatedCluster {
  readonly clusterId: string
  readonly genesis: Genesis
  readonly directory: string
  /** The key file of the service `reporter`, if one was created. */
  readonly reporterKey?: string
  /** A node that made its own keys has an `enrolment`, and an empty `folder`. */
  readonly nodes: readonly {
    readonly id: string
    readonly folder: string
    readonly enrolment?: string
  }[]
}

/** It is not in people/, where a second key would make the founder name themselves in every command. */
const reporterKeyFile = `${reporterId}.key.pem`

/** The public files may be committed. */
const notCommitted = [keyFilesPattern, '/people/', '/nodes/', '/logs/']

export async function createCluster(request: CreateClusterRequest): Promise<CreatedCluster> {
  await refuseExisting([request.directory, ...request.elsewhere.values()])
  const hasOwnAnalysers = request.founding.people.some(({ id }) => id === analyserId)
  const hasOwnDetectors = request.founding.groups.some(({ name }) => name === detectorsGroup)
  const nodes = request.places.map((place): NewNode => {
    if (place.request !== undefined)
      return { place, handed: place.request, keys: place.request.keys }
    const analyser = hasOwnAnalysers ? null : generateSigner()
    const detector = hasOwnDetectors ? null : generateSigner()
    return { place, handed: null, keys: { ...newNodeKeys(), analyser, detector } }
  })
  const reporter = lacksReporter(request.founding) ? generateSigner() : null
  const genesis = makeGenesis(
    withDetectors(
      withAnalyser(
        reporter === null
          ? request.founding
          : withReporter(request.founding, genesisKey(reporterId, reporter, ['propose'])),
        nodes.flatMap(({ keys: { analyser } }) =>
          analyser === null || hasOwnAnalysers
            ? []
            : [genesisKey(analyserId, analyser, ['analyse'])],
        ),
      ),
      nodes.flatMap(({ place: { id }, keys: { detector } }) =>
        detector === null || hasOwnDetectors
          ? []
          : [{ node: id, key: genesisKey(detectorOf(id), detector, ['detect']) }],
      ),
    ),
    nodes.map(({ place, keys }) => nodeDocument(place, keys, { owner: 'founder', role: 'voter' })),
    request.wallMs,
  )
  const bytes = encodeCanonical(asJson(genesis))
  const decoded = decodeGenesis(bytes)
  if (decoded.kind === 'refused') throw invalidGenesis(decoded.refusal)
  const { clusterId } = decoded
  request.progress('creating the certificate authority')
  const authority = await makeAuthority(genesis.name, { wallMs: request.wallMs })

  const humans = genesis.people.filter(({ kind }) => kind === 'human').map(({ id }) => id)
  const humanKeys = new Map([...request.peopleKeys].filter(([id]) => humans.includes(id)))
  const drafts: FileDraft[] = []
  const placed: string[] = []
  try {
    const main = await beginDraft(request.directory, notCommitted)
    drafts.push(main)
    await mkdir(path.join(main.at, 'nodes'))
    for (const node of nodes) {
      request.progress(`creating ${node.place.id}`)
      if (node.handed !== null) {
        await writeEnrolment(main.at, {
          place: node.place,
          genesis: decodeLeniently(bytes),
          members: [],
          ca: (await authorityPem(authority)).certificate,
          certificate: await certifyRequest(authority, node.handed, request.alsoNames),
        })
        continue
      }
      const target = request.elsewhere.get(node.place.id)
      const draft = target === undefined ? undefined : await beginDraft(target)
      if (draft !== undefined) drafts.unshift(draft)
      const folder = draft?.at ?? path.join(main.at, 'nodes', node.place.id)
      await writeNodeFolder(folder, {
        authority,
        genesisBytes: bytes,
        clusterId,
        id: node.place.id,
        keys: node.keys,
        names: certificateNames(node.place, request),
        configuration: nodeFile(node.place, request.listen),
      })
      // A folder that is meant for another machine or a volume gets no key of a person.
      const staysHere = target === undefined && isLoopback(request.listen ?? node.place.host)
      if (request.isExample === true && staysHere) await markAsExample(folder, clusterId, humanKeys)
    }
    if (reporter !== null) await writeKeyFile(path.join(main.at, reporterKeyFile), reporter)
    await writeClusterFolder(main.at, { request, authority, genesisBytes: bytes, clusterId })
    request.progress('moving the files into place')
    // The main folder comes last, so that cluster.json appears only when everything is in place.
    for (const draft of drafts)
      await placeDraft(draft, draft === main ? 'cluster.json' : 'node.json', placed)
  } catch (thrown) {
    // No node has run from these folders yet, so deleting them loses nothing.
    for (const folder of [...drafts.map(({ at }) => at), ...placed]) {
      await rm(folder, { recursive: true, force: true })
    }
    throw thrown
  }
  return {
    clusterId,
    genesis: decoded.genesis,
    directory: request.directory,
    ...(reporter !== null && { reporterKey: path.join(request.directory, reporterKeyFile) }),
    nodes: nodes.map(({ place: { id }, handed }) =>
      handed === null
        ? { id, folder: request.elsewhere.get(id) ?? path.join(request.directory, 'nodes', id) }
        : { id, folder: '', enrolment: enrolmentFileOf(request.directory, id) },
    ),
  }
}

type NewNode = { readonly place: NodeEndpoints } & (
  | { readonly handed: null; readonly keys: NodeKeys }
  | { readonly handed: NodeRequest; readonly keys: NodeRequest['keys'] }
)

/** Issues the certificate (PEM) for a node's request. Only the holder of the CA key can add further names. */
export function certifyRequest(
  authority: CertificateAuthority,
  request: NodeRequest,
  alsoNames: readonly string[],
): Promise<string> {
  const { place, tlsKey } = request
  const names = certificateNames(place, { ...request, alsoNames })
  return certifyNodeKey(authority, { id: place.id, names }, tlsKey)
}

function invalidGenesis({ code, message, details }: Refusal): CountersignError {
  const next =
    'Fix the genesis file. Every cluster needs a policy for /sys/**. See docs/operating/founding.md for a complete example.'
  return new CountersignError(code, message, { details: { ...details, next } })
}

export interface NodeKeys {
  readonly node: Signer
  readonly log: Signer
  readonly cosigner: Signer
  /** Null if the node gets no analyser key and so makes no risk reports. */
  readonly analyser: Signer | null
  /** Null if the node gets no detector key and so blames no changes. */
  readonly detector: Signer | null
  readonly incarnation: string
}

interface ClusterFolderContent extends Pick<
  NodeFolder,
  'authority' | 'genesisBytes' | 'clusterId'
> {
  readonly request: CreateClusterRequest
}

export function newNodeKeys(): NodeKeys {
  return {
    node: generateSigner(),
    log: generateSigner(),
    cosigner: generateSigner(),
    analyser: null,
    detector: null,
    incarnation: randomBytes(16).toString('hex'),
  }
}

type DocumentKeys = Readonly<Record<'node' | 'log' | 'cosigner', PublicHalf>> &
  Pick<NodeKeys, 'incarnation'>

export function nodeDocument(
  place: Pick<NodeEndpoints, 'id' | 'host' | 'peerPort'>,
  keys: DocumentKeys,
  { owner, role }: Pick<GenesisNode, 'owner' | 'role'>,
): GenesisNode {
  return {
    id: place.id,
    owner,
    address: hostPort(place.host, place.peerPort),
    role,
    incarnation: keys.incarnation,
    nodeKey: toBase64(keys.node.publicKeySpki),
    logKey: toBase64(keys.log.publicKeySpki),
    cosignerKey: toBase64(keys.cosigner.publicKeySpki),
  }
}

export interface NodeFolder {
  readonly authority: CertificateAuthority
  readonly genesisBytes: Uint8Array
  readonly clusterId: string
  readonly id: string
  readonly keys: NodeKeys
  /** Names and addresses for the certificate, in addition to `<id>.node`. */
  readonly names: readonly string[]
  /** The content of node.json. */
  readonly configuration: object
  /** Set to skip the data directory, which a restore creates later. */
  readonly dataLater?: true
}

export async function writeNodeFolder(folder: string, material: NodeFolder): Promise<void> {
  const { authority, genesisBytes, clusterId, id, keys, names, configuration } = material
  await makeSecretFolder(folder)
  const pair = await issueNodeCertificate(authority, { id, names })
  const ca = await authorityPem(authority)
  await writeFileSynced(path.join(folder, 'genesis.json'), genesisBytes)
  await writeFileSynced(path.join(folder, 'ca.pem'), authority.trusted ?? ca.certificate)
  await writeFileSynced(path.join(folder, 'certificate.pem'), pair.certificate)
  await writePrivateFile(path.join(folder, 'certificate.key.pem'), pair.privateKey)
  for (const name of nodeKeyNames) {
    const signer = keys[name]
    if (signer !== null) await writeKeyFile(path.join(folder, `${name}.key.pem`), signer)
  }
  if (material.dataLater !== true) {
    await initialiseDataDirectory({
      directory: path.join(folder, 'data'),
      clusterId,
      nodeId: id,
      incarnation: keys.incarnation,
    })
  }
  await writeFileSynced(path.join(folder, 'node.json'), jsonText(configuration))
  await syncFolder(folder)
}

async function writeClusterFolder(folder: string, material: ClusterFolderContent): Promise<void> {
  const { request, authority, genesisBytes, clusterId } = material
  const ca = await authorityPem(authority)
  await writeFileSynced(path.join(folder, 'genesis.json'), genesisBytes)
  await writeFileSynced(path.join(folder, 'ca.pem'), ca.certificate)
  await writePrivateFile(path.join(folder, 'ca.key.pem'), ca.privateKey)
  await mkdir(path.join(folder, 'people'), { mode: 0o700 })
  for (const [person, signer] of request.peopleKeys) {
    await writeKeyFile(path.join(folder, 'people', `${person}.key.pem`), signer)
  }
  const nodes = request.places.map(clusterNodeOf)
  const text = clusterFileText({ clusterId, name: request.founding.name, nodes })
  await writeFileSynced(path.join(folder, 'cluster.json'), text)
  for (const inner of ['people', 'nodes', '.']) await syncFolder(path.join(folder, inner))
}

/** Returns the text of a cluster.json that lies beside its ca.pem. */
export function clusterFileText({
  clusterId,
  name,
  nodes,
  restores = [],
}: Omit<ClusterFile, 'format' | 'ca'>): string {
  const file: ClusterFile = {
    format: 1,
    clusterId,
    name,
    ca: 'ca.pem',
    nodes,
    ...(restores.length > 0 && { restores }),
  }
  return jsonText(file)
}

/** Returns the names that clients may dial. A node that binds 0.0.0.0 also answers on its host's loopback. */
export function certificateNames(
  place: Pick<NodeEndpoints, 'host'>,
  request: Pick<CreateClusterRequest, 'listen' | 'alsoNames'>,
): string[] {
  const { listen } = request
  const wildcard = listen !== undefined && ['0.0.0.0', '::'].includes(listen)
  return [
    place.host,
    ...(wildcard ? ['localhost', '127.0.0.1', '::1'] : []),
    ...(listen !== undefined && !wildcard && isIP(listen) !== 0 ? [listen] : []),
    ...request.alsoNames,
  ]
}

export function genesisKey(person: string, signer: PublicHalf, uses: PersonKey['uses']): PersonKey {
  return {
    keyId: signer.keyId,
    person,
    algorithm: 'ed25519',
    publicKey: toBase64(signer.publicKeySpki),
    uses,
    status: 'active',
  }
}

export function jsonText(value: object): string {
  return `${JSON.stringify(value, null, 2)}\n`
}
