/** What a unit does while it has only its record. */
import { checkOf, faultOfRefusal } from './check.js'
import type { Asking } from './questions.js'
import { isInForce } from './refusals.js'
import type { Decision, Obstacle, Selection, Situation } from './types.js'
import { isUnset, type VersionedValue } from './values.js'

const overWarning =
  'Starting with values that were rolled back or have ended, because no node answers and no others will do.'

/** A program that runs keeps its values. Any other starts with the best that the record has. */
export function* withoutCluster(situation: Situation): Asking<Decision> {
  const { record, health, nowMs } = situation
  const { running, good, verdict, isOver } = record
  const cutOff = record.refused.findLast((one) => one.kind === 'reverted' && isInForce(one, nowMs))
  const obstacle = cutOff && { revision: cutOff.revision, fault: faultOfRefusal(cutOff) }
  if (health !== 'idle' || running === undefined)
    return { target: running, obstacle, action: { kind: 'stay' } }

  const earlier = good === undefined || isUnset(good.values) ? [] : [good]
  const stored = isOver || verdict === 'failed' ? [...earlier, running] : [running, ...earlier]
  let refused: Obstacle | undefined
  for (const one of stored) {
    const current = withoutEnded(situation, one)
    for (const target of new Set([current, one])) {
      const fault = yield* checkOf(situation, true)(target.values)
      refused ??= fault === null ? undefined : { revision: running.upTo, fault }
      if (fault !== null) continue
      const warning = target !== current || (isOver && one === running) ? overWarning : undefined
      const fallback = isOver && one !== running ? target : undefined
      const action = { kind: 'apply', target, fallback, reason: 'start' } as const
      return { target, obstacle, warning, action }
    }
  }
  return { target: undefined, obstacle: refused, action: { kind: 'stay' } }
}

/** No rollback can reach a unit that a change has cut off, so it goes back by itself. Returns undefined if it cannot. */
export function* goBack(situation: Situation): Asking<Decision | undefined> {
  const { good, running, unconfirmed, isOver } = situation.record
  if (good === undefined || unconfirmed === undefined) return undefined
  const target = withoutEnded(situation, good)
  if (target.values.equals(running?.values)) return undefined
  if ((yield* checkOf(situation, true)(target.values)) !== null) return undefined
  const fallback = isOver ? target : undefined
  return { target, action: { kind: 'apply', target, fallback, reason: 'cut-off' } }
}

function withoutEnded({ record, nowMs }: Situation, own: Selection): Selection {
  const edits = new Map<string, VersionedValue | null>()
  // The value beneath a temporary one may be temporary too.
  for (const { path, revision, atMs, earlier } of record.ends.toReversed()) {
    const held = edits.has(path) ? edits.get(path) : own.values.get(path)
    if (atMs <= nowMs && held?.revision === revision) edits.set(path, earlier)
  }
  return edits.size === 0 ? own : { ...own, values: own.values.with(edits), isWhole: false }
}
