/** The one answer to "how fresh am I, and why?", for events, logs, metrics and probes. */
import { errorTable, type ErrorCode } from '../../../base/error-table.js'
import type { CountersignError } from '../../../base/errors.js'
import { withAdvice } from '../../../base/failures.js'
import { isReceiptRestricted } from '../../../base/refusals/read-texts.js'

export interface Freshness {
  /** False while no node or edge confirms the values, so they may be out of date. */
  readonly isFresh: boolean
  /** Time since a node or an edge last confirmed that the values are up to date. */
  readonly ageMs: number
  /** Why they are not fresh. The message ends with the next step. */
  readonly why?: { readonly code: ErrorCode; readonly message: string }
}

export interface FreshnessEvents {
  /** Called once for each reason of an outage. The message is a whole line for a log. */
  stale(error: CountersignError): void
  /** `wasStale` is false for the first confirmation of an ordinary start. */
  fresh(wasStale: boolean): void
}

export const freshText = 'Following the cluster again.'

/** False if the nodes answer, but the reader may not read or cannot verify their values. A job then uses no stored ones. */
export const isOutage = (code: ErrorCode): boolean =>
  errorTable[code].retryable || code === 'CERTIFICATE_MISFIT'

const checkNodes = 'Run `countersign status`, and start the nodes that are down.'
const beNamed = 'Give this reader a key, and have it named under /sys/readers/.'

/** The table of errors advises a person at a terminal. These steps are for the owner of a running reader. */
const nextSteps: Partial<Record<ErrorCode, string>> = {
  UNREACHABLE:
    'Check the nodes and the network. If the nodes have moved or were restored, give this reader the new cluster.json or addresses.',
  CERTIFICATE_MISFIT:
    'Give this reader the current ca.pem, or run `countersign certificate renew` for an expired one.',
  NODE_ISOLATED: 'Run `countersign status`, and give this reader the addresses of the other nodes.',
  NODE_STARTING: checkNodes,
  NODE_STOPPING: checkNodes,
  NO_QUORUM: checkNodes,
  NOT_CERTIFIED: checkNodes,
  UNWITNESSED: 'Run `countersign status`, and start the witnesses that are down.',
  TOKEN_NEEDED: beNamed,
  NOT_A_READER: beNamed,
  TOKEN_REFUSED: 'Check the clock of this machine, or restart this reader with an active key.',
}

export function staleError(cause: CountersignError, revision: number): CountersignError {
  if ('skipped' in cause.details) return cause
  const next = nextStep(cause)
  const inUse = revision === 0 ? '' : ` Using the values of index ${revision}.`
  // Where a step above applies, the further sentences are advice for another kind of caller.
  const [said = ''] = cause.code in nextSteps ? cause.message.split('. ') : [cause.message]
  // eslint-disable-next-line local/no-sentence-matching -- Nothing is decided: any other wording is shown as it is.
  const reason = said.replace(/^This node/, 'A node').replace(/\.{0,2}$/, '.')
  return withAdvice(cause, next, `Cannot follow the cluster.${inUse} ${reason} ${next}`)
}

function nextStep(cause: CountersignError): string {
  const { next } = cause.details
  if (typeof next === 'string') return next
  if (isReceiptRestricted(cause)) return beNamed
  return nextSteps[cause.code] ?? 'See docs/reference/delivery.md#when-a-reader-is-stale.'
}
