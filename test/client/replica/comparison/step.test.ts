/** The rules of a replica's part in a comparison, one transition in each row. */
import t from 'tap'
import {
  initialState,
  type ComparisonAttempt,
  type Happening,
  type ComparisonOrder,
  type OwnFinding,
  type Phase,
  type ComparisonState,
} from '../../../../src/client/replica/comparison/states.js'
import { step } from '../../../../src/client/replica/comparison/step.js'
import { Values } from '../../../../src/client/replica/decision/values.js'
import type { ProgramHealth } from '../../../../src/client/replica/index.js'
import { failingMsMin } from '../../../../src/client/replica/limits.js'
import type { ComparisonSymptom, Turn } from '../../../../src/domain/rollouts/index.js'
import { SeededRandom } from '../../../support/random.js'

const changeId = 'ab'.repeat(16)
const nowMs = 1_000_000

const orderOf = (kind: ComparisonOrder['kind'], symptom: ComparisonSymptom): ComparisonOrder => ({
  kind,
  changeId,
  symptom,
})
const attemptOf = (
  kind: ComparisonOrder['kind'],
  symptom: ComparisonSymptom,
  untilMs = nowMs + 60_000,
): ComparisonAttempt => ({
  ...orderOf(kind, symptom),
  values: new Values(),
  untilMs,
  paths: ['/a'],
  failure: symptom === 'failure' ? { kind: 'failing', revision: 1 } : undefined,
})
const earlier = attemptOf('earlier', 'failure')
const expired = attemptOf('earlier', 'failure', nowMs)
const earlierForRequests = attemptOf('earlier', 'requests')

const at = (phase: Phase, rest: Partial<ComparisonState> = {}): ComparisonState => ({
  ...initialState,
  phase,
  ...rest,
})
const unwell = (symptom: ComparisonSymptom, forMs = failingMsMin) =>
  ({ kind: 'unwell', symptom, sinceMs: nowMs - forMs }) as const
const crashed = { kind: 'crashed', untilMs: nowMs + 1000 } as const
const offering = { reported: { kind: 'offer' } } as const
const verifying = at({ kind: 'verifying', from: unwell('failure'), order: earlier }, offering)
const ready = (attempt: ComparisonAttempt): ComparisonState =>
  at({ kind: 'ready', from: unwell(attempt.symptom), attempt }, { reported: { kind: 'ready' } })
const trying = (
  attempt: ComparisonAttempt,
  health: 'starting' | 'healthy' | 'failing',
): ComparisonState =>
  at(
    { kind: 'trying', attempt, sinceMs: nowMs - 1000 },
    { reported: { kind: attempt.kind, changeId, health }, standIn: attempt, owesStart: true },
  )
const switching = {
  ...trying(earlier, 'starting'),
  phase: { kind: 'switching', attempt: earlier },
} as const
const returning = (warmAtMs: number): ComparisonState =>
  at({ kind: 'returning', warmAtMs }, { reported: { kind: 'returning' } })

const sees = (health: ProgramHealth, requests: OwnFinding = 'unclear'): Happening => ({
  kind: 'observed',
  health,
  requests,
})
const hears = (state: Turn['state'], order: Partial<Turn> = {}): Happening => ({
  kind: 'answered',
  turn: { state, askAgainMs: 0, ...order },
})
const tryEarlier = hears('go', { compared: changeId, triesEarlier: true })
const tryApproved = hears('go', { compared: changeId })
const silence = { kind: 'answered', turn: undefined } as const
const due = { kind: 'due' } as const
const crash = { kind: 'ended', isFailure: true } as const

/** Returns the next phase, what its reports say, and the actions other than warnings. */
function after(state: ComparisonState, happening: Happening): string {
  const { state: next, actions } = step(state, { ...happening, nowMs })
  const said = [next.reported?.kind ?? '-', next.reported?.health ?? []].flat()
  const done = actions.flatMap(({ kind }) => (kind === 'warn' ? [] : kind))
  return [next.phase.kind, said.join(' '), done.join(' ') || '-'].join(' | ')
}

// prettier-ignore
const table: readonly (readonly [what: string, ComparisonState, Happening, next: string])[] = [
  ['a well replica follows no order', initialState, tryEarlier, 'well | - | -'],
  ['a failure begins the wait', initialState, sees('failing'), 'unwell | - | wait'],
  ['so do raised errors', initialState, sees('healthy', 'raised'), 'unwell | - | wait'],
  ['but not during a start', initialState, sees('starting', 'raised'), 'well | - | -'],
  ['a brief failure asks nothing', at(unwell('failure', failingMsMin - 1)), due, 'unwell | - | wait'],
  ['a lasting one asks', at(unwell('failure')), due, 'unwell | - | ask'],
  ['an answer makes it offer', at(unwell('failure')), hears('wait'), 'unwell | offer | wait'],
  ['a refused question ends the offer', at(unwell('failure'), offering), hears('free'), 'unwell | - | wait'],
  ['so does a recovery', at(unwell('failure'), offering), sees('healthy'), 'well | - | -'],
  ['an order is verified', at(unwell('failure')), tryEarlier, 'verifying | offer | verify'],
  ['one about requests is followed only once', at(unwell('requests'), { followed: [orderOf('earlier', 'requests')] }), tryEarlier, 'unwell | earlier declined | wait'],
  ['which keeps no failure from being tested', at(unwell('failure'), { followed: [orderOf('earlier', 'requests')] }), tryEarlier, 'verifying | offer | verify'],

  ['a verified order does not begin at once', verifying, { kind: 'verified', result: earlier }, 'ready | ready | wait'],
  ['one that the receipts forbid is declined', verifying, { kind: 'verified', result: 'declined' }, 'unwell | earlier declined | wait'],
  ['values that the check refuses are no help', verifying, { kind: 'verified', result: 'refused' }, 'unwell | earlier failing | wait'],
  ['look-ups without an answer decline nothing', verifying, { kind: 'verified', result: 'unanswered' }, 'unwell | offer | wait'],
  ['it begins if the order is repeated', ready(earlier), tryEarlier, 'switching | earlier starting | apply wait'],
  ['not if that has gone to another replica', ready(earlier), hears('wait'), 'unwell | offer | wait'],
  ['nor on another order', ready(earlier), tryApproved, 'unwell | offer | wait'],
  ['nor without an answer', ready(earlier), silence, 'unwell | offer | wait'],
  ['nor after a recovery', ready(earlier), sees('healthy'), 'well | - | -'],
  ['nor after newer values', ready(earlier), { kind: 'overtaken' }, 'unwell | offer | wait'],
  ['nor once the rollback has expired', ready(expired), tryEarlier, 'unwell | earlier declined | wait'],
  ['the approved values need a restart', ready(attemptOf('approved', 'failure')), tryApproved, 'switching | approved starting | expectRestart apply wait'],

  ['the program takes the earlier values', switching, { kind: 'taken' }, 'trying | earlier starting | wait'],
  ['or rejects them', switching, { kind: 'rejected' }, 'leaving | earlier failing | apply wait'],
  ['it recovers with them', trying(earlier, 'starting'), sees('healthy'), 'trying | earlier healthy | -'],
  ['it gets time for that', trying(earlier, 'starting'), sees('failing'), 'trying | earlier starting | -'],
  ['it fails again', trying(earlier, 'healthy'), sees('failing'), 'leaving | earlier failing | apply wait'],
  ['it crashes', trying(earlier, 'starting'), crash, 'leaving | earlier failing | apply wait'],
  ['it keeps them while no node answers', trying(earlier, 'healthy'), silence, 'trying | earlier healthy | wait'],
  ['until the rollback expires', trying(expired, 'healthy'), due, 'leaving | - | apply wait'],
  ['or a node ends the attempt', trying(earlier, 'healthy'), hears('stopped'), 'leaving | - | apply wait'],
  ['or newer values come', trying(earlier, 'healthy'), { kind: 'overtaken' }, 'returning | - | wait'],
  ['a failing replica may make both attempts', trying(earlier, 'healthy'), tryApproved, 'switching | approved starting | apply wait'],

  ['one that serves may not', trying(earlierForRequests, 'healthy'), tryApproved, 'trying | earlier healthy | wait'],
  ['too few requests are not healthy', trying(earlierForRequests, 'starting'), sees('healthy'), 'trying | earlier starting | -'],
  ['usual ones are', trying(earlierForRequests, 'starting'), sees('healthy', 'usual'), 'trying | earlier healthy | -'],
  ['raised ones restart nothing', trying(earlierForRequests, 'starting'), sees('healthy', 'raised'), 'trying | earlier failing | -'],
  ['not while another replica restarts', trying(earlierForRequests, 'failing'), hears('wait'), 'trying | earlier failing | wait'],
  ['but it does not wait for a silent node', trying(earlierForRequests, 'failing'), silence, 'leaving | earlier failing | apply wait'],
  ['it says so until it serves again', trying(earlierForRequests, 'healthy'), hears('stopped'), 'leaving | returning | apply wait'],
  ['and is warm', returning(nowMs + 1), sees('healthy'), 'returning | returning | -'],
  ['then it is well', returning(nowMs), sees('healthy'), 'well | - | -'],
  ['the approved values are offered until they are taken', at({ kind: 'leaving' }), due, 'leaving | - | apply wait'],

  ['a crash asks at once', initialState, crash, 'crashed | - | ask'],
  ['a worker that is done does not', initialState, { kind: 'ended', isFailure: false }, 'gone | - | -'],
  ['it waits for an order that may come', at(crashed), hears('wait'), 'crashed | offer | wait'],
  ['and ends if none will', at(crashed), hears('stopped'), 'gone | ended | -'],
  ['unless an attempt has stopped its program', at(crashed, { owesStart: true }), hears('stopped'), 'leaving | offer | apply wait'],
  ['a crash in the second attempt is told first', trying(attemptOf('approved', 'failure'), 'starting'), crash, 'lingering | approved failing | wait'],
]

await t.test('each transition', async (t) => {
  for (const [what, state, happening, next] of table) t.equal(after(state, happening), next, what)
})

await t.test('a replica that serves remembers the order that it follows', async (t) => {
  const followedAfter = (attempt: ComparisonAttempt) =>
    step(ready(attempt), { ...tryEarlier, nowMs }).state.followed
  t.same(followedAfter(earlierForRequests), [orderOf('earlier', 'requests')])
  t.same(followedAfter(earlier), [])
})

await t.test('whatever happens, a new phase has an errand that can end it', async (t) => {
  const random = new SeededRandom(1)
  const happenings = table.map(([, , happening]) => happening)
  const stuck = new Set<string>()
  for (const [, start] of table) {
    let state = start
    for (let count = 0; count < 200; count++) {
      const happening = random.pick([...happenings, { kind: 'stopped' } as const])
      const next = step(state, { ...happening, nowMs: nowMs + 1000 * count })
      const { phase } = next.state
      const errands = next.actions.filter(({ kind }) => ['wait', 'ask', 'verify'].includes(kind))
      const wanted = phase.kind === 'well' || phase.kind === 'gone' ? 0 : 1
      if (phase !== state.phase && errands.length !== wanted)
        stuck.add(`${state.phase.kind} after ${happening.kind}`)
      state = next.state
    }
  }
  t.same([...stuck], [])
})
