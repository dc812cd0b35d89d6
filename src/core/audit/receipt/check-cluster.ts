/** Checks, by the genesis in a file, that the file is from the expected cluster, and finds its first nodes. */
import type { Genesis, GenesisNode } from '../../approval/documents/types.js'
import { computeClusterId, decodeGenesis } from '../../approval/genesis.js'
import {
  checkRecoveryByGenesis,
  isDrill,
  logOriginName,
  type RecoverBody,
} from '../../approval/recovery.js'
import type { Hex32 } from '../../approval/types.js'
import { caches } from '../../../base/caches.js'
import { canonicalText } from '../../signing/canonical-json.js'
import type { JsonObject } from '../../signing/json.js'
import type { Parsed } from '../../signing/parsed.js'
import { verifyStrict } from '../../signing/verify.js'
import type { SeenCosignature } from '../checkpoint/check-proof.js'
import { cosignerName, shortOrigin } from '../checkpoint/checkpoint.js'
import { isQuorum, type TrustPolicy } from '../checkpoint/trust-policy.js'
import { bad, good, missing, type ReceiptFinding } from './finding.js'
import { LastCheck } from './last-check.js'
import {
  trustsRestore,
  readRestore,
  whyNotTrusted,
  type RestoreDocument,
  type RestoreTrust,
} from './restores.js'

export interface ClusterDocuments {
  readonly genesis: JsonObject
  /** The signed restore document, or null if the cluster was never restored. */
  readonly epoch: JsonObject | null
}

export interface ReceiptCluster {
  readonly genesis: Genesis
  readonly clusterId: Hex32
  /** The origin of the cluster's current log. */
  readonly origin: string
  /** The nodes that this log started with. Empty after a restore that the verifier does not trust. */
  readonly nodes: readonly GenesisNode[]
  /** The restore that started this log, if the verifier trusts it. */
  readonly restore: RecoverBody | null
  /** The root of the state that this restore started from. */
  readonly restoredRoot: Hex32 | null
  /** Advice for the user. Set if the trust policy lists a restored log but does not name its restore. */
  readonly unnamed?: string
}

interface ClusterCheck {
  readonly finding: ReceiptFinding
  /** Null unless the finding is valid. */
  readonly cluster: ReceiptCluster | null
}

const knownGenesis = caches.recent<Hex32, ReturnType<typeof decodeGenesis>>(1)

/** A reader decodes the genesis that it trusts, and then finds the same bytes in its first receipt. */
export function decodeKnownGenesis(bytes: Uint8Array): ReturnType<typeof decodeGenesis> {
  return knownGenesis.of(computeClusterId(bytes), () => decodeGenesis(bytes))
}

const lastRestore = new LastCheck<Trust, Parsed<RestoreDocument>>()
const lastGenesisCheck = new LastCheck<Trust, ClusterCheck>()

/**
 * The cluster id is the hash of genesis, so the id is enough to verify genesis. A log begun by a restore is accepted if
 * the verifier trusts that restore, or if the trust policy lists the log's keys.
 */
export function checkCluster({ genesis, epoch }: ClusterDocuments, trust: Trust): ClusterCheck {
  const epochText = JSON.stringify(epoch)
  const read = epoch && lastRestore.of(trust, epochText, () => readRestore(epoch))
  if (read?.kind === 'refused') return refused(bad('cluster', `the restore document: ${read.why}`))
  const restore = read?.value ?? null
  // Not cached, because the answer of `trust.accepts` changes as an edge cache learns of new keys.
  const isTrusted =
    restore !== null &&
    (trustsRestore(trust, restore) ||
      (trust.kind === 'policy' && trustsRestore(trust.policy, restore)))
  const meant =
    trust.kind === 'genesis' ? trust.clusterId : trust.policy.logs.map(({ key }) => key.name)
  const text = JSON.stringify([meant, genesis, epochText, isTrusted])
  return lastGenesisCheck.of(trust, text, () => checkGenesis(genesis, trust, restore, isTrusted))
}

function checkGenesis(
  json: JsonObject,
  trust: Trust,
  restore: RestoreDocument | null,
  isTrusted: boolean,
): ClusterCheck {
  const decoded = decodeKnownGenesis(new TextEncoder().encode(canonicalText(json)))
  if (decoded.kind === 'refused') {
    const { code, message } = decoded.refusal
    return refused((code === 'VERSION_UNKNOWN' ? missing : bad)('cluster', message))
  }
  const { genesis, clusterId } = decoded
  const signed = restore && checkRecoveryByGenesis(restore.signed, decoded, verifyStrict)
  if (signed?.kind === 'refused' && signed.refusal.code !== 'NOT_APPROVED') {
    return refused(bad('cluster', `the restore document: ${signed.refusal.message}`))
  }
  const origin = logOriginName(genesis, clusterId, restore?.body.epoch)
  const name = shortOrigin(origin)
  if (trust.kind === 'genesis' && trust.clusterId !== clusterId) {
    return refused(bad('cluster', `it belongs to another cluster: ${name}`))
  }
  const known = {
    genesis,
    clusterId,
    origin,
    nodes: genesis.nodes,
    restore: null,
    restoredRoot: null,
  }
  const namedIn = trust.kind === 'policy' ? 'policy' : trust.namedIn
  const unnamed = restore === null || isTrusted ? null : whyNotTrusted(restore.name, namedIn)
  const isPractice = restore !== null && isDrill(restore.body)
  if (unnamed !== null && (trust.kind === 'genesis' || isPractice)) {
    return refused(missing('cluster', unnamed))
  }
  if (trust.kind === 'policy' && !trust.policy.logs.some(({ key }) => key.name === origin)) {
    const next = restore === null ? '' : askForPolicy
    return refused(missing('cluster', `the trust policy does not list the log ${origin}${next}`))
  }
  if (restore === null) return { finding: good('cluster', name), cluster: known }
  // The policy's keys authenticate the log, but not this document: another one could claim the same epoch.
  if (unnamed !== null) {
    return { finding: good('cluster', name), cluster: { ...known, nodes: [], unnamed } }
  }
  const { body } = restore
  const by = signed?.kind === 'ok' ? ` by ${signed.signers.join(', ')}` : ''
  return {
    finding: good('cluster', `${name}, restored${by}${isPractice ? ' as a DRILL' : ''}`),
    cluster: { ...known, nodes: body.nodes, restore: body, restoredRoot: body.post },
  }
}

const askForPolicy =
  ". After a restore, the cluster's operators print the new policy with `countersign audit policy --restore restore.json`"

function refused(finding: ReceiptFinding): ClusterCheck {
  return { finding, cluster: null }
}

/** The verifier's root of trust: a trust policy, or the nodes of a known genesis. */
export type Trust = RestoreTrust &
  (
    | { readonly kind: 'policy'; readonly policy: TrustPolicy }
    | { readonly kind: 'genesis'; readonly clusterId: string }
  )

/** Reports whether the quorum needs a witness outside the cluster, even if all nodes cosign. */
export function asksForWitnesses(policy: TrustPolicy, origin: string): boolean {
  return !isQuorum(policy, new Set(filterWitnesses(policy, (name) => isNode(name, origin))))
}

/** Reports whether the quorum would be reached if all external witnesses had cosigned too. */
export function lacksOnlyWitnesses(
  policy: TrustPolicy,
  origin: string,
  seen: readonly SeenCosignature[],
): boolean {
  const outside = filterWitnesses(policy, (name) => !isNode(name, origin))
  return isQuorum(policy, new Set([...outside, ...seen.map(({ witness }) => witness)]))
}

function filterWitnesses(
  policy: TrustPolicy,
  isMeant: (keyName: string) => boolean,
): readonly string[] {
  return [...policy.witnesses].flatMap(([name, { key }]) => (isMeant(key.name) ? [name] : []))
}

export function isNode(keyName: string, origin: string): boolean {
  return keyName.startsWith(cosignerName(origin, ''))
}
