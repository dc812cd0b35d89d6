import { decodeLeaf } from '../../../core/audit/index.js'
import type { NodeId } from '../../../core/raft/index.js'
import type { Machine } from '../../../domain/queries/index.js'
import type { AuditFacts } from '../../../core/state-machine/index.js'
import type { AuditLogStore } from '../../storage/index.js'

/** The revision of everything that genesis writes. */
const genesisRevision = 1

/**
 * Finds the voters at the last certified tree, if the membership has changed since. An external verifier knows those
 * voters, and accepts the new ones from a tree that a majority of the old ones has cosigned.
 */
export class PreviousVoters {
  readonly #machine: Pick<Machine, 'membership' | 'reads'>
  readonly #auditLog: Pick<AuditLogStore, 'entry'>
  /** Membership changes up to this revision are covered by a certified tree. */
  #covered = genesisRevision

  constructor(parts: {
    readonly machine: Pick<Machine, 'membership' | 'reads'>
    readonly auditLog: Pick<AuditLogStore, 'entry'>
  }) {
    this.#machine = parts.machine
    this.#auditLog = parts.auditLog
  }

  /**
   * Returns an empty list if nothing has changed, or if this node lacks the last certified leaf. Throws TILES_DAMAGED.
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

  /** Returns the Raft index (the revision) that produced audit leaf `at`, or null if the leaf is missing. */
  async #madeBy(at: number): Promise<number | null> {
    const bytes = await this.#auditLog.entry(at)
    const leaf = bytes === null ? null : decodeLeaf(bytes)
    return leaf?.kind === 'ok' ? Math.max(leaf.value.ri, genesisRevision) : null
  }
}
