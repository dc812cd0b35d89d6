/** `propose --private` (docs/operating/read-access.md#make-a-cluster-private). */
import { isPrivacy, privacy } from '../../core/approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import type { CountersignClient, ProposedOp } from '../../client/api/index.js'
import { readRestrictions, type ChangeRequest } from '../../client/changes/index.js'
import { planRewrite } from '../../tasks/file-sync/index.js'
import type { Session } from '../session.js'
import { proposeAfterRewrites } from './propose-rewrites.js'
import type { Awaited } from './wait.js'

export async function proposePrivate(
  session: Session,
  request: ChangeRequest,
): Promise<readonly Awaited[]> {
  if (request.ops.length > 0)
    throw usage('--private alters no value.', 'Propose the values as a change of their own.')
  const client = await session.client()
  if ((await readRestrictions(client)).some(isPrivacy))
    throw badInput('This cluster is private already.', 'See: countersign list /sys/readers/')
  const ops = [await privacyOp(client)]
  return proposeRestricting(session, {
    ...request,
    title: request.title ?? 'Make the cluster private',
    ops,
  })
}

export async function privacyOp(client: CountersignClient): Promise<ProposedOp> {
  // A restriction of that name would be lost.
  const isTaken = (await client.list(privacy.path)).value.length > 0
  const path = isTaken ? `${privacy.path}-cluster` : privacy.path
  return { action: 'put', path, value: privacy.document }
}

export async function proposeRestricting(
  session: Session,
  request: ChangeRequest,
): Promise<readonly Awaited[]> {
  const client = await session.client()
  const { clusterId } = await session.cluster()
  return proposeAfterRewrites(session, request, (places) => planRewrite(client, clusterId, places))
}
