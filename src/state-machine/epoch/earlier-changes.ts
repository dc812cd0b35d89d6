/**
 * Changes that took effect before the latest restore. Their leaves are in a log that has ended, so no receipt could
 * prove a later write in their name, and every verified reader would stop at it.
 */
import { epochPath, hasFeature, type Revision } from '../../approval/index.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { shortId } from '../../base/short-id.js'
import type { ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'

/** The log index at which the epoch began; 0 if the cluster was never restored. */
export function restoredAt(state: State): Revision {
  return state.modRevision(epochPath)
}

/** Refuses an active change from before the restore, at every feature level: for the leader's check and for views. */
export function checkSameEpoch(state: State, change: ChangeRow): Refusal | null {
  const since = restoredAt(state)
  if (since === 0 || change.state !== 'ACTIVE') return null
  if ((state.activationOf(change)?.index ?? since) >= since) return null
  const { changeId } = change
  const message = `The change took effect before the cluster was restored, so undoing it needs new approvals: countersign rollback ${shortId(changeId)} --propose`
  return refusal('NO_GRANT', message, { changeId })
}

/** The same for applying entries. Logs below feature level 11 may have such writes, and must replay as they were. */
export function checkMayWrite(state: State, change: ChangeRow): Refusal | null {
  return hasFeature(state.governance, 'safeguards') ? checkSameEpoch(state, change) : null
}
