/**
 * Handles changes that were activated before the latest restore. They are in an earlier audit log, so no receipt could
 * prove a later write on their behalf (such as a rollback), and every verifying reader would stop at that write.
 */
import { predates } from '../../approval/bodies/features.js'
import { epochPath } from '../../approval/recovery.js'
import type { Revision } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import type { ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'

/** Returns the log index at which the epoch began, or 0 if the cluster was never restored. */
export function restoredAt(state: State): Revision {
  return state.modRevision(epochPath)
}

/** Refuses an active change from before the restore, at every feature level. The leader and the views use this. */
export function checkSameEpoch(state: State, change: ChangeRow): Refusal | null {
  const since = restoredAt(state)
  if (since === 0 || change.state !== 'ACTIVE') return null
  if ((state.activationOf(change)?.index ?? since) >= since) return null
  const { changeId } = change
  const message = `The change took effect before the cluster was restored, so undoing it needs new approvals: countersign rollback ${shortId(changeId)} --propose`
  return refusal('NO_GRANT', message, { changeId })
}

/** The same check for apply. Old logs may contain such writes. */
export function checkMayWrite(state: State, change: ChangeRow): Refusal | null {
  if (predates(state.governance, 'safeguards')) return null
  return checkSameEpoch(state, change)
}
