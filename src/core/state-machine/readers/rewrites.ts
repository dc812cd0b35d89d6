/** A *rewrite* writes the current values again, so that readers no longer need the change that first approved them. */
import { predates } from '../../approval/bodies/features.js'
import { isSystemPath } from '../../approval/forms/path.js'
import { atPath } from '../../approval/forms/path-list.js'
import { isLayoutPath, layoutPathOf } from '../../approval/layout-path.js'
import { namesOfPlace, parseLayout, type Layout } from '../../approval/layouts/layout.js'
import { pathOfName } from '../../approval/layouts/names.js'
import type { Op, Path, ProposeBody, Revision } from '../../approval/types.js'
import { canonicalText } from '../../signing/canonical-json.js'
import type { WrittenPath } from '../events.js'
import { findUnratified } from '../rollback/rests-on.js'
import { isUnfinished } from '../state/change-index.js'
import { contentAfter, valueIn, type Parts } from '../state/config-tree.js'
import { inOwnSlice, loadValues } from '../state/large-change.js'
import { writeRowId, type WriteRow } from '../state/records.js'
import type { State } from '../state/state.js'
import { isRestrictedBy, restrictionsAgainst } from '../../approval/read-rights.js'

/**
 * Reports whether all readers already have every value that the change writes, so that neither stages nor a promotion
 * would protect them. With `partsOf`, a layout may also lose names, or take over those of the layout above it.
 */
export function isRewrite(state: State, body: ProposeBody, partsOf?: () => Parts): boolean {
  if (predates(state.governance, 'sameReaders')) return false
  const { kind, ops, rollback, stages, changeId } = body
  if (kind !== 'config') return false
  // A rewrite states its plan, so the values of ordinary changes are not compared at each Tick.
  if (rollback?.plan !== (stages === undefined ? 'none' : 'inverse')) return false
  if (ops.every(({ path }) => isLayoutPath(path))) return false
  const isTrimmed = (op: Op): boolean =>
    partsOf !== undefined && isLayoutPath(op.path) && addsNothing(state, op, partsOf)
  // Otherwise the answer would tell the author whether they have guessed a value that they may not read.
  const hidden = restrictionsAgainst(state.governance, body.person)
  if (ops.some(({ path }) => isRestrictedBy(hidden, path))) return false
  loadValues(state, ops)
  return inOwnSlice(state, `rewrite ${changeId} ${partsOf === undefined}`, ops, () =>
    ops.every(
      (op) =>
        isTrimmed(op) ||
        isRepeatedDeletion(state, body, op) ||
        signedText(op) === contentText(settledAt(state, op.path)),
    ),
  )
}

/** An author who asserts that the path is missing knows that it was deleted, and makes no mistake. */
export function isRepeatedDeletion(state: State, { asserts = [] }: ProposeBody, op: Op): boolean {
  if (predates(state.governance, 'redactions')) return false
  if (op.action !== 'delete') return false
  if (atPath(asserts, op.path)?.modRevision !== 0) return false
  const revision = state.writeIndex.lastRevision(op.path) ?? 0
  return settledAt(state, op.path, revision)?.kind === 'deleted'
}

/** Returns the path's value, unless it has not reached all readers or still needs ratification. */
export function settledAt(
  state: State,
  path: Path,
  revision = state.modRevision(path),
): WrittenPath['content'] | undefined {
  const write = state.writes.get(writeRowId(path, revision))
  if (write === undefined || findUnratified(state, write) !== undefined) return undefined
  const writer = state.changes.get(write.changeId)
  const isPartial = isUnfinished(writer) && writer.rollout.moves[0]?.index === write.modRevision
  return isPartial ? undefined : write.content
}

/** Reports whether the layout says only what the nearest layout at or above it says already. */
function addsNothing(state: State, op: Op, partsOf: () => Parts): boolean {
  if (op.action === 'delete') return true
  const folder = folderOf(op.path)
  let over = folder
  while (over !== '' && !state.entries.has(layoutPathOf(`${over}/`))) over = folderOf(over)
  const before = parseLayout(valueIn(settledAt(state, layoutPathOf(`${over}/`))))
  const after = parseLayout(valueIn(contentAfter(op, 'detached' in op ? partsOf() : new Map())))
  if (before === undefined || after === undefined) return false
  const known = factsOf(over, before)
  return [...factsOf(folder, after)].every(([fact, names]) => {
    const kept = new Set(names)
    const earlier = known.get(fact)?.filter((name) => kept.has(name))
    return earlier !== undefined && canonicalText(earlier) === canonicalText(names)
  })
}

/** Lists what a layout says, by field and path. Only an order has names. */
function factsOf(folder: string, layout: Layout): ReadonlyMap<string, readonly string[]> {
  const at = (place: string): string =>
    folder +
    namesOfPlace(place)
      .map((name) => pathOfName('', name))
      .join('')
  return new Map([
    ...[...layout.order].map(([place, names]) => [`order ${at(place)}`, names] as const),
    ...[...layout.quotes].map(([place, quote]) => [`${quote} ${at(place)}`, []] as const),
    ...(['bare', 'float', 'bareNames'] as const).flatMap((field) =>
      [...layout[field]].map((place) => [`${field} ${at(place)}`, []] as const),
    ),
  ])
}

const folderOf = (path: string): string => path.slice(0, path.lastIndexOf('/'))

/** Reports whether the write at this revision signed the very content that it replaced. */
export function isRepeated({ writes }: State, path: Path, revision: Revision): boolean {
  const write = isSystemPath(path) ? undefined : writes.get(writeRowId(path, revision))
  const before = write && writes.get(writeRowId(path, write.previousModRevision))
  return before !== undefined && contentText(before.content) === contentText(write?.content)
}

/** A verifier knows a detached value by its digest, so the same value with another salt is other content. */
export function contentText(content: WrittenPath['content'] | undefined): string | undefined {
  if (content === undefined || content.kind === 'deleted') return undefined
  return content.kind === 'detached' ? content.digest : canonicalText(content)
}

export function signedText(op: Op): string | null {
  return 'detached' in op ? op.detached.digest : (contentText(contentAfter(op, new Map())) ?? null)
}

/** Returns the id of the activation that approved the value which the path had before this revision. Empty for genesis. */
export function signerBefore(state: State, path: Path, revision: Revision): string {
  const { writes, writeIndex, changes } = state
  for (let before = revision; ;) {
    const written = writeIndex.revisionBefore(path, before)
    const row = written === undefined ? undefined : writes.get(writeRowId(path, written))
    if (row === undefined) return ''
    const position = positionOf(state, row)
    const own = changes.get(row.changeId)?.activation ?? ''
    if (position === '' || position === own) return position
    // A rollback wrote the value, either from the change's own plan or from before the change.
    const { grant, index = 0 } = state.activations.get(own) ?? {}
    if (grant?.plan === 'ops' || (row.skips === undefined && isRepeated(state, path, index)))
      return own
    before = row.skips ?? index
  }
}

export function positionOf(state: State, { changeId, modRevision }: WriteRow): string {
  const { activation = '', takenBack: rollbackId = '' } = state.changes.get(changeId) ?? {}
  const isAt = (id: string): boolean => {
    const found = state.activations.get(id)
    return found?.index === modRevision && found.changeId === changeId
  }
  return [rollbackId, activation].find((id) => id !== '' && isAt(id)) ?? ''
}
