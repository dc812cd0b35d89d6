/**
 * What the disk of each peer held when it spoke last, across starts of this node. Without that, machines that were
 * put back to an image while this node was down would go unnoticed, and this node would seem the odd one.
 */
import type { NodeId } from '../../raft/index.js'
import type { PeerDiskRecord } from '../../storage/index.js'
import type { DiskReport } from '../../wire/index.js'

type Stand = Omit<DiskReport, 'setBack'>

/**
 * A disk has gone back when it has seen fewer writes than it had, or had when its present process started: by the
 * time that this node hears of it, it may have counted past the old number.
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

  /** Notes a peer's own report. Gives what its disk held before, if it has gone back since. */
  heard(node: NodeId, incarnation: string, stand: Stand): PeerDiskRecord | null {
    const known = this.#records.get(node)
    const before = known?.incarnation === incarnation ? known : undefined
    const { writes, lastTerm, lastIndex } = stand
    const startedMs = stand.start?.atMs ?? 0
    this.#records.set(node, { node, incarnation, startedMs, writes, lastTerm, lastIndex })
    this.#hasNews ||= before?.writes !== writes || before.startedMs !== startedMs
    return before !== undefined && wentBack(before, stand) ? before : null
  }

  /** The records of these members, if any has changed since the last call. */
  takeNews(members: readonly { readonly id: NodeId }[]): readonly PeerDiskRecord[] | null {
    if (!this.#hasNews) return null
    this.#hasNews = false
    return members.flatMap(({ id }) => this.#records.get(id) ?? [])
  }
}
