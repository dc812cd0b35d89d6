/**
 * The nodes stop a rolling restart when a change harms a replica. Emergencies, switches, rollbacks and ends must not wait
 * behind that change. So the replica offers to take each of them alone, and a node says which one may pass.
 */
import { unwrittenEnd } from '../../../core/approval/index.js'
import { passingMax } from '../limits.js'
import { checkForGap, checkValues } from './check.js'
import { findValidValues } from './choose.js'
import { applyWrites, isUndoing, type MissedDelivery, type Missed } from './missed.js'
import { ask, type Asking } from './questions.js'
import type { ReplicaAction, Apply, ValuesSelection, Situation } from './types.js'
import type { Edits } from './values.js'

interface Backlog {
  readonly running: ValuesSelection
  readonly missed: Missed
  /** Ends the temporary values for which the cluster writes no end. */
  readonly ended: Edits
}

type Offer = Pick<Apply, 'target' | 'fallback'> & { readonly alone: number }

export function* passStoppedTurns(
  situation: Situation,
  { target, ends = [] }: Apply,
  backlog: Backlog,
): Asking<ReplicaAction> {
  const { health, turn } = situation
  if (health === 'starting' || health === 'unready') return { kind: 'wait' }
  const offers = yield* listOffers(situation, backlog)
  const passing = offers.find(({ alone }) => alone === turn.answer?.passes)
  if (passing !== undefined) {
    return { ...passing, kind: 'apply', ends, reason: 'change', isTurn: true }
  }
  // The program was stopped for a delivery that is gone again.
  if (health === 'idle') return { kind: 'apply', target: backlog.running, reason: 'start' }
  const alone = offers.map((offer) => offer.alone)
  return { kind: 'ask for turn', revision: target.values.revision, alone }
}

/** What the program takes without a restart needs no turn. So a kill switch passes any queue, and no node is asked. */
export function* passInPlace(
  situation: Situation,
  { ends = [] }: Apply,
  backlog: Backlog,
): Asking<Apply | undefined> {
  const [offer] = yield* listOffers(situation, backlog, { isInPlace: true })
  return offer && { ...offer, kind: 'apply', ends, reason: 'change' }
}

/** Returns the deliveries that the program could take alone, oldest first, without those that newer offers overwrite. */
function* listOffers(
  situation: Situation,
  { running, missed, ended }: Backlog,
  { isInPlace = false } = {},
): Asking<readonly Offer[]> {
  const afterEnds: ValuesSelection = {
    ...running,
    values: running.values.with(ended),
    isWhole: false,
  }
  const candidates = missed.isDivisible ? missed.deliveries.filter(mayPass) : []
  const offers: Offer[] = []
  const overwritten = new Set<string>()
  let offersEnd = false
  for (const { revision, writes } of candidates.toReversed()) {
    if (offers.length === passingMax) break
    if (writes.every(({ path }) => overwritten.has(path))) continue
    // A temporary change ends as a whole, also if only some of its paths were overwritten.
    const isEnd = writes.some(({ kind }) => kind === 'end')
    const target = applyWrites(isEnd ? afterEnds : running, missed, writes)
    // What undoes a switch that has passed may bring back a value of the change that waits.
    if (isInPlace && running.ahead.length > 0 && writes.some(isUndoing)) continue
    if (isInPlace && (yield* ask('interrupts', target.values))) continue
    if (checkForGap(situation, writes, target.values) !== null) continue
    if ((yield* checkValues(situation, target.values)) !== null) continue
    for (const { path } of writes) overwritten.add(path)
    if (target.values.equals(running.values)) continue
    offersEnd ||= isEnd
    const fallback = writes.every(isUndoing) ? target : undefined
    offers.unshift({ target, fallback, alone: revision })
  }
  if (isInPlace || offersEnd || afterEnds.values.equals(running.values)) return offers

  // No delivery carries the ends that are due, so they get an offer of their own.
  const { target } = yield* findValidValues(situation, afterEnds)
  if (target !== undefined) offers.push({ target, fallback: target, alone: unwrittenEnd })
  return offers
}

function mayPass({ writes }: MissedDelivery): boolean {
  return writes.some(({ kind }) => kind !== 'change')
}
