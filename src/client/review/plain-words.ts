/**
 * The state machine writes its refusals into the audit log word for word, so their wording can never change.
 * People read them through this file.
 */
import { missingApprovals } from './approvals.js'

/** A recorded message in plain words. Any other text comes back as it is. */
export function plainWords(message: string): string {
  return missingApprovals(message)
}
