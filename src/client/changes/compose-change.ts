/** Turns a request into a proposal that is ready to sign, with the data to review first. */
import type { ProposeBody } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import {
  composeProposal,
  messageLifeMs,
  titleOf,
  type Composed,
  type OpenedRevision,
  type Preview,
  type ProposeInput,
} from '../api/index.js'
import type { NamedStanding, ClusterReads } from '../api/internal.js'
import type { Author, ChangeRequest } from './change-request.js'
import { badInput, failure, usage } from '../../base/failures.js'
import { momentText } from '../../domain/formats/index.js'
import type { Reviewed } from './verified-diff.js'
import { findChangeIds } from './read-change.js'
import { asReplacement, refuseMereRollback } from './replacement.js'

export interface ComposedChange {
  readonly message: Composed<ProposeBody>
  readonly reviewed: Reviewed
  /** The revision that this one replaces. */
  readonly previous?: OpenedRevision
  /** Set if it is meant to leave every value as it is. */
  readonly isRewrite?: true
  /** Set for a choice whose values are fully rolled out already. */
  readonly isSetAlready?: true
  /** The standing approval that it uses, and what the nodes have said to that. */
  readonly use?: NamedStanding
  readonly preview?: Preview | undefined
  /** Why it uses no standing approval, if one nearly covers it. Safe to print. */
  readonly remarks?: readonly string[]
}

/** `next` makes it a further revision of an existing change, or a new change with a given id. */
export async function composeChange(
  client: ClusterReads,
  request: ChangeRequest,
  author: Author,
  next?: Pick<ProposeInput, 'changeId' | 'revision' | 'previousDigest'>,
): Promise<ComposedChange> {
  if (request.ops.length === 0) {
    throw usage('Nothing to change was given.', 'Add --set, --delete or --file.')
  }
  const title = titleOf(request) ?? request.promoted?.title
  if (title === undefined) {
    throw failure(
      'USAGE',
      'A title is missing.',
      'Add --title "...", or --reason "...": its first line becomes the title.',
      { missingOption: 'title' },
    )
  }
  const reason = wholeReason(request)
  if (request.emergency === true && reason === undefined) {
    throw usage(
      'An emergency change needs a reason.',
      'Add --reason "...". The people who ratify it will read it.',
    )
  }
  const dependsOn = await findChangeIds(client, request.dependsOn)
  const based = await asReplacement(client, { ...request, dependsOn }, author.clusterId)
  const { message, diff, rollbackDiff, writers, rationale } = await composeProposal(
    based.source,
    { ...based.request, title, ...definedFields({ reason }) },
    { ...author, ...definedFields(request, ['changeId']), ...next },
  )
  refusePassed(request, message.body.notAfter - messageLifeMs)
  refuseMereRollback(message.body, diff)
  const { deployment } = request
  const reviewed: Reviewed = {
    body: message.body,
    contentDigest: message.digest,
    diff,
    rollbackDiff,
    missing: [],
    writers,
    ...definedFields({ rationale, idToken: request.idToken }),
    ...(deployment?.risk !== undefined && { deploymentRisk: deployment.risk }),
  }
  return { message, reviewed }
}

/** The reason of an earlier revision may quote a promoted change already. */
export function wholeReason({ reason, promoted }: ChangeRequest): string | undefined {
  const added = (promoted?.reasons ?? []).filter((text) => reason?.includes(text) !== true)
  return added.length === 0 ? reason : [reason, ...added].filter(Boolean).join('\n')
}

/** Refuses a future start time that has already passed in the cluster, because the cluster's clock is ahead. */
function refusePassed({ notBefore }: ChangeRequest, clusterMs: number): void {
  if (notBefore === undefined || notBefore <= Date.now() || notBefore > clusterMs) return
  throw badInput(
    `The cluster's time is ahead: it is already ${momentText(clusterMs)} there. The change would not wait until ${momentText(notBefore)}.`,
    "Set the cluster's time back first: `countersign clock set-back`.",
  )
}
