import type { ProofFinding } from '../checkpoint/check-proof.js'

/** The verification steps, in the order in which they are checked and shown. */
type ReceiptStep =
  /** The receipt belongs to the expected cluster. */
  | 'cluster'
  /** The current nodes descend from the nodes of genesis. */
  | 'members'
  /** A node has signed a promise. */
  | 'promise'
  | 'log'
  | 'cosignatures'
  | 'inclusion'
  | 'content'
  | 'state'
  | 'signatures'
  | 'rules'
  /** The change was an emergency. */
  | 'ratification'
  /** The change was rolled back. */
  | 'way-back'
  /** In place of a valid `way-back`, if a temporary change has ended. */
  | 'end'
  /** The source of the keys, groups and rules: genesis, or the nodes. */
  | 'lineage'

export type ReceiptFinding = ProofFinding<ReceiptStep>

export function good(step: ReceiptStep, found: string): ReceiptFinding {
  return { step, verdict: 'valid', found }
}

export function bad(step: ReceiptStep, found: string): ReceiptFinding {
  return { step, verdict: 'invalid', found }
}

export function missing(step: ReceiptStep, found: string): ReceiptFinding {
  return { step, verdict: 'undecided', found }
}
