/** Indexes over the rows about changes. Unfinished changes are indexed in memory, all others in the record index. */
import { isOpen } from '../../approval/change-state.js'
import type { Hex16, Id, Ms, Path, Revision } from '../../approval/types.js'
import type { RecordIndex } from './record-index.js'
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
  type Temporary,
} from './records.js'
import type { Table } from './table.js'

/** Reports whether this is an active emergency change that has not been ratified. */
export function isUnderReview(
  change: ChangeRow,
): change is ChangeRow & { readonly review: Review } {
  return change.state === 'ACTIVE' && change.review !== undefined && !change.review.ratified
}

/** Reports whether this is an active temporary change that has yet to end. */
export function isTemporary(change: ChangeRow | undefined): change is Temporary {
  return change?.state === 'ACTIVE' && change.end !== undefined && change.end.over === undefined
}

/** Reports whether a temporary change has ended as it was signed. Its state may be ROLLED_BACK, but that is no incident. */
export function hasEnded({ end, closed }: Pick<ChangeRow, 'end' | 'closed'>): boolean {
  return closed === undefined ? end?.over !== undefined : closed.reason?.code === 'ENDED'
}

/** Indexes the open changes by author and path, and the changes that wait for a Tick. */
export class ChangeIndex {
  /** In no defined order. */
  readonly open = new Set<Hex16>()
  readonly approved = new Set<Hex16>()
  /** The changes with a deadline, bake, stage or review that starts at the next Tick. */
  readonly waiting = new Set<Hex16>()
  /** The emergency changes that must be ratified, in no defined order. */
  readonly underReview = new Set<Hex16>()
  /** The temporary changes that have yet to end, in no defined order. */
  readonly temporary = new Set<Hex16>()
  /** The temporary changes whose end had to keep some values, in no defined order. */
  readonly kept = new Set<Hex16>()
  /** The open changes with a check result that a write could outdate, in no defined order. */
  readonly reading = new Set<Hex16>()
  private readonly openByAuthor = new Map<Id, number>()
  private readonly openByPath = new Map<Path, Set<Hex16>>()

  /** `moving` are the existing rows of unfinished changes. */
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

  /** Returns the open changes that write or assert one of these paths. */
  openOn(paths: Iterable<Path>): ReadonlySet<Hex16> {
    const found = new Set<Hex16>()
    for (const path of paths) for (const id of this.openByPath.get(path) ?? []) found.add(id)
    return found
  }

  private add(row: ChangeRow): void {
    if (waits(row)) this.waiting.add(row.changeId)
    if (isUnderReview(row)) this.underReview.add(row.changeId)
    if (isTemporary(row)) this.temporary.add(row.changeId)
    if (row.end?.kept !== undefined) this.kept.add(row.changeId)
    if (!isOpen(row)) return
    this.open.add(row.changeId)
    if (row.checkReads !== undefined) this.reading.add(row.changeId)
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
    this.temporary.delete(row.changeId)
    this.kept.delete(row.changeId)
    if (!isOpen(row)) return
    this.open.delete(row.changeId)
    this.reading.delete(row.changeId)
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

/** Returns the paths whose next write makes the change STALE: those that it writes or asserts. */
function watchedPaths(row: ChangeRow): readonly Path[] {
  return row.asserted === undefined ? row.paths : [...row.paths, ...row.asserted]
}

/** Reports whether one of the change's timers starts at the next Tick. */
export function waits(row: ChangeRow): boolean {
  if (row.state === 'OPEN') return row.openFrom === undefined
  if (row.state === 'APPROVED') return row.openFrom === undefined || row.useFrom === undefined
  if (isUnderReview(row) && row.review.until === undefined) return true
  if (isTemporary(row) && row.end.until === undefined) return true
  if (isRollingOut(row)) return row.rollout.until === undefined
  return row.bake !== undefined && row.bake.until === undefined
}

/** Reports whether the change's last stage never began, even if it was rolled back since. */
export function isUnfinished(change: ChangeRow | undefined): change is Staged {
  const { rollout } = change ?? {}
  return rollout !== undefined && rollout.moves.length < rollout.stages
}

/** Reports whether the change is active and has not reached all readers. */
export function isRollingOut(change: ChangeRow | undefined): change is Staged {
  return change?.state === 'ACTIVE' && isUnfinished(change)
}

/** Returns the current stage, counted from 0. */
export const stageOf = ({ moves }: Pick<Rollout, 'moves'>): number => moves.length - 1

export interface StageStart {
  readonly changeId: Hex16
  readonly stage: number
  readonly index: Revision
  readonly at: Ms
}

/** Indexes the running rollouts, and the log indexes at which they reached more readers. */
export class StageIndex {
  /** In no defined order. */
  readonly rollingOut = new Set<Hex16>()
  private readonly recordIndex: RecordIndex

  constructor(changes: Table<ChangeRow>, recordIndex: RecordIndex, moving: readonly ChangeRow[]) {
    this.recordIndex = recordIndex
    for (const row of moving) if (isRollingOut(row)) this.rollingOut.add(row.changeId)
    changes.listen((changeId, before, after) => {
      if (isRollingOut(after)) this.rollingOut.add(changeId)
      else this.rollingOut.delete(changeId)
      const was = laterStageStarts(before)
      const is = laterStageStarts(after)
      // Stages are only appended, so one list is a prefix of the other.
      for (const start of was.slice(is.length)) recordIndex.delete(keyOfStart(start))
      for (const start of is.slice(was.length)) {
        recordIndex.set(keyOfStart(start), JSON.stringify(start))
      }
    })
  }

  /** Yields the stages that began after a revision, in log order and then by changeId. */
  *startsSince(revision: Revision): Generator<StageStart, undefined, undefined> {
    for (const { value } of this.recordIndex.ascending(stages, stages + padded(revision + 1, 16))) {
      yield JSON.parse(value) as StageStart
    }
  }

  /** Returns the last stage that began before a log index, or before another stage. */
  startBefore(end: Revision | StageStart): StageStart | undefined {
    const below = typeof end === 'number' ? stages + padded(end, 16) : keyOfStart(end)
    const [last] = this.recordIndex.descending(stages, below)
    return last && (JSON.parse(last.value) as StageStart)
  }
}

const stages = 'stages/'

const keyOfStart = ({ index, changeId, stage }: StageStart): string =>
  `${stages}${padded(index, 16)} ${changeId} ${padded(stage, 4)}`

/** Leaves out the first stage, which begins with the activation. A selection within a stage counts as a start. */
function laterStageStarts(change: ChangeRow | undefined): readonly StageStart[] {
  if (change?.rollout === undefined) return []
  const { changeId, rollout } = change
  const { moves, selections = [] } = rollout
  const within = selections.flatMap(({ index, at }) => {
    const stage = moves.findLastIndex((move) => move.index <= index)
    return moves[stage]?.index === index ? [] : { changeId, stage, index, at }
  })
  const begun = moves.slice(1).map((move, i) => ({ changeId, stage: i + 1, ...move }))
  return [...begun, ...within].sort((a, b) => a.index - b.index)
}

interface IncidentStart {
  readonly changeId: Hex16
  readonly index: Revision
}

/** Indexes the changes that a detector blamed or that were rolled back. */
export class IncidentIndex {
  private readonly recordIndex: RecordIndex

  constructor(
    detections: Table<DetectionRow>,
    changes: Table<ChangeRow>,
    recordIndex: RecordIndex,
  ) {
    this.recordIndex = recordIndex
    detections.listen((id, _before, after) => {
      this.note({ changeId: changeOfRowId(id), index: indexOfRowId(id) }, after !== undefined)
    })
    changes.listen((changeId, before, after) => {
      const was = rolledBackAt(before)
      const is = rolledBackAt(after)
      if (was === is) return
      if (was !== undefined) this.note({ changeId, index: was }, false)
      if (is !== undefined) this.note({ changeId, index: is }, true)
    })
  }

  /** Yields the incidents that began before a log index, newest first. */
  *begun(before: Revision): Generator<IncidentStart> {
    const from = keyOfIncident({
      index: Math.min(before - 1, Number.MAX_SAFE_INTEGER),
      changeId: '',
    })
    for (const { key, value } of this.recordIndex.ascending(incidents, from)) {
      yield { changeId: key.slice(key.indexOf(' ') + 1), index: Number(value) }
    }
  }

  beganAt(changeId: Hex16): Revision | undefined {
    const [first] = this.recordIndex.first(incidentEventsPrefix(changeId), 1)
    return first && Number(first.value)
  }

  private note({ changeId, index }: IncidentStart, isThere: boolean): void {
    const { recordIndex } = this
    const was = this.beganAt(changeId)
    const key = incidentEventsPrefix(changeId) + padded(index, 16)
    if (isThere) recordIndex.set(key, String(index))
    else recordIndex.delete(key)
    const is = this.beganAt(changeId)
    if (was === is) return
    if (was !== undefined) recordIndex.delete(keyOfIncident({ changeId, index: was }))
    if (is !== undefined) recordIndex.set(keyOfIncident({ changeId, index: is }), String(is))
  }
}

const incidents = 'incidents/'

/** The key prefix of the log indexes of a change's detections and rollback. */
const incidentEventsPrefix = (changeId: Hex16): string => `signs/${changeId} `

/** The index is inverted, so that keys sort newest first, and then by changeId. */
const keyOfIncident = ({ index, changeId }: IncidentStart): string =>
  `${incidents}${padded(Number.MAX_SAFE_INTEGER - index, 16)} ${changeId}`

/** Returns the index of the rollback, which is the entry that closed the change. */
function rolledBackAt(change: ChangeRow | undefined): Revision | undefined {
  return change?.takenBack === undefined || hasEnded(change) ? undefined : change.closed?.index
}

/** Looks up the rows about a change, in log order. */
export class RowsByChange<Row extends object> {
  private readonly table: Table<Row>

  constructor(table: Table<Row>) {
    this.table = table
  }

  /** With `limit`, returns only that many of the oldest. */
  of(changeId: Hex16, limit?: number): readonly Row[] {
    return this.table.firstIds(`${changeId}@`, limit).map((id) => this.table.get(id) as Row)
  }

  countOf(changeId: Hex16): number {
    return this.table.firstIds(`${changeId}@`).length
  }
}

/** Looks up the decisions and actions on a change, in log order. */
export class DecisionIndex extends RowsByChange<DecisionRow> {
  /** Returns each person's last decision across all revisions, ignoring actions. */
  latest(changeId: Hex16): ReadonlyMap<Id, DecisionRow> {
    const latest = new Map<Id, DecisionRow>()
    for (const row of this.of(changeId)) {
      if (!isAction(row.word)) latest.set(row.person, row)
    }
    return latest
  }

  /** Returns the highest sequence number that the person has used on this change, if any. */
  lastSeq(changeId: Hex16, person: Id): number | undefined {
    let last: number | undefined
    for (const row of this.of(changeId)) {
      if (row.person === person && (last === undefined || row.seq > last)) last = row.seq
    }
    return last
  }
}
