/** How a waiting request is worded, in the inbox and on the page. */
import type { Terms } from './invitation.js'
import { programText } from './program.js'

/** Returns the words after the id. */
export function asksText({
  adds,
  groups,
  program,
}: Pick<Terms, 'adds' | 'groups' | 'program'>): string {
  const as = program === undefined ? '' : ` (${programText(program)})`
  return {
    person: `asks to join${groups.length === 0 ? '' : ` ${groups.join(', ')}`}${as}`,
    key: `asks for another key${as}`,
    node: 'asks to join as a node',
    recipient: 'asks for a key that opens sealed values',
  }[adds]
}

/** Returns the command that proposes a request. `sealed key` needs the code, because it makes a key without one. */
export function addCommand({ adds, id }: Pick<Terms, 'adds' | 'id'>, withCode = false): string {
  if (adds === 'recipient') return `countersign sealed key ${id} --fingerprint FINGERPRINT`
  return `countersign ${adds} add ${id}${withCode ? ' --fingerprint FINGERPRINT' : ''}`
}
