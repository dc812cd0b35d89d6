/**
 * The end of a temporary change writes nothing at a path that a later change has overwritten. A replica that waits with
 * that later change must therefore end the value by itself.
 */
import { findFirstEnd, type Missed } from './missed.js'
import {
  ask,
  hasEnded,
  isProven,
  type Asking,
  type FoundValue,
  type PastWrite,
} from './questions.js'
import type { Situation } from './types.js'
import type { Edits, Values, VersionedValue } from './values.js'

export interface OverwrittenEnds {
  /** The earlier values of the paths whose time is over. */
  readonly edits: Edits
  /** When the next of the other paths is due. */
  readonly nextAt: number | undefined
}

export function* findOverwrittenEnds(
  { record: { running }, turn, hasHistory, dateMs }: Situation,
  snapshot: Values,
  { undoing }: Missed,
): Asking<OverwrittenEnds> {
  const edits = new Map<string, VersionedValue | null>()
  if (running === undefined || !hasHistory || turn.answer?.state !== 'stopped') {
    return { edits, nextAt: undefined }
  }
  const undone = new Set(undoing.map(({ path }) => path))
  const inForce: PastWrite[] = []
  for (const path of running.values.editsTo(snapshot).keys()) {
    if (undone.has(path)) continue
    const own = yield* ask('originOf', path, running.values.get(path))
    if (!isProven(own) || own.revision > running.values.revision) continue
    let write: FoundValue = own
    while (isProven(write) && hasEnded(write, dateMs)) write = yield* ask('before', write)
    if (write === own) inForce.push(own)
    else if (write !== 'unknown') edits.set(path, write === 'unset' ? null : write.value)
  }
  return { edits, nextAt: findFirstEnd(inForce) }
}
