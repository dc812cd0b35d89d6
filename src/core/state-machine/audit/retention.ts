/**
 * Retention of the audit log. The first leaf to keep is an approved value like any other, so the decision is itself in
 * the log. Hashes are kept for ever.
 */
import { auditFromPath } from '../../approval/documents/cluster-settings.js'
import type { GovernedDocument } from '../../approval/documents/registry.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { machineText } from '../../../base/refusals/machine-texts.js'
import type { State } from '../state/state.js'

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

export function auditFrom(state: State): number {
  const content = state.entries.get(auditFromPath)?.content
  return content?.kind === 'value' ? Number(content.value) : 0
}
