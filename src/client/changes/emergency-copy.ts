/** Turns an ordinary change, such as a deployment that waits, into the request for an emergency with the same writes. */
import { firstOf } from '../../approval/index.js'
import { shortId } from '../../base/short-id.js'
import type { OpenedRevision } from '../index.js'
import { mergeRequests, type ChangeRequest } from './change-request.js'

/** `copy` is the ordinary change as a request, and `given` is what the author of the emergency adds. */
export function copyAsEmergency(
  opened: OpenedRevision,
  copy: ChangeRequest,
  given: ChangeRequest,
): ChangeRequest {
  const { body } = opened
  const request = mergeRequests(withoutOrdinaryTerms(opened, copy), given)
  if (body.sponsor === undefined || given.ops.length > 0) return request
  // A pipeline's reason lists the commits, which approvers need. It does not say why they cannot wait.
  if (!given.reason?.trim()) return request
  const origin = `Copied from change ${shortId(body.changeId)} by ${body.person}.`
  return { ...request, reason: [given.reason, origin, copy.reason ?? []].flat().join('\n') }
}

export function withoutOrdinaryTerms({ body }: OpenedRevision, copy: ChangeRequest): ChangeRequest {
  const {
    // A human is the author now, and any other one may be the second.
    sponsor: _sponsor,
    provenance: _provenance,
    requestedBy: _requestedBy,
    // These times and stages were chosen under the ordinary rules.
    stages: _stages,
    isPlanCopied: _isPlanCopied,
    open: _open,
    use: _use,
    ...kept
  } = copy
  const dependsOn = copy.dependsOn.filter((id) => id !== firstOf(body))
  return { ...kept, dependsOn }
}
