/**
 * All changes in the catalogue, in the order of opening and in that of their decisions. Each stands there with what
 * lists are filtered by, so that a search reads only the rows that it may find.
 */
import type { ChangeState, Hex16, Id, Ms, Path, Revision } from '../../approval/index.js'
import { commonLength, type Catalogue } from './catalogue.js'
import { isGoingOut, isOpen, isUnderReview, waits } from './change-index.js'
import { padded, type ChangeRow } from './records.js'
import type { Table } from './table.js'

export interface ListedChange {
  readonly changeId: Hex16
  readonly state: ChangeState
  readonly author: Id
  /** Each of its paths begins so. */
  readonly pathsBegin: string
  /** It is open, or has a bake, a review or stages: something in it is counted from log time. */
  readonly isTimed: boolean
  readonly title: string
  /** Proposers of all revisions, and their sponsors. */
  readonly authorSet: readonly Id[]
  /** Of all its revisions; null when only its rows can say. */
  readonly paths: readonly Path[] | null
  readonly openedAt: Ms
  /** It was neither activated nor closed after this time. */
  readonly settledBy: Ms
}

/** Where a change stands in a list: log indexes, the most significant first. */
export type ListPlace = readonly Revision[]

/**
 * `moving`: as `opened`, of open changes and few others. `decided`: by the activation, or by what closed it.
 * `rolledBack`: the same, of those changes alone.
 */
export type ListOrder = 'opened' | 'moving' | 'decided' | 'rolledBack'

const listed = 'listed/'
const moving = 'moving/'
const counted = 'count/'
const pathLengthMax = 96
/** Of what follows the common beginning, in all paths of a change together. */
const pathEndsLengthMax = 256

export class ChangeList {
  private readonly catalogue: Catalogue
  private readonly counts = new Map<string, number>()

  constructor(table: Table<ChangeRow>, catalogue: Catalogue) {
    this.catalogue = catalogue
    for (const { key, value } of catalogue.first(counted)) {
      this.counts.set(key.slice(counted.length), Number(value))
    }
    table.listen((_id, before, after) => {
      this.follow(before, after)
    })
  }

  count(state: ChangeState): number {
    return this.counts.get(state) ?? 0
  }

  /** Those that were opened before a log index. */
  *newestFirst(before = Number.MAX_SAFE_INTEGER): Generator<ListedChange> {
    const below = listed + padded(Math.min(before, Number.MAX_SAFE_INTEGER), 16)
    for (const { value } of this.catalogue.descending(listed, below)) yield listedIn(value)
  }

  /** The latest first, from behind a place on. */
  *inOrder(order: ListOrder, behind?: ListPlace): Generator<readonly [ListPlace, ListedChange]> {
    const { catalogue } = this
    const prefix = order === 'opened' ? listed : `${order}/`
    const below = behind && prefix + behind.map(placeOf).join(' ')
    for (const { key, value } of catalogue.descending(prefix, below)) {
      const place = key.slice(prefix.length).split(' ')
      const line = order === 'opened' ? value : catalogue.get(listed + (place.at(-1) ?? ''))
      if (line !== undefined) yield [place.map(Number), listedIn(line)]
    }
  }

  /** Those that the indexes in memory are about, which a start has to read. */
  moving(): readonly Hex16[] {
    return this.catalogue.first(moving).map(({ value }) => value)
  }

  /** The same with their log indexes of opening, the oldest first, from after one on. */
  *movingAfter(openedIndex: Revision): Generator<readonly [Revision, Hex16]> {
    for (const { key, value } of this.catalogue.ascending(
      moving,
      moving + placeOf(openedIndex + 1),
    )) {
      yield [Number(key.slice(moving.length)), value]
    }
  }

  private follow(before: ChangeRow | undefined, after: ChangeRow | undefined): void {
    const { catalogue } = this
    const place = placeOf((after ?? before)?.openedIndex ?? 0)
    if (after === undefined) catalogue.delete(listed + place)
    else if (before === undefined || !isListedAlike(before, after)) {
      catalogue.set(listed + place, lineOf(after))
    }
    if (isMoving(before) !== isMoving(after)) {
      if (isMoving(after)) catalogue.set(moving + place, after?.changeId ?? '')
      else catalogue.delete(moving + place)
    }
    if (before?.state === after?.state) return
    if (before !== undefined) this.add(before.state, -1)
    if (after !== undefined) this.add(after.state, 1)
    for (const key of decisionKeysOf(before)) catalogue.delete(key)
    for (const key of decisionKeysOf(after)) catalogue.set(key, '')
  }

  private add(state: ChangeState, more: number): void {
    const count = this.count(state) + more
    this.counts.set(state, count)
    this.catalogue.set(counted + state, String(count))
  }
}

/** False only if none of its paths is `prefix` or below it. */
export function mayTouch({ pathsBegin }: ListedChange, prefix: Path): boolean {
  return pathsBegin.startsWith(prefix) || prefix.startsWith(pathsBegin)
}

const placeOf = (openedIndex: Revision): string => padded(openedIndex, 16)

function isListedAlike(one: ChangeRow, other: ChangeRow): boolean {
  return (
    one.state === other.state &&
    one.author === other.author &&
    one.paths === other.paths &&
    one.revision === other.revision &&
    one.openedAt === other.openedAt &&
    settledByOf(one) === settledByOf(other) &&
    isTimed(one) === isTimed(other)
  )
}

function lineOf(change: ChangeRow): string {
  const { changeId, state, author, authorSet, paths, revision, openedAt, title } = change
  let begin = paths[0]?.slice(0, pathLengthMax) ?? ''
  for (const path of paths) begin = begin.slice(0, commonLength(begin, path))
  const ends = paths.map((path) => path.slice(begin.length)).join(',')
  const head = [
    ...[changeId, state, author, isTimed(change) ? 't' : '', begin],
    revision > 1 || ends.length > pathEndsLengthMax ? '*' : ends,
    authorSet.length > 1 ? authorSet.join(',') : '',
    ...[openedAt, settledByOf(change) - openedAt],
  ]
  return `${head.join(' ')}\n${title}`
}

/** Ids and paths have no space, comma or asterisk. */
function listedIn(line: string): ListedChange {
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

/** The row names the index of its activation, but not the time. */
function settledByOf(change: ChangeRow): Ms {
  const { closed, openedAt, approvedAt = openedAt, approvedIndex, useDeadline } = change
  if (closed !== undefined) return Math.max(approvedAt, closed.at)
  if (change.activation === undefined) return openedAt
  return decidedIndexOf(change) === approvedIndex ? approvedAt : (useDeadline ?? Infinity)
}

function decidedIndexOf({ closed, activation }: ChangeRow): Revision | undefined {
  return closed?.index ?? (activation === undefined ? undefined : Number.parseInt(activation, 10))
}

/** One entry may decide many changes. */
function decisionKeysOf(change: ChangeRow | undefined): readonly string[] {
  const index = change && decidedIndexOf(change)
  if (change === undefined || index === undefined) return []
  const place = `${placeOf(index)} ${placeOf(change.openedIndex)}`
  const orders: readonly ListOrder[] =
    change.state === 'ROLLED_BACK' ? ['decided', 'rolledBack'] : ['decided']
  return orders.map((order) => `${order}/${place}`)
}

function isTimed(change: ChangeRow): boolean {
  return isOpen(change) || (change.bake ?? change.review ?? change.rollout) !== undefined
}

function isMoving(change: ChangeRow | undefined): boolean {
  if (change === undefined) return false
  return isOpen(change) || waits(change) || isUnderReview(change) || isGoingOut(change)
}
