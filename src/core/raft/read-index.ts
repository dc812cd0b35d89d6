/**
 * ReadIndex: linearizable reads without a log entry (6.4). One round of heartbeats confirms that the node was still
 * leader after a read arrived. The heartbeats carry an increasing token that the leader generates, and replies count
 * only in its term. A client's request id cannot serve as the token, because the client may reuse it while old replies
 * are in flight.
 */
import { pushAll } from '../../base/lists.js'
import { quorumValue, type VoterSets } from './majority.js'
import type { LogIndex, NodeId } from './types.js'

interface ReadBatch {
  readonly token: number
  /** The commit index when the token was issued. The read must see at least this index. */
  readonly index: LogIndex
  readonly ids: readonly number[]
}

export class ReadQueue {
  private readonly self: NodeId
  private readonly acked = new Map<NodeId, number>()
  private lastToken: number
  /** Reads without a token. They wait for the end of the batch, or for the first commit of this term. */
  private fresh: number[] = []
  /** Reads that wait for a quorum, ordered by token. */
  private asked: ReadBatch[] = []
  private confirmed: ReadBatch[] = []

  /** `lastToken` is the last token that this process issued, so that none is reused. */
  constructor(self: NodeId, lastToken: number) {
    this.self = self
    this.lastToken = lastToken
  }

  get count(): number {
    const batches = [...this.asked, ...this.confirmed]
    return this.fresh.length + batches.reduce((sum, batch) => sum + batch.ids.length, 0)
  }

  get latestToken(): number {
    return this.lastToken
  }

  /** The highest acknowledged token, for the invariant checks. */
  get ackedTokenMax(): number {
    let max = 0
    for (const token of this.acked.values()) max = Math.max(max, token)
    return max
  }

  /** The token for the next heartbeats, or 0 if no read waits for a quorum. */
  get tokenToSend(): number {
    return this.asked.length > 0 ? this.lastToken : 0
  }

  add(id: number): void {
    this.fresh.push(id)
  }

  /** Issues one token for all new reads. Returns false if there were none. */
  open(commit: LogIndex): boolean {
    if (this.fresh.length === 0) return false
    this.lastToken += 1
    this.asked.push({ token: this.lastToken, index: commit, ids: this.fresh })
    this.fresh = []
    this.acked.set(this.self, this.lastToken)
    return true
  }

  /** Ignores an old token, and one that was never issued. */
  acknowledge(peer: NodeId, token: number): void {
    if (token <= (this.acked.get(peer) ?? 0) || token > this.lastToken) return
    this.acked.set(peer, token)
  }

  forget(peer: NodeId): void {
    this.acked.delete(peer)
  }

  /**
   * Confirms the reads that a quorum of the current configuration has acknowledged. The token may have been issued
   * under another configuration. That is safe: a rival elected earlier had a quorum of this configuration or an
   * adjacent one, and such quorums overlap (4.3).
   */
  confirm(voterSets: VoterSets): void {
    let batch = this.asked[0]
    if (batch === undefined) return
    const reached = quorumValue(voterSets, (voter) => this.acked.get(voter) ?? 0)
    while (batch !== undefined && batch.token <= reached) {
      this.confirmed.push(batch)
      this.asked.shift()
      batch = this.asked[0]
    }
  }

  /** Removes and returns the confirmed reads whose index is applied. */
  takeReady(applied: LogIndex): readonly { readonly id: number; readonly index: LogIndex }[] {
    if (this.confirmed.length === 0) return []
    const ready = this.confirmed.filter((batch) => batch.index <= applied)
    if (ready.length === 0) return []
    this.confirmed = this.confirmed.filter((batch) => batch.index > applied)
    return ready.flatMap((batch) => batch.ids.map((id) => ({ id, index: batch.index })))
  }

  /** Removes and returns all pending reads. Called when the leader steps down. */
  takeAll(): number[] {
    const ids = [...this.confirmed, ...this.asked].flatMap((batch) => batch.ids)
    pushAll(ids, this.fresh)
    this.confirmed = []
    this.asked = []
    this.fresh = []
    return ids
  }
}
