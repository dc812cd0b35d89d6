/** Turns an ordinary change, such as a deployment that waits, into the request for an emergency with the same writes. */
import { deploymentsPrefix, isAbortOnly, isOpen } from '../../core/approval/index.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeView } from '../../domain/queries/index.js'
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

/** The values of such a change are set already, but have not reached every replica. */
export const isMidRollout = ({ state, rollout }: ChangeView): boolean =>
  state === 'ACTIVE' && (rollout?.state ?? 'everywhere') !== 'everywhere'

/** Approvers see no difference in the values, so the title must say what the emergency does. */
export const titleOfHurry = ({ changeId }: ChangeView): string =>
  `Give change ${shortId(changeId)} to all replicas at once`

/** True if the emergency has a purpose although it alters no value. A gate with --max-age waits for one that is there already. */
export const mayRepeatValues = (copied: ChangeView): boolean =>
  isMidRollout(copied) ||
  (isOpen(copied) && copied.paths.every((path) => path.startsWith(deploymentsPrefix)))
