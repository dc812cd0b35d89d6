import { reasonLine } from '../../domain/changes/index.js'
import { escapeLine } from '../terminal-text.js'

/** One line for a reason in a list, or none if the title already says it. `show` has the whole text. */
export function reasonLines(label: string, reason: string | undefined, title: string): string[] {
  const line = reasonLine(reason ?? '')
  return line === '' || line === title ? [] : [`${label}: ${escapeLine(line)}`]
}
