import type { Outlook } from '../queries/index.js'
import { plainWords } from '../wording/index.js'

/** Says why other people or rules would affect a change. Not escaped. */
export function outlookText({ why, obstacles, lost, notEvaluated }: Outlook): string {
  const reasons = [...new Set([why ?? [], obstacles].flat())].map(({ message }) =>
    plainWords(message),
  )
  if (why === undefined && lost.length > 0)
    reasons.unshift(`Loses the approval of ${lost.join(', ')}.`)
  if (notEvaluated.length > 0) reasons.push(`Not evaluated: ${notEvaluated.join(', ')}.`)
  return reasons.join(' ')
}
