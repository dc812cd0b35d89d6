/**
 * Decides what a unit does next. It looks at states and never at events, so it gives the same answer after a watch, a
 * listing and a restart.
 */
import { acceptable, choose } from './choose.js'
import { missedBy, withWrites, type Missed } from './missed.js'
import { goBack, withoutCluster } from './offline.js'
import { overwrittenEnds } from './overwritten-ends.js'
import { pace } from './pace.js'
import type { Asking } from './questions.js'
import { findLastGood } from './record.js'
import type { Apply, Choice, Decision, Selection, Situation } from './types.js'
import type { Values } from './values.js'

export function* decide(situation: Situation): Asking<Decision> {
  const { snapshot, record, nowMs } = situation
  const back = situation.isCutOff ? yield* goBack(situation) : undefined
  if (back !== undefined) return back
  if (snapshot === undefined) return yield* withoutCluster(situation)

  const missed = yield* missedBy(record.running, snapshot, nowMs)
  const choice = yield* choose(situation, snapshot, missed)
  const { over, fallback } = yield* whatIsLeft(situation, snapshot, missed, choice)
  const { target } = choice
  if (target === undefined) return { ...choice, over, action: { kind: 'stay' } }

  const reason = missed.undoing.some(({ kind }) => kind === 'rollback') ? 'rollback' : 'change'
  const apply: Apply = { kind: 'apply', target, reason, fallback, ends: missed.ends }
  const { edits, nextAt = choice.standInEndsAt } = yield* overwrittenEnds(
    situation,
    snapshot,
    missed,
  )
  const action = yield* pace(situation, apply, missed, edits)
  return { ...choice, standInEndsAt: nextAt, over, action }
}

/** If running values were rolled back or have ended, nothing to which the unit might go back may keep them. */
function* whatIsLeft(
  situation: Situation,
  snapshot: Values,
  missed: Missed,
  { target, obstacle }: Choice,
): Asking<Pick<Decision, 'over'> & Pick<Apply, 'fallback'>> {
  const { running } = situation.record
  const last = findLastGood(situation)
  if (missed.undoing.length === 0 || running === undefined || last === undefined) return {}
  // A rollback has brought a value that is held back, and the running ones stand in for it.
  if (obstacle === undefined && running.values.equals(target?.values)) return {}
  function* leftOf(own: Selection, its: Missed): Asking<Selection | undefined> {
    const left = withWrites(own, its, its.undoing)
    if (left.values.equals(target?.values)) return target
    const found = yield* acceptable(situation, left)
    return 'target' in found ? found.target : undefined
  }
  const left = yield* leftOf(running, missed)
  const good = yield* leftOf(last, yield* missedBy(last, snapshot, situation.nowMs))
  return {
    over: { good: good && { ...good, replacedAtMs: last.replacedAtMs } },
    fallback: left ?? (obstacle === undefined ? target : undefined),
  }
}
