/**
 * All changes in the order of opening, in the catalogue. Each stands there with what lists are filtered by, so that a
 * search reads only the rows that it may find.
 */
import type { ChangeState, Hex16, Id, Path, Revision } from '../../approval/index.js'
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
}

const listed = 'listed/'
const moving = 'moving/'
const counted = 'count/'
const pathLengthMax = 96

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
    for (const { value } of this.catalogue.descending(listed, below)) {
      const [changeId = '', state, author = '', timed, pathsBegin = ''] = value.split(' ')
      yield { changeId, state: state as ChangeState, author, pathsBegin, isTimed: timed === 't' }
    }
  }

  /** Those that the indexes in memory are about, which a start has to read. */
  moving(): readonly Hex16[] {
    return this.catalogue.first(moving).map(({ value }) => value)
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
    isTimed(one) === isTimed(other)
  )
}

function lineOf(change: ChangeRow): string {
  const { changeId, state, author, paths } = change
  let begin = paths[0]?.slice(0, pathLengthMax) ?? ''
  for (const path of paths) begin = begin.slice(0, commonLength(begin, path))
  return [changeId, state, author, isTimed(change) ? 't' : '', begin].join(' ')
}

function isTimed(change: ChangeRow): boolean {
  return isOpen(change) || (change.bake ?? change.review ?? change.rollout) !== undefined
}

function isMoving(change: ChangeRow | undefined): boolean {
  if (change === undefined) return false
  return isOpen(change) || waits(change) || isUnderReview(change) || isGoingOut(change)
}
