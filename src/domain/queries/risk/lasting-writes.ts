/** The recent history of a path as replicas count it: a change that was rolled back or has ended never happened. */
import type { Path, Revision } from '../../../core/approval/index.js'
import type { EntryContent } from '../../../core/state-machine/events.js'
import { writeBefore } from '../../../core/state-machine/rollback/rests-on.js'
import type { WriteRow } from '../../../core/state-machine/state/records.js'
import type { State } from '../../../core/state-machine/state/state.js'

export interface LastingWrite {
  readonly revision: Revision
  /** Undefined for a deletion. */
  readonly content: EntryContent | undefined
}

const writesMax = 32

/** The newest comes first. */
export function lastingWrites(state: State, path: Path): readonly LastingWrite[] {
  const rows: WriteRow[] = []
  while (rows.length < writesMax) {
    const row = writeBefore(state, path, rows.at(-1)?.modRevision ?? Infinity)
    if (row === undefined) break
    rows.push(row)
  }
  const lasting: LastingWrite[] = []
  let undoneUpTo = -1
  for (const [at, { changeId, modRevision: revision, content }] of rows.entries()) {
    if (at <= undoneUpTo) continue
    // A change writes a path a second time only to undo itself.
    undoneUpTo = rows.findLastIndex((row) => row.changeId === changeId)
    if (undoneUpTo === at)
      lasting.push({ revision, content: content.kind === 'deleted' ? undefined : content })
  }
  return lasting
}
