/**
 * Noise in the log raises an alarm, which stands until an approved change acknowledges it. The change names a log
 * index and not a count: noise leaves no leaf, so a replay of the audit log and a restore do not know the count.
 */
import {
  hasFeature,
  noiseAcknowledgedPath,
  type GovernedDocument,
  type Revision,
} from '../approval/index.js'
import { refusal, type Refusal } from '../base/errors.js'
import type { MachineStatus } from './reads/views.js'
import type { State } from './state/state.js'

/** Within a draft of the state. */
export function countNoise(state: State, index: Revision): void {
  const keepsIndex = hasFeature(state.governance, 'safeguards')
  state.setMeta({ noise: state.stored.noise + 1, ...(keepsIndex && { lastNoiseIndex: index }) })
}

/** Nobody can acknowledge an entry that is still to come. */
export function checkAcknowledgement(
  state: State,
  documents: readonly GovernedDocument[],
): Refusal | null {
  const proposed = documents.find((document) => document.kind === 'noiseAcknowledged')?.value
  if (proposed === undefined || proposed <= state.stored.appliedIndex) return null
  const message = `The log has no entry ${proposed} yet. Acknowledge the index that \`countersign status\` names.`
  return refusal('BODY_INVALID', message, { field: noiseAcknowledgedPath, proposed })
}

export function noiseAlarmOf(
  state: State,
): Pick<MachineStatus, 'lastNoiseIndex' | 'noiseAcknowledged'> {
  // Noise from before level 11 has no index, and is older than any acknowledgement.
  const { noise, lastNoiseIndex = Math.min(noise, 1) } = state.stored
  const upTo = Number(state.valueAt(noiseAcknowledgedPath) ?? 0)
  return { lastNoiseIndex, noiseAcknowledged: noise > 0 && lastNoiseIndex <= upTo }
}
