/**
 * The changes of a cluster's nodes in a file of their own. It lets those who see only checkpoints follow the nodes:
 * monitors, backups and witnesses (docs/reference/audit-formats.md#proof-of-the-nodes). Witnesses are outsiders, so it
 * lacks what people have written in those changes.
 */
import { isSameBytes } from '../../../base/bytes.js'
import { membersOf } from '../../../base/unknown-json.js'
import { nodesDigest } from '../../approval/documents/node.js'
import type { GenesisNode } from '../../approval/documents/types.js'
import type { Parsed } from '../../signing/parsed.js'
import type { TrustPolicy } from '../checkpoint/trust-policy.js'
import { hashOfLeaf } from '../frozen/activation-leaf.js'
import {
  expectFields,
  expectHandover,
  expectList,
  expectObject,
  MalformedField,
  type ExcerptHandover,
} from '../frozen/fields.js'
import {
  checkCluster,
  isNode,
  type ReceiptCluster,
  type ClusterDocuments,
} from './check-cluster.js'
import { trustedNow } from './check-receipt.js'
import { decodeFile, epochField, optionalEpoch } from './decode-receipt.js'
import { checkHandover, followPolicy, type PolicyHandover } from './follow-policy.js'
import { receiptDepthMax } from './limits.js'
import type { Receipt } from './receipt.js'
import { handoverJson, spaced } from './render.js'
import { readRestore } from './restores.js'

export interface NodesProof extends ClusterDocuments {
  readonly handovers: readonly ExcerptHandover[]
}

const format = 'countersign.nodes.v1'
/** The name of the file under a log's prefix, and in a mirror. */
export const nodesProofName = 'nodes'
/** Genesis, and several hundred changes of the nodes. */
export const nodesProofBytesMax = 4 * 1024 * 1024

/** Makes the proof from the steps that a node puts into its own receipts. */
export function nodesProofOf(
  steps: ClusterDocuments & Pick<Receipt, 'members'>,
  clusterId: string,
): NodesProof {
  const { genesis, epoch } = steps
  const restore = epoch && readRestore(epoch)
  const restores = restore?.kind === 'ok' ? [restore.value.name] : []
  const trust = { kind: 'genesis', clusterId, restores } as const
  const { cluster } = checkCluster(steps, trust)
  const proven = cluster === null ? [] : trustedNow(steps, trust, cluster).handovers
  const handovers = proven.map(({ leaf, proof, after }) => ({ leaf, proof, nodes: after }))
  return { genesis, epoch, handovers }
}

export function encodeNodesProof({ genesis, epoch, handovers }: NodesProof): Uint8Array {
  const json = { format, genesis, ...(epoch && { epoch }), handovers: handovers.map(handoverJson) }
  return new TextEncoder().encode(spaced(json))
}

export function decodeNodesProof(bytes: Uint8Array): Parsed<NodesProof> {
  return decodeFile(bytes, receiptDepthMax, (json) => {
    const given = expectObject(json, 'the file')
    const names = ['format', 'genesis', 'handovers', ...epochField(given)]
    const of = expectFields(json, 'the file', names)
    if (of('format') !== format) throw new MalformedField(`its format is not ${format}`)
    return {
      genesis: expectObject(of('genesis'), 'genesis'),
      epoch: optionalEpoch(given),
      handovers: expectList(of('handovers'), 'handovers').map(expectHandover),
    }
  })
}

/**
 * Returns the policy with the nodes that sign a checkpoint of this size, or without a size the latest nodes. It is the
 * given object itself if the proof does not move it.
 */
export function policyFor(
  { origin, size }: { readonly origin: string; readonly size?: bigint },
  policy: TrustPolicy,
  proof: NodesProof | null,
): TrustPolicy {
  return followPolicy(policy, origin, coveredBy(size, handoversUnder(policy, origin, proof)))
}

/** Returns the nodes that sign a checkpoint of this size. The caller has checked the proof's genesis and restore. */
export function nodesAt(
  size: bigint,
  cluster: ReceiptCluster,
  proof: NodesProof,
): readonly GenesisNode[] {
  return coveredBy(size, validHandovers(proof, cluster)).at(-1)?.after ?? cluster.nodes
}

/**
 * Returns the valid part of the proof in `bytes`, if that moves the policy and goes on from the last known handover. So
 * nodes that have left cannot begin another line of successors. Otherwise returns null.
 */
export function laterNodesProof(
  bytes: Uint8Array,
  known: NodesProof | null,
  { origin, policy }: { readonly origin: string; readonly policy: TrustPolicy },
): NodesProof | null {
  const decoded = decodeNodesProof(bytes)
  if (decoded.kind === 'refused') return null
  const valid = handoversUnder(policy, origin, decoded.value)
  if (followPolicy(policy, origin, valid) === policy) return null
  // Earlier steps are not compared: one node could leave some out, and the whole proof would never be taken again.
  const last = handoversUnder(policy, origin, known).at(-1)
  const isLater =
    last === undefined ||
    valid.slice(0, -1).some(({ leaf }) => isSameBytes(hashOfLeaf(leaf), hashOfLeaf(last.leaf)))
  const handovers = decoded.value.handovers.slice(0, valid.length)
  return isLater ? { ...decoded.value, handovers } : null
}

const coveredBy = (
  size: bigint | undefined,
  all: readonly PolicyHandover[],
): readonly PolicyHandover[] => all.filter(({ proof }) => size === undefined || proof.index < size)

function handoversUnder(
  policy: TrustPolicy,
  origin: string,
  proof: NodesProof | null,
): readonly PolicyHandover[] {
  if (proof === null) return []
  // Where the policy lists cosigners, only their majority can hand over, so a restore needs no name. Otherwise one node
  // could invent a restore that makes it the only voter.
  const listsCosigners = [...policy.witnesses.values()].some(({ key }) => isNode(key.name, origin))
  const { cluster } = checkCluster(proof, { kind: 'policy', policy, accepts: () => listsCosigners })
  return cluster?.origin === origin ? validHandovers(proof, cluster) : []
}

/** Stops at the first step that a majority of the nodes before it has not certified. */
function validHandovers(
  { handovers }: NodesProof,
  { origin, nodes }: ReceiptCluster,
): readonly PolicyHandover[] {
  const valid: PolicyHandover[] = []
  for (const { leaf, proof, nodes: after } of handovers) {
    const last = valid.at(-1)
    const handover = { leaf, proof, before: last?.after ?? nodes, after }
    const isNext =
      (leaf['type'] === 'activated' || leaf['type'] === 'replaced') &&
      membersOf(leaf['body'])['nodes'] === nodesDigest(after) &&
      proof.index > (last?.proof.index ?? -1n) &&
      checkHandover(handover, origin).verdict === 'valid'
    if (!isNext) break
    valid.push(handover)
  }
  return valid
}
