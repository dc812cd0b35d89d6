/** Returns the signed messages that were counted for a change, as receipts carry them. */
import type { Hex16 } from '../../../core/approval/index.js'
import type { Envelope } from '../../../core/signing/index.js'
import type { Activation, CountedApproval } from '../../../core/state-machine/events.js'
import type { State } from '../../../core/state-machine/state/state.js'

export function signedBy(
  state: State,
  changeId: Hex16,
  counted: readonly CountedApproval[],
): readonly Envelope[] {
  if (counted.length === 0) return []
  const digests = new Set(counted.map(({ messageDigest }) => messageDigest))
  const rows = state.decisionIndex.of(changeId)
  return rows.flatMap((row) => (digests.has(row.messageDigest) ? [row.envelope] : []))
}

export function riskOf(state: State, { changeId, riskDigest }: Activation): Envelope | null {
  const rows = state.riskIndex.of(changeId)
  return rows.find(({ messageDigest }) => messageDigest === riskDigest)?.envelope ?? null
}
