import type { Finding } from '../index.js'

/** In the order in which they are checked and shown. */
type ReceiptStep =
  /** The receipt is of the cluster that the reader means. */
  | 'cluster'
  /** The nodes of genesis have handed over to those of today. */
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
  /** It was an emergency. */
  | 'ratification'
  /** The change was rolled back. */
  | 'way-back'
  /** Whose word the keys, groups and rules rest on. */
  | 'lineage'

export type ReceiptFinding = Finding<ReceiptStep>

export function good(step: ReceiptStep, found: string): ReceiptFinding {
  return { step, verdict: 'valid', found }
}

export function bad(step: ReceiptStep, found: string): ReceiptFinding {
  return { step, verdict: 'invalid', found }
}

export function missing(step: ReceiptStep, found: string): ReceiptFinding {
  return { step, verdict: 'undecided', found }
}
