/**
 * The changes of a cluster's nodes, as every receipt has them, in a file of their own. It lets those who see only
 * checkpoints follow the nodes: monitors, backups and witnesses (docs/reference/audit-formats.md#proof-of-the-nodes).
 */
import type { Parsed } from '../../signing/parsed.js'
import type { TrustPolicy } from '../checkpoint/trust-policy.js'
import { expectFields, expectObject, MalformedField } from '../frozen/fields.js'
import { checkCluster, isNode, type ClusterDocuments, type Trust } from './check-cluster.js'
import { trustedNow } from './check-receipt.js'
import { decodeFile, epochField, expectMembers, optionalEpoch } from './decode-receipt.js'
import { receiptDepthMax } from './limits.js'
import type { Receipt } from './receipt.js'
import { membersJson, spaced } from './render.js'

export type NodesProof = ClusterDocuments & Pick<Receipt, 'members'>

const format = 'countersign.nodes.v1'
/** The name of the file under a log's prefix, and in a mirror. */
export const nodesProofName = 'nodes'
/** Genesis, and several hundred changes of the nodes. */
export const nodesProofBytesMax = 4 * 1024 * 1024

export function encodeNodesProof({ genesis, epoch, members }: NodesProof): Uint8Array {
  const json = { format, genesis, ...(epoch && { epoch }), members: membersJson(members) }
  return new TextEncoder().encode(spaced(json))
}

export function decodeNodesProof(bytes: Uint8Array): Parsed<NodesProof> {
  return decodeFile(bytes, receiptDepthMax, (json) => {
    const given = expectObject(json, 'the file')
    const of = expectFields(json, 'the file', [
      'format',
      'genesis',
      'members',
      ...epochField(given),
    ])
    if (of('format') !== format) throw new MalformedField(`its format is not ${format}`)
    return {
      genesis: expectObject(of('genesis'), 'genesis'),
      epoch: optionalEpoch(given),
      members: expectMembers(of('members')),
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
  if (proof === null) return policy
  const members = proof.members.filter((step) => size === undefined || step.proof.index < size)
  return follow({ ...proof, members }, origin, policy)?.policy ?? policy
}

/**
 * Returns the proof in `bytes` if it moves the policy and continues the known one, or else null. So nodes that have left
 * cannot begin another line of successors.
 */
export function laterNodesProof(
  bytes: Uint8Array,
  known: NodesProof | null,
  { origin, policy }: { readonly origin: string; readonly policy: TrustPolicy },
): NodesProof | null {
  const decoded = decodeNodesProof(bytes)
  if (decoded.kind === 'refused' || policyFor({ origin }, policy, decoded.value) === policy)
    return null
  const handoversIn = (proof: NodesProof | null): readonly string[] => {
    const { handovers = [] } = (proof && follow(proof, origin, policy)) ?? {}
    return handovers.map((handover) => handover.proof.note.text)
  }
  const before = handoversIn(known)
  const after = handoversIn(decoded.value)
  const isLater = after.length > before.length && before.every((text, at) => text === after[at])
  return isLater ? decoded.value : null
}

function follow(
  proof: NodesProof,
  origin: string,
  policy: TrustPolicy,
): ReturnType<typeof trustedNow> | null {
  // Where the policy lists cosigners, only their majority can hand over, so a restore needs no name. Otherwise one node
  // could invent a restore that makes it the only voter.
  const listsCosigners = [...policy.witnesses.values()].some(({ key }) => isNode(key.name, origin))
  const trust: Trust = { kind: 'policy', policy, accepts: () => listsCosigners }
  const { cluster } = checkCluster(proof, trust)
  return cluster?.origin === origin ? trustedNow(proof, trust, cluster) : null
}
