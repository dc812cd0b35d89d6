/** Reads the document of a followed cluster, and compares it with the signers that the cluster has now. */
import { documentIn, epochPath, federationPath, overlapsSome } from '../../core/approval/index.js'
import type {
  FederatedCluster,
  GenesisNode,
  Person,
  PersonKey,
  Readers,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { copyKeyDescription } from '../../core/signing/index.js'
import type { CountersignClient } from '../../client/api/index.js'

/** The clients for a followed cluster and for the local cluster. */
export interface FederationRoute {
  /** The name of the followed cluster's federation document. */
  readonly name: string
  readonly clusterId: string
  readonly sourceId: string
  readonly here: CountersignClient
  readonly there: CountersignClient
}

export interface Followed {
  readonly cluster: FederatedCluster
  /** The versions of the document, newest first. A deletion is undefined. */
  readonly versions: readonly (FederatedCluster | undefined)[]
  /** The revision of the federation document. Proposals assert it. */
  readonly modRevision: number
}

export async function readFollowed({ here, name, sourceId }: FederationRoute): Promise<Followed> {
  const path = federationPath(name)
  const { value: writes } = await here.history(path)
  const versions = writes.map((write) => documentIn('federation', write))
  const [cluster] = versions
  if (cluster === undefined) {
    throw badInput(
      `This cluster does not follow a cluster named ${name}.`,
      '`countersign list /sys/federation/` shows those that it follows. To add one, run `countersign federation follow`, and have its changes approved.',
    )
  }
  if (cluster.clusterId !== sourceId) {
    throw new CountersignError(
      'ORIGIN_INVALID',
      `Give the folder of the cluster that ${path} names.`,
    )
  }
  return { cluster, versions, modRevision: writes[0]?.modRevision ?? 0 }
}

async function read<Document>(client: CountersignClient, prefix: string): Promise<Document[]> {
  const { value: entries } = await client.list(prefix)
  return entries.flatMap(({ content }) => ('value' in content ? [content.value as Document] : []))
}

type Signers = Pick<FederatedCluster, 'epoch' | 'nodes' | 'people'>

/** Reads a cluster's voters and approvers, and its epoch, which is part of its log's origin after a restore. */
export async function readSigners(client: CountersignClient): Promise<Signers> {
  const [epoch] = await read<number>(client, epochPath)
  const humans = (await read<Person>(client, '/sys/people/'))
    .filter(({ kind, status }) => kind === 'human' && status === 'active')
    .map(({ id }) => id)
  const nodes = (await read<GenesisNode>(client, '/sys/nodes/'))
    .filter(({ role }) => role === 'voter')
    .map(({ id, logKey, cosignerKey }) => ({ id, logKey, cosignerKey }))
  const people = (await read<PersonKey>(client, '/sys/keys/'))
    .filter((key) => key.status === 'active' && key.uses.includes('approve'))
    .filter(({ person }) => humans.includes(person))
    .map((key) => ({ person: key.person, ...copyKeyDescription(key) }))
  return { ...(epoch !== undefined && { epoch }), nodes, people }
}

/** Says where the document does not fit the cluster, and what to do. The texts are not escaped. */
export async function findOutdated(
  { name, there }: FederationRoute,
  { cluster }: Followed,
): Promise<readonly string[]> {
  const now = await readSigners(there)
  const changes = [
    ...signersOnlyIn(cluster, now).map((signer) => `${signer} was revoked or removed`),
    ...signersOnlyIn(now, cluster).map((signer) => `${signer} is not listed`),
    ...(now.epoch === cluster.epoch ? [] : ['the cluster was restored']),
  ]
  const update = `${federationPath(name)} differs from that cluster: ${changes.join('; ')}. Update it with \`countersign federation follow ${name}\`.`
  // The courier of a private cluster is one of its members.
  const restrictions = (await read<Readers>(there, '/sys/readers/')).filter((one) => !one.members)
  const hidden = cluster.carry
    .filter(({ from }) => overlapsSome(restrictions, `${from}**`))
    .map(({ from }) => `${name} restricts paths under ${from}. Propose their changes by hand.`)
  return changes.length === 0 ? hidden : [update, ...hidden]
}

function signersOnlyIn(one: Signers, other: Signers): readonly string[] {
  const keys = new Set(other.people.map(({ publicKey }) => publicKey))
  const cosigners = new Set(other.nodes.map(({ cosignerKey }) => cosignerKey))
  return [
    ...one.people.flatMap((key) => (keys.has(key.publicKey) ? [] : `a key of ${key.person}`)),
    ...one.nodes.flatMap((node) => (cosigners.has(node.cosignerKey) ? [] : `the voter ${node.id}`)),
  ]
}
