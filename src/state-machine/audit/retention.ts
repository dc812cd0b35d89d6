/**
 * Retention of the audit log. The first leaf to keep is an approved value like any other, so the decision is itself in
 * the log. Hashes are kept for ever.
 */
import { auditFromPath, type GovernedDocument } from '../../approval/index.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { machineText } from '../../base/refusals/machine-texts.js'
import type { State } from '../state/state.js'
import { memberChanges } from './evidence.js'

export interface Retention {
  /** The index of the first leaf to keep. 0 keeps all. */
  readonly from: number
  /** The leaves of membership changes, which every new receipt needs. */
  readonly members: readonly number[]
}

export function retentionOf(state: State): Retention {
  return { from: auditFrom(state), members: memberChanges(state).map(({ leaf }) => leaf) }
}

/**
 * The index can only rise, because deleted leaves are gone. The last certified leaf must stay: a node that was away
 * uses it to verify the snapshot that it receives.
 */
export function checkAuditFrom(
  state: State,
  documents: readonly GovernedDocument[],
): Refusal | null {
  const kept = auditFrom(state)
  for (const document of documents) {
    if (document.kind !== 'auditFrom') continue
    const { value: proposed } = document
    const certified = state.tree.certified?.size ?? 0
    const facts = { committed: kept, certified, proposed }
    if (proposed <= kept) {
      return refusal('BODY_INVALID', machineText.retentionMustRise, facts)
    }
    if (proposed >= certified) {
      const message = machineText.retentionTooLate({ count: certified })
      return refusal('BODY_INVALID', message, facts)
    }
  }
  return null
}

function auditFrom(state: State): number {
  const content = state.entries.get(auditFromPath)?.content
  return content?.kind === 'value' ? Number(content.value) : 0
}
