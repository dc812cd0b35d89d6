import type { DecisionView } from '../../state-machine/index.js'
import { escapeLine } from './escape.js'
import { plainWords } from './plain-words.js'

/** Why an approval or ratification does not count, in a clause that is safe to print; undefined when it does. */
export function whyNotCounted({ decision, whyNot, person }: DecisionView): string | undefined {
  if (whyNot === undefined || (decision !== 'approve' && decision !== 'ratify')) return undefined
  const changed = changedSince.get(whyNot.code)
  return changed === undefined
    ? escapeLine(plainWords(whyNot.message))
    : `${changed} since; ${escapeLine(person)} has to ${decision} again`
}

/** Where the refusal itself names two digests, which tell a person nothing. */
const changedSince: ReadonlyMap<string, string> = new Map([
  ['CONTENT_MISMATCH', 'the content has changed'],
  ['RULES_CHANGED', 'its policies have changed'],
  ['RISK_CHANGED', 'a new risk report has arrived'],
])
