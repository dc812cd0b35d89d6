/**
 * Follows another cluster's nodes from those in its document, so that replacing one there needs no approval here. Apply
 * runs this, so unlike the receipt verifier it may never change. It believes the same leaves and cosignatures, and
 * takes the new nodes from their digest in the leaf.
 */
import { nodesDigest } from '../../approval/documents/node.js'
import type { FederatedCluster } from '../../approval/documents/federation.js'
import { logOriginName } from '../../approval/recovery.js'
import { checkProof } from '../../audit/checkpoint/check-proof.js'
import type { TrustPolicy } from '../../audit/checkpoint/trust-policy.js'
import { hashOfLeaf } from '../../audit/frozen/activation-leaf.js'
import type { ExcerptHandover } from '../../audit/frozen/fields.js'
import { policyOfNodes } from '../../audit/frozen/nodes-policy.js'
import { membersOf } from '../../../base/unknown-json.js'

export function listedNodesOf(cluster: FederatedCluster): TrustPolicy {
  const voters = cluster.nodes.map((node) => ({ ...node, role: 'voter' as const }))
  return policyOfNodes(logOriginName(cluster, cluster.clusterId, cluster.epoch), voters)
}

/** Returns the policy of the latest nodes, or the reason why a handover is not valid. */
export function followNodes(
  cluster: FederatedCluster,
  log: string,
  handovers: readonly ExcerptHandover[],
): TrustPolicy | string {
  let policy = listedNodesOf(cluster)
  // An older handover would bring back nodes that had left when the document was written.
  let last = cluster.since
  for (const { leaf, proof, nodes } of handovers) {
    const { ri: index, origin, type, body } = leaf
    const isNext =
      typeof index === 'number' &&
      index > last &&
      origin === log &&
      (type === 'activated' || type === 'replaced') &&
      membersOf(body)['nodes'] === nodesDigest(nodes)
    if (!isNext) return 'a change of its nodes is too old, or names other nodes'
    const next = policyOfNodes(log, nodes)
    // A node that has just joined may sign as the log.
    const signers = { ...policy, logs: [...policy.logs, ...next.logs] }
    if (checkProof(proof, signers, hashOfLeaf(leaf)).verdict !== 'valid')
      return 'a change of its nodes is not certified by the nodes before it'
    policy = next
    last = index
  }
  return policy
}
