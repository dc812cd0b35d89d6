/**
 * API types that are not views of the state machine. The package exports them, so they are written out here,
 * independent of generated code. The compiler checks the message declarations against them.
 */
import type { Envelope } from '../../core/signing/index.js'

/** A signed message with the detached parts that it names by digest. */
export interface SignedMessage {
  readonly envelope: Envelope
  readonly detached: readonly Uint8Array[]
}

export interface GetCheckpointResponse {
  /** A signed note. */
  readonly checkpoint: Uint8Array
  readonly consistency: readonly Uint8Array[]
  readonly revision: number
}

export interface ListSignalsResponse {
  readonly nodeId: string
  readonly nowMs: number
  readonly signals: readonly SignalStatusView[]
}

export interface SignalStatusView {
  readonly name: string
  readonly unit: string
  readonly direction: 'up' | 'down' | 'either'
  readonly critical: boolean
  readonly intervalMs: number
  readonly state: 'fresh' | 'partial' | 'waiting' | 'missing'
  readonly sources: readonly SourceStatusView[]
  /** One for each source and staged change that this signal watches. */
  readonly comparisons: readonly UnitsComparisonView[]
  /** Why the signal is bad, whether or not a change is blamed, and since when. Empty and 0 while it is not. */
  readonly alert: string
  readonly alertSince: number
}

/** A comparison of units (instances of a service) with and without a staged change. */
export interface UnitsComparisonView {
  readonly changeId: string
  readonly source: string
  /** Counted from 0. */
  readonly stage: number
  readonly verdict: 'worse' | 'silent' | 'no difference' | 'no data'
  /** Units that reported in the latest interval. */
  readonly units: { readonly with: number; readonly without: number }
  /** Intervals compared since the stage began. */
  readonly rounds: number
  readonly shift: number
  readonly usual: number
  readonly p: number
}

export interface SourceStatusView {
  readonly id: string
  readonly kind: 'prometheus' | 'push' | 'otlp'
  readonly state: 'fresh' | 'waiting' | 'missing'
  readonly problem: string | null
  /** Units that reported in the latest interval; 0 if the source has no values per unit. */
  readonly units: number
  /** Oldest first. */
  readonly samples: readonly { readonly at: number; readonly value: number }[]
}

/**
 * What happened to a posted sample. `old`: not newer than the last one. `soon`: less than half an interval after it.
 * `untimely`: too far from the node's clock.
 */
export type SampleOutcome = 'taken' | 'old' | 'soon' | 'untimely'
