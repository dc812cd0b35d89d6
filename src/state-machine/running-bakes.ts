/** The bakes that run on the paths of a change. They are asked for after each batch of entries, for each open change. */
import type { Hex16, Ms, Path } from '../approval/index.js'
import { isOpen } from './state/change-index.js'
import { lastWriter } from './state/config-tree.js'
import type { ChangeRow } from './state/records.js'
import type { State } from './state/state.js'

export interface RunningBake {
  readonly change: Hex16
  readonly path: Path
  /** Absent before the first Tick of the bake. */
  readonly until?: Ms
}

/** The bakes of the last writers of some paths, whether they run or not. */
interface Bakes {
  readonly all: readonly RunningBake[]
  /** None of them ends later. An end that is known only ever moves to an earlier time. */
  readonly overBy: Ms
}

/** By the paths of an open change. Their last writers stay the same, because a write there makes the change STALE. */
const known = new WeakMap<readonly Path[], Bakes>()

/** In the order of the paths. */
export function runningBakes(state: State, change: ChangeRow): readonly RunningBake[] {
  const isLasting = change.kind === 'config' && isOpen(change)
  const before = isLasting ? known.get(change.paths) : undefined
  const { logTime } = state
  if (before !== undefined && logTime >= before.overBy) return []
  const all = bakesOf(state, before?.all ?? lastWriters(state, change.paths))
  // A draft may be dropped, and with it the end that it gave to a bake.
  if (isLasting && !state.journal.isOpen) {
    known.set(change.paths, { all, overBy: Math.max(...all.map(({ until = Infinity }) => until)) })
  }
  return all.filter(({ until = Infinity }) => logTime < until)
}

function lastWriters(state: State, paths: readonly Path[]): readonly RunningBake[] {
  return paths.flatMap((path) => {
    const change = lastWriter(state, path)
    // The freeze that detectors set because of a change is no part of it.
    return change && state.changes.get(change)?.paths.includes(path) ? { change, path } : []
  })
}

function bakesOf({ changes }: State, written: readonly RunningBake[]): readonly RunningBake[] {
  return written.flatMap(({ change, path }) => {
    const bake = changes.get(change)?.bake
    if (bake === undefined) return []
    return { change, path, ...(bake.until !== undefined && { until: bake.until }) }
  })
}
