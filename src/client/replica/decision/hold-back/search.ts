/**
 * Chooses the changes that a replica leaves out because its program cannot take them (docs/reference/delivery.md).
 *
 * 1. It leaves out the newest suspect (suspects.ts), with earlier values in its place (stand-ins.ts), until the check passes.
 * 2. It takes the harmless ones again, oldest first.
 * 3. It gives up if the values pass only because too little is left of them (safeguards.ts).
 * 4. It also holds back each deletion whose value has moved into a change that is held back.
 *
 * All that follows from the cluster's history, so a new replica chooses as one does that has run all along.
 */
import { epochStartIndex } from '../../../../core/approval/index.js'
import { heldChangesMax } from '../../limits.js'
import { faultOfGap } from '../check.js'
import { isVague, wasTried, type ValueFault } from '../faults.js'
import type { Asking, PastWrite } from '../questions.js'
import type { HeldChange, ValuesSelection } from '../types.js'
import { isSame, isUnset } from '../values.js'
import { canKeepRunning, holdsFirstValues, mayHideOwnMistake } from './safeguards.js'
import { findLostValue, leaveOut } from './stand-ins.js'
import { findDeletionOfMove, findNewestSuspect } from './suspects.js'
import type { HoldBackAttempt, HoldBackSearch, HoldBackSuspect, ValidValues } from './types.js'

/** Returns undefined if leaving changes out does not end the fault of the newest values. */
export function* holdBack(
  search: HoldBackSearch,
  fault: ValueFault,
): Asking<ValidValues | undefined> {
  // A service whose values were all deleted was retired, and must not start again with its last ones.
  if (isVague(fault) && isUnset(search.newest.values)) return undefined
  const valid = yield* holdUntilValid(search, yield* leaveOut(search, []), fault)
  if (valid === undefined) return undefined
  const attempt = yield* closeGaps(search, valid)
  return { target: selectAttempt(search, attempt), standInEndsAt: attempt.standInEndsAt }
}

function* holdUntilValid(
  search: HoldBackSearch,
  start: HoldBackAttempt,
  startFault: ValueFault | null,
): Asking<HoldBackAttempt | undefined> {
  let attempt = start
  let fault = startFault
  while (fault !== null) {
    // A replica that was started with the wrong identity must fail, and not run without its secrets.
    if (fault.mayLackIdentity === true && !(yield* canKeepRunning(search))) return undefined
    const write = yield* findNewestSuspect(search, fault, attempt)
    if (write === undefined || attempt.held.length >= heldChangesMax) return undefined
    attempt = yield* leaveOut(search, [...attempt.held, { write, fault, isPutOff: false }])
    fault = yield* search.check(attempt.values)
  }
  attempt = yield* releaseHarmless(search, attempt)
  for (const suspect of attempt.held) {
    if (yield* holdsFirstValues(search, suspect, attempt)) return undefined
    if (yield* mayHideOwnMistake(search, suspect.fault, attempt)) return undefined
  }
  return attempt
}

/** Takes each change again with which the values still pass. */
function* releaseHarmless(search: HoldBackSearch, start: HoldBackAttempt): Asking<HoldBackAttempt> {
  if (start.held.length <= 1) return start
  let attempt = start
  for (const suspect of start.held) {
    // It would pass the check, but leave a moved value missing.
    if (suspect.fault.kind === 'gap') continue
    const others = attempt.held.filter(({ write }) => write !== suspect.write)
    const released = yield* leaveOut(search, others)
    const isPutOff = search.hasGivenUp && addsSecondUntriedChange(search, attempt, released)
    const fault: ValueFault | null = isPutOff ? suspect.fault : yield* search.check(released.values)
    if (fault === null) {
      attempt = released
    } else {
      // The fault for which it was left out may have been that of another change.
      const updated: HoldBackSuspect = { write: suspect.write, fault, isPutOff }
      attempt = { ...attempt, held: attempt.held.with(attempt.held.indexOf(suspect), updated) }
    }
  }
  // A change that is taken again may correct an older one.
  return attempt.held.length < start.held.length ? yield* releaseHarmless(search, attempt) : attempt
}

/** Only the program can tell what it rejects. It gets one new change at a time, or it would have to try each combination. */
function addsSecondUntriedChange(
  { record }: HoldBackSearch,
  attempt: HoldBackAttempt,
  next: HoldBackAttempt,
): boolean {
  const isUntried = ([path, value]: readonly [string, PastWrite['value']]): boolean => {
    const own = record.running?.values.get(path)
    return (value?.revision ?? 0) > (own?.revision ?? 0) && !isSame(value, own)
  }
  return (
    attempt.held.some(({ fault }) => fault.kind === 'refused') &&
    [...attempt.values].some(isUntried) &&
    [...attempt.values.editsTo(next.values)].some(isUntried)
  )
}

/** A value may move to another prefix in two changes. While its copy is held back, the deletion must wait too. */
function* closeGaps(search: HoldBackSearch, attempt: HoldBackAttempt): Asking<HoldBackAttempt> {
  for (const copy of attempt.held.flatMap(({ write }) => write.group)) {
    const write = yield* findDeletionOfMove(search, attempt, copy)
    if (write === undefined) continue
    const deletion: HoldBackSuspect = {
      write,
      fault: faultOfGap(write.path, copy.path),
      isPutOff: false,
    }
    const closed = yield* leaveOut(search, [...attempt.held, deletion])
    const valid = yield* holdUntilValid(search, closed, yield* search.check(closed.values))
    if (valid !== undefined) return yield* closeGaps(search, valid)
  }
  return attempt
}

/** Gives the values of an attempt the revision that the replica will report with them. */
function selectAttempt(search: HoldBackSearch, attempt: HoldBackAttempt): ValuesSelection {
  const { newest } = search
  const { running } = search.record
  const { values } = attempt
  const held = attempt.held.map(({ write, fault, isPutOff }): HeldChange => ({
    changeId: write.changeId,
    revision: write.revision,
    deliveredAt:
      findLostValue(search, write) === undefined
        ? (write.deliveredAt ?? write.revision)
        : epochStartIndex(newest.upTo),
    fault,
    isPutOff,
    unproven: attempt.unproven.find((path) => path === write.path),
  }))
  const latest = held.find(({ deliveredAt }) => deliveredAt === newest.upTo)
  if (latest === undefined) return { ...newest, values, held, isWhole: false }
  if (wasTried(latest.fault) && running?.values.equals(values) === true) return { ...running, held }
  // A replica that reports a revision has the delivery of that revision, so it stays just below those that it holds back.
  let { upTo } = newest
  while (held.some(({ deliveredAt }) => deliveredAt === upTo)) upTo -= 1
  return { ...newest, values: values.with(new Map(), upTo), upTo, held, isWhole: false }
}
