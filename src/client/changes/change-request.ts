/** What a person wants to change, gathered from options and files, before it meets the cluster. */
import type { ProposalRequest } from '../index.js'
import type { ProposeBody } from '../../approval/index.js'
import type { DeploymentAssessment } from '../../risk/models/index.js'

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

export interface Deployment {
  readonly body: NonNullable<ProposeBody['deploy']>
  /** Absent when the change was read back: assessing it needs the clone. */
  readonly risk?: DeploymentAssessment & {
    /** The clone lacks older commits, so the history looks shorter than it is. */
    readonly isShallow: boolean
  }
}

export interface Author {
  readonly clusterId: string
  readonly person: string
  readonly keyId: string
}
