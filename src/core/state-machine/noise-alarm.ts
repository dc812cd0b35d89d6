/**
 * Noise (an unauthenticated command in the Raft log) raises an alarm until an approved change acknowledges it. That
 * change names a log index, not a count: noise is not in the audit log, so a replay or a restore cannot count it.
 */
import { predates } from '../approval/bodies/features.js'
import { noiseAcknowledgedPath } from '../approval/documents/cluster-settings.js'
import type { GovernedDocument } from '../approval/documents/registry.js'
import type { Revision } from '../approval/types.js'
import { refusal, type Refusal } from '../../base/errors.js'
import type { State } from './state/state.js'

/** Call it inside a journal transaction. */
export function countNoise(state: State, index: Revision): void {
  const noise = state.stored.noise + 1
  state.setMeta(
    predates(state.governance, 'safeguards') ? { noise } : { noise, lastNoiseIndex: index },
  )
}

/** Refuses the acknowledgement of an entry that does not exist yet. */
export function checkAcknowledgement(
  state: State,
  documents: readonly GovernedDocument[],
): Refusal | null {
  const proposed = documents.find((document) => document.kind === 'noiseAcknowledged')?.value
  if (proposed === undefined || proposed <= state.stored.appliedIndex) return null
  const message = `The log has no entry ${proposed} yet. Acknowledge the index that \`countersign status\` names.`
  return refusal('BODY_INVALID', message, { field: noiseAcknowledgedPath, proposed })
}
