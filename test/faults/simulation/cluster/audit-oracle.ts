/**
 * Builds its own audit log tree from the leaves of committed entries. Checks that every certified or cosigned root
 * belongs to that tree, and that no node cosigns a smaller size than before, or two roots for one size.
 */
import {
  appendLeaf,
  emptyFrontier,
  leafHash,
  computeRoot,
  type Frontier,
} from '../../../../src/core/audit/index.js'
import type { Leaf } from '../../../../src/core/state-machine/audit/leaves.js'
import type { Applied } from '../../../../src/core/state-machine/index.js'
import type { SignedRoot } from '../../../../src/server/node/ports/index.js'
import type { NodeId } from '../../../../src/core/raft/index.js'
import { toHex } from '../../../../src/core/signing/index.js'
import { OracleViolation } from '../oracles.js'

export class AuditOracle {
  certified = 0
  /** The tree at each size. */
  private readonly trees: Frontier[] = [emptyFrontier]
  private index = 0
  private readonly cosigned = new Map<NodeId, { readonly size: number; readonly root: string }>()

  addGenesisLeaves(leaves: () => readonly Leaf[]): void {
    if (this.index === 0 && this.trees.length === 1) this.grow(leaves())
  }

  /** Every node reports every entry. Only the first report is used, since the others have the same state digest. */
  applied(index: number, { leaves, events }: Applied): void {
    if (index !== this.index + 1) return
    this.index = index
    this.grow(leaves)
    for (const event of events) {
      if (event.kind !== 'certified') continue
      this.certified = event.size
      this.check('a certified checkpoint is of the tree that was made', event.size, event.root)
    }
  }

  /** Checks a cosignature that a node sends. */
  signed(node: NodeId, { size, root: bytes }: SignedRoot): void {
    const root = toHex(bytes)
    this.check('a node cosigns the tree that was made', size, root)
    const last = this.cosigned.get(node)
    this.cosigned.set(node, { size, root })
    if (last === undefined || last.size < size || (last.size === size && last.root === root)) return
    const facts = { node, last, size, root }
    throw new OracleViolation('a node never cosigns less than before, nor another root', facts)
  }

  private grow(leaves: readonly Leaf[]): void {
    for (const { bytes } of leaves) {
      this.trees.push(appendLeaf(this.trees.at(-1) ?? emptyFrontier, leafHash(bytes)))
    }
  }

  private check(sentence: string, size: number, root: string): void {
    const tree = this.trees[size]
    if (tree !== undefined && toHex(computeRoot(tree)) === root) return
    throw new OracleViolation(sentence, { size, leaves: this.trees.length - 1, root })
  }
}
