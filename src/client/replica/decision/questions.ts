/**
 * The decision does no I/O. Where it needs a fact that is too costly to fetch beforehand, it yields a question, and goes on
 * with the answer. No question changes anything.
 */
import type { ValueFault } from './faults.js'
import type { ValuesSelection } from './types.js'
import type { Values, VersionedValue } from './values.js'

/** A write as this replica got it. */
export interface Delivered {
  /** Null for a deletion. */
  readonly value: VersionedValue | null
  readonly deliveredAt: number
  /** `urgent` is an emergency, or a choice of a standing approval. */
  readonly kind: 'change' | 'urgent' | 'rollback' | 'end'
  /** When a temporary change ends. It is 0 if the nodes say that it has. */
  readonly endsAt?: number | undefined
}

/** A write as its receipt proves it. One decision gets the same object for it each time. */
export interface PastWrite extends Omit<Delivered, 'deliveredAt'> {
  readonly path: string
  readonly changeId: string
  readonly revision: number
  /** Undefined if its stages have not reached the replica. */
  readonly deliveredAt: number | undefined
  /** The writes that are taken or held back together with this one, which is among them. */
  readonly group: readonly PastWrite[]
  /** The revision that it replaced, or 0. Undefined after a restore of the cluster, which proves no earlier values. */
  readonly base: number | undefined
  /** For a rollback or an end, the revision of the write that it undid. */
  readonly undoes?: number
  /** True if its change was rolled back. That writes nothing at a path that an emergency or a choice has overwritten. */
  readonly isRolledBack?: boolean
}

/** `unknown` means that no node can prove the write to this reader. */
export type FoundValue = PastWrite | 'unset' | 'unknown'

export interface Questions {
  /** Why can the program not take these values? */
  check(values: Values): ValueFault | null
  /** Would these values restart or reload the program? */
  interrupts(values: Values): boolean
  /** Which writes lead from these values to the snapshot's at this path? The oldest comes first. */
  writesSince(path: string, own: ValuesSelection): readonly Delivered[] | 'unknown'
  /** In which write was this value, or its deletion, approved? A rollback only brings such a write back. */
  originOf(path: string, value: VersionedValue | undefined): FoundValue
  /** What did the path have before this write? That is never a value which was rolled back. */
  before(write: PastWrite): FoundValue
  /** The same, past writes of the same content that have no receipt. A restriction makes people write values again. */
  beforeRepeats(write: PastWrite): FoundValue
  /** Was the path written before this revision? */
  wasSet(path: string, before: number): boolean
  /** Since which revision had the path been set without a break at this write? That is a node's word. */
  setSince(write: PastWrite): number
  /** Which paths have the latest changes under the prefix written? A snapshot does not show the deleted ones. */
  recentPaths(prefix: string): readonly string[]
}

export interface ReplicaQuestion {
  readonly name: keyof Questions
  readonly about: readonly unknown[]
}

/** A computation that may ask questions before it returns. ../inquiry.ts runs it, and answers them. */
export type Asking<Result> = Generator<ReplicaQuestion, Result, unknown>

export function* ask<Name extends keyof Questions>(
  name: Name,
  ...about: Parameters<Questions[Name]>
): Asking<ReturnType<Questions[Name]>> {
  return (yield { name, about }) as ReturnType<Questions[Name]>
}

export function isProven(found: FoundValue): found is PastWrite {
  return found !== 'unset' && found !== 'unknown'
}

export function hasEnded({ endsAt }: Pick<Delivered, 'endsAt'>, dateMs: number): boolean {
  return endsAt !== undefined && endsAt <= dateMs
}
