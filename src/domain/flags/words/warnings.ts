/** What authors and approvers are told about a flag that is malformed, or that its approved steps no longer fit. */
import { truncate } from '../../../base/wording.js'
import type { MalformedFlag } from '../index.js'
import { renewalCommand } from '../../wording/index.js'

const whyLengthMax = 160

export function malformedFlagText({ path, why }: MalformedFlag): string {
  // The reason may quote the name of a field, which its author has chosen.
  return `The flag ${path} is malformed. ${truncate(why, whyLengthMax).replace(/[^ -~]/g, '?')}`
}

export function outdatedStepsReason(name: string, path: string): string {
  return `The standing approval ${name} has steps for other rules of ${path}, so they need renewing.`
}

export function outdatedStepsText(name: string, path: string): string {
  return `${outdatedStepsReason(name, path)} After that they follow the flag's rules: ${renewalCommand(name)}`
}
