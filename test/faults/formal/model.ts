/**
 * The actions and bounds of a search. Timeouts use the fewest ticks that keep them distinct, and the core's randomness
 * is fixed.
 */
import type { NodeId } from '../../../src/core/raft/index.js'

export interface Bounds {
  readonly nodes: number
  /** No node campaigns beyond this term. */
  readonly terms: number
  /** No proposal makes a log longer than this; no-ops count. */
  readonly entries: number
  readonly crashes: number
  /** The most messages in flight. Above that, each choice of messages to drop gives its own state. */
  readonly messages: number
}

export interface InitialState {
  readonly name: string
  /** For each node: the terms of its log entries from index 1, its current term, and its vote in that term. */
  readonly nodes: readonly {
    readonly log: readonly number[]
    readonly term: number
    readonly votedFor: NodeId | null
  }[]
}

/**
 * One step of the cluster. A node's writes become durable at the end of the step that requested them. With `crash`, the
 * node crashes before any of them reaches the disk. A `restart` is a crash between two steps.
 */
export interface Action {
  readonly kind: 'timeout' | 'heartbeat' | 'propose' | 'restart' | 'deliver'
  /** The node that acts. For a delivery, this is the receiver. */
  readonly node: NodeId
  /** The delivered message, or null for other kinds. */
  readonly message: string | null
  readonly crash: boolean
}

/** The election timeout is two ticks, and the heartbeat interval is one. */
export const ticks = { heartbeat: 1, electionMin: 2, electionMax: 3 }

export class SafetyViolation extends Error {}

export function nodeId(at: number): NodeId {
  return String.fromCharCode('a'.charCodeAt(0) + at)
}
