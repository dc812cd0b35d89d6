/**
 * Checks safety across all nodes: election safety, log matching, leader completeness and state machine safety (Raft
 * paper, figure 3). It also checks that committed entries are durable on a majority, and that a node votes once per
 * term, even across restarts.
 */
import {
  decodeConfiguration,
  type Configuration,
  type Entry,
  type Message,
  type NodeId,
  type RaftFacts,
} from '../../../src/core/raft/index.js'
import { isQuorum, type LogView } from './log-view.js'

/** What the oracles need to know about a disk. */
export interface ObservedDisk {
  /** Returns true if the entry is durable, in the log or covered by a snapshot. */
  holds(entry: Entry): boolean
}

/** The application's view of entries. It describes their contents and is notified of each commit. */
export interface EntryReader {
  describe(entry: Entry): string
  committed(entry: Entry): void
}

export class OracleViolation extends Error {
  override readonly name = 'OracleViolation'
  readonly facts: Readonly<Record<string, unknown>>

  constructor(sentence: string, facts: Readonly<Record<string, unknown>>) {
    super(`${sentence} ${JSON.stringify(facts)}`)
    this.facts = facts
  }
}

function hold(
  condition: boolean,
  sentence: string,
  facts: Readonly<Record<string, unknown>>,
): asserts condition {
  if (!condition) throw new OracleViolation(sentence, facts)
}

interface Committed {
  readonly entry: Entry
  /** The term of the first node that was seen to commit the entry. */
  readonly inTerm: number
}

export class Oracles {
  private readonly leaders = new Map<number, NodeId>()
  private readonly votes = new Map<string, NodeId>()
  /** Maps `index/term` to the entry's value and the term of its predecessor. */
  private readonly known = new Map<string, { readonly value: string; readonly before: number }>()
  readonly committed: Committed[] = []
  /** The configuration entries that were sent, by index. Some may still be in flight. */
  private readonly sentConfigurations = new Map<number, readonly Configuration[]>()
  private readonly disks: ReadonlyMap<NodeId, ObservedDisk>
  private readonly reader: EntryReader

  constructor(disks: ReadonlyMap<NodeId, ObservedDisk>, reader: EntryReader) {
    this.disks = disks
    this.reader = reader
  }

  /** The number of terms that had a leader. */
  get leadersSeen(): number {
    return this.leaders.size
  }

  /**
   * Returns the configurations that were sent but are not committed. A node may adopt one even after its sender has
   * lost it, so any check for a live majority must include them all.
   */
  uncommittedConfigurations(): readonly Configuration[] {
    for (const index of this.sentConfigurations.keys()) {
      if (index <= this.committed.length) this.sentConfigurations.delete(index)
    }
    return [...this.sentConfigurations.values()].flat()
  }

  sent(message: Message): void {
    if (message.kind === 'append') this.noteConfigurations(message.entries)
    if (message.kind === 'voteReply' && message.granted) {
      this.vote(message.from, message.term, message.to)
    }
    if (message.kind === 'vote') this.vote(message.from, message.term, message.from)
  }

  /** Log matching: on every node, the same index and term mean the same entry and predecessor. */
  appended(node: NodeId, entry: Entry, termBefore: number): void {
    const place = `${entry.index}/${entry.term}`
    const value = this.reader.describe(entry)
    const known = this.known.get(place)
    if (known === undefined) this.known.set(place, { value, before: termBefore })
    else {
      hold(known.value === value && known.before === termBefore, 'log matching', {
        node,
        place,
        value,
        termBefore,
        known,
      })
    }
  }

  /**
   * Call after every drain, even one without output: a node whose apply window is full commits without producing any.
   * `log` is the node's in-memory log.
   */
  observe(node: NodeId, before: RaftFacts, after: RaftFacts, log: LogView): void {
    if (after.role === 'leader') this.leads(node, before, after, log)
    // One drain may commit under one configuration and append the next, so a majority of either is accepted.
    const inForce = [before.configuration, after.committedConfiguration, after.configuration]
    const first = Math.max(before.commitIndex, log.anchorIndex) + 1
    for (let index = first; index <= after.commitIndex; index += 1) {
      this.commits(node, after.term, log.at(index), inForce)
    }
    // A restart and a snapshot move the commit index past entries that the loop above never sees.
    const { commitIndex } = after
    const term = after.termRuns.findLast((run) => run.first <= commitIndex)?.term
    const knownTerm = this.committed[commitIndex - 1]?.entry.term
    hold(
      commitIndex === 0 || (knownTerm !== undefined && knownTerm === term),
      'a commit index names an entry that was seen to be committed',
      { node, commitIndex, term, knownTerm },
    )
  }

  applied(node: NodeId, entry: Entry): void {
    const known = this.committed[entry.index - 1]?.entry
    hold(
      known !== undefined && this.isSame(known, entry),
      'state machine safety: only what is committed is applied',
      { node, index: entry.index, term: entry.term, knownTerm: known?.term },
    )
  }

  private noteConfigurations(entries: readonly Entry[]): void {
    for (const { kind, index, payload } of entries) {
      if (kind !== 'configuration' || index <= this.committed.length) continue
      const configuration = decodeConfiguration(payload)
      if (configuration === null) continue
      const noted = this.sentConfigurations.get(index) ?? []
      this.sentConfigurations.set(index, [...noted, configuration])
    }
  }

  private vote(voter: NodeId, term: number, candidate: NodeId): void {
    const key = `${voter}@${term}`
    const known = this.votes.get(key)
    hold(known === undefined || known === candidate, 'a node votes once in a term', {
      voter,
      term,
      candidate,
      known,
    })
    this.votes.set(key, candidate)
  }

  private isSame(a: Entry, b: Entry): boolean {
    return a.term === b.term && this.reader.describe(a) === this.reader.describe(b)
  }

  private leads(node: NodeId, before: RaftFacts, after: RaftFacts, log: LogView): void {
    const known = this.leaders.get(after.term)
    hold(known === undefined || known === node, 'election safety: one leader a term', {
      term: after.term,
      node,
      known,
    })
    this.leaders.set(after.term, node)
    if (before.role === 'leader' && before.term === after.term) return
    // A leader elected late, in an outdated term, need not have what a later term committed.
    const last = this.committed.findLast((committed) => committed.inTerm < after.term)
    if (last === undefined || last.entry.index <= log.anchorIndex) return
    hold(
      log.at(last.entry.index)?.term === last.entry.term,
      'leader completeness: a leader has every entry that was committed before its term',
      { node, term: after.term, index: last.entry.index, entryTerm: last.entry.term },
    )
  }

  private commits(
    node: NodeId,
    inTerm: number,
    entry: Entry | undefined,
    inForce: readonly Configuration[],
  ): void {
    hold(entry !== undefined, 'what is committed is in the log', { node, inTerm })
    const known = this.committed[entry.index - 1]
    if (known !== undefined) {
      hold(this.isSame(known.entry, entry), 'committed entries agree on all nodes', {
        node,
        index: entry.index,
        term: entry.term,
        knownTerm: known.entry.term,
      })
      return
    }
    hold(entry.index === this.committed.length + 1, 'entries are committed without a gap', {
      node,
      index: entry.index,
      committed: this.committed.length,
    })
    const holds = (id: NodeId): boolean => this.disks.get(id)?.holds(entry) === true
    hold(
      inForce.some((configuration) => isQuorum(configuration, holds)),
      'what is committed is durable on a majority',
      { node, index: entry.index, inForce, durable: [...this.disks.keys()].filter(holds) },
    )
    this.committed.push({ entry, inTerm })
    this.reader.committed(entry)
  }
}
