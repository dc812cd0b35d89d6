/**
 * Remembers each peer's last disk report across restarts. Otherwise peers restored from an image while this node was
 * down would go unnoticed, and this node would look like the faulty one.
 */
import type { NodeId } from '../../raft/index.js'
import type { PeerDiskRecord } from '../../storage/index.js'
import type { DiskReport } from '../../wire/index.js'

type Stand = Omit<DiskReport, 'setBack'>

/**
 * True if the disk has fewer writes than before, either now or when its current process started. The second test is
 * needed because the count may have passed the old number by the time it is reported.
 */
function wentBack(before: PeerDiskRecord, { writes, start }: Stand): boolean {
  if (writes < before.writes) return true
  return start !== undefined && start.atMs !== before.startedMs && start.writes < before.writes
}

export class PeerDisks {
  readonly #records: Map<NodeId, PeerDiskRecord>
  #hasNews = false

  constructor(before: readonly PeerDiskRecord[] = []) {
    this.#records = new Map(before.map((record) => [record.node, record]))
  }

  /** Records a peer's report. Returns the previous record if the disk was set back since. */
  heard(node: NodeId, incarnation: string, stand: Stand): PeerDiskRecord | null {
    const known = this.#records.get(node)
    const before = known?.incarnation === incarnation ? known : undefined
    const { writes, lastTerm, lastIndex } = stand
    const startedMs = stand.start?.atMs ?? 0
    this.#records.set(node, { node, incarnation, startedMs, writes, lastTerm, lastIndex })
    this.#hasNews ||= before?.writes !== writes || before.startedMs !== startedMs
    return before !== undefined && wentBack(before, stand) ? before : null
  }

  /** Returns the records of these members if any has changed since the last call, else null. */
  takeNews(members: readonly { readonly id: NodeId }[]): readonly PeerDiskRecord[] | null {
    if (!this.#hasNews) return null
    this.#hasNews = false
    return members.flatMap(({ id }) => this.#records.get(id) ?? [])
  }
}
