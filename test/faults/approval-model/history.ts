/** A history is plain data, so that it can be replayed with parts left out. The driver adds digests and signatures. */
import type { Rule } from '../../../src/core/approval/index.js'
import type { Refusal } from '../../../src/base/errors.js'
import type { Entry, Json, Proposal, Statement } from './model/terms.js'

export interface Founding {
  readonly level: number
  /** The members besides the humans. */
  readonly machines: readonly string[]
  /** What the pipeline may propose. */
  readonly scope: readonly string[]
  readonly lowRisk: readonly string[]
  /** Each is a policy of its own, beside the one that governs /sys/. */
  readonly rules: readonly Rule[]
  /** Without it, a new key can approve at once. */
  readonly coolOff?: string
  readonly hasDevices: boolean
  readonly isAudited: boolean
  /** The signatures are real, and a reader verifies the receipts. */
  readonly isSigned?: boolean
  readonly allowsForms?: boolean
}

export type Message = (Proposal | Statement) & {
  /** Without it, the sender's first key signs. */
  readonly key?: 'device' | 'spare'
  readonly isDetached?: boolean
  /** Signed fields that the model has no use for. */
  readonly more?: Readonly<Record<string, Json>>
}

/** The replicas of one sender say that they fail with a change. Only what the detectors make of it goes into the log. */
export interface Report {
  readonly word: 'report'
  readonly by: string
  readonly change: number
  /** The senders whose replicas run it well. */
  readonly healthy?: readonly string[]
}

export type Step =
  | Message
  | Report
  | { readonly word: 'stamp'; readonly after: string }
  | { readonly word: 'recover'; readonly by: readonly string[] }

export interface History {
  readonly founding: Founding
  readonly steps: readonly Step[]
}

export interface Outcome extends Entry {
  readonly refusal: Refusal | null
}
