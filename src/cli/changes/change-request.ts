/** What a person wants to change, gathered from options and files, before it meets the cluster. */
import type { ProposalRequest } from '../../client/index.js'
import type { Deployment } from './deployment.js'

export interface ChangeRequest extends ProposalRequest {
  readonly deployment?: Deployment
}

/** The second request's fields hold where both say something; ops and lists are joined. */
export function mergeRequests(first: ChangeRequest, second: ChangeRequest): ChangeRequest {
  const provenance = { ...first.provenance, ...second.provenance }
  return {
    ...first,
    ...second,
    ops: [...first.ops, ...second.ops],
    asserts: [...first.asserts, ...second.asserts],
    dependsOn: [...first.dependsOn, ...second.dependsOn],
    ...(Object.keys(provenance).length !== 0 && { provenance }),
  }
}
