/** What can happen in a history, and which level of the simulator plays it. */
import type { Change, Writes } from './sim-log.js'

/** `virtual` has a model of the log and virtual time. `real` has the state machine, receipts, gRPC and the readers. */
export const levels = ['virtual', 'real'] as const
export type Level = (typeof levels)[number]

const common = [
  'emergency',
  'choice',
  'temporary change',
  'staged change',
  'last stage',
  'rollback',
  'early end',
] as const
export const edits = {
  virtual: common,
  // The cluster refuses many rollbacks and restrictions, so they come twice.
  real: [...common, 'rollback', 'inverse', 'draft', 'restriction', 'restriction', 'scope', 'wait'],
} as const
/** Only for services with a shared prefix. A `move` also deletes one of two paths that have the same name. */
export const sharingEdits = ['move', 'move', 'copy', 'clash'] as const
export const faults = {
  virtual: [
    'crash',
    'crash between steps',
    'stall',
    'partition',
    'outage',
    'restart in an outage',
    'lost cache',
    'lost look-ups',
  ],
  real: ['crash'],
} as const

export type Edit =
  | 'first values'
  | 'change'
  | 'upgrade'
  | (typeof edits)[Level][number]
  | (typeof sharingEdits)[number]
export type Fault = (typeof faults)[Level][number]

export const isFault = (word: Edit | Fault): word is Fault =>
  faults.virtual.some((one) => one === word)

export interface Restriction {
  readonly paths: readonly string[]
  readonly people: readonly string[]
}

export interface Write {
  readonly word: 'write'
  readonly kind: Change['kind']
  readonly writes: Writes
  readonly isStaged?: boolean
  readonly lastsMs?: number
  /** It opens or revises the draft, which takes effect with an `approval`. */
  readonly isDraft?: boolean
}

/** A step whose dice are cast. Approvers sign whatever is proposed. */
export type Action =
  | Write
  /** An inverse is a rollback that people propose and approve. */
  | { readonly word: 'rollback' | 'early end' | 'inverse'; readonly index: number }
  /** A rewrite writes the values that the paths have. */
  | { readonly word: 'last stage' | 'rewrite'; readonly paths: readonly string[] }
  | { readonly word: 'restriction'; readonly name: string; readonly to: Restriction | null }
  | { readonly word: 'scope'; readonly service: string; readonly to: readonly string[] }
  /** A wait lets the shorter temporary changes end, and an upgrade raises the feature level. */
  | { readonly word: 'approval' | 'wait' | 'upgrade' | 'crash' }
