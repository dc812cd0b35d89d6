/** A change as the user requests it in options and files, before the cluster is contacted. */
import type { Composed, Preview, ProposalRequest } from '../api/index.js'
import type { ProposalAuthor } from '../api/internal.js'
import type { Hex16, ProposeBody } from '../../core/approval/index.js'
import type { Json } from '../../core/signing/index.js'
import type { DeploymentAssessment } from '../../domain/risk/models/index.js'

export interface ChangeRequest extends ProposalRequest {
  readonly deployment?: RequestedDeployment
  /** The id of a part, which is chosen before it is composed. */
  readonly changeId?: Hex16
  /** The running rollout whose place it takes: an id, or a prefix of one. */
  readonly replaces?: string
  /** From the changes that it promotes: a default title, and paragraphs to add to the reason. */
  readonly promoted?: { readonly title: string; readonly reasons: readonly string[] }
  /** The writes that stand for a word such as `50%`. */
  readonly flagWords?: readonly FlagWord[]
}

export interface TypedWord {
  readonly path: string
  readonly word: string
  /** What the word means where there is no flag. */
  readonly plain: Json
}

export interface FlagWord {
  readonly typed: TypedWord
  readonly path: string
  readonly value: Json
  /** The revision of `path` that the value was made from. */
  readonly modRevision: number
}

/** Merges two requests. Lists are concatenated, and for other fields the second request wins. */
export function mergeRequests(first: ChangeRequest, second: ChangeRequest): ChangeRequest {
  const provenance = { ...first.provenance, ...second.provenance }
  const notSecret = [...(first.notSecret ?? []), ...(second.notSecret ?? [])]
  return {
    ...first,
    ...second,
    ...(first.isPlanCopied === true && second.stages !== undefined && { isPlanCopied: false }),
    ops: [...first.ops, ...second.ops],
    asserts: [...first.asserts, ...second.asserts],
    dependsOn: [...new Set([...first.dependsOn, ...second.dependsOn])],
    ...(notSecret.length > 0 && { notSecret }),
    ...(Object.keys(provenance).length !== 0 && { provenance }),
  }
}

export interface RequestedDeployment {
  readonly body: NonNullable<ProposeBody['deploy']>
  /** Absent for a change that was read from the cluster, because the assessment needs the Git clone. */
  readonly risk?: DeploymentAssessment & {
    /** True if the clone lacks older commits, so that the history looks shorter than it is. */
    readonly isShallow: boolean
  }
}

export interface Author extends Pick<ProposalAuthor, 'rate' | 'isAccepted'> {
  readonly clusterId: string
  readonly person: string
  readonly keyId: string
  /** Asks the nodes about the use of a standing approval. Without it, the first one that covers a request is used. */
  readonly previewUse?: (draft: Composed<ProposeBody>) => Promise<Preview | undefined>
}
