/**
 * From which leaf on the cluster keeps what its audit log says: people decide it like any other value, so
 * the decision is a leaf itself. Hashes are kept for ever.
 */
import { auditFromPath, type GovernedDocument } from '../../approval/index.js'
import { refusal, type Refusal } from '../../base/errors.js'
import type { State } from '../state/state.js'
import { memberChanges } from './evidence.js'

export interface Retention {
  /** Index of the first leaf that must be kept; 0 keeps all. */
  readonly from: number
  /** Leaves that are needed for each new receipt: those of the changes of members. */
  readonly members: readonly number[]
}

export function retentionOf(state: State): Retention {
  return { from: auditFrom(state), members: memberChanges(state).map(({ leaf }) => leaf) }
}

/**
 * What was removed does not come back, so the index only rises. The last leaf that is certified stays: by
 * it a node that was away judges the state that it is given.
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
      return refusal('BODY_INVALID', 'The first leaf that is kept only rises.', facts)
    }
    if (proposed >= certified) {
      const message = `Only leaves below the last certified one may go: ${certified} are certified.`
      return refusal('BODY_INVALID', message, facts)
    }
  }
  return null
}

function auditFrom(state: State): number {
  const content = state.entries.get(auditFromPath)?.content
  return content?.kind === 'value' ? Number(content.value) : 0
}
