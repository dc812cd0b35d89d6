/**
 * Decides what one replica of a service does next.
 *
 * An example: a healthy program under `exec` runs POOL=5 and LOG=info, from revision 10. Revision 11 sets POOL=null,
 * which no environment can hold. Revision 12 sets LOG=debug.
 *
 * 1. `findMissed` compares the running values with the cluster's snapshot. The replica lacks the deliveries 11 and 12.
 * 2. `chooseTarget` checks the snapshot, and gets a fault that names POOL. It holds change 11 back, and lets the value
 *    from before that change stand in. The target is POOL=5 and LOG=debug.
 * 3. `pruneFallbacks` has nothing to do, because no running value is over: none was rolled back or has ended.
 * 4. `chooseAction` sees that the target needs a restart, and returns `ask for turn`.
 *
 * When a node answers `go`, the replica decides again. The first three steps give the same, and the last returns `apply`.
 *
 * The decision looks at states and never at events, so it gives the same answer after a watch, a listing and a restart.
 * It does no I/O: read `yield*` as `await` (questions.ts).
 */
import { firstFew } from '../../../base/wording.js'
import { chooseTarget, findValidValues } from './choose.js'
import { applyWrites, findMissed, findMissedRestore, type Missed } from './missed.js'
import { decideOffline, revertCutOff } from './offline.js'
import { findOverwrittenEnds } from './overwritten-ends.js'
import { chooseAction } from './pace.js'
import type { Asking } from './questions.js'
import { findLastGood } from './record.js'
import type { Apply, ValuesChoice, ReplicaDecision, ValuesSelection, Situation } from './types.js'
import type { Values } from './values.js'

const namedPathsMax = 50

export function* decide(situation: Situation): Asking<ReplicaDecision> {
  const { snapshot, record, dateMs } = situation
  const reverting = situation.isCutOff ? yield* revertCutOff(situation) : undefined
  if (reverting !== undefined) return reverting
  if (snapshot === undefined) return yield* decideOffline(situation)

  const missed = yield* findMissed(record.running, snapshot, dateMs)
  const choice = {
    ...(yield* chooseTarget(situation, snapshot, missed)),
    warning: warnOfRestore(findMissedRestore(record.running, snapshot), missed),
  }
  const { over, fallback } = yield* pruneFallbacks(situation, snapshot, missed, choice)
  const { target } = choice
  if (target === undefined) return { ...choice, over, action: { kind: 'stay' } }

  const reason = missed.undoing.some(({ kind }) => kind === 'rollback') ? 'rollback' : 'change'
  const apply: Apply = { kind: 'apply', target, reason, fallback, ends: missed.ends }
  const ended = yield* findOverwrittenEnds(situation, snapshot, missed)
  const action = yield* chooseAction(situation, apply, missed, ended.edits)
  return { ...choice, standInEndsAt: ended.nextAt ?? choice.standInEndsAt, over, action }
}

/** Only the replica knows what the restored cluster lacks. */
function warnOfRestore(restoredAt: number, { deliveries }: Missed): string | undefined {
  const restored = deliveries.find(({ revision }) => revision === restoredAt)
  if (restored === undefined) return undefined
  const paths = restored.writes.map(({ path }) => path)
  return `The cluster was restored, and differs from this replica at ${firstFew(paths, namedPathsMax)}. If a change was lost, propose it again.`
}

/**
 * Removes rolled-back and ended values from both fallbacks. Those are the running values, which a program keeps if it
 * rejects the target, and the last good ones, to which the replica returns after a crash or a cut-off.
 */
function* pruneFallbacks(
  situation: Situation,
  snapshot: Values,
  missed: Missed,
  { target, obstacle }: ValuesChoice,
): Asking<Pick<ReplicaDecision, 'over'> & Pick<Apply, 'fallback'>> {
  const { running } = situation.record
  const lastGood = findLastGood(situation)
  if (missed.undoing.length === 0 || running === undefined || lastGood === undefined) return {}
  // A rollback has brought a value that is held back, and the running ones stand in for it.
  if (obstacle === undefined && running.values.equals(target?.values)) return {}

  const fallback = yield* pruneSelection(situation, running, missed, target)
  const missedByGood = yield* findMissed(lastGood, snapshot, situation.dateMs)
  const good = yield* pruneSelection(situation, lastGood, missedByGood, target)
  return {
    over: { good: good && { ...good, replacedAtMs: lastGood.replacedAtMs } },
    fallback: fallback ?? (obstacle === undefined ? target : undefined),
  }
}

/** Applies the rollbacks and ends that a selection has missed. Returns undefined if the program cannot take the result. */
function* pruneSelection(
  situation: Situation,
  selection: ValuesSelection,
  missed: Missed,
  target: ValuesSelection | undefined,
): Asking<ValuesSelection | undefined> {
  const pruned = applyWrites(selection, missed, missed.undoing)
  if (pruned.values.equals(target?.values)) return target
  return (yield* findValidValues(situation, pruned)).target
}
