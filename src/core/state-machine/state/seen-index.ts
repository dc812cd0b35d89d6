/**
 * Finds the rows of the replay set to delete. Rows are ordered by `notAfter`. Those that outlive it are also listed by
 * their log index, which is unique.
 */
import type { Ms } from '../../approval/types.js'
import type { RecordIndex } from './record-index.js'
import { padded, seenRowId, type SeenRow } from './records.js'
import type { Table } from './table.js'

const keptInOrder = 'kept/'
const indexOfKept = 'keptAt/'
const keptCount = 'count/kept'

export class SeenIndex {
  private readonly table: Table<SeenRow>
  private readonly recordIndex: RecordIndex
  private kept: number

  constructor(table: Table<SeenRow>, recordIndex: RecordIndex) {
    this.table = table
    this.recordIndex = recordIndex
    this.kept = Number(recordIndex.get(keptCount) ?? 0)
    table.listen((id, _before, after) => {
      this.release(id)
      if (after?.isKept) this.keep(id, padded(after.result.index, 16))
    })
  }

  /** Returns the ids of the rows that expired between `previous` and `now`. */
  expired(previous: Ms, now: Ms): readonly string[] {
    const end = seenRowId(now, '')
    const expired: string[] = []
    for (const id of this.table.idsFrom('', seenRowId(previous, ''))) {
      if (id >= end) break
      if (this.indexOf(id) === undefined) expired.push(id)
    }
    return expired
  }

  /** Returns the id of the oldest row that outlives its `notAfter`, if there are more than `most` of them. */
  oldestKept(most: number): string | undefined {
    return this.kept <= most ? undefined : this.recordIndex.first(keptInOrder, 1)[0]?.value
  }

  private indexOf(id: string): string | undefined {
    return this.kept === 0 ? undefined : this.recordIndex.get(indexOfKept + id)
  }

  private keep(id: string, index: string): void {
    this.recordIndex.set(keptInOrder + index, id)
    this.recordIndex.set(indexOfKept + id, index)
    this.count(1)
  }

  private release(id: string): void {
    const index = this.indexOf(id)
    if (index === undefined) return
    this.recordIndex.delete(keptInOrder + index)
    this.recordIndex.delete(indexOfKept + id)
    this.count(-1)
  }

  private count(more: number): void {
    this.kept += more
    this.recordIndex.set(keptCount, String(this.kept))
  }
}
