/**
 * Checks safety across all nodes (Raft paper, figure 3): election safety, one vote per term even across restarts, log
 * matching, leader completeness and state machine safety. It also checks that committed entries are durable on a
 * majority, and that no read misses a committed entry.
 */
import {
  logIndex,
  type Configuration,
  type Entry,
  type LogIndex,
  type Message,
  type NodeId,
  type RaftFacts,
} from '../../../../src/core/raft/index.js'
import { majorityOf } from '../../../../src/core/raft/majority.js'
import type { StoredLog } from './stored-log.js'

export class OracleViolation extends Error {
  override readonly name = 'OracleViolation'

  constructor(sentence: string, facts: Readonly<Record<string, unknown>>) {
    super(`${sentence} ${JSON.stringify(facts)}`)
  }
}

interface Committed {
  readonly entry: Entry
  /** The term of the first node that was seen to commit the entry. */
  readonly inTerm: number
}

/** What the oracle needs to know about a node after a step. */
export interface Observed {
  readonly id: NodeId
  readonly before: RaftFacts
  readonly after: RaftFacts
  /** The node's in-memory log. */
  readonly log: StoredLog
  readonly configuration: Configuration
}

export class Oracles {
  private readonly leaders = new Map<number, NodeId>()
  private readonly votes = new Map<string, NodeId>()
  /** Maps `index/term` to the entry's value and the term of its predecessor. */
  private readonly known = new Map<string, { readonly value: string; readonly before: number }>()
  /** Committed entries by index. It has a gap where a scenario starts with entries already committed. */
  private readonly committed = new Map<number, Committed>()
  private committedMax: LogIndex = logIndex(0)
  private readonly disks: () => ReadonlyMap<NodeId, StoredLog>
  /** Nodes that the scenario plays. They have no core, and are assumed to hold every entry. */
  private readonly played: ReadonlySet<NodeId>

  constructor(disks: () => ReadonlyMap<NodeId, StoredLog>, played: ReadonlySet<NodeId>) {
    this.disks = disks
    this.played = played
  }

  /** The highest commit index of any node so far. */
  get commitMax(): LogIndex {
    return this.committedMax
  }

  committedAt(index: LogIndex): Entry | null {
    return this.committed.get(index)?.entry ?? null
  }

  sent(message: Message): void {
    if (message.kind === 'voteReply' && message.granted) {
      this.voted(message.from, message.term, message.to)
    }
    if (message.kind === 'vote') this.voted(message.from, message.term, message.from)
  }

  /** Log matching: on every node, the same index and term mean the same entry and predecessor. */
  appended(node: NodeId, entry: Entry, termBefore: number): void {
    const place = `${entry.index}/${entry.term}`
    const value = valueOf(entry)
    const known = this.known.get(place)
    if (known === undefined) this.known.set(place, { value, before: termBefore })
    else if (known.value !== value || known.before !== termBefore) {
      throw new OracleViolation('log matching', { node, place, value, termBefore, known })
    }
  }

  /** Records an entry that is already committed when the scenario starts. */
  initiallyCommitted(entry: Entry): void {
    this.committed.set(entry.index, { entry, inTerm: entry.term })
    this.committedMax = logIndex(Math.max(this.committedMax, entry.index))
  }

  observe(node: Observed): void {
    if (node.after.role === 'leader') this.leads(node)
    for (let index = node.before.commitIndex + 1; index <= node.after.commitIndex; index += 1) {
      // An installed snapshot moves the commit index past entries that the node never sees.
      if (index > node.log.anchor.index) this.commits(node, index)
    }
  }

  applied(node: NodeId, entry: Entry): void {
    const known = this.committed.get(entry.index)?.entry
    if (known?.term === entry.term && valueOf(known) === valueOf(entry)) return
    throw new OracleViolation('state machine safety: only what is committed is applied', {
      node,
      index: entry.index,
      term: entry.term,
      knownTerm: known?.term,
    })
  }

  /** `since` is the highest commit index of any node when the read arrived. */
  answered(node: NodeId, read: string, index: LogIndex, since: LogIndex): void {
    if (index >= since) return
    throw new OracleViolation('linearizability: a read misses what was committed before it', {
      node,
      read,
      index,
      since,
    })
  }

  private voted(voter: NodeId, inTerm: number, candidate: NodeId): void {
    const key = `${voter}@${inTerm}`
    const known = this.votes.get(key)
    if (known !== undefined && known !== candidate) {
      throw new OracleViolation('a node votes once in a term', { voter, inTerm, candidate, known })
    }
    this.votes.set(key, candidate)
  }

  private leads({ id, before, after, log }: Observed): void {
    const known = this.leaders.get(after.term)
    if (known !== undefined && known !== id) {
      throw new OracleViolation('election safety: one leader a term', {
        term: after.term,
        node: id,
        known,
      })
    }
    this.leaders.set(after.term, id)
    if (before.role === 'leader' && before.term === after.term) return
    for (const { entry, inTerm } of this.committed.values()) {
      // A leader elected late, in an outdated term, need not have what a later term committed.
      if (inTerm >= after.term || entry.index <= log.anchor.index) continue
      if (log.termAt(entry.index) !== entry.term) {
        throw new OracleViolation(
          'leader completeness: a leader has every entry that was committed before its term',
          { node: id, term: after.term, index: entry.index, entryTerm: entry.term },
        )
      }
    }
  }

  private commits({ id, after, log, configuration }: Observed, index: number): void {
    const entry = log.entryAt(index)
    if (entry === null) {
      throw new OracleViolation('what is committed is in the log', { node: id, index })
    }
    const known = this.committed.get(index)?.entry
    if (known !== undefined) {
      if (known.term === entry.term && valueOf(known) === valueOf(entry)) return
      throw new OracleViolation('committed entries agree on all nodes', {
        node: id,
        index,
        term: entry.term,
        knownTerm: known.term,
      })
    }
    for (const voters of [configuration.voters, configuration.outgoing]) {
      if (this.isDurable(entry, voters)) continue
      throw new OracleViolation('what is committed is durable on a majority', {
        node: id,
        index,
        voters,
      })
    }
    this.committed.set(index, { entry, inTerm: after.term })
    this.committedMax = logIndex(Math.max(this.committedMax, index))
  }

  private isDurable(entry: Entry, voters: readonly NodeId[]): boolean {
    if (voters.length === 0) return true
    const disks = this.disks()
    const holders = voters.filter((voter) => {
      const log = disks.get(voter)
      if (log === undefined) return this.played.has(voter)
      return entry.index <= log.anchor.index || log.termAt(entry.index) === entry.term
    })
    return holders.length >= majorityOf(voters.length)
  }
}

function valueOf(entry: Entry): string {
  return `${entry.kind} ${new TextDecoder().decode(entry.payload)}`
}
