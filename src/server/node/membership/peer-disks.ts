/**
 * Remembers each peer's last disk report across restarts. Otherwise peers restored from an image while this node was
 * down would go unnoticed, and this node would look like the faulty one.
 */
import type { NodeId } from '../../../core/raft/index.js'
import type { PeerDiskRecord } from '../../storage/index.js'
import type { DiskReport } from '../../../wire/index.js'

type DiskState = Omit<DiskReport, 'setBack'>

/**
 * True if the disk has fewer writes than before, either now or when its current process started. The second test is
 * needed because the count may have passed the old number by the time it is reported.
 */
function wentBack(before: PeerDiskRecord, { writes, start }: DiskState): boolean {
  if (writes < before.writes) return true
  return start !== undefined && start.atMs !== before.startedMs && start.writes < before.writes
}

export class PeerDisks {
  readonly #records: Map<NodeId, PeerDiskRecord>
  #hasChanged = false

  constructor(before: readonly PeerDiskRecord[] = []) {
    this.#records = new Map(before.map((record) => [record.node, record]))
  }

  /** Records a peer's report. Returns the previous record if the disk was set back since. */
  received(node: NodeId, incarnation: string, disk: DiskState): PeerDiskRecord | null {
    const known = this.#records.get(node)
    const before = known?.incarnation === incarnation ? known : undefined
    const { writes, lastTerm, lastIndex } = disk
    const startedMs = disk.start?.atMs ?? 0
    this.#records.set(node, { node, incarnation, startedMs, writes, lastTerm, lastIndex })
    this.#hasChanged ||= before?.writes !== writes || before.startedMs !== startedMs
    return before !== undefined && wentBack(before, disk) ? before : null
  }

  /** Returns the records of these members if any has changed since the last call, else null. */
  takeChanges(members: readonly { readonly id: NodeId }[]): readonly PeerDiskRecord[] | null {
    if (!this.#hasChanged) return null
    this.#hasChanged = false
    return members.flatMap(({ id }) => this.#records.get(id) ?? [])
  }
}
