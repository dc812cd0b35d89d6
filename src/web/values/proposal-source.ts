/** What the client's code needs from the node to compose a proposal. */
import type { Stage } from '../../core/approval/index.js'
import { listOf, membersOf } from '../../base/unknown-json.js'
import {
  notAfterBy,
  type composeProposal,
  type ProposalRequest,
} from '../../client/api/in-browser.js'
import type { CountersignClient } from '../../client/api/index.js'
import { firstEntries, listFolder, nodeValues } from './node-values.js'

export function proposalSource(
  logTimeMs: number,
): Parameters<typeof composeProposal>[0] & Pick<CountersignClient, 'list'> {
  return {
    ...nodeValues,
    firstEntries,
    list: (prefix: string) => listFolder(prefix),
    notAfter: () => Promise.resolve(notAfterBy(Date.now(), logTimeMs)),
  }
}

/** Returns the use of a standing approval with the stages that its refusal spells out, if it was refused for those. */
export function withRequiredStages<Request extends ProposalRequest>(
  request: Request,
  refusal: { readonly code: string; readonly details?: unknown },
): Request | undefined {
  if (refusal.code !== 'STAGES_REQUIRED') return undefined
  const stages = listOf(membersOf(refusal.details)['stages']) as readonly Stage[]
  return { ...request, stages, isPlanCopied: false, isUnstaged: stages.length === 0 }
}
