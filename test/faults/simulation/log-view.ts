/** A copy of a node's log for the oracles, built from the node's disk writes. */
import type {
  Configuration,
  Entry,
  LogAnchor,
  NodeId,
  PersistEffect,
} from '../../../src/core/raft/index.js'
import { majorityOf } from '../../../src/core/raft/majority.js'

/** The part of a persist effect or log store batch that changes the log. */
export type LogChange = Pick<PersistEffect, 'install' | 'truncateAfter' | 'entries' | 'purgeTo'>

export class LogView {
  private anchor: LogAnchor
  private entries: Entry[]

  constructor(anchor: LogAnchor, entries: readonly Entry[]) {
    this.anchor = anchor
    this.entries = [...entries]
  }

  get anchorIndex(): number {
    return this.anchor.index
  }

  at(index: number): Entry | undefined {
    return this.entries[index - this.anchor.index - 1]
  }

  /** Calls `appended` for each new entry, with the term of the entry before it. */
  follow(effect: LogChange, appended: (entry: Entry, termBefore: number) => void): void {
    if (effect.install !== null) {
      this.anchor = effect.install
      this.entries = []
    }
    if (effect.truncateAfter !== null) {
      this.entries.length = Math.max(0, effect.truncateAfter - this.anchor.index)
    }
    for (const entry of effect.entries) {
      appended(entry, this.entries.at(-1)?.term ?? this.anchor.term)
      this.entries.push(entry)
    }
    if (effect.purgeTo !== null && effect.purgeTo > this.anchor.index) {
      const last = this.at(effect.purgeTo)
      this.entries.splice(0, effect.purgeTo - this.anchor.index)
      this.anchor = { index: effect.purgeTo, term: last?.term ?? this.anchor.term }
    }
  }
}

/** Returns true if the nodes for which `holds` is true are a majority, of both voter sets in a joint configuration. */
export function isQuorum(configuration: Configuration, holds: (id: NodeId) => boolean): boolean {
  const { voters, outgoing } = configuration
  return [voters, outgoing].every(
    (half) => half.length === 0 || half.filter(holds).length >= majorityOf(half.length),
  )
}
