import { CountersignError } from '../../../base/errors.js'
import { logIndex, type Message, type NodeId, type Raft } from '../../../core/raft/index.js'
import type { PeerLogEnd } from './identity-watch.js'

/** The evidence that is saved on disk. The next start finds it and waits for an operator. */
interface OtherHistory {
  readonly format: 'countersign.other-history.v1'
  readonly leader: string
  readonly leaderTerm: number
  /** The first committed entry that differs, and its term on each side. */
  readonly index: number
  readonly ownTerm: number
  readonly otherTerm: number
}

export class HistoryOverwritten extends CountersignError {
  readonly evidence: OtherHistory
  /** The message without its guess at the cause. */
  readonly finding: string

  constructor(evidence: OtherHistory) {
    const unexplained =
      'Either this node was altered, or the others run on older copies of their disks and only this node has what they lost.'
    const { leader, index } = evidence
    const finding = `The leader ${leader} has a different entry ${index} from the one committed here.`
    super('RAFT_SAFETY_VIOLATION', `${finding} ${unexplained} Nothing was written.`, {
      details: { ...evidence },
    })
    this.finding = finding
    this.evidence = evidence
  }
}

/**
 * Detects an append that would overwrite committed entries. That cannot happen with intact disks: either this node was
 * altered, or a majority was set back to older disks and lost what it had committed. Raft would stop on a broken
 * invariant; this check comes first, to give a useful error.
 *
 * `lost` is the end of the leader's log before it was set back. Entries that both nodes held then may have been
 * committed without this node knowing, so they are protected too.
 */
export function findCommittedConflict(
  message: Message,
  raft: Pick<Raft, 'termAt' | 'status'>,
  lost: PeerLogEnd | null = null,
): HistoryOverwritten | null {
  if (message.kind !== 'append') return null
  const [first] = message.entries
  // Most appends only extend the log.
  if (first === undefined || raft.termAt(first.index) === null) return null
  const { commitIndex, term } = raft.status()
  if (message.term < term) return null
  const isShared = lost !== null && raft.termAt(logIndex(lost.lastIndex)) === lost.lastTerm
  const keptIndex = Math.max(commitIndex, isShared ? lost.lastIndex : 0)
  for (const { index, term: otherTerm } of message.entries) {
    const ownTerm = index > keptIndex ? null : raft.termAt(index)
    if (ownTerm === null || ownTerm === otherTerm) continue
    return new HistoryOverwritten({
      format: 'countersign.other-history.v1',
      leader: message.from,
      leaderTerm: message.term,
      index,
      ownTerm,
      otherTerm,
    })
  }
  return null
}

/** Names the members that were set back, for a node's exit message. Returns null if none is known. */
export function setBackStory(self: NodeId, setBack: readonly NodeId[]): string | null {
  if (setBack.length === 0) return null
  const names = setBack.map((id) => (id === self ? `${id} (this node)` : id)).join(', ')
  const holds = setBack.includes(self)
    ? 'A node that was not may have the only copy of changes that this one has lost.'
    : 'This node may have the only copy of the changes that were lost.'
  return `Set back to an older disk: ${names} (MEMBER_SET_BACK). ${holds} Delete nothing.`
}
