import type { DecisionView } from '../queries/index.js'
import { escapeLine, plainWords } from '../wording/index.js'

/**
 * Explains why an approval or ratification does not count, in a clause that is safe to print. Undefined if it counts.
 */
export function whyNotCounted({ decision, whyNot, person }: DecisionView): string | undefined {
  if (whyNot === undefined || (decision !== 'approve' && decision !== 'ratify')) return undefined
  const changed = changedSince.get(whyNot.code)
  return changed === undefined
    ? escapeLine(plainWords(whyNot.message))
    : `${changed} since; ${escapeLine(person)} has to ${decision} again`
}

/** Replacements for refusals that only name two digests, which mean nothing to a reader. */
const changedSince: ReadonlyMap<string, string> = new Map([
  ['CONTENT_MISMATCH', 'the content has changed'],
  ['RULES_CHANGED', 'its policies have changed'],
  ['RISK_CHANGED', 'a new risk report has arrived'],
])
