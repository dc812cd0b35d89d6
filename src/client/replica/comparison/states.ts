/**
 * The states of a replica's part in a comparison, and what goes in and out of them. step.ts has the rules.
 *
 *   well ─► unwell ──┬─► verifying ─► ready ─► switching ─► trying ─► leaving ─► returning ─► well
 *           crashed ─┘
 *
 * A program that ends leads to `crashed`, after an attempt by way of `lingering`. Without an order, the replica is `gone`.
 */
import type { Hex16, ReportedAttempt } from '../../../core/approval/index.js'
import type { ComparisonSymptom, Turn } from '../../../domain/rollouts/index.js'
import type { ProgramHealth } from '../decision/types.js'
import type { DatedProblem } from '../reporter.js'
import type { EarlierValues } from './earlier-values.js'

/** What a node asks for: the values from before the change, or a restart with the approved ones. */
export interface ComparisonOrder {
  readonly kind: 'earlier' | 'approved'
  readonly changeId: Hex16
  readonly symptom: ComparisonSymptom
}

/** An order that the replica has verified. */
export interface ComparisonAttempt extends ComparisonOrder, EarlierValues {
  /** The paths that the change has set. */
  readonly paths: readonly string[]
  /** How the program has failed with the approved values. Raised errors are no failure. */
  readonly failure: DatedProblem | undefined
}

/** Whatever a node says, an attempt begins only from these phases. */
export type Offering =
  | { readonly kind: 'unwell'; readonly symptom: ComparisonSymptom; readonly sinceMs: number }
  /** It waits for an order until `untilMs`. */
  | { readonly kind: 'crashed'; readonly untilMs: number }

export type Phase =
  | { readonly kind: 'well' }
  | Offering
  /** It works out the earlier values from receipts. */
  | { readonly kind: 'verifying'; readonly from: Offering; readonly order: ComparisonOrder }
  /** It lets all nodes hear that it is about to begin, and then asks again. */
  | { readonly kind: 'ready'; readonly from: Offering; readonly attempt: ComparisonAttempt }
  /** The program is yet to get the values of the attempt. */
  | { readonly kind: 'switching'; readonly attempt: ComparisonAttempt }
  | { readonly kind: 'trying'; readonly attempt: ComparisonAttempt; readonly sinceMs: number }
  /** The program is yet to get the approved values. */
  | { readonly kind: 'leaving' }
  /** It has them. This lasts until its health is known, and a healthy one is warm. */
  | { readonly kind: 'returning'; readonly warmAtMs: number }
  /** The program has ended, and the nodes get the time to hear what came of the attempt. */
  | { readonly kind: 'lingering'; readonly isFailure: boolean }
  | { readonly kind: 'gone' }

export interface ComparisonState {
  readonly phase: Phase
  /** What the reports say. The failure of an attempt stays in them for a while. */
  readonly reported: ReportedAttempt | undefined
  /** The attempt whose `failure` stands in for the program's health, until that is known with the approved values. */
  readonly standIn: ComparisonAttempt | undefined
  /** True from when an attempt stops a running program until that is healthy with the approved values. */
  readonly owesStart: boolean
  /** The orders about requests that it has followed. It follows none twice, so no node can keep restarting it while it serves. */
  readonly followed: readonly ComparisonOrder[]
}

export const initialState: ComparisonState = {
  phase: { kind: 'well' },
  reported: undefined,
  standIn: undefined,
  owesStart: false,
  followed: [],
}

/** What the replica's own counts surely show, compared with its past before a change. */
export type OwnFinding = 'raised' | 'usual' | 'unclear'

/** `refused`: the program's check refuses the earlier values. `unanswered`: no node has answered the look-ups. */
export type Verified = ComparisonAttempt | 'declined' | 'refused' | 'unanswered'

export type Happening =
  | { readonly kind: 'observed'; readonly health: ProgramHealth; readonly requests: OwnFinding }
  /** The results of `wait`, `ask` and `verify`. */
  | { readonly kind: 'due' }
  | { readonly kind: 'answered'; readonly turn: Turn | undefined }
  | { readonly kind: 'verified'; readonly result: Verified }
  /** The results of `apply`. */
  | { readonly kind: 'taken' }
  | { readonly kind: 'rejected' }
  /** The program has got newer approved values. */
  | { readonly kind: 'overtaken' }
  /** The program has ended by itself. */
  | { readonly kind: 'ended'; readonly isFailure: boolean }
  /** The replica is asked to end. */
  | { readonly kind: 'stopped' }

export type ComparisonEvent = Happening & { readonly nowMs: number }

/** One of these is under way in each phase but `well` and `gone`. A new phase calls it off, and its result never comes. */
export type Errand =
  | { readonly kind: 'wait'; readonly ms: number }
  | { readonly kind: 'ask'; readonly deadlineMs: number }
  | { readonly kind: 'verify'; readonly order: ComparisonOrder }

export type ComparisonAction =
  | Errand
  /** Has the replica give the program the values of the phase. */
  | { readonly kind: 'apply' }
  | { readonly kind: 'expectRestart'; readonly paths: readonly string[] }
  | { readonly kind: 'warn'; readonly text: string }

export interface Next {
  readonly state: ComparisonState
  readonly actions: readonly ComparisonAction[]
}

/** True while the program may have other values than those of the record. */
export function isAway(phase: Phase): boolean {
  if (phase.kind === 'trying') return phase.attempt.kind === 'earlier'
  return phase.kind === 'switching' || phase.kind === 'leaving'
}
