/** Most checks pass once enough is left out. These rules say when a program had better not start with what is left. */
import { isAtOrBelow, isLayoutPath } from '../../../../core/approval/index.js'
import { isVague, wasTried, type ValueFault } from '../faults.js'
import { ask, type Asking, type PastWrite } from '../questions.js'
import type { Traits } from '../types.js'
import { isUnset } from '../values.js'
import type { HoldBackAttempt, HoldBackSearch, HoldBackSuspect } from './types.js'

/** True if the replica has values of its own that still pass. A fault then lies in a change, and not in how the replica is set up. */
export function* canKeepRunning({ record: { running }, check }: HoldBackSearch): Asking<boolean> {
  if (running === undefined || isUnset(running.values)) return false
  return (yield* check(running.values)) === null
}

/** True if the suspect brought the service's first values. Without them, it would start with only the few that came since. */
export function* holdsFirstValues(
  search: HoldBackSearch,
  { write, fault }: HoldBackSuspect,
  attempt: HoldBackAttempt,
): Asking<boolean> {
  if (fault.whole === undefined) return false
  const prefix = findNeededPrefix(search.traits, fault.whole, write)
  const isNeeded = ([path]: readonly [string, unknown]): boolean =>
    path.startsWith(prefix) && !isLayoutPath(path)
  const left = [...attempt.values].filter(isNeeded)
  if (left.some(([, { revision }]) => revision < write.revision)) return false
  // The change has replaced an earlier value, even if no node can prove that one.
  if (left.length > 0 && attempt.unproven.includes(write.path)) return false

  const running = [...(search.record.running?.values ?? [])]
  const isNamed = !isVague(fault) && !wasTried(fault)
  if (isNamed && running.some(isNeeded) && (yield* canKeepRunning(search))) return false
  // A value that is newer than the suspect may have replaced one that is older.
  for (const [path] of left) if (yield* ask('wasSet', path, write.revision)) return false
  return true
}

/** Returns where older values must be left. Shared ones do not make up for a service's own, unless only shared ones changed. */
function findNeededPrefix(
  { prefix, within = [] }: Traits,
  whole: string,
  write: PastWrite,
): string {
  const own = whole === prefix ? (within[0] ?? prefix) : whole
  const isShared = within.includes(own) && !write.group.some(({ path }) => path.startsWith(own))
  return isShared ? '/' : own
}

/**
 * A mistake in a template refuses every value that it is about, and passes once they are all left out. Only a reader
 * that can go on with its own values has shown that it runs without them.
 */
export function* mayHideOwnMistake(
  { record: { running }, check }: HoldBackSearch,
  { mustKeep }: ValueFault,
  { values }: HoldBackAttempt,
): Asking<boolean> {
  if (mustKeep === undefined) return false
  if (!isUnset([...values].filter(([path]) => isAtOrBelow(path, mustKeep)))) return false
  return running === undefined || (yield* check(running.values)) !== null
}
