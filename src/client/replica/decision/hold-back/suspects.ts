/** Finds the next write whose change is to be left out. */
import { isAtOrBelow } from '../../../../core/approval/index.js'
import { prefixesIn } from '../../../../base/prefixes.js'
import { isVague, wasTried, type ValueFault } from '../faults.js'
import { ask, hasEnded, isProven, type Asking, type PastWrite } from '../questions.js'
import { twinsOf, type Values } from '../values.js'
import { canKeepRunning } from './safeguards.js'
import { findStandIn } from './stand-ins.js'
import type { HoldBackAttempt, HoldBackSearch } from './types.js'

/** Returns the newest write to a blamed path. If several values do not fit together, the older ones were fine until it came. */
export function* findNewestSuspect(
  search: HoldBackSearch,
  fault: ValueFault,
  attempt: HoldBackAttempt,
): Asking<PastWrite | undefined> {
  const { values, standIns } = attempt
  const paths = yield* listBlamedPaths(search, fault, values)
  // No origin is newer than its value, which saves most look-ups. A deletion may be of any age.
  const boundOf = (path: string): number => values.get(path)?.revision ?? Number.MAX_VALUE
  let newest: PastWrite | undefined
  let newestAt = 0
  for (const path of paths.toSorted((a, b) => boundOf(b) - boundOf(a))) {
    if (boundOf(path) <= newestAt) break
    const write = standIns.get(path) ?? (yield* ask('originOf', path, values.get(path)))
    if (!isProven(write) || isHeld(attempt, write)) continue
    const at = fault.kind === 'clash' ? yield* dateClaimToName(search, write) : write.revision
    if (at <= newestAt) continue
    newest = write
    newestAt = at
  }
  return newest
}

/** If two paths give one name, the newer is blamed. Without a usable earlier value, a path counts from when it was created. */
function* dateClaimToName(search: HoldBackSearch, write: PastWrite): Asking<number> {
  const standIn = yield* findStandIn(search, write, new Set(), 'before')
  const hasEarlier = standIn?.write !== undefined && standIn.value !== null
  return hasEarlier ? write.revision : yield* ask('setSince', write)
}

function* listBlamedPaths(
  search: HoldBackSearch,
  fault: ValueFault,
  values: Values,
): Asking<readonly string[]> {
  const running = search.record.running?.values ?? values
  // All that is new stays out until the cause is found, or each attempt would bring a newer change back in.
  if (fault.kind === 'refused' && search.hasGivenUp && fault.paths.length > 0) {
    return [...new Set([...fault.paths, ...running.editsTo(values).keys()])]
  }
  if (wasTried(fault)) return fault.paths

  const isBlamed = (path: string): boolean => fault.paths.some((one) => isAtOrBelow(path, one))
  if (isVague(fault) && search.suspects === 'new values' && (yield* canKeepRunning(search))) {
    return [...running.editsTo(values).keys()].filter(isBlamed)
  }
  const paths = new Set(fault.paths.filter((path) => !path.endsWith('/')))
  for (const [path] of [...values, ...running]) paths.add(path)
  // Under a blamed prefix, the cause may be a deletion, which only the latest changes show.
  if (fault.paths.some((path) => path.endsWith('/'))) {
    for (const prefix of prefixesIn(search.traits)) {
      for (const path of yield* ask('recentPaths', prefix)) paths.add(path)
    }
  }
  return [...paths].filter(isBlamed)
}

/** If leaving out this copy has left its name unset under every prefix, returns the deletion of its original. */
export function* findDeletionOfMove(
  { traits, newest, dateMs }: HoldBackSearch,
  attempt: HoldBackAttempt,
  copy: PastWrite,
): Asking<PastWrite | undefined> {
  const twins = twinsOf(traits, copy.path)
  if (twins.length === 0 || copy.value === null) return undefined
  const paths = [copy.path, ...twins]
  const hasName = (values: Values): boolean => paths.some((path) => values.get(path) !== undefined)
  if (hasName(attempt.values) || !hasName(newest.values)) return undefined

  let last = copy
  for (const path of paths) {
    const standIn = attempt.standIns.get(path)
    if (standIn === undefined && newest.values.get(path) !== undefined) continue
    const deletion = standIn ?? (yield* ask('originOf', path, undefined))
    if (!isProven(deletion) || isHeld(attempt, deletion)) continue
    // A temporary move ends as a whole, also if the replica's clock says so before the cluster does.
    if (path !== copy.path && hasEnded(deletion, dateMs)) return deletion
    if (deletion.revision > last.revision) last = deletion
  }
  return last.path === copy.path || last.undoes !== undefined ? undefined : last
}

function isHeld({ held }: HoldBackAttempt, { group }: PastWrite): boolean {
  return held.some(({ write }) => write.group === group)
}
