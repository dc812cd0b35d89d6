/** The state of a search for the changes to hold back. search.ts describes it. */
import type { Fault } from '../faults.js'
import type { Asking, PastWrite } from '../questions.js'
import type { Choice, HeldChange, Selection, Situation } from '../types.js'
import type { Values } from '../values.js'

/** What stays the same during one search. */
export interface Search extends Pick<Situation, 'record' | 'traits' | 'dateMs' | 'hasGivenUp'> {
  /** The values that the program cannot take. */
  readonly newest: Selection
  readonly check: (values: Values) => Asking<Fault | null>
  /** Where a vague fault may lie. If nothing that the program runs was undone, that is only in what is new to it. */
  readonly suspects: 'new values' | 'any value'
}

/** A change that is left out, with the write that a fault has blamed. */
export interface Suspect extends Pick<HeldChange, 'fault' | 'isPutOff'> {
  readonly write: PastWrite
}

/** The newest values without some changes. */
export interface Attempt extends Pick<Choice, 'standInEndsAt'> {
  /** The oldest comes first. */
  readonly held: readonly Suspect[]
  readonly values: Values
  /** The paths that stay unset, because no node can prove their earlier values to this unit. */
  readonly unproven: readonly string[]
  /** The earlier writes that stand in, by path. The values alone do not say which deletion that is. */
  readonly standIns: ReadonlyMap<string, PastWrite>
}

export interface ValidValues extends Pick<Choice, 'standInEndsAt'> {
  readonly target: Selection
}
