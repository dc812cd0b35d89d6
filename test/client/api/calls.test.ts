// @integration
/** How much of a call's time one attempt gets. */
import type { Client } from '@grpc/grpc-js'
import t, { type Test } from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import type { AttemptOutcome } from '../../../src/client/api/attempt.js'
import type { StreamCaller } from '../../../src/client/api/call-stream.js'
import { callUntilAnswered, type CallPlan } from '../../../src/client/api/calls.js'
import { Connections } from '../../../src/client/api/connections.js'
import { LeaderProbe, LeaderSearch } from '../../../src/client/api/leader.js'
import type { Method } from '../../../src/wire/index.js'

const nothing = { encode: () => new Uint8Array(), decode: () => null }
const method: Method<null, null> = {
  path: '/a/B',
  requestStream: false,
  responseStream: false,
  request: nothing,
  response: nothing,
}
const answered: AttemptOutcome = { kind: 'answered', bytes: new Uint8Array() }
const one = '127.0.0.1:1'
const other = '127.0.0.1:2'

/** Returns the milliseconds that each attempt was given. `outcomeOf` replaces the network, so nothing is dialled. */
async function attemptsOf(
  t: Test,
  addresses: readonly string[],
  plan: Pick<CallPlan, 'target' | 'deadlineMs'>,
  outcomeOf: (givenMs: number) => AttemptOutcome = () => answered,
): Promise<readonly number[]> {
  const givenMs: number[] = []
  class ScriptedConnections extends Connections {
    override callerOn(client: Client): StreamCaller {
      const caller = super.callerOn(client)
      caller.attempt = (_path, _bytes, { deadlineMs }) => {
        givenMs.push(deadlineMs)
        return Promise.resolve(outcomeOf(deadlineMs))
      }
      return caller
    }
  }
  const connections = new ScriptedConnections({ plaintext: true })
  t.teardown(() => connections.close())
  const search = new LeaderSearch(() => addresses)
  const { signal } = new AbortController()
  const leaderProbe = new LeaderProbe({ connections, search, closed: signal })
  const attempts = { connections, search, leaderProbe, backoffMs: { min: 1, max: 1 } }
  const whole = { ...plan, isWrite: false, signal, traceparent: '' }
  await callUntilAnswered(attempts, method, null, whole)
  return givenMs
}

await t.test(
  'another node is asked in time; where there is none, the whole time is waited',
  async (t) => {
    t.capture(performance, 'now', () => 0)
    const deadlineMs = 3_600_000
    const given = (target: CallPlan['target']) =>
      attemptsOf(t, [one, other], { target, deadlineMs })
    t.same(await given('leader'), [5_000])
    t.same(await given('any'), [5_000])
    t.same(await given({ address: one }), [deadlineMs])
  },
)

await t.test('the only address gets more time after an attempt ran out of it', async (t) => {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)
  const answersAfterFiveSeconds = (givenMs: number): AttemptOutcome => {
    nowMs += Math.min(givenMs, 5_000)
    if (givenMs >= 5_000) return answered
    const error = new CountersignError('UNREACHABLE', 'No answer.')
    return { kind: 'failed', error: { kind: 'lost', error, wasSent: true } }
  }
  const plan = { target: 'any', deadlineMs: 9_000 } as const
  t.same(await attemptsOf(t, [one], plan, answersAfterFiveSeconds), [3_000, 6_000])
})
