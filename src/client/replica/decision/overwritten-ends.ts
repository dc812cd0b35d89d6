/**
 * The end of a temporary change writes nothing at a path that a later change has overwritten. A unit that waits with
 * that later change must therefore end the value by itself.
 */
import { ask, hasEnded, type Asking, type Found } from './questions.js'
import type { Situation } from './types.js'
import type { Edits, Values, VersionedValue } from './values.js'
import type { Missed } from './missed.js'

export interface OverwrittenEnds {
  /** The earlier values of the paths whose time is over. */
  readonly edits: Edits
  readonly nextAt: number | undefined
}

export function* overwrittenEnds(
  { record: { running }, turn, hasHistory, nowMs }: Situation,
  snapshot: Values,
  { undoing }: Missed,
): Asking<OverwrittenEnds> {
  const edits = new Map<string, VersionedValue | null>()
  let nextAt: number | undefined
  if (running === undefined || !hasHistory || turn.answer?.state !== 'stopped')
    return { edits, nextAt }
  const undone = new Set(undoing.map(({ path }) => path))
  for (const path of running.values.editsTo(snapshot).keys()) {
    if (undone.has(path)) continue
    const own = yield* ask('originOf', path, running.values.get(path))
    if (typeof own === 'string' || own.revision > running.values.revision) continue
    let write: Found = own
    while (typeof write === 'object' && hasEnded(write, nowMs)) write = yield* ask('before', write)
    if (write === own) {
      if ((own.endsAt ?? Infinity) < (nextAt ?? Infinity)) nextAt = own.endsAt
    } else if (write !== 'unknown') edits.set(path, write === 'unset' ? null : write.value)
  }
  return { edits, nextAt }
}
