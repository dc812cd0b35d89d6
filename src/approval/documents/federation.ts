/**
 * The document of another cluster at `/sys/federation/<name>`: what this one believes of it, and which of its
 * changes may be proposed here with proof (docs/operating.md#federation). It gives nothing away by itself: what a proof is
 * worth, the rules say.
 */
import type { Refusal } from '../../base/errors.js'
import {
  compareCodeUnits,
  decodePersonKey,
  decodePublicKey,
  type KeyDescription,
} from '../../signing/index.js'
import { features, hasFeature } from '../bodies/features.js'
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

/** A cluster whose changes may be proposed here with proof, at `/sys/federation/<name>`. */
export interface FederatedCluster {
  /** Its log is called `<name>/<clusterId>`, with the number of its epoch behind it. */
  readonly name: string
  readonly clusterId: Hex32
  /** Of the restore that its log began with; absent when it never was restored. */
  readonly epoch?: number
  /** Its voters; a majority of them certifies. Keys are SPKI DER in base64. */
  readonly nodes: readonly Pick<GenesisNode, 'id' | 'logKey' | 'cosignerKey'>[]
  /** Whose approvals there count here, by their own keys: nodes cannot make people up. */
  readonly people: readonly FederatedPerson[]
  /** So many different ones of them have approved. */
  readonly need: number
  /** Which paths may come, and where they land. Each ends in `/`. */
  readonly carry: readonly { readonly from: string; readonly to: string }[]
  /** A change comes once it has stood there for so long. */
  readonly after: Duration
  /** What took effect there up to this log index does not come. */
  readonly since: Revision
}

/** `algorithm` and `authenticator` from feature level 10 on. */
interface FederatedPerson extends KeyDescription {
  readonly person: Id
}

export const federationPath = (name: Id): Path => `${federationRow.path}${name}`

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

const clusterOf = (person: Check): Check =>
  object<FederatedCluster>(
    {
      name: required(clusterName),
      clusterId: required(hex32),
      epoch: optional(integer({ min: 1 })),
      nodes: required(uniqueListOf(node, by('id'), { min: 1, max: limits.votersMax })),
      people: required(
        uniqueListOf(person, by('publicKey'), { min: 1, max: limits.federatedPeopleMax }),
      ),
      need: required(integer({ min: 1, max: limits.floorMax })),
      carry: required(
        uniqueListOf(carried, by('from'), { min: 1, max: limits.federatedPrefixesMax }),
      ),
      after: required(duration),
      since: required(integer()),
    },
    checkWhole,
  )

const withPlainKeys = clusterOf(personWithPlainKey)
const withAnyKeys = clusterOf(personWithAnyKey)

export const federationRow: DocumentKind<FederatedCluster | 'deleted'> = {
  path: '/sys/federation/',
  change: 'policy',
  level: features.federation,
  check: (level) => (hasFeature(level, 'authenticators') ? withAnyKeys : withPlainKeys),
  mayDelete: true,
  mayFollow: followsAny,
  // To cut another cluster off is never delayed.
  weakens: (after) => after !== 'deleted',
}

function checkWhole({ people, need, nodes, carry }: FederatedCluster, at: string): Refusal | null {
  if (new Set(people.map((one) => one.person)).size < need) {
    return invalid(within(at, 'need'), 'is more than there are people')
  }
  // One key that stands for two nodes would be a majority by itself.
  if (new Set(nodes.map(({ cosignerKey }) => cosignerKey)).size < nodes.length) {
    return invalid(within(at, 'nodes'), 'names one cosigner key twice')
  }
  // One path there is one path here, and the other way round.
  for (const side of ['from', 'to'] as const) {
    const sorted = carry.map((one) => one[side]).sort(compareCodeUnits)
    const nested = sorted.find((one, i) => i > 0 && one.startsWith(sorted[i - 1] ?? ''))
    if (nested !== undefined) {
      return invalid(within(at, 'carry'), `has another prefix of ${nested} in \`${side}\``)
    }
  }
  return null
}
