/** Lists changes by state, path, author or id prefix, newest first. */
import { isAtOrBelow, isOpen } from '../../../core/approval/index.js'
import type { ChangeState, Hex16, Path, Revision } from '../../../core/approval/index.js'
import type { ReadContext } from '../../../core/state-machine/apply-context.js'
import {
  mayTouch,
  type IndexedChange,
  type ListPosition,
} from '../../../core/state-machine/state/change-list.js'
import type { ChangeRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'
import { summaryOf } from './change-view.js'
import type { ChangeSummary, Restricted } from '../views.js'
import { shortId } from '../../../base/short-id.js'

export interface ChangeQuery {
  readonly states?: readonly ChangeState[]
  readonly prefix?: Path
  readonly author?: string
  /** Hex digits. */
  readonly idPrefix?: string
  readonly limit: number
  readonly before?: Revision
}

interface ScannedChange extends Pick<ChangeRow, 'changeId' | 'openedIndex'> {
  /** Null if there are many. */
  readonly paths: readonly Path[] | null
}

export interface ScannedChanges {
  /** Includes every match, and possibly changes that do not match. */
  readonly found: readonly ScannedChange[]
  /** The `before` of the next call, or null at the end. */
  readonly next: Revision | null
}

/** The limits of one call. A list entry takes microseconds; a row needs a disk read. */
const linesMax = 256
const rowsMax = 16

export function scanChanges(state: State, query: ChangeQuery & Restricted): ScannedChanges {
  const { idPrefix = '', before, access } = query
  const alike = idPrefix === '' ? null : fewBeginningWith(state, idPrefix)
  if (alike !== null) {
    const rows = newestFirst(state, alike).filter((row) => row.openedIndex < (before ?? Infinity))
    return { found: rows, next: null }
  }
  const found: ScannedChange[] = []
  let looked = 0
  for (const [place, line] of linesFor(state, query)) {
    const [openedIndex = 0] = place
    const { changeId, paths } = line
    const isSeen = access === undefined || paths === null || paths.every(access.sees)
    if (isSeen && changeId.startsWith(idPrefix) && mayFit(line, query)) {
      found.push({ changeId, openedIndex, paths })
    }
    if (++looked === linesMax) return { found, next: openedIndex }
  }
  return { found, next: null }
}

export function isShortIdTaken({ changes }: State, changeId: Hex16): boolean {
  const [holder] = changes.ids(shortId(changeId))
  return holder !== undefined && !changes.has(changeId)
}

/** Returns null if there are many. Proposers choose the ids, so any prefix may be crowded. */
function fewBeginningWith({ changes }: State, idPrefix: string): readonly Hex16[] | null {
  const ids: Hex16[] = []
  for (const id of changes.ids(idPrefix)) if (ids.push(id) > rowsMax) return null
  return ids
}

export function listChanges(context: ReadContext, query: ChangeQuery): readonly ChangeSummary[] {
  const { states, prefix, author, limit, before = Infinity } = query
  const found: ChangeSummary[] = []
  for (const change of candidates(context.state, query)) {
    if (found.length >= limit) break
    if (change.openedIndex >= before) continue
    if (states?.includes(change.state) === false) continue
    if (author !== undefined && change.author !== author) continue
    if (prefix !== undefined && !change.paths.some((path) => isAtOrBelow(path, prefix))) continue
    found.push(summaryOf(context, change))
  }
  return found
}

/** Uses the most selective index. */
function candidates(state: State, query: ChangeQuery): Iterable<ChangeRow> {
  if (query.idPrefix !== undefined) return newestFirst(state, state.changes.ids(query.idPrefix))
  return isOnlyOpen(query) ? newestFirst(state, state.changeIndex.open) : listed(state, query)
}

/** Reads only the rows that may match. */
function* listed(state: State, query: ChangeQuery): Generator<ChangeRow> {
  for (const [, line] of linesFor(state, query)) {
    const change = mayFit(line, query) ? state.changes.get(line.changeId) : undefined
    if (change !== undefined) yield change
  }
}

/** Yields the shortest list that has every match. */
function linesFor(
  { changeList }: State,
  query: ChangeQuery,
): Iterable<readonly [ListPosition, IndexedChange]> {
  const { author, before = Infinity } = query
  const behind = [Math.min(before, Number.MAX_SAFE_INTEGER)]
  if (isOnlyOpen(query)) return changeList.inOrder('moving', behind)
  return changeList.inOrder(author === undefined ? 'opened' : `by/${author}`, behind)
}

function mayFit(line: IndexedChange, { states, prefix, author }: ChangeQuery): boolean {
  if (states?.includes(line.state) === false) return false
  if (author !== undefined && line.author !== author) return false
  if (prefix === undefined) return true
  return line.paths?.some((path) => isAtOrBelow(path, prefix)) ?? mayTouch(line, prefix)
}

function newestFirst({ changes }: State, ids: Iterable<Hex16>): readonly ChangeRow[] {
  const rows = [...ids].flatMap((id) => changes.get(id) ?? [])
  return rows.sort((a, b) => b.openedIndex - a.openedIndex)
}

const isOnlyOpen = ({ states }: ChangeQuery): boolean => states?.every(isOpen) === true
