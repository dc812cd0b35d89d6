/**
 * Says when a replica may take its target (docs/reference/rollout-rules.md#rolling-restarts). A node's answer can only delay
 * verified values.
 */
import { findValidValues } from './choose.js'
import type { Missed } from './missed.js'
import { ask, type Asking } from './questions.js'
import { passInPlace, passStoppedTurns } from './stopped-turns.js'
import type { ReplicaAction, Apply, ValuesSelection, Situation } from './types.js'
import { isUnset, type Edits } from './values.js'

/** Returns `apply` if the replica may do that now, and otherwise what it does meanwhile. `ended` is from overwritten-ends.ts. */
export function* chooseAction(
  situation: Situation,
  apply: Apply,
  missed: Missed,
  ended: Edits,
): Asking<ReplicaAction> {
  const action = yield* paceTarget(situation, apply, missed, ended)
  const { running } = situation.record
  if (action.kind === 'apply' || action.kind === 'stay' || running === undefined) return action
  return (yield* passInPlace(situation, apply, { running, missed, ended })) ?? action
}

function* paceTarget(
  situation: Situation,
  apply: Apply,
  missed: Missed,
  ended: Edits,
): Asking<ReplicaAction> {
  const { record, health, turn, traits } = situation
  const { running } = record
  const { values, upTo } = apply.target
  if (running === undefined) return apply
  if (values.equals(running.values)) {
    const hasNewRevision = values.revision !== running.values.revision || upTo !== running.upTo
    return hasNewRevision || health === 'idle' ? apply : { kind: 'stay' }
  }
  const isFirstOrLast = isUnset(running.values) || (traits.mayStop && isUnset(values))
  if (isFirstOrLast || !(yield* ask('interrupts', values))) return apply

  const repair = yield* repairRunning(situation, running)
  if (repair !== undefined) return repair
  if (turn.answer?.state === 'stopped') {
    return yield* passStoppedTurns(situation, apply, { running, missed, ended })
  }
  // A replica that has given values up has had its turn with them, and the others wait for the outcome.
  if (situation.hasGivenUp) return apply

  switch (health) {
    case 'idle':
      return apply
    case 'failing':
    case 'unready':
      return takeTurn(apply)
    case 'starting':
      // If a start were cut short, its failure would count against the next change.
      return apply.reason === 'rollback' ? takeTurn(apply) : { kind: 'wait' }
    case 'healthy':
      return awaitTurn(situation, running, apply)
  }
}

/** A rollback can leave a program with values that it rejects. Holding those back takes nothing new, and needs no turn. */
function* repairRunning(situation: Situation, running: ValuesSelection): Asking<Apply | undefined> {
  if (situation.health === 'idle') return undefined
  const { target } = yield* findValidValues(situation, running)
  if (target === undefined || target.values.equals(running.values)) return undefined
  return { kind: 'apply', target, reason: 'change' }
}

/** Keeps healthy replicas from restarting together: by the nodes' turns, or else by a random delay. */
function awaitTurn(
  { turn, traits, nowMs }: Situation,
  running: ValuesSelection,
  apply: Apply,
): ReplicaAction {
  const { answer, sinceMs = nowMs } = turn
  const { revision } = apply.target.values
  const applyAt = (untilMs: number): ReplicaAction =>
    apply.reason === 'rollback' || nowMs >= untilMs ? apply : { kind: 'wait', untilMs }

  const delayed = traits.delayMs > 0 ? applyAt(sinceMs + traits.delayMs) : apply
  if (delayed.kind === 'wait' || !traits.takesTurns) return delayed
  if (answer?.state === 'go') return takeTurn(apply)
  if (answer?.state === 'unknown') return applyAt(answer.atMs + traits.spreadMs)
  if (answer?.state === 'free' && answer.revision === revision) {
    return mayEndStandIn(running, apply.target) ? applyAt(answer.atMs + traits.spreadMs) : apply
  }
  return { kind: 'ask for turn', revision, alone: [] }
}

/** The nodes know nothing of a stand-in that ends, which it does on all replicas at the same moment. */
function mayEndStandIn(running: ValuesSelection, target: ValuesSelection): boolean {
  if (target.isWhole) return false
  const edits = [...running.values.editsTo(target.values).values()]
  return edits.some((value) => (value?.revision ?? 0) <= running.upTo)
}

function takeTurn(apply: Apply): Apply {
  return { ...apply, isTurn: true }
}
