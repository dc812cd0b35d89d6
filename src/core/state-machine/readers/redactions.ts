/** A redaction withholds only what nobody needs any more (docs/reference/access-rules.md#redactions). */
import { predates } from '../../approval/bodies/features.js'
import { decodeDocuments } from '../../approval/documents/registry.js'
import type { Readers } from '../../approval/documents/types.js'
import { isOpen } from '../../approval/change-state.js'
import { isSystemPath } from '../../approval/forms/path.js'
import { Readership } from '../../approval/readership.js'
import { changesRedactedBy, isRedaction } from '../../approval/redaction.js'
import type { Hex16, Op, Path, Revision } from '../../approval/types.js'
import { refusal, type Refusal } from '../../../base/errors.js'
import { shortId } from '../../../base/short-id.js'
import type { ReadContext } from '../apply-context.js'
import { writeRowId, type ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { isRepeated, signerBefore } from './rewrites.js'
import { findSplits, isRollbackSplit, type Split } from './splits.js'

export function redactionsIn({ governance }: State, ops: readonly Op[]): readonly Readers[] {
  if (predates(governance, 'redactions')) return []
  const decoded = decodeDocuments(ops.filter(({ path }) => path.startsWith('/sys/readers/')))
  return (decoded.kind === 'refused' ? [] : decoded.documents).flatMap(({ kind, value }) =>
    kind === 'readers' && value !== 'deleted' && isRedaction(value) ? value : [],
  )
}

/** People must be able to see what they could still reject, and every change of people and rules. */
export function checkRedactable({ state }: ReadContext, ops: readonly Op[]): Refusal | null {
  for (const changeId of redactionsIn(state, ops).flatMap(changesRedactedBy)) {
    const change = state.changes.get(changeId)
    const details = { changeId }
    if (change === undefined)
      return refusal('UNKNOWN_CHANGE', `There is no change ${changeId} to redact.`, details)
    const why = change.paths.some(isSystemPath)
      ? 'writes under /sys/, which is never redacted'
      : isOpen(change) && 'is still open. Withdraw or reject it first'
    if (why)
      return refusal('TRANSITION_NOT_ALLOWED', `Change ${shortId(changeId)} ${why}.`, details)
  }
  return null
}

/** Returns the writes that readers still need, and whose receipts show a change that these ops redact. */
export function findStillNeeded(context: ReadContext, ops: readonly Op[]): readonly Split[] {
  const redactions = redactionsIn(context.state, ops)
  return findSplits(context, new Readership([], []), new Readership(redactions, []))
}

export function checkNothingNeeded(context: ReadContext, ops: readonly Op[]): Refusal | null {
  const [first] = findStillNeeded(context, ops)
  if (first === undefined) return null
  const { changeId, paths, isByRollback } = first
  const how = isByRollback ? `if change ${shortId(changeId)} were rolled back` : 'now'
  const message = `Readers of ${paths[0] ?? ''} would need the redacted change ${how}. It must be written again first, which \`countersign redact\` proposes.`
  return refusal('SPLITS_CHANGE', message, { changeId })
}

/** A change beneath choices holds up no redaction, so its grant may still restore redacted values. */
export function checkRestoresNoRedacted(context: ReadContext, change: ChangeRow): Refusal | null {
  const { governance } = context.state
  if (predates(governance, 'redactions')) return null
  const redactions = [...governance.readers.values()].filter(isRedaction)
  if (redactions.length === 0 || !isRollbackSplit(context, change, new Readership(redactions, [])))
    return null
  const message = 'Its rollback would bring back the values of a redacted change.'
  return refusal('NO_GRANT', message, { changeId: change.changeId })
}

/**
 * Yields the change that approved the content of a write, and then those that wrote the same content again. The content
 * is withheld only if they are all redacted.
 */
export function* writersOf(state: State, path: Path, revision: Revision): Iterable<Hex16> {
  if (state.writes.get(writeRowId(path, revision)) === undefined) return
  for (let at: Revision | undefined = revision; at !== undefined;) {
    yield state.activations.get(signerBefore(state, path, at + 1))?.changeId ?? ''
    at = state.writeIndex.revisionAfter(path, at)
    if (at !== undefined && !isRepeated(state, path, at)) return
  }
}

/** Reports whether there are writers, and all of them are redacted. */
export function areAllRedacted(writers: Iterable<Hex16>, redacted: ReadonlySet<Hex16>): boolean {
  let hasAny = false
  for (const changeId of writers) {
    if (!redacted.has(changeId)) return false
    hasAny = true
  }
  return hasAny
}
