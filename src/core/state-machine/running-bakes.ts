/**
 * Finds the running bakes (observation periods after an activation) on a change's paths. The result is cached, because
 * it is needed for each open change after each batch of entries.
 */
import { isOpen } from '../approval/change-state.js'
import type { Hex16, Ms, Path } from '../approval/types.js'
import { caches } from '../../base/caches.js'
import { maxOf } from '../../base/lists.js'
import { isUnfinished } from './state/change-index.js'
import { lastWriter } from './state/config-tree.js'
import type { ChangeRow } from './state/records.js'
import type { State } from './state/state.js'
import { atPath } from '../approval/forms/path-list.js'
import { inOwnSlice } from './state/large-change.js'
import { replacedAt } from '../approval/replaced-change.js'

export interface RunningBake {
  readonly change: Hex16
  readonly path: Path
  /** Absent before the first Tick of the bake. */
  readonly until?: Ms
}

/** The bakes of the last writers of some paths, running or finished. */
interface Bakes {
  readonly all: readonly RunningBake[]
  /** No bake ends later. A known end can only move to an earlier time. */
  readonly overBy: Ms
}

/**
 * Keyed by the paths of an open change. Their last writers cannot change, because a write there makes the change STALE.
 * A replacement outlasts such a write, so it is not cached.
 */
const known = caches.byObject<readonly Path[], Bakes>()

/** Returns the bakes in the order of the paths. */
export function runningBakes(state: State, change: ChangeRow): readonly RunningBake[] {
  const isLasting = change.kind === 'config' && isOpen(change) && !change.asserted?.some(replacedAt)
  const before = isLasting ? known.get(change.paths) : undefined
  const { logTime } = state
  if (before !== undefined && logTime >= before.overBy) return []
  const all = inOwnSlice(state, `bakes under ${change.changeId}`, change.paths, () =>
    stillRunning(state, before?.all ?? lastWriters(state, change.paths)),
  )
  // Do not cache inside a transaction: it may be dropped, along with the end that it gave a bake.
  if (isLasting && !state.journal.isOpen) {
    known.set(change.paths, { all, overBy: maxOf(all.map(({ until = Infinity }) => until)) })
  }
  return all.filter(({ until = Infinity }) => logTime < until)
}

function lastWriters(state: State, paths: readonly Path[]): readonly RunningBake[] {
  return paths.flatMap((path) => {
    const change = lastWriter(state, path)
    // A freeze that detectors set because of a change is not one of its paths, and does not bake.
    return change && atPath(state.changes.get(change)?.paths ?? [], path) ? { change, path } : []
  })
}

function stillRunning({ changes }: State, written: readonly RunningBake[]): readonly RunningBake[] {
  return written.flatMap(({ change, path }) => {
    const row = changes.get(change)
    const bake = row?.bake
    if (bake === undefined || (bake.overlap === 'allow' && !isUnfinished(row))) return []
    return { change, path, ...(bake.until !== undefined && { until: bake.until }) }
  })
}
