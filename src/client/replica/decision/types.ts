/**
 * What goes into the decision of a replica, and what comes out. This folder uses five terms of its own:
 *
 * - A *delivery* is the writes that reach a replica with one revision.
 * - A value is *over* once it was rolled back, or was temporary and has ended.
 * - A change is *held back* if the program cannot take it, and runs without it.
 * - A *stand-in* is the earlier value that a path has meanwhile.
 * - A *turn* is a replica's slot in a rolling restart.
 */
import type { PathRange } from '../../../base/prefixes.js'
import type { ValueFault } from './faults.js'
import type { Values, VersionedValue } from './values.js'

export interface Situation {
  /** What the cluster has for this replica. Undefined until a node has said so, and again after a cut-off. */
  readonly snapshot: Values | undefined
  /** True if the snapshot has first values that no watch has brought yet. */
  readonly isAheadOfStages?: boolean
  readonly record: ReplicaRecord
  readonly health: ProgramHealth
  readonly turn: TurnState
  /** A clock that never jumps, for durations. */
  readonly nowMs: number
  /** The cluster's time as far as the replica knows, for the ends of temporary values. */
  readonly dateMs: number
  readonly traits: Traits
  /** True if a node can prove earlier values now. */
  readonly hasHistory: boolean
  /** True if no node has answered for `revertAfterMs`. */
  readonly isCutOff: boolean
  /** True while the replica looks for other values than those that it has just given up, or tries those again. */
  readonly hasGivenUp: boolean
}

/**
 * - `idle`: this process has given the program no values, or has stopped it.
 * - `starting`: it has new values, and no verdict yet.
 * - `unready`: the same, but nothing is lost by interrupting it.
 */
export type ProgramHealth = 'idle' | 'starting' | 'unready' | 'healthy' | 'failing'

/** How one kind of reader differs from the others. A change may also write paths outside its range. */
export interface Traits extends PathRange {
  readonly takesTurns: boolean
  /** How long a change waits before its turn, and how long if no node gives out turns. */
  readonly delayMs: number
  readonly spreadMs: number
  /** True if the program is stopped when its first values are rolled back. */
  readonly mayStop: boolean
  readonly revertAfterMs?: number | undefined
}

export interface TurnState {
  /** Since when the replica has wanted other values. */
  readonly sinceMs?: number
  /** What a node has said last. `stopped` lasts until a node says `go` or `free`. */
  readonly answer?: {
    readonly state: 'go' | 'free' | 'wait' | 'stopped' | 'unknown'
    /** The revision that the replica asked for. */
    readonly revision: number
    readonly atMs: number
    /** With `stopped`, the delivery that it may take alone now. */
    readonly passes?: number | undefined
  }
}

/** All that a replica stores. */
export interface ReplicaRecord {
  /** What the program was given last. */
  readonly running?: ValuesSelection | undefined
  /** How it does with that. Once values are `proven`, a failure has other causes. */
  readonly verdict: 'none' | 'failed' | 'healthy' | 'proven'
  /** Since when this process has seen it healthy. It is not stored. */
  readonly healthySinceMs?: number | undefined
  /** True if some running value was rolled back or has ended. */
  readonly isOver: boolean
  /** What ran well before, without anything that is over. */
  readonly good?: (ValuesSelection & { readonly replacedAtMs: number }) | undefined
  /** Set until the cluster has answered `revertAfterMs` after the latest change. */
  readonly unconfirmed?: { readonly revision: number; readonly sinceMs: number } | undefined
  readonly refused: readonly RefusedValues[]
  /** The temporary values among the running and the good ones. */
  readonly ends: readonly TemporaryEnd[]
}

/** Values for the program, and how they differ from the cluster's. */
export interface ValuesSelection {
  readonly values: Values
  /** True if they are exactly a snapshot, so that a watch can go on from them. */
  readonly isWhole: boolean
  /** They have each delivery up to this revision that is not `held`, and the later ones in `ahead`. */
  readonly upTo: number
  readonly ahead: readonly number[]
  readonly held: readonly HeldChange[]
}

export interface HeldChange {
  readonly changeId: string
  /** The revision that wrote it, and the one that delivered it to this replica. A stage may do that much later. */
  readonly revision: number
  readonly deliveredAt: number
  readonly fault: ValueFault
  /** True if the change is not known to be at fault, and only waits while the program tries another. */
  readonly isPutOff: boolean
  /** A path that stays unset, because no node can prove its earlier value. */
  readonly unproven?: string | undefined
}

/** Values that passed the check, and were given up after the program had got them. */
export interface RefusedValues {
  /** `refused`: the program rejected them. `reverted`: the replica lost the cluster with them. */
  readonly kind: 'refused' | 'reverted'
  readonly revision: number
  readonly why: string
  /** It covers all values that have this digest at these paths. Without paths, it covers any. */
  readonly paths: readonly string[]
  readonly digest: string
  /** From when they may be tried again, so 0 means now. Null until the replica's next retry, or for good after two cut-offs. */
  readonly retryAt: number | null
  /** True if these values have cut the replica off before. */
  readonly isRepeated?: boolean
}

/** When a temporary value ends, and what replaces it. A replica needs that for a start without the cluster. */
export interface TemporaryEnd {
  readonly path: string
  /** The revision that wrote the temporary value. */
  readonly revision: number
  readonly atMs: number
  readonly earlier: VersionedValue | null
}

/** A delivery that the replica cannot take, and for which it finds no earlier values. */
export interface ReplicaObstacle {
  readonly revision: number
  readonly fault: ValueFault
}

/** What a replica should run. */
export interface ValuesChoice {
  /** Undefined if it has nothing that the program can take. */
  readonly target: ValuesSelection | undefined
  readonly obstacle?: ReplicaObstacle | undefined
  /** When the first temporary value ends that stands in for one that is held back or stopped. */
  readonly standInEndsAt?: number | undefined
  /** Says that the target is over and that there is nothing better, or that a restore has brought it. */
  readonly warning?: string | undefined
}

export interface Apply {
  readonly kind: 'apply'
  readonly target: ValuesSelection
  readonly reason: 'change' | 'rollback' | 'cut-off' | 'start'
  /** Set if running values are over: what the program gets instead of those if it rejects the target. */
  readonly fallback?: ValuesSelection | undefined
  /** True if the program notices it, so that the other replicas must wait for the verdict. */
  readonly isTurn?: boolean
  /** The delivery with which it passes stopped turns. */
  readonly alone?: number
  readonly ends?: readonly TemporaryEnd[]
}

export interface AskForTurn {
  readonly kind: 'ask for turn'
  readonly revision: number
  /** The deliveries that it could take alone, while the turns are stopped. */
  readonly alone: readonly number[]
}

export type ReplicaAction =
  | Apply
  | AskForTurn
  /** Without a time, it waits for the verdict on the running values. */
  | { readonly kind: 'wait'; readonly untilMs?: number }
  | { readonly kind: 'stay' }

export interface ReplicaDecision extends ValuesChoice {
  readonly action: ReplicaAction
  /** Set if running values are over. The record must get this before the action, which a crash may cut short. */
  readonly over?: Pick<ReplicaRecord, 'good'> | undefined
}
