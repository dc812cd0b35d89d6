import type { GenesisNode } from '../../approval/index.js'
import { encodeCanonical, sha256Hex, shortCode } from '../../signing/index.js'

/**
 * What people compare with the operator of a node. Genesis and `/sys/nodes/` give the same code as the node's request.
 * The node key signs the rest of the request, so the code stands for all of it.
 */
export function nodeCode(node: Pick<GenesisNode, 'id' | 'nodeKey' | 'logKey' | 'cosignerKey'>): string {
  const { id, nodeKey, logKey, cosignerKey } = node
  return shortCode(sha256Hex(encodeCanonical({ id, nodeKey, logKey, cosignerKey })))
}
