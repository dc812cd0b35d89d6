/** Whether a file is of the cluster that its reader means, by the genesis in it, and which nodes count for that log. */
import {
  decodeGenesis,
  decodeRecovery,
  checkRecoveryByGenesis,
  originOf,
  type Genesis,
  type GenesisNode,
  type Hex32,
  type Id,
  type RecoverBody,
} from '../../approval/index.js'
import {
  decodePublicKey,
  encodeCanonical,
  jointFromJson,
  malformed,
  noteKeyTypes,
  parsed,
  verifierKey,
  verifyStrict,
  type JsonObject,
  type NoteKeyType,
  type Parsed,
} from '../../signing/index.js'
import { isQuorum, shortOrigin, type SeenCosignature, type TrustPolicy } from '../index.js'
import { bad, good, missing, type ReceiptFinding } from './finding.js'
import { LastCheck } from './last-check.js'

/** As a file has it. */
export interface Founding {
  readonly genesis: JsonObject
  /** The signed document that restored the cluster; null when it was never restored. */
  readonly epoch: JsonObject | null
}

export interface Cluster {
  readonly genesis: Genesis
  readonly clusterId: Hex32
  /** Of its log. */
  readonly origin: string
  /** With which that log began. */
  readonly nodes: readonly GenesisNode[]
  /** With which that log began, when the cluster was restored. */
  readonly begun: RecoverBody | null
  /** Root of the state that it began with, where people who are known have signed that. */
  readonly stood: Hex32 | null
}

interface ClusterCheck {
  readonly finding: ReceiptFinding
  /** Null unless the finding is good. */
  readonly cluster: Cluster | null
}

const lastFounding = new LastCheck<Trust, ClusterCheck>()

/**
 * The hash of genesis is the cluster id, so a reader who knows the id can verify it. A later epoch must be signed
 * by the people of genesis, or listed in the reader's trust policy.
 */
export function checkCluster(founding: Founding, trust: Trust): ClusterCheck {
  const meant =
    trust.kind === 'genesis' ? trust.clusterId : trust.policy.logs.map(({ key }) => key.name)
  const text = JSON.stringify([meant, founding.genesis, founding.epoch])
  return lastFounding.of(trust, text, () => checkFounding(founding, trust))
}

function checkFounding({ genesis: json, epoch }: Founding, trust: Trust): ClusterCheck {
  const decoded = decodeGenesis(encodeCanonical(json))
  if (decoded.kind === 'refused') {
    const { code, message } = decoded.refusal
    const found = code === 'VERSION_UNKNOWN' ? missing : bad
    return { finding: found('cluster', message), cluster: null }
  }
  const { genesis, clusterId } = decoded
  const restored = epoch === null ? null : begunBy(epoch, decoded)
  if (restored?.kind === 'refused') {
    return { finding: bad('cluster', `the restore document: ${restored.why}`), cluster: null }
  }
  const begun = restored?.value ?? null
  const origin = originOf(genesis, clusterId, begun?.body.epoch)
  if (trust.kind === 'genesis' && trust.clusterId !== clusterId) {
    return {
      finding: bad('cluster', `it belongs to another cluster: ${shortOrigin(origin)}`),
      cluster: null,
    }
  }
  const isNamed =
    trust.kind === 'policy' && trust.policy.logs.some(({ key }) => key.name === origin)
  if (trust.kind === 'policy' && !isNamed) {
    return {
      finding: missing('cluster', `the trust policy does not list the log ${origin}`),
      cluster: null,
    }
  }
  if (begun?.signers === null && !isNamed) {
    const found = `the cluster was restored, and too few of the signers are in genesis; use a trust policy that lists ${origin}`
    return { finding: missing('cluster', found), cluster: null }
  }
  const name = shortOrigin(origin)
  const found = begun?.signers ? `${name}, restored by ${begun.signers.join(', ')}` : name
  const nodes = begun?.body.nodes ?? genesis.nodes
  const stood = begun?.signers ? begun.body.post : null
  const cluster = { genesis, clusterId, origin, nodes, begun: begun?.body ?? null, stood }
  return { finding: good('cluster', found), cluster }
}

/** `signers`: null when genesis does not know enough of them. */
function begunBy(
  json: JsonObject,
  cluster: { readonly genesis: Genesis; readonly clusterId: Hex32 },
): Parsed<{ readonly body: RecoverBody; readonly signers: readonly Id[] | null }> {
  const signed = jointFromJson(json)
  if (signed.kind === 'refused') return signed
  const decoded = decodeRecovery(signed.value)
  if (decoded.kind === 'refused') return malformed(decoded.refusal.message)
  const checked = checkRecoveryByGenesis(signed.value, cluster, verifyStrict)
  if (checked.kind === 'ok') return parsed({ body: checked.body, signers: checked.signers })
  const { code, message } = checked.refusal
  return code === 'NOT_APPROVED'
    ? parsed({ body: decoded.body, signers: null })
    : malformed(message)
}

/** Whom the reader of a receipt trusts: a policy file, or the nodes of a known genesis. */
export type Trust =
  | { readonly kind: 'policy'; readonly policy: TrustPolicy }
  | { readonly kind: 'genesis'; readonly clusterId: string }

const nodesGroup = 'nodes'

type SigningNode = Pick<GenesisNode, 'id' | 'role' | 'logKey' | 'cosignerKey'>

/** Any node may sign as the log, and a majority of the voters must have cosigned. */
export function policyOfNodes(origin: string, nodes: readonly SigningNode[]): TrustPolicy {
  const voters = nodes.filter(({ role }) => role === 'voter')
  const members = voters.map(({ id }) => id)
  return {
    logs: nodes.flatMap(({ logKey }) => keyOf(origin, noteKeyTypes.ed25519, logKey)),
    witnesses: new Map(
      voters.flatMap(({ id, cosignerKey }) =>
        keyOf(cosignerName(origin, id), noteKeyTypes.cosignature, cosignerKey).map(
          (trusted) => [id, trusted] as const,
        ),
      ),
    ),
    groups: new Map([[nodesGroup, { threshold: Math.floor(members.length / 2) + 1, members }]]),
    quorum: nodesGroup,
  }
}

/** All nodes together do not reach the quorum: it takes somebody from outside of the cluster. */
export function asksForWitnesses(policy: TrustPolicy, origin: string): boolean {
  return !isQuorum(policy, new Set(namesOf(policy, (name) => isNode(name, origin))))
}

/** The quorum would be reached if everybody from outside of the cluster had cosigned. */
export function lacksOnlyWitnesses(
  policy: TrustPolicy,
  origin: string,
  seen: readonly SeenCosignature[],
): boolean {
  const outside = namesOf(policy, (name) => !isNode(name, origin))
  return isQuorum(policy, new Set([...outside, ...seen.map(({ witness }) => witness)]))
}

function namesOf(policy: TrustPolicy, isMeant: (keyName: string) => boolean): readonly string[] {
  return [...policy.witnesses].flatMap(([name, { key }]) => (isMeant(key.name) ? [name] : []))
}

function isNode(keyName: string, origin: string): boolean {
  return keyName.startsWith(cosignerName(origin, ''))
}

function cosignerName(origin: string, node: string): string {
  return `${origin}/node/${node}`
}

function keyOf(name: string, type: NoteKeyType, spki: string) {
  const decoded = decodePublicKey(spki)
  return decoded.kind === 'ok' ? [{ key: verifierKey(name, type, decoded.publicKey) }] : []
}
