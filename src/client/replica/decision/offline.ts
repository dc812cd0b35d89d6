/** What a replica does while it has only its record. */
import { checkValues, faultOfRefusal } from './check.js'
import type { Asking } from './questions.js'
import { isInForce } from './refusals.js'
import type {
  Apply,
  ReplicaDecision,
  ReplicaObstacle,
  ValuesSelection,
  Situation,
} from './types.js'
import { isUnset, type VersionedValue } from './values.js'

type Start = Pick<Apply, 'target' | 'fallback'> & Pick<ReplicaDecision, 'warning'>

const overWarning =
  'Starting with values that were rolled back or have ended, because no node answers and no others will do.'

/** A program that runs keeps its values. Any other starts with the best that the record has. */
export function* decideOffline(situation: Situation): Asking<ReplicaDecision> {
  const { record, health, nowMs } = situation
  const { running } = record
  const cutOff = record.refused.findLast((one) => one.kind === 'reverted' && isInForce(one, nowMs))
  const obstacle = cutOff && { revision: cutOff.revision, fault: faultOfRefusal(cutOff) }
  if (health !== 'idle' || running === undefined) {
    return { target: running, obstacle, action: { kind: 'stay' } }
  }

  let refused: ReplicaObstacle | undefined
  for (const { target, fallback, warning } of listStarts(situation, running)) {
    const fault = yield* checkValues(situation, target.values)
    if (fault === null) {
      const action: Apply = { kind: 'apply', target, fallback, reason: 'start' }
      return { target, obstacle, warning, action }
    }
    refused ??= { revision: running.upTo, fault }
  }
  return { target: undefined, obstacle: refused, action: { kind: 'stay' } }
}

/** Lists the stored values, best first. Even values that are over are better than no start. */
function listStarts(situation: Situation, running: ValuesSelection): readonly Start[] {
  const { good, verdict, isOver } = situation.record
  const earlier = good === undefined || isUnset(good.values) ? [] : [good]
  const ranked = isOver || verdict === 'failed' ? [...earlier, running] : [running, ...earlier]
  return ranked.flatMap((stored) => {
    const current = endTemporaryValues(situation, stored)
    const targets = current === stored ? [stored] : [current, stored]
    return targets.map((target) => ({
      target,
      fallback: isOver && stored !== running ? target : undefined,
      warning: target !== current || (isOver && stored === running) ? overWarning : undefined,
    }))
  })
}

/** No rollback can reach a replica that a change has cut off, so it goes back by itself. Returns undefined if it cannot. */
export function* revertCutOff(situation: Situation): Asking<ReplicaDecision | undefined> {
  const { good, running, unconfirmed, isOver } = situation.record
  if (good === undefined || unconfirmed === undefined) return undefined
  const target = endTemporaryValues(situation, good)
  if (target.values.equals(running?.values)) return undefined
  if ((yield* checkValues(situation, target.values)) !== null) return undefined
  const fallback = isOver ? target : undefined
  return { target, action: { kind: 'apply', target, fallback, reason: 'cut-off' } }
}

/** Replaces each temporary value whose time is over with the one from before it. */
function endTemporaryValues({ record, dateMs }: Situation, own: ValuesSelection): ValuesSelection {
  const edits = new Map<string, VersionedValue | null>()
  // The value beneath a temporary one may be temporary too.
  for (const { path, revision, atMs, earlier } of record.ends.toReversed()) {
    const value = edits.has(path) ? edits.get(path) : own.values.get(path)
    if (atMs <= dateMs && value?.revision === revision) edits.set(path, earlier)
  }
  return edits.size === 0 ? own : { ...own, values: own.values.with(edits), isWhole: false }
}
