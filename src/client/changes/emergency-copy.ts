/** Turns an ordinary change, such as a deployment that waits, into the request for an emergency with the same writes. */
import { isAbortOnly } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import type { OpenedRevision } from '../api/index.js'
import { withoutOrdinaryTerms } from '../api/internal.js'
import { mergeRequests, type ChangeRequest } from './change-request.js'

/** `copy` is the ordinary change as a request, and `given` is what the author of the emergency adds. */
export function copyAsEmergency(
  { body }: OpenedRevision,
  copy: ChangeRequest,
  given: ChangeRequest,
): ChangeRequest {
  const withoutPlan: ChangeRequest = { ...copy, rollback: { plan: 'none' } }
  // That plan only says how to abort the stages, which an emergency does not have.
  const request = mergeRequests(
    withoutOrdinaryTerms(body, isAbortOnly(body) ? withoutPlan : copy),
    given,
  )
  if (body.sponsor === undefined || given.ops.length > 0) return request
  // A pipeline's reason lists the commits, which approvers need. It does not say why they cannot wait.
  if (!given.reason?.trim()) return request
  const origin = `Copied from change ${shortId(body.changeId)} by ${body.person}.`
  return { ...request, reason: [given.reason, origin, copy.reason ?? []].flat().join('\n') }
}
