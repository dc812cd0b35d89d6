/** Indexes over the rows about changes: in memory of those that still move, else in the catalogue. */
import type { Hex16, Id, Ms, Path, Revision } from '../../approval/index.js'
import type { Catalogue } from './catalogue.js'
import {
  changeOfRowId,
  indexOfRowId,
  isAction,
  padded,
  type ChangeRow,
  type DecisionRow,
  type DetectionRow,
  type Review,
  type Rollout,
  type Staged,
} from './records.js'
import type { Table } from './table.js'

/** A change that may still become active. */
export function isOpen(change: ChangeRow): boolean {
  return change.state === 'OPEN' || change.state === 'APPROVED'
}

/** An emergency that is active and has not been ratified. */
export function isUnderReview(
  change: ChangeRow,
): change is ChangeRow & { readonly review: Review } {
  return change.state === 'ACTIVE' && change.review !== undefined && !change.review.ratified
}

/** Open changes by author and touched path, and what waits for a Tick. */
export class ChangeIndex {
  /** Open changes; no defined order. */
  readonly open = new Set<Hex16>()
  /** Those of them that are APPROVED. */
  readonly approved = new Set<Hex16>()
  /** Open changes, bakes, stages and reviews with a start that is taken from the next Tick. */
  readonly waiting = new Set<Hex16>()
  /** Emergencies that have to be ratified; no defined order. */
  readonly underReview = new Set<Hex16>()
  private readonly openByAuthor = new Map<Id, number>()
  private readonly openByPath = new Map<Path, Set<Hex16>>()

  /** `moving`: the rows that are there already and that it is about. */
  constructor(table: Table<ChangeRow>, moving: readonly ChangeRow[]) {
    for (const row of moving) this.add(row)
    for (const row of moving.filter(isOpen)) this.watch(row)
    table.listen((_id, before, after) => {
      if (before !== undefined) this.remove(before)
      if (after !== undefined) this.add(after)
      const [was, is] = [before, after].map((row) => (row && isOpen(row) ? row : undefined))
      if (was?.paths === is?.paths && was?.asserted === is?.asserted) return
      if (was !== undefined) this.unwatch(was)
      if (is !== undefined) this.watch(is)
    })
  }

  openedBy(author: Id): number {
    return this.openByAuthor.get(author) ?? 0
  }

  /** Open changes that write or assert one of these paths. */
  openOn(paths: Iterable<Path>): ReadonlySet<Hex16> {
    const found = new Set<Hex16>()
    for (const path of paths) for (const id of this.openByPath.get(path) ?? []) found.add(id)
    return found
  }

  private add(row: ChangeRow): void {
    if (waits(row)) this.waiting.add(row.changeId)
    if (isUnderReview(row)) this.underReview.add(row.changeId)
    if (!isOpen(row)) return
    this.open.add(row.changeId)
    if (row.state === 'APPROVED') this.approved.add(row.changeId)
    this.openByAuthor.set(row.author, this.openedBy(row.author) + 1)
  }

  private watch(row: ChangeRow): void {
    for (const path of watchedPaths(row)) {
      const ids = this.openByPath.get(path)
      if (ids === undefined) this.openByPath.set(path, new Set([row.changeId]))
      else ids.add(row.changeId)
    }
  }

  private remove(row: ChangeRow): void {
    this.waiting.delete(row.changeId)
    this.underReview.delete(row.changeId)
    if (!isOpen(row)) return
    this.open.delete(row.changeId)
    this.approved.delete(row.changeId)
    const left = this.openedBy(row.author) - 1
    if (left === 0) this.openByAuthor.delete(row.author)
    else this.openByAuthor.set(row.author, left)
  }

  private unwatch(row: ChangeRow): void {
    for (const path of watchedPaths(row)) {
      const ids = this.openByPath.get(path)
      ids?.delete(row.changeId)
      if (ids?.size === 0) this.openByPath.delete(path)
    }
  }
}

/** Paths whose next write makes the change STALE: written and asserted ones. */
function watchedPaths(row: ChangeRow): readonly Path[] {
  return row.asserted === undefined ? row.paths : [...row.paths, ...row.asserted]
}

/** A start of it is taken from the next Tick. */
export function waits(row: ChangeRow): boolean {
  if (row.state === 'OPEN') return row.openFrom === undefined
  if (row.state === 'APPROVED') return row.openFrom === undefined || row.useFrom === undefined
  if (isUnderReview(row) && row.review.until === undefined) return true
  if (isGoingOut(row)) return row.rollout.until === undefined
  return row.bake !== undefined && row.bake.until === undefined
}

/** There are readers whom it never reached, also where it was rolled back since. */
export function isUnfinished(change: ChangeRow | undefined): change is Staged {
  const { rollout } = change ?? {}
  return rollout !== undefined && rollout.moves.length < rollout.stages
}

/** It is active, and not everybody has it. */
export function isGoingOut(change: ChangeRow | undefined): change is Staged {
  return change?.state === 'ACTIVE' && isUnfinished(change)
}

/** The stage that has begun, from 0. */
export const stageOf = ({ moves }: Pick<Rollout, 'moves'>): number => moves.length - 1

export interface StageStart {
  readonly changeId: Hex16
  readonly stage: number
  readonly index: Revision
  readonly at: Ms
}

/** Changes that not everybody has yet, and the log indexes at which stages began after an activation. */
export class StageIndex {
  /** No defined order. */
  readonly goingOut = new Set<Hex16>()
  private readonly catalogue: Catalogue

  constructor(changes: Table<ChangeRow>, catalogue: Catalogue, moving: readonly ChangeRow[]) {
    this.catalogue = catalogue
    for (const row of moving) if (isGoingOut(row)) this.goingOut.add(row.changeId)
    changes.listen((changeId, before, after) => {
      if (isGoingOut(after)) this.goingOut.add(changeId)
      else this.goingOut.delete(changeId)
      const was = startsOf(before)
      const is = startsOf(after)
      // Stages only follow on each other, so one of the two lists begins with the other.
      for (const start of was.slice(is.length)) catalogue.delete(keyOfStart(start))
      for (const start of is.slice(was.length)) {
        catalogue.set(keyOfStart(start), JSON.stringify(start))
      }
    })
  }

  /** In log order; those of one index as they began. */
  *startsSince(revision: Revision): Generator<StageStart, undefined, undefined> {
    for (const { value } of this.catalogue.ascending(stages, stages + padded(revision + 1, 16))) {
      yield JSON.parse(value) as StageStart
    }
  }
}

const stages = 'stages/'

const keyOfStart = ({ index, changeId, stage }: StageStart): string =>
  `${stages}${padded(index, 16)} ${changeId} ${padded(stage, 4)}`

/** Without the first stage, which begins with the activation. */
function startsOf(change: ChangeRow | undefined): readonly StageStart[] {
  if (change?.rollout === undefined) return []
  const { changeId, rollout } = change
  return rollout.moves.slice(1).map((move, i) => ({ changeId, stage: i + 1, ...move }))
}

/** An incident, by the log index at which it began. */
interface Begun {
  readonly changeId: Hex16
  readonly index: Revision
}

/** Changes that were blamed by a detector or rolled back. */
export class IncidentIndex {
  private readonly catalogue: Catalogue

  constructor(detections: Table<DetectionRow>, changes: Table<ChangeRow>, catalogue: Catalogue) {
    this.catalogue = catalogue
    detections.listen((id, _before, after) => {
      this.note({ changeId: changeOfRowId(id), index: indexOfRowId(id) }, after !== undefined)
    })
    changes.listen((changeId, before, after) => {
      const [was, is] = [rolledBackAt(before), rolledBackAt(after)]
      if (was === is) return
      if (was !== undefined) this.note({ changeId, index: was }, false)
      if (is !== undefined) this.note({ changeId, index: is }, true)
    })
  }

  /** Of each incident that began before a log index where it did, newest first. */
  *begun(before: Revision): Generator<Begun> {
    const from = keyOfBegun({ index: Math.min(before - 1, Number.MAX_SAFE_INTEGER), changeId: '' })
    for (const { key, value } of this.catalogue.ascending(incidents, from)) {
      yield { changeId: key.slice(key.indexOf(' ') + 1), index: Number(value) }
    }
  }

  beganAt(changeId: Hex16): Revision | undefined {
    const [first] = this.catalogue.first(signsOf(changeId), 1)
    return first && Number(first.value)
  }

  private note({ changeId, index }: Begun, isThere: boolean): void {
    const { catalogue } = this
    const was = this.beganAt(changeId)
    const key = signsOf(changeId) + padded(index, 16)
    if (isThere) catalogue.set(key, String(index))
    else catalogue.delete(key)
    const is = this.beganAt(changeId)
    if (was === is) return
    if (was !== undefined) catalogue.delete(keyOfBegun({ changeId, index: was }))
    if (is !== undefined) catalogue.set(keyOfBegun({ changeId, index: is }), String(is))
  }
}

const incidents = 'incidents/'

/** Before the log indexes of what was said or done about a change. */
const signsOf = (changeId: Hex16): string => `signs/${changeId} `

/** Counted down, so that the newest come first, and those of one index by their ids. */
const keyOfBegun = ({ index, changeId }: Begun): string =>
  `${incidents}${padded(Number.MAX_SAFE_INTEGER - index, 16)} ${changeId}`

/** Its values went back at one index: the entry that closed it. */
function rolledBackAt(change: ChangeRow | undefined): Revision | undefined {
  return change?.takenBack === undefined ? undefined : change.closed?.index
}

/** The rows about each change, in log order. */
export class RowsByChange<Row extends object> {
  private readonly table: Table<Row>

  constructor(table: Table<Row>) {
    this.table = table
  }

  /** `limit`: only so many, the oldest. */
  of(changeId: Hex16, limit?: number): readonly Row[] {
    return this.table.firstIds(`${changeId}@`, limit).map((id) => this.table.get(id) as Row)
  }

  countOf(changeId: Hex16): number {
    return this.table.firstIds(`${changeId}@`).length
  }
}

/** Decisions and actions of each change, in log order. */
export class DecisionIndex extends RowsByChange<DecisionRow> {
  /** Approve, reject or revoke: the last one of each person, across revisions. */
  latest(changeId: Hex16): ReadonlyMap<Id, DecisionRow> {
    const latest = new Map<Id, DecisionRow>()
    for (const row of this.of(changeId)) {
      if (!isAction(row.word)) latest.set(row.person, row)
    }
    return latest
  }

  /** Highest sequence number that the person has used on this change; undefined: none. */
  lastSeq(changeId: Hex16, person: Id): number | undefined {
    let last: number | undefined
    for (const row of this.of(changeId)) {
      if (row.person === person && (last === undefined || row.seq > last)) last = row.seq
    }
    return last
  }
}
