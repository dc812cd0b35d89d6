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
import { features, hasFeature, predates } from '../bodies/features.js'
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
  type FormCheck,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { Duration, Hex32, Id, Path, ProposeBody, Revision } from '../types.js'
import { checkExcepted, exceptedGlobs, isExcepted } from './promote.js'
import type { GenesisNode, RulePromotion } from './types.js'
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
  /** Maps path prefixes there to prefixes here. Each ends in `/`. `except` needs feature level 19. */
  readonly carry: readonly Pick<RulePromotion, 'from' | 'to' | 'except'>[]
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

export const couriersGroup = 'couriers'

/** Returns the local place of a path of the other cluster, or null if it is not carried. */
export function pathHere(path: Path, carry: FederatedCluster['carry']): Path | null {
  const found = carry.find(({ from }) => path.startsWith(from))
  if (found === undefined) return null
  const here = found.to + path.slice(found.from.length)
  return isExcepted(found, here) ? null : here
}

/** Returns the secrets of a change from another cluster for which it has no local value yet. */
export function findLackedSecrets({ origin, ops }: ProposeBody): readonly Path[] {
  if (origin?.secrets === undefined) return []
  const written = new Set(ops.map(({ path }) => path))
  return origin.secrets.filter((path) => !written.has(path))
}

/**
 * Returns the lowest `since` of the versions, newest first, that have carried one of these paths without a break. So an
 * update loses no waiting change, and neither a new prefix nor a path that was excepted brings its history.
 */
export function followedSince(
  cluster: FederatedCluster,
  versions: readonly (FederatedCluster | undefined)[],
  paths: readonly Path[],
): Revision {
  let { since } = cluster
  for (const current of cluster.carry) {
    const own = paths.filter((path) => pathHere(path, [current]) !== null)
    for (const version of versions) {
      if (version?.clusterId !== cluster.clusterId) break
      const same = version.carry.filter(
        ({ from, to }) => from === current.from && to === current.to,
      )
      if (own.every((path) => pathHere(path, same) === null)) break
      since = Math.min(since, version.since)
    }
  }
  return since
}

const publicKey: FormCheck = (value, at) => {
  const decoded = typeof value === 'string' ? decodePublicKey(value) : null
  return decoded?.kind === 'ok' ? null : invalid(at, 'must be an Ed25519 key, SPKI in base64')
}

const prefix: FormCheck = (value, at) =>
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

type Carried = FederatedCluster['carry'][number]

const prefixes = { from: required(prefix), to: required(prefix) }
const carriedWhole = object<Omit<Carried, 'except'>>(prefixes)
const carriedExcept = object<Carried>(
  { ...prefixes, except: optional(exceptedGlobs) },
  checkExcepted,
)

const clusterShape = (person: FormCheck, carried: FormCheck): FormCheck =>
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

const withPlainKeys = clusterShape(personWithPlainKey, carriedWhole)
const withAnyKeys = clusterShape(personWithAnyKey, carriedWhole)
const withExceptions = clusterShape(personWithAnyKey, carriedExcept)

function shapeAt(level: number): FormCheck {
  if (hasFeature(level, 'wholeImports')) return withExceptions
  return predates(level, 'authenticators') ? withPlainKeys : withAnyKeys
}

export const federationRow: DocumentKind<FederatedCluster | 'deleted'> = {
  path: '/sys/federation/',
  change: 'policy',
  level: features.federation,
  check: shapeAt,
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
