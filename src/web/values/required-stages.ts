import type { Stage } from '../../core/approval/index.js'
import { listOf, membersOf } from '../../base/unknown-json.js'
import type { ProposalRequest } from '../../client/api/in-browser.js'

/** Returns the use of a standing approval with the stages that its refusal spells out, if it was refused for those. */
export function withRequiredStages<Request extends ProposalRequest>(
  request: Request,
  refusal: { readonly code: string; readonly details?: unknown },
): Request | undefined {
  if (refusal.code !== 'STAGES_REQUIRED') return undefined
  const stages = listOf(membersOf(refusal.details)['stages']) as readonly Stage[]
  return { ...request, stages, isPlanCopied: false, isUnstaged: stages.length === 0 }
}
