/** A change of the nodes, as a verifier outside has to see it. */
import { decodeLeaf } from '../../audit/index.js'
import type { NodeId } from '../../raft/index.js'
import type { AuditFacts, Machine } from '../../state-machine/index.js'
import type { AuditLogStore } from '../../storage/index.js'

/** What genesis wrote has this revision. */
const genesisRevision = 1

/**
 * Who voted when the last certified tree was made, if the nodes have changed since. A verifier that follows the cluster
 * from outside knows those, and learns of the new ones from a tree that a majority of the old ones has cosigned.
 */
export class HandOver {
  readonly #machine: Pick<Machine, 'membership' | 'reads'>
  readonly #auditLog: Pick<AuditLogStore, 'entry'>
  /** Changes of the nodes up to this revision are covered by a certified tree. */
  #covered = genesisRevision

  constructor(parts: {
    readonly machine: Pick<Machine, 'membership' | 'reads'>
    readonly auditLog: Pick<AuditLogStore, 'entry'>
  }) {
    this.#machine = parts.machine
    this.#auditLog = parts.auditLog
  }

  /**
   * None when nothing has changed, or when this node does not hold the leaf that says since when.
   * Throws TILES_DAMAGED.
   */
  async votersBefore({ certified }: Pick<AuditFacts, 'certified'>): Promise<readonly NodeId[]> {
    if (this.#membership.revision <= this.#covered) return []
    const revision = certified === null ? genesisRevision : await this.#madeBy(certified.size - 1)
    if (revision === null) return []
    const { revision: changed, nodes, removed } = this.#membership
    if (changed <= revision) {
      this.#covered = changed
      return []
    }
    return [...nodes.map(({ id }) => id), ...removed].filter((id) => this.#voted(id, revision))
  }

  get #membership() {
    return this.#machine.membership()
  }

  #voted(id: NodeId, revision: number): boolean {
    const page = { limit: 1, before: revision + 1 }
    const [written] = this.#machine.reads.history(`/sys/nodes/${id}`, page)
    if (written?.content.kind !== 'value') return false
    return (written.content.value as { readonly role?: string }).role === 'voter'
  }

  /** Index of the entry that made this leaf. */
  async #madeBy(at: number): Promise<number | null> {
    const bytes = await this.#auditLog.entry(at)
    const leaf = bytes === null ? null : decodeLeaf(bytes)
    return leaf?.kind === 'ok' ? Math.max(leaf.value.ri, genesisRevision) : null
  }
}
