/** The state of a search for the changes to hold back. search.ts describes it. */
import type { ValueFault } from '../faults.js'
import type { Asking, PastWrite } from '../questions.js'
import type { ValuesChoice, HeldChange, ValuesSelection, Situation } from '../types.js'
import type { Values } from '../values.js'

/** What stays the same during one search. */
export interface HoldBackSearch extends Pick<
  Situation,
  'record' | 'traits' | 'dateMs' | 'hasGivenUp'
> {
  /** The values that the program cannot take. */
  readonly newest: ValuesSelection
  readonly check: (values: Values) => Asking<ValueFault | null>
  /** Where a vague fault may lie. If nothing that the program runs was undone, that is only in what is new to it. */
  readonly suspects: 'new values' | 'any value'
}

/** A change that is left out, with the write that a fault has blamed. */
export interface HoldBackSuspect extends Pick<HeldChange, 'fault' | 'isPutOff'> {
  readonly write: PastWrite
}

/** The newest values without some changes. */
export interface HoldBackAttempt extends Pick<ValuesChoice, 'standInEndsAt'> {
  /** The oldest comes first. */
  readonly held: readonly HoldBackSuspect[]
  readonly values: Values
  /** The paths that stay unset, because no node can prove their earlier values to this replica. */
  readonly unproven: readonly string[]
  /** The earlier writes that stand in, by path. The values alone do not say which deletion that is. */
  readonly standIns: ReadonlyMap<string, PastWrite>
}

export interface ValidValues extends Pick<ValuesChoice, 'standInEndsAt'> {
  readonly target: ValuesSelection
}
