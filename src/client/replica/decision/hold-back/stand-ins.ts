/** Works out what the values are without some changes. The earlier value that a path then has is its stand-in. */
import { epochStartIndex } from '../../../../core/approval/index.js'
import { ask, hasEnded, isProven, type Asking, type PastWrite } from '../questions.js'
import { isReadBy, isSame, type VersionedValue } from '../values.js'
import { findFirstEnd } from '../missed.js'
import type { HoldBackAttempt, HoldBackSearch, HoldBackSuspect } from './types.js'

interface StandIn {
  /** Null if the path was not set. */
  readonly value: VersionedValue | null
  /** Absent if the path had never been written, or if only the replica itself knows the value. */
  readonly write?: PastWrite
}

/** Returns the newest values without these changes. A path that a later change has overwritten stays as it is. */
export function* leaveOut(
  search: HoldBackSearch,
  held: readonly HoldBackSuspect[],
): Asking<HoldBackAttempt> {
  const { values } = search.newest
  const writes = new Set(held.flatMap(({ write }) => write.group))
  const edits = new Map<string, VersionedValue | null>()
  const unproven: string[] = []
  const standIns = new Map<string, PastWrite>()
  for (const { path, value } of writes) {
    const isRead = isReadBy(search.traits, path)
    if (!isRead || edits.has(path) || !isSame(value, values.get(path))) continue
    const origin = yield* ask('originOf', path, values.get(path))
    if (!isProven(origin) || !writes.has(origin)) continue

    let standIn = yield* findStandIn(search, origin, writes, 'before')
    if (standIn === undefined) {
      // Only the blamed value has to go. For the rest of its change, a new value is better than none.
      if (!held.some(({ write }) => write.path === path)) continue
      standIn = yield* findStandIn(search, origin, writes, 'beforeRepeats')
    }
    edits.set(path, standIn?.value ?? null)
    if (standIn === undefined) unproven.push(path)
    else if (standIn.write !== undefined) standIns.set(path, standIn.write)
  }
  return {
    held: held.toSorted((a, b) => a.write.revision - b.write.revision),
    values: values.with(edits),
    unproven,
    standIns,
    standInEndsAt: findFirstEnd([...standIns.values()]),
  }
}

/** Returns the newest earlier value that is neither held back nor over, or undefined if none can be proven. */
export function* findStandIn(
  search: HoldBackSearch,
  write: PastWrite,
  held: ReadonlySet<PastWrite>,
  question: 'before' | 'beforeRepeats',
): Asking<StandIn | undefined> {
  const lost = findLostValue(search, write)
  if (lost !== undefined) return { value: lost }
  const earlier = yield* ask(question, write)
  if (earlier === 'unset') return { value: null }
  if (earlier === 'unknown') return findOwnStandIn(search, write)
  if (held.has(earlier) || hasEnded(earlier, search.dateMs)) {
    return yield* findStandIn(search, earlier, held, 'before')
  }
  return { value: earlier.value, write: earlier }
}

/** Returns the replica's own value if a restore of the cluster has lost that, and has brought this older write back. */
export function findLostValue(
  { record, newest }: HoldBackSearch,
  { path, revision }: PastWrite,
): VersionedValue | undefined {
  const own = record.running?.values.get(path)
  const restoredAt = epochStartIndex(newest.upTo)
  return own !== undefined && own.revision > revision && own.revision < restoredAt ? own : undefined
}

/** After a restore or a restriction, nothing older has a receipt. The replica's own value will do, unless this write has undone it. */
function findOwnStandIn({ record }: HoldBackSearch, write: PastWrite): StandIn | undefined {
  const value = record.running?.values.get(write.path)
  if (value === undefined || write.undoes !== undefined) return undefined
  return value.revision <= (write.base ?? write.revision - 1) ? { value } : undefined
}
