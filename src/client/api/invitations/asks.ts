/** How a waiting request is worded, in the inbox and on the page. */
import type { InvitationTerms } from './invitation.js'
import { programText } from './program.js'

/** Returns the words after the id. */
export function asksText({
  adds,
  groups,
  program,
}: Pick<InvitationTerms, 'adds' | 'groups' | 'program'>): string {
  const as = program === undefined ? '' : ` (${programText(program)})`
  return {
    person: `asks to join${groups.length === 0 ? '' : ` ${groups.join(', ')}`}${as}`,
    key: `asks for another key${as}`,
    node: 'asks to join as a node',
    recipient: 'asks for a key that opens sealed values',
  }[adds]
}

/** Says how the listed requests of a service's environments are proposed. Returns undefined for any other request. */
export function togetherText(
  listed: readonly string[],
  together: readonly string[] | undefined,
): string | undefined {
  if (together === undefined) return undefined
  const missing = together.filter((id) => !listed.includes(id))
  return missing.length === 0
    ? 'These are the environments of one service, and one change adds them all.'
    : `The invitation is also for ${missing.join(' and ')}, which is not in this list. Unless that is added already, its request must arrive first.`
}

/** Returns the command that proposes a request. `sealed key` needs the code, because it makes a key without one. */
export function addCommand(
  { adds, id }: Pick<InvitationTerms, 'adds' | 'id'>,
  withCode = false,
): string {
  if (adds === 'recipient') return `countersign sealed key ${id} --fingerprint FINGERPRINT`
  return `countersign ${adds} add ${id}${withCode ? ' --fingerprint FINGERPRINT' : ''}`
}
