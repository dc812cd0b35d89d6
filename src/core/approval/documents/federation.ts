/**
 * The document at `/sys/federation/<name>`: the trusted keys of another cluster, and which of its changes may be
 * proposed here with proof (docs/operating/federation.md). It grants nothing alone, because the rules decide what a
 * proof is worth.
 */
import type { Refusal } from '../../../base/errors.js'
import type { KeyDescription } from '../../signing/assertion.js'
import { compareCodeUnits } from '../../signing/json.js'
import { decodePersonKey } from '../../signing/person-key.js'
import { decodePublicKey } from '../../signing/verify.js'
import { features, predates } from '../bodies/features.js'
import { duration } from '../forms/duration.js'
import { isPath, isSystemPath } from '../forms/path.js'
import {
  anyJson,
  base64,
  by,
  clusterName,
  hex32,
  id,
  integer,
  invalid,
  object,
  optional,
  required,
  uniqueListOf,
  within,
  type Check,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { Duration, Hex32, Id, Path, Revision } from '../types.js'
import type { GenesisNode } from './types.js'
import { followsAny, type DocumentKind } from './document-kind.js'

export interface FederatedCluster {
  /** The cluster's name. Its log's origin is `<name>/<clusterId>`, followed by the epoch if there is one. */
  readonly name: string
  readonly clusterId: Hex32
  /** The epoch of its latest restore. Absent if it was never restored. */
  readonly epoch?: number
  /** Its voters, a majority of which must cosign. Keys are SPKI DER in base64. */
  readonly nodes: readonly Pick<GenesisNode, 'id' | 'logKey' | 'cosignerKey'>[]
  /**
   * The people whose approvals in that cluster count here. Their keys are listed, so its nodes cannot invent people.
   */
  readonly people: readonly FederatedPerson[]
  /** How many of these people must have approved. */
  readonly need: number
  /** Maps path prefixes there to prefixes here. Each ends in `/`. */
  readonly carry: readonly { readonly from: string; readonly to: string }[]
  /** How long a change must have been active there. */
  readonly after: Duration
  /** Changes activated there up to this log index are not accepted, but see {@link followedSince}. */
  readonly since: Revision
}

/** `algorithm` and `authenticator` need feature level 10. */
interface FederatedPerson extends KeyDescription {
  readonly person: Id
}

export const federationPath = (name: Id): Path => `${federationRow.path}${name}`

/**
 * Returns the lowest `since` of the versions, newest first, that have carried one of these paths without a break. So an
 * update loses no waiting change, and a new prefix brings no history.
 */
export function followedSince(
  cluster: FederatedCluster,
  versions: readonly (FederatedCluster | undefined)[],
  paths: readonly Path[],
): Revision {
  let { since } = cluster
  for (const { from, to } of cluster.carry) {
    if (!paths.some((path) => path.startsWith(from))) continue
    for (const version of versions) {
      if (version?.clusterId !== cluster.clusterId) break
      if (!version.carry.some((one) => one.from === from && one.to === to)) break
      since = Math.min(since, version.since)
    }
  }
  return since
}

const publicKey: Check = (value, at) => {
  const decoded = typeof value === 'string' ? decodePublicKey(value) : null
  return decoded?.kind === 'ok' ? null : invalid(at, 'must be an Ed25519 key, SPKI in base64')
}

const prefix: Check = (value, at) =>
  typeof value === 'string' && value.endsWith('/') && isPath(value.slice(0, -1))
    ? isSystemPath(value.slice(0, -1))
      ? invalid(at, 'must be outside of /sys/')
      : null
    : invalid(at, 'must be a prefix such as /prod/payments/')

const node = object<FederatedCluster['nodes'][number]>({
  id: required(id),
  logKey: required(publicKey),
  cosignerKey: required(publicKey),
})

const personWithPlainKey = object<Pick<FederatedPerson, 'person' | 'publicKey'>>({
  person: required(id),
  publicKey: required(publicKey),
})

const personWithAnyKey = object<FederatedPerson>(
  {
    person: required(id),
    algorithm: optional(anyJson),
    publicKey: required(base64),
    authenticator: optional(anyJson),
  },
  (one, at) => {
    if (one.algorithm === undefined && one.authenticator === undefined) {
      return publicKey(one.publicKey, within(at, 'publicKey'))
    }
    const decoded = decodePersonKey(one)
    return decoded.kind === 'ok' ? null : invalid(at, decoded.refusal.message)
  },
)

const carried = object<FederatedCluster['carry'][number]>({
  from: required(prefix),
  to: required(prefix),
})

const clusterShape = (person: Check): Check =>
  object<FederatedCluster>(
    {
      name: required(clusterName),
      clusterId: required(hex32),
      epoch: optional(integer({ min: 1 })),
      nodes: required(uniqueListOf(node, by('id'), { min: 1, max: limits.votersMax })),
      people: required(
        uniqueListOf(person, by('publicKey'), { min: 1, max: limits.federatedPeopleMax }),
      ),
      need: required(integer({ min: 1, max: limits.minimumApprovalsMax })),
      carry: required(
        uniqueListOf(carried, by('from'), { min: 1, max: limits.federatedPrefixesMax }),
      ),
      after: required(duration),
      since: required(integer()),
    },
    checkWhole,
  )

const withPlainKeys = clusterShape(personWithPlainKey)
const withAnyKeys = clusterShape(personWithAnyKey)

export const federationRow: DocumentKind<FederatedCluster | 'deleted'> = {
  path: '/sys/federation/',
  change: 'policy',
  level: features.federation,
  check: (level) => (predates(level, 'authenticators') ? withPlainKeys : withAnyKeys),
  mayDelete: true,
  mayFollow: followsAny,
  // Removing another cluster is never delayed.
  weakens: (after) => after !== 'deleted',
}

function checkWhole({ people, need, nodes, carry }: FederatedCluster, at: string): Refusal | null {
  if (new Set(people.map((one) => one.person)).size < need) {
    return invalid(within(at, 'need'), 'is more than there are people')
  }
  // A key listed for two nodes could form a majority alone.
  if (new Set(nodes.map(({ cosignerKey }) => cosignerKey)).size < nodes.length) {
    return invalid(within(at, 'nodes'), 'names one cosigner key twice')
  }
  // Paths must map one to one, so no prefix may contain another.
  for (const side of ['from', 'to'] as const) {
    const sorted = carry.map((one) => one[side]).sort(compareCodeUnits)
    const nested = sorted.find((one, i) => i > 0 && one.startsWith(sorted[i - 1] ?? ''))
    if (nested !== undefined) {
      return invalid(within(at, 'carry'), `has another prefix of ${nested} in \`${side}\``)
    }
  }
  return null
}
