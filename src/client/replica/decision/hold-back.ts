/**
 * Chooses the changes that a unit leaves out because its program cannot take them (docs/reference/delivery.md). It leaves out the
 * newest suspects until the check passes, and then takes the harmless ones again, oldest first. That follows from the
 * cluster's history, so a new replica chooses as a unit does that has run all along.
 */
import { isAtOrBelow, isLayoutPath } from '../../../core/approval/index.js'
import { prefixesIn } from '../../../base/prefixes.js'
import { heldChangesMax } from '../limits.js'
import { faultOfGap, type Check } from './check.js'
import { isVague, wasTried, type Fault } from './faults.js'
import { ask, hasEnded, type Asking, type PastWrite } from './questions.js'
import type { Choice, Selection, Situation } from './types.js'
import { isReadBy, isSame, isUnset, twinsOf, type Values } from './values.js'

interface Search extends Pick<Situation, 'record' | 'traits' | 'nowMs' | 'hasGivenUp'> {
  readonly newest: Selection
  readonly check: Check
  /** True if the cluster has only added to the running values. A vague fault then lies in what it has added. */
  readonly isAdded: boolean
}

interface Suspect {
  readonly write: PastWrite
  readonly fault: Fault
  /** True if it passes the check, but would leave a moved value missing. */
  readonly isWaiting?: boolean
  readonly isPutOff?: boolean
}

interface Attempt {
  /** The oldest comes first. */
  readonly held: readonly Suspect[]
  readonly values: Values
  /** The paths that stay unset, because no node can prove their earlier values to this unit. */
  readonly unproven: readonly string[]
  /** The earlier writes that stand in, by path. The values alone do not say which deletion that is. */
  readonly standIns?: ReadonlyMap<string, PastWrite>
  readonly standInEndsAt?: number | undefined
}

/** Returns undefined if leaving changes out does not help. */
export function* holdBack(search: Search, first: Fault): Asking<Choice | undefined> {
  const { values } = search.newest
  // A service whose values were all deleted was retired, and must not start again with its last ones.
  if (isVague(first) && isUnset(values)) return undefined
  const found = yield* holdMore(search, { held: [], values, unproven: [] }, first)
  if (found === undefined) return undefined
  const attempt = yield* withoutGaps(search, found)
  return { target: selectionAfter(search, attempt), standInEndsAt: attempt.standInEndsAt }
}

function* holdMore(
  search: Search,
  start: Attempt,
  first: Fault | null,
): Asking<Attempt | undefined> {
  let attempt = start
  for (
    let fault: Fault | null = first;
    fault !== null;
    fault = yield* search.check(attempt.values)
  ) {
    // A unit that was started with the wrong identity must fail, and not run without its secrets.
    if (fault.mayLackIdentity === true && !(yield* canRunOn(search))) return undefined
    const write = yield* newestSuspect(search, fault, attempt)
    if (write === undefined || attempt.held.length >= heldChangesMax) return undefined
    attempt = yield* without(search, [...attempt.held, { write, fault }])
  }
  attempt = yield* withoutHarmless(search, attempt)
  for (const one of attempt.held) {
    if (yield* isFirst(search, one, attempt)) return undefined
    if (yield* mayHideOwnMistake(search, one.fault, attempt)) return undefined
  }
  return attempt
}

/** A value may move to another prefix in two changes. While the first is held back, the deletion must wait too. */
function* withoutGaps(search: Search, attempt: Attempt): Asking<Attempt> {
  for (const copy of attempt.held.flatMap(({ write }) => write.group)) {
    const write = yield* deletionAfter(search, attempt, copy)
    if (write === undefined) continue
    const waiting = { write, fault: faultOfGap(write.path, copy.path), isWaiting: true }
    const more = yield* without(search, [...attempt.held, waiting])
    const next = yield* holdMore(search, more, yield* search.check(more.values))
    if (next !== undefined) return yield* withoutGaps(search, next)
  }
  return attempt
}

/** Returns the deletion under another prefix through which the name of a held-back write is missing. */
function* deletionAfter(
  { traits, newest, nowMs }: Search,
  { held, values, standIns }: Attempt,
  copy: PastWrite,
): Asking<PastWrite | undefined> {
  const paths = [copy.path, ...twinsOf(traits, copy.path)]
  const hasName = (some: Values): boolean => paths.some((path) => some.get(path) !== undefined)
  if (paths.length === 1 || copy.value === null || hasName(values) || !hasName(newest.values))
    return undefined
  let last = copy
  for (const path of paths) {
    const write =
      standIns?.get(path) ??
      (newest.values.get(path) ? 'unset' : yield* ask('originOf', path, undefined))
    if (typeof write === 'string' || held.some((one) => one.write.group === write.group)) continue
    // A temporary move ends as a whole, also if the unit's clock says so before the cluster does.
    if (path !== copy.path && hasEnded(write, nowMs)) return write
    if (write.revision > last.revision) last = write
  }
  return last.path === copy.path || last.undoes !== undefined ? undefined : last
}

function selectionAfter({ newest, record }: Search, attempt: Attempt): Selection {
  const held = attempt.held.map(({ write, fault, isPutOff = false }) => ({
    isPutOff,
    changeId: write.changeId,
    revision: write.revision,
    deliveredAt: write.deliveredAt ?? write.revision,
    fault,
    unproven: attempt.unproven.find((path) => path === write.path),
  }))
  const latest = held.find(({ deliveredAt }) => deliveredAt === newest.upTo)
  if (latest === undefined) return { ...newest, values: attempt.values, held, isWhole: false }
  const { running } = record
  if (wasTried(latest.fault) && running?.values.equals(attempt.values) === true)
    return { ...running, held }
  // Nodes of release 0.3 take a change as applied once a unit reports its revision, so the unit stays just below it.
  let { upTo } = newest
  while (held.some(({ deliveredAt }) => deliveredAt === upTo)) upTo -= 1
  return { ...newest, values: attempt.values.with(new Map(), upTo), upTo, held, isWhole: false }
}

function* withoutHarmless(search: Search, all: Attempt): Asking<Attempt> {
  let attempt = all
  for (const one of all.held.length > 1 ? all.held : []) {
    if (one.isWaiting === true) continue
    const others = attempt.held.filter(({ write }) => write !== one.write)
    const fewer = yield* without(search, others)
    const isPutOff = search.hasGivenUp && isSecondGuess(search, attempt, fewer)
    const fault: Fault | null = isPutOff ? one.fault : yield* search.check(fewer.values)
    // The first fault may have been that of another change.
    attempt =
      fault === null
        ? fewer
        : {
            ...attempt,
            held: attempt.held.with(attempt.held.indexOf(one), { ...one, fault, isPutOff }),
          }
  }
  // A change that is taken again may correct an older one.
  return attempt.held.length === all.held.length ? attempt : yield* withoutHarmless(search, attempt)
}

/** Only the program can tell what it rejects. It gets one new change at a time, or it would have to try each combination. */
function isSecondGuess({ record: { running } }: Search, attempt: Attempt, next: Attempt): boolean {
  const isNew = ([path, value]: readonly [string, PastWrite['value']]): boolean => {
    const own = running?.values.get(path)
    return (value?.revision ?? 0) > (own?.revision ?? 0) && !isSame(value, own)
  }
  return (
    attempt.held.some(({ fault }) => fault.kind === 'refused') &&
    [...attempt.values].some(isNew) &&
    [...attempt.values.editsTo(next.values)].some(isNew)
  )
}

function* canRunOn({ record: { running }, check }: Search): Asking<boolean> {
  return (
    running !== undefined && !isUnset(running.values) && (yield* check(running.values)) === null
  )
}

/** The newest write to a blamed path. Where several values clash, the older ones were fine until it came. */
function* newestSuspect(
  search: Search,
  fault: Fault,
  { held, values, standIns }: Attempt,
): Asking<PastWrite | undefined> {
  const suspects = yield* blamedPaths(search, fault, values)
  const latestOf = (path: string): number => values.get(path)?.revision ?? Number.MAX_VALUE
  let newest: PastWrite | undefined
  let newestAt = 0
  for (const path of suspects.toSorted((a, b) => latestOf(b) - latestOf(a))) {
    if (latestOf(path) <= newestAt) break
    const write = standIns?.get(path) ?? (yield* ask('originOf', path, values.get(path)))
    if (typeof write === 'string' || held.some((one) => one.write.group === write.group)) continue
    const at = fault.kind === 'clash' ? yield* dateInClash(search, write) : write.revision
    if (at > newestAt) [newest, newestAt] = [write, at]
  }
  return newest
}

/** A path whose earlier values have ended, or have no receipt, must not lose its name to one that came after those. */
function* dateInClash(search: Search, write: PastWrite): Asking<number> {
  const earlier = yield* standInFor(search, write, new Set(), 'before')
  const hasEarlier = earlier !== 'unknown' && 'group' in earlier && earlier.value !== null
  return hasEarlier ? write.revision : yield* ask('setSince', write)
}

function* blamedPaths(search: Search, fault: Fault, values: Values): Asking<readonly string[]> {
  const { values: running = values } = search.record.running ?? {}
  // All that is new stays out until the cause is found, or each attempt would bring a newer change back in.
  if (fault.kind === 'refused' && search.hasGivenUp && fault.paths.length > 0)
    return [...new Set([...fault.paths, ...running.editsTo(values).keys()])]
  if (wasTried(fault)) return fault.paths
  const isBlamed = (path: string): boolean => fault.paths.some((one) => isAtOrBelow(path, one))
  if (isVague(fault) && search.isAdded && (yield* canRunOn(search)))
    return [...running.editsTo(values).keys()].filter(isBlamed)
  const named = fault.paths.filter((path) => !path.endsWith('/'))
  const recent: (readonly string[])[] = []
  for (const prefix of named.length < fault.paths.length ? prefixesIn(search.traits) : [])
    recent.push(yield* ask('recentPaths', prefix))
  const known = [...values, ...running].map(([path]) => path)
  return [...new Set([...named, ...known, ...recent.flat()])].filter(isBlamed)
}

function* without(search: Search, held: readonly Suspect[]): Asking<Attempt> {
  const { values } = search.newest
  const writes = new Set(held.flatMap(({ write }) => write.group))
  const edits = new Map<string, PastWrite['value']>()
  const unproven: string[] = []
  const standIns = new Map<string, PastWrite>()
  let standInEndsAt: number | undefined
  for (const { path, value } of writes) {
    const isRead = isReadBy(search.traits, path)
    if (!isRead || edits.has(path) || !isSame(value, values.get(path))) continue
    const origin = yield* ask('originOf', path, values.get(path))
    if (typeof origin === 'string' || !writes.has(origin)) continue
    const isBlamed = held.some(({ write }) => write.path === path)
    let standIn = yield* standInFor(search, origin, writes, 'before')
    if (standIn === 'unknown' && isBlamed)
      standIn = yield* standInFor(search, origin, writes, 'beforeRepeats')
    if (standIn !== 'unknown') {
      edits.set(path, standIn.value)
      if ('group' in standIn) standIns.set(path, standIn)
      if ((standIn.endsAt ?? Infinity) < (standInEndsAt ?? Infinity)) standInEndsAt = standIn.endsAt
    } else if (isBlamed) {
      edits.set(path, null)
      unproven.push(path)
    }
  }
  return {
    held: held.toSorted((a, b) => a.write.revision - b.write.revision),
    values: values.with(edits),
    unproven,
    standIns,
    standInEndsAt,
  }
}

/** Returns the newest earlier value that is neither held back nor over. */
function* standInFor(
  search: Search,
  write: PastWrite,
  held: ReadonlySet<PastWrite>,
  question: 'before' | 'beforeRepeats',
): Asking<PastWrite | Pick<PastWrite, 'value' | 'endsAt'> | 'unknown'> {
  const earlier = yield* ask(question, write)
  if (earlier === 'unset') return { value: null }
  if (earlier !== 'unknown') {
    const isSkipped = held.has(earlier) || hasEnded(earlier, search.nowMs)
    return isSkipped ? yield* standInFor(search, earlier, held, 'before') : earlier
  }
  // A restore or a restriction has ended the proof. The unit's own value will do, unless this write has undone it.
  const value = write.undoes === undefined && search.record.running?.values.get(write.path)
  return value && value.revision <= (write.base ?? write.revision - 1) ? { value } : 'unknown'
}

/** Without its first values, a service would start with only those few that were changed since. */
function* isFirst(search: Search, { write, fault }: Suspect, attempt: Attempt): Asking<boolean> {
  if (fault.whole === undefined) return false
  const { prefix, within = [] } = search.traits
  // Older shared values do not make up for a service's own. For a change to shared ones, all values count.
  const whole = fault.whole === prefix ? (within[0] ?? prefix) : fault.whole
  const isShared = within.includes(whole) && !write.group.some(({ path }) => path.startsWith(whole))
  const isOwn = ([path]: readonly [string, unknown]): boolean =>
    (isShared || path.startsWith(whole)) && !isLayoutPath(path)
  const left = [...attempt.values].filter(isOwn)
  if (left.some(([, { revision }]) => revision < write.revision)) return false
  // The change has replaced an earlier value, even if no node can prove that one.
  if (left.length > 0 && attempt.unproven.includes(write.path)) return false
  const running = [...(search.record.running?.values ?? [])]
  const isNamed = !isVague(fault) && !wasTried(fault)
  if (isNamed && running.some(isOwn) && (yield* canRunOn(search))) return false
  for (const [path] of left) if (yield* ask('wasSet', path, write.revision)) return false
  return true
}

/**
 * A mistake in a template refuses every value that it is about, and passes once they are all left out. Only a reader
 * that can go on with its own values has shown that it runs without them.
 */
function* mayHideOwnMistake(
  { record: { running }, check }: Search,
  { mustKeep }: Fault,
  { values }: Attempt,
): Asking<boolean> {
  if (mustKeep === undefined) return false
  if (!isUnset([...values].filter(([path]) => isAtOrBelow(path, mustKeep)))) return false
  return running === undefined || (yield* check(running.values)) !== null
}
