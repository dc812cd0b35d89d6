/** The rules of a replica's part in a comparison (docs/reference/rollout-rules.md#comparisons). They do no I/O. */
import type { ReportedAttempt } from '../../../core/approval/index.js'
import { shortId } from '../../../base/short-id.js'
import { warmUpMs, type ComparisonSymptom, type Turn } from '../../../domain/rollouts/index.js'
import { failingMsMin, heartbeatMsMin, lookUpMsMax } from '../limits.js'
import type {
  ComparisonAction,
  ComparisonAttempt,
  ComparisonEvent,
  Next,
  Offering,
  ComparisonOrder,
  Phase,
  ComparisonState,
  Verified,
} from './states.js'

const askAgainMs = { min: 500, max: 5000 }
/** A replica whose program has ended stays this long, so that every node hears of it and can give an order. */
const lingerMs = 2500
/**
 * Two replicas can both be ordered: by two nodes, or by one that hears a second offer before the first attempt. Within
 * this time every node has heard that they are ready, and repeats no order while more than one is.
 */
export const readyMs = 2000

type Observed = Extract<ComparisonEvent, { kind: 'observed' }>
type In<Kind extends Phase['kind']> = Extract<Phase, { kind: Kind }>

export function step(state: ComparisonState, event: ComparisonEvent): Next {
  const { nowMs } = event
  switch (event.kind) {
    case 'observed':
      return onObserved(state, event)
    case 'due':
      return onDue(state, nowMs)
    case 'answered':
      return onAnswer(state, event.turn, nowMs)
    case 'verified':
      return onVerified(state, event.result, nowMs)
    case 'taken':
      return onTaken(state, nowMs)
    case 'rejected':
      return onRejected(state)
    case 'overtaken':
      return onOvertaken({ ...state, owesStart: false }, nowMs)
    case 'ended':
      return onEnded(state, event.isFailure, nowMs)
    case 'stopped':
      return isProgramDown(state.phase) ? end(state) : stay(state)
  }
}

function onObserved(state: ComparisonState, event: Observed): Next {
  const { phase } = state
  const { health, nowMs } = event
  const symptom = symptomIn(event)
  const isKnown = health === 'healthy' || health === 'failing'
  const seen = { ...state, standIn: undefined, owesStart: state.owesStart && health !== 'healthy' }
  switch (phase.kind) {
    case 'well':
    case 'unwell':
    case 'verifying':
    case 'ready': {
      const own = 'from' in phase ? phase.from : phase
      if (own.kind === 'crashed') return stay(state)
      const known = own.kind === 'unwell' ? own.symptom : undefined
      return symptom === known ? stay(seen) : settle(say(seen, undefined), symptom, nowMs)
    }
    case 'returning':
      if (!isKnown) return stay(state)
      if (health === 'failing') return settle(seen, symptom, nowMs)
      return nowMs < phase.warmAtMs ? stay(seen) : settle(say(seen, undefined), symptom, nowMs)
    case 'trying':
      if (!isKnown) return stay(state)
      return observeAttempt(phase.attempt.kind === 'earlier' ? state : seen, phase, event)
    case 'switching':
    case 'leaving':
    case 'crashed':
    case 'lingering':
    case 'gone':
      return stay(state)
  }
}

function symptomIn({ health, requests }: Observed): ComparisonSymptom | undefined {
  if (health === 'failing') return 'failure'
  return health === 'healthy' && requests === 'raised' ? 'requests' : undefined
}

const settle = (
  state: ComparisonState,
  symptom: ComparisonSymptom | undefined,
  sinceMs: number,
): Next =>
  enter(state, symptom === undefined ? { kind: 'well' } : { kind: 'unwell', symptom, sinceMs })

const healthByRequests = { raised: 'failing', usual: 'healthy', unclear: 'starting' } as const

function observeAttempt(
  state: ComparisonState,
  { attempt, sinceMs }: In<'trying'>,
  event: Observed,
): Next {
  const said = state.reported?.health
  if (event.health === 'failing') {
    // A program that takes values in place gets some time to recover.
    const isDue = said !== 'starting' || event.nowMs >= sinceMs + failingMsMin
    return isDue ? fail(state, attempt) : stay(state)
  }
  if (attempt.symptom === 'failure') return stay(sayHealth(state, attempt, 'healthy'))
  // It still serves, so it does not leave at once: the nodes know whether another replica is just restarting.
  if (attempt.kind === 'earlier' && said === 'failing') return stay(state)
  return stay(sayHealth(state, attempt, healthByRequests[event.requests]))
}

function onDue(state: ComparisonState, nowMs: number): Next {
  const { phase } = state
  const ask: ComparisonAction = { kind: 'ask', deadlineMs: lookUpMsMax }
  switch (phase.kind) {
    case 'unwell':
      return stay(state, nowMs < phase.sinceMs + failingMsMin ? wait(heartbeatMsMin) : ask)
    case 'crashed':
      return stay(state, { kind: 'ask', deadlineMs: heartbeatMsMin })
    case 'ready':
      return stay(state, ask)
    case 'switching':
    case 'trying':
      if (phase.attempt.kind === 'earlier' && nowMs >= phase.attempt.untilMs)
        return finish(state, phase, nowMs)
      return phase.kind === 'trying' ? stay(state, ask) : stay(state, { kind: 'apply' }, ask)
    case 'leaving':
      return stay(state, { kind: 'apply' }, wait(heartbeatMsMin))
    case 'returning':
      return stay(state, wait(heartbeatMsMin))
    case 'lingering':
      return awaitOrder(state, phase.isFailure, nowMs)
    case 'well':
    case 'verifying':
    case 'gone':
      return stay(state)
  }
}

/** While no node answers, all stays as it is. */
function onAnswer(state: ComparisonState, turn: Turn | undefined, nowMs: number): Next {
  const { phase } = state
  switch (phase.kind) {
    case 'unwell':
    case 'crashed':
      return takeOrder(state, phase, turn, nowMs)
    case 'ready':
      return beginIfRepeated(state, phase, turn, nowMs)
    case 'switching':
    case 'trying':
      return goOnIfNeeded(state, phase, turn, nowMs)
    case 'well':
    case 'verifying':
    case 'leaving':
    case 'returning':
    case 'lingering':
    case 'gone':
      return stay(state)
  }
}

function takeOrder(
  state: ComparisonState,
  from: Offering,
  turn: Turn | undefined,
  nowMs: number,
): Next {
  if (turn === undefined) return goOnOffering(state, from, turn, nowMs)
  // If the question is refused, no order will come, and the nodes must not wait for an attempt.
  const offered = say(state, turn.state === 'free' ? undefined : { kind: 'offer' })
  const order = orderIn(turn, from.kind === 'unwell' ? from.symptom : 'failure')
  if (order === undefined) return goOnOffering(offered, from, turn, nowMs)
  if (state.followed.some((one) => isSameOrder(one, order)))
    return decline(state, from, order, 'declined', nowMs)
  return stay({ ...offered, phase: { kind: 'verifying', from, order } }, { kind: 'verify', order })
}

function beginIfRepeated(
  state: ComparisonState,
  { attempt, from }: In<'ready'>,
  turn: Turn | undefined,
  nowMs: number,
): Next {
  const order = turn && orderIn(turn, attempt.symptom)
  if (order === undefined || !isSameOrder(order, attempt))
    return goOnOffering(say(state, { kind: 'offer' }), from, turn, nowMs)
  if (nowMs >= attempt.untilMs) return decline(state, from, attempt, 'declined', nowMs)
  const owesStart = state.owesStart || from.kind === 'unwell'
  const followed = order.symptom === 'requests' ? [...state.followed, order] : state.followed
  const begun = switchTo({ ...state, standIn: attempt, owesStart, followed }, attempt)
  if (attempt.kind === 'earlier') return begun
  return { ...begun, actions: [{ kind: 'expectRestart', paths: attempt.paths }, ...begun.actions] }
}

function goOnIfNeeded(
  state: ComparisonState,
  phase: In<'switching' | 'trying'>,
  turn: Turn | undefined,
  nowMs: number,
): Next {
  const { attempt } = phase
  const isOver = turn?.state === 'stopped' || turn?.state === 'free'
  if (isOver || (isInVain(state, attempt) && turn?.state !== 'wait'))
    return finish(state, phase, nowMs)
  // If no other replica fails, the one with the earlier values makes the second attempt too.
  const second: ComparisonAttempt = { ...attempt, kind: 'approved' }
  const order = turn && orderIn(turn, 'failure')
  if (attempt.kind === 'earlier' && order !== undefined && isSameOrder(order, second))
    return switchTo(state, second)
  return stay(state, pauseAfter(turn))
}

const isInVain = ({ reported }: ComparisonState, { kind }: ComparisonAttempt): boolean =>
  kind === 'earlier' && reported?.health === 'failing'

const isSameOrder = (a: ComparisonOrder, b: ComparisonOrder): boolean =>
  a.kind === b.kind && a.changeId === b.changeId && a.symptom === b.symptom

function orderIn(
  { compared, triesEarlier }: Turn,
  symptom: ComparisonSymptom,
): ComparisonOrder | undefined {
  if (compared === undefined) return undefined
  return { kind: triesEarlier === true ? 'earlier' : 'approved', changeId: compared, symptom }
}

function goOnOffering(
  state: ComparisonState,
  phase: Offering,
  turn: Turn | undefined,
  nowMs: number,
): Next {
  if (phase.kind === 'unwell') return stay({ ...state, phase }, pauseAfter(turn))
  const mayBeOrdered = turn?.state === 'wait' && nowMs < phase.untilMs
  return mayBeOrdered ? enter(state, phase) : endUnlessOwed(state)
}

function onVerified(state: ComparisonState, result: Verified, nowMs: number): Next {
  const { phase } = state
  if (phase.kind !== 'verifying') return stay(state)
  const { from, order } = phase
  if (result === 'unanswered') return goOnOffering(state, from, undefined, nowMs)
  if (typeof result === 'string')
    return decline(state, from, order, result === 'refused' ? 'failing' : 'declined', nowMs)
  const ready = { kind: 'ready', from, attempt: result } as const
  return stay({ ...state, phase: ready, reported: { kind: 'ready' } }, wait(readyMs))
}

function decline(
  state: ComparisonState,
  from: Offering,
  { changeId }: ComparisonOrder,
  health: 'failing' | 'declined',
  nowMs: number,
): Next {
  const declined = say(state, { kind: 'earlier', changeId, health })
  return from.kind === 'crashed' ? endUnlessOwed(declined) : settle(declined, from.symptom, nowMs)
}

function onTaken(state: ComparisonState, nowMs: number): Next {
  const { phase, standIn } = state
  if (phase.kind === 'switching')
    return enter(state, { kind: 'trying', attempt: phase.attempt, sinceMs: nowMs })
  if (phase.kind !== 'leaving') return stay(state)
  // The nodes restart no other replica for its requests until this one serves in full again.
  const warmAtMs = nowMs + (standIn?.symptom === 'requests' ? warmUpMs : 0)
  return enter(state, { kind: 'returning', warmAtMs })
}

/** The approved values are tried again until the program takes them. */
function onRejected(state: ComparisonState): Next {
  const { phase } = state
  const isEarlier = phase.kind === 'switching' && phase.attempt.kind === 'earlier'
  return isEarlier ? fail(state, phase.attempt) : stay(state)
}

function onOvertaken(state: ComparisonState, nowMs: number): Next {
  const { phase } = state
  if (isProgramDown(phase) || phase.kind === 'well' || phase.kind === 'unwell') return stay(state)
  if ('from' in phase) return enter(say(state, { kind: 'offer' }), phase.from)
  return enter(say(state, undefined), { kind: 'returning', warmAtMs: nowMs })
}

function onEnded(state: ComparisonState, isFailure: boolean, nowMs: number): Next {
  const { phase, standIn } = state
  if (phase.kind === 'switching' || phase.kind === 'leaving') return stay(state)
  // A worker that has only done its work shows nothing.
  if (phase.kind === 'trying' && phase.attempt.kind === 'earlier')
    return isFailure ? fail(state, phase.attempt) : finish(state, phase, nowMs)
  if (phase.kind !== 'trying' && phase.kind !== 'returning')
    return awaitOrder(
      phase.kind === 'ready' ? say(state, { kind: 'offer' }) : state,
      isFailure,
      nowMs,
    )
  const failed = phase.kind === 'trying' ? sayHealth(state, phase.attempt, 'failing') : state
  return stay(
    {
      ...(isFailure ? failed : say(state, undefined)),
      phase: { kind: 'lingering', isFailure },
      // An attempt about requests must not hide a crash with the approved values.
      standIn: standIn?.failure && standIn,
    },
    wait(lingerMs),
  )
}

function awaitOrder(state: ComparisonState, isFailure: boolean, nowMs: number): Next {
  if (!isFailure) return endUnlessOwed(state)
  return onDue({ ...state, phase: { kind: 'crashed', untilMs: nowMs + lingerMs } }, nowMs)
}

/** A program may outlast an outage, and yet be unable to start during one. No supervisor need be there to restart it. */
const endUnlessOwed = (state: ComparisonState): Next =>
  state.owesStart ? leave(state) : end(state)

function end(state: ComparisonState): Next {
  const { kind } = state.reported ?? {}
  const ended = kind === 'offer' || kind === 'ready' ? say(state, { kind: 'ended' }) : state
  return enter({ ...ended, standIn: undefined }, { kind: 'gone' })
}

function switchTo(state: ComparisonState, attempt: ComparisonAttempt): Next {
  const id = shortId(attempt.changeId)
  const harm = attempt.symptom === 'failure' ? 'causes the failure' : 'harms requests'
  const text =
    attempt.kind === 'earlier'
      ? `Trying the values from before change ${id}, to see whether it ${harm}.`
      : `Trying the approved values again, to see whether change ${id} ${harm}.`
  const starting = sayHealth(state, attempt, 'starting')
  return enter(starting, { kind: 'switching', attempt }, { kind: 'warn', text }, { kind: 'apply' })
}

function fail(state: ComparisonState, attempt: ComparisonAttempt): Next {
  const failed = sayHealth(state, attempt, 'failing')
  return attempt.kind === 'earlier' ? leave(failed) : stay(failed)
}

function finish(state: ComparisonState, phase: In<'switching' | 'trying'>, nowMs: number): Next {
  const { kind, symptom } = phase.attempt
  const over = isInVain(state, phase.attempt)
    ? state
    : say(state, symptom === 'failure' ? undefined : { kind: 'returning' })
  if (kind === 'earlier' || phase.kind === 'switching') return leave(over)
  return enter(over, { kind: 'returning', warmAtMs: nowMs })
}

function leave(state: ComparisonState): Next {
  const text = 'Going back to the approved values.'
  return enter(state, { kind: 'leaving' }, { kind: 'warn', text }, { kind: 'apply' })
}

function isProgramDown(phase: Phase): boolean {
  const { kind } = 'from' in phase ? phase.from : phase
  return kind === 'crashed' || kind === 'lingering' || kind === 'gone'
}

const say = (state: ComparisonState, reported: ReportedAttempt | undefined): ComparisonState => ({
  ...state,
  reported,
})

const sayHealth = (
  state: ComparisonState,
  { kind, changeId }: ComparisonOrder,
  health: 'starting' | 'healthy' | 'failing',
): ComparisonState => say(state, { kind, changeId, health })

const stay = (state: ComparisonState, ...actions: readonly ComparisonAction[]): Next => ({
  state,
  actions,
})

function enter(
  state: ComparisonState,
  phase: Phase,
  ...actions: readonly ComparisonAction[]
): Next {
  const isAtRest = phase.kind === 'well' || phase.kind === 'gone'
  const errands = isAtRest ? [] : [wait(askAgainMs.min)]
  return { state: { ...state, phase }, actions: [...actions, ...errands] }
}

const wait = (ms: number): ComparisonAction => ({ kind: 'wait', ms })

const pauseAfter = (turn: Turn | undefined): ComparisonAction =>
  wait(Math.min(askAgainMs.max, Math.max(askAgainMs.min, turn?.askAgainMs ?? heartbeatMsMin)))
