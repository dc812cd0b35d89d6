/** Finds the secrets that a change replaces. */
import { isRedactedContent } from '../../base/redacted.js'
import type { DiffView } from '../../domain/queries/index.js'
import { isSameWritten } from '../../domain/differences/index.js'
import { namesOf } from './path-names.js'

/** As for the nodes, a plain value that gets a sealed one was a secret too. */
export function replacesSecret({ before, after }: DiffView): boolean {
  if (before === undefined || after === undefined) return false
  const wasSealed = before.kind === 'sealed' && !isRedactedContent(before)
  return (wasSealed || after.kind === 'sealed') && !isSameWritten(before, after)
}

/** Safe to print. */
export function plainHistoryWarnings(diff: readonly DiffView[]): readonly string[] {
  const plain = diff.filter((one) => replacesSecret(one) && one.before?.kind !== 'sealed')
  if (plain.length === 0) return []
  return [
    `The old plain text of ${namesOf(plain.map(({ path }) => path))} stays readable in the history, unless it is redacted. If it was a real secret, seal a new one, and revoke the old one.`,
  ]
}
