/**
 * Lists all changes in the record index, in order of opening, in order of decision and by author. Each entry has the
 * fields that lists filter by, so a search reads only the rows that may match.
 */
import { isOpen } from '../../approval/change-state.js'
import type { ChangeState, Hex16, Id, Ms, Path, Revision } from '../../approval/types.js'
import { commonLength, type RecordIndex } from './record-index.js'
import { isRollingOut, isUnderReview, waits, isTemporary, hasEnded } from './change-index.js'
import { padded, type ChangeRow } from './records.js'
import type { Table } from './table.js'

export interface IndexedChange {
  readonly changeId: Hex16
  readonly state: ChangeState
  readonly author: Id
  /** A prefix of all its paths. */
  readonly pathsBegin: string
  /** True if it is open or has a bake, a review, stages or an end, all of which depend on log time. */
  readonly isTimed: boolean
  readonly title: string
  /** The proposers of all revisions, their sponsors and the people who requested them. */
  readonly authorSet: readonly Id[]
  /** The paths of all revisions. Null if they must be read from its rows. */
  readonly paths: readonly Path[] | null
  readonly openedAt: Ms
  /** An upper bound on the time of its activation or closing. */
  readonly settledBy: Ms
}

/** A position in a list: log indexes, the most significant first. */
export type ListPosition = readonly Revision[]

/**
 * `moving`: like `opened`, but only unfinished changes. `decided`: by the index of activation or closing. `rolledBack`:
 * like `decided`, but only rolled-back changes. `by/ID`: like `opened`, but only the changes of that author.
 */
export type ListOrder = 'opened' | 'moving' | 'decided' | 'rolledBack' | `by/${Id}`

const listed = 'listed/'
const moving = 'moving/'
const counted = 'count/'
const pathLengthMax = 96
/** The limit on the total length of a change's paths after their common prefix. */
const pathEndsLengthMax = 256

export class ChangeList {
  private readonly recordIndex: RecordIndex
  private readonly counts = new Map<string, number>()

  constructor(table: Table<ChangeRow>, recordIndex: RecordIndex) {
    this.recordIndex = recordIndex
    for (const { key, value } of recordIndex.first(counted)) {
      this.counts.set(key.slice(counted.length), Number(value))
    }
    table.listen((_id, before, after) => {
      this.follow(before, after)
    })
  }

  /** The ENDED changes are also counted among the ROLLED_BACK ones. */
  count(state: ChangeState | 'ENDED'): number {
    return this.counts.get(state) ?? 0
  }

  /** Yields the list newest first, starting after the position `behind`. */
  *inOrder(
    order: ListOrder,
    behind?: ListPosition,
  ): Generator<readonly [ListPosition, IndexedChange]> {
    const { recordIndex } = this
    const prefix = order === 'opened' ? listed : `${order}/`
    const below = behind && prefix + behind.map(listKey).join(' ')
    for (const { key, value } of recordIndex.descending(prefix, below)) {
      const place = key.slice(prefix.length).split(' ')
      const line = order === 'opened' ? value : recordIndex.get(listed + (place.at(-1) ?? ''))
      if (line !== undefined) yield [place.map(Number), decodeEntry(line)]
    }
  }

  /** Returns the unfinished changes, which are read at startup to fill the indexes in memory. */
  moving(): readonly Hex16[] {
    return this.recordIndex.first(moving).map(({ value }) => value)
  }

  /** Yields the unfinished changes opened after an index, oldest first, each with its `openedIndex`. */
  *movingAfter(openedIndex: Revision): Generator<readonly [Revision, Hex16]> {
    for (const { key, value } of this.recordIndex.ascending(
      moving,
      moving + listKey(openedIndex + 1),
    )) {
      yield [Number(key.slice(moving.length)), value]
    }
  }

  private follow(before: ChangeRow | undefined, after: ChangeRow | undefined): void {
    const { recordIndex } = this
    const place = listKey((after ?? before)?.openedIndex ?? 0)
    if (after === undefined) recordIndex.delete(listed + place)
    else if (before === undefined || !isListedAlike(before, after)) {
      recordIndex.set(listed + place, encodeEntry(after))
    }
    if (isMoving(before) !== isMoving(after)) {
      if (isMoving(after)) recordIndex.set(moving + place, after?.changeId ?? '')
      else recordIndex.delete(moving + place)
    }
    if (before?.author !== after?.author) {
      if (before !== undefined) recordIndex.delete(`by/${before.author}/${place}`)
      if (after !== undefined) recordIndex.set(`by/${after.author}/${place}`, '')
    }
    if (before?.state === after?.state) return
    if (before !== undefined) this.add(before.state, -1)
    if (after !== undefined) this.add(after.state, 1)
    if (before?.closed && hasEnded(before)) this.add('ENDED', -1)
    if (after?.closed && hasEnded(after)) this.add('ENDED', 1)
    for (const key of decisionKeysOf(before)) recordIndex.delete(key)
    for (const key of decisionKeysOf(after)) recordIndex.set(key, '')
  }

  private add(state: ChangeState | 'ENDED', more: number): void {
    const count = this.count(state) + more
    this.counts.set(state, count)
    this.recordIndex.set(counted + state, String(count))
  }
}

/** Returns false only if none of its paths is `prefix` or under it. */
export function mayTouch({ pathsBegin }: IndexedChange, prefix: Path): boolean {
  return pathsBegin.startsWith(prefix) || prefix.startsWith(pathsBegin)
}

const listKey = (openedIndex: Revision): string => padded(openedIndex, 16)

function isListedAlike(one: ChangeRow, other: ChangeRow): boolean {
  return (
    one.state === other.state &&
    one.author === other.author &&
    one.paths === other.paths &&
    one.revision === other.revision &&
    one.openedAt === other.openedAt &&
    settledNoLaterThan(one) === settledNoLaterThan(other) &&
    isTimed(one) === isTimed(other)
  )
}

function encodeEntry(change: ChangeRow): string {
  const { changeId, state, author, authorSet, paths, revision, openedAt, title } = change
  // The paths are sorted, and a longer list than this one cannot fit.
  const some = paths.slice(0, pathEndsLengthMax)
  const first = paths[0]?.slice(0, pathLengthMax) ?? ''
  const begin = first.slice(0, commonLength(first, paths.at(-1) ?? ''))
  const ends = some.map((path) => path.slice(begin.length)).join(',')
  const head = [
    changeId,
    state,
    author,
    isTimed(change) ? 't' : '',
    begin,
    revision > 1 || ends.length > pathEndsLengthMax ? '*' : ends,
    authorSet.length > 1 ? authorSet.join(',') : '',
    openedAt,
    settledNoLaterThan(change) - openedAt,
  ]
  return `${head.join(' ')}\n${title}`
}

/** Parses a list entry. Ids and paths contain no space, comma or asterisk. */
function decodeEntry(line: string): IndexedChange {
  const cut = line.indexOf('\n')
  const [changeId = '', state, author = '', timed, pathsBegin = '', ends = '', authors, at, took] =
    line.slice(0, cut).split(' ')
  return {
    changeId,
    state: state as ChangeState,
    author,
    pathsBegin,
    isTimed: timed === 't',
    title: line.slice(cut + 1),
    authorSet: authors ? authors.split(',') : [author],
    paths: ends === '*' ? null : ends.split(',').map((end) => pathsBegin + end),
    openedAt: Number(at),
    settledBy: Number(at) + Number(took),
  }
}

/** Returns an upper bound, because the row has the index of its activation but not the time. */
function settledNoLaterThan(change: ChangeRow): Ms {
  const { closed, openedAt, approvedAt = openedAt, approvedIndex, useDeadline } = change
  if (closed !== undefined) return Math.max(approvedAt, closed.at)
  if (change.activation === undefined) return openedAt
  return decidedIndexOf(change) === approvedIndex ? approvedAt : (useDeadline ?? Infinity)
}

function decidedIndexOf({ closed, activation }: ChangeRow): Revision | undefined {
  return closed?.index ?? (activation === undefined ? undefined : Number.parseInt(activation, 10))
}

/** The key includes `openedIndex`, because one entry may decide many changes. */
function decisionKeysOf(change: ChangeRow | undefined): readonly string[] {
  const index = change && decidedIndexOf(change)
  if (change === undefined || index === undefined) return []
  const place = `${listKey(index)} ${listKey(change.openedIndex)}`
  const orders: readonly ListOrder[] =
    change.state === 'ROLLED_BACK' && !hasEnded(change) ? ['decided', 'rolledBack'] : ['decided']
  return orders.map((order) => `${order}/${place}`)
}

function isTimed(change: ChangeRow): boolean {
  return (
    isOpen(change) || (change.bake ?? change.review ?? change.rollout ?? change.end) !== undefined
  )
}

function isMoving(change: ChangeRow | undefined): boolean {
  if (change === undefined) return false
  if (change.end?.kept !== undefined) return true
  return (
    isOpen(change) ||
    waits(change) ||
    isUnderReview(change) ||
    isRollingOut(change) ||
    isTemporary(change)
  )
}
