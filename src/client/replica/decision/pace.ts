/** Says when a unit may take its target (docs/reference/rollout-rules.md#rolling-restarts). A node's answer can only delay verified values. */
import { unwrittenEnd } from '../../../core/approval/index.js'
import { passingMax } from '../limits.js'
import { acceptable } from './choose.js'
import { checkOf, gapAfter } from './check.js'
import { isUndoing, withWrites, type Delivery, type Missed } from './missed.js'
import { ask, type Asking } from './questions.js'
import type { Action, Apply, Selection, Situation } from './types.js'
import { isUnset, type Edits } from './values.js'

export function* pace(
  situation: Situation,
  apply: Apply,
  missed: Missed,
  ended: Edits,
): Asking<Action> {
  const { record, health, turn, traits, nowMs } = situation
  const { running } = record
  const { answer, sinceMs = nowMs } = turn
  const { values, upTo } = apply.target
  if (running === undefined) return apply
  if (values.equals(running.values)) {
    const isNews = values.revision !== running.values.revision || upTo !== running.upTo
    return isNews || health === 'idle' ? apply : { kind: 'stay' }
  }
  const isFirstOrLast = isUnset(running.values) || (traits.mayStop && isUnset(values))
  if (isFirstOrLast || !(yield* ask('interrupts', values))) return apply
  // A rollback can leave it with values that its program rejects. Holding those back takes nothing new, and needs no turn.
  const own = health === 'idle' ? undefined : yield* acceptable(situation, running)
  if (own && 'target' in own && own.target && !own.target.values.equals(running.values))
    return { kind: 'apply', target: own.target, reason: 'change' }
  if (answer?.state === 'stopped') return yield* passStop(situation, running, apply, missed, ended)
  // A unit that has given values up has had its turn with them, and the others wait for the outcome.
  if (health === 'idle' || situation.hasGivenUp) return apply

  const inTurn = { ...apply, isTurn: true }
  const isRollback = apply.reason === 'rollback'
  if (health === 'failing' || health === 'unready') return inTurn
  // If a start were cut short, its failure would count against the next change.
  if (health === 'starting') return isRollback ? inTurn : { kind: 'wait' }
  const delayed = (untilMs: number): Action | undefined =>
    isRollback || nowMs >= untilMs ? undefined : { kind: 'wait', untilMs }
  const delay = traits.delayMs > 0 ? delayed(sinceMs + traits.delayMs) : undefined
  if (delay !== undefined || !traits.takesTurns) return delay ?? apply
  if (answer?.state === 'go') return inTurn
  const isFree = answer?.state === 'free' && answer.revision === values.revision
  if (!isFree && answer?.state !== 'unknown')
    return { kind: 'ask for turn', revision: values.revision, alone: [] }
  // The nodes know nothing of a stand-in that ends, which it does on all replicas at the same moment.
  const mayHaveEnded = [...running.values.editsTo(values).values()].some(
    (held) => (held?.revision ?? 0) <= running.upTo,
  )
  const isKnown = isFree && (apply.target.isWhole || !mayHaveEnded)
  return (isKnown ? undefined : delayed(answer.atMs + traits.spreadMs)) ?? apply
}

/** Behind stopped turns, a unit offers to take emergencies, choices, rollbacks and ends alone. Each has turns of its own. */
function* passStop(
  situation: Situation,
  running: Selection,
  { target: { values }, ends = [] }: Apply,
  missed: Missed,
  ended: Edits,
): Asking<Action> {
  const { health, turn } = situation
  if (health === 'starting' || health === 'unready') return { kind: 'wait' }
  const offers = yield* offersOf(situation, running, missed, ended)
  const passing = offers.find(({ alone }) => alone === turn.answer?.passes)
  if (passing !== undefined)
    return { ...passing, kind: 'apply', ends, reason: 'change', isTurn: true }
  // The program was stopped for a delivery that is gone again.
  if (health === 'idle') return { kind: 'apply', target: running, reason: 'start' }
  return {
    kind: 'ask for turn',
    revision: values.revision,
    alone: offers.map(({ alone }) => alone),
  }
}

type Offer = Pick<Apply, 'target' | 'fallback'> & { readonly alone: number }

function* offersOf(
  situation: Situation,
  running: Selection,
  missed: Missed,
  ended: Edits,
): Asking<readonly Offer[]> {
  const offers: Offer[] = []
  const written = new Set<string>()
  const current = { ...running, values: running.values.with(ended), isWhole: false }
  let hasEnd = false
  for (const { revision, writes } of missed.deliveries.filter(mayPass).reverse()) {
    if (!missed.isDivisible || offers.length === passingMax) break
    if (writes.every(({ path }) => written.has(path))) continue
    // A temporary change ends as a whole, also if only some of its paths were overwritten.
    const isEnd = writes.some(({ kind }) => kind === 'end')
    const target = withWrites(isEnd ? current : running, missed, writes)
    if (gapAfter(situation, writes, target.values) !== null) continue
    if ((yield* checkOf(situation, true)(target.values)) !== null) continue
    for (const { path } of writes) written.add(path)
    if (target.values.equals(running.values)) continue
    hasEnd ||= isEnd
    offers.unshift({
      target,
      fallback: writes.every(isUndoing) ? target : undefined,
      alone: revision,
    })
  }
  if (hasEnd || current.values.equals(running.values)) return offers
  const found = yield* acceptable(situation, current)
  if (!('target' in found) || found.target === undefined) return offers
  return [...offers, { target: found.target, fallback: found.target, alone: unwrittenEnd }]
}

const mayPass = ({ writes }: Delivery): boolean => writes.some(({ kind }) => kind !== 'change')
