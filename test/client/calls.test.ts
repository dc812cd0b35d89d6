/** How much of a call's time one attempt gets. */
import type { Client } from '@grpc/grpc-js'
import t from 'tap'
import { CountersignError } from '../../src/base/errors.js'
import { Caller } from '../../src/client/call-stream.js'
import { callUntilAnswered, type Attempts, type CallPlan } from '../../src/client/calls.js'
import type { Method } from '../../src/wire/index.js'

const method = {
  path: '/a/B',
  request: { encode: () => new Uint8Array() },
  response: { decode: () => null },
} as unknown as Method<null, null>

/** Of the first attempt, in milliseconds. */
async function attemptMs(target: CallPlan['target']): Promise<number> {
  let givenMs = 0
  const client = {
    makeUnaryRequest(...all: unknown[]) {
      const { deadline } = all[5] as { readonly deadline: number }
      givenMs = deadline - Date.now()
      const answer = all[6] as (error: null, bytes: Buffer) => void
      setImmediate(answer, null, Buffer.alloc(0))
      return { cancel: () => undefined }
    },
  } as unknown as Client
  const attempts = {
    connections: { to: () => client, callerOn: () => new Caller(client) },
    search: {
      addresses: ['a:1', 'b:1'],
      answered: () => undefined,
      forAny: () => 'a:1',
      answeredAsLeader: () => undefined,
      forLeader: () => 'a:1',
      isGiven: () => true,
    },
    backoffMs: { first: 1, most: 1 },
    leaderProbe: { whileSilent: () => () => undefined },
  } as unknown as Attempts
  const { signal } = new AbortController()
  const plan = { isWrite: false, deadlineMs: 3_600_000, signal, traceparent: '' }
  await callUntilAnswered(attempts, method, null, { ...plan, target })
  return givenMs
}

await t.test(
  'another node is asked in time; where there is none, the whole time is waited',
  async (t) => {
    t.ok((await attemptMs('leader')) <= 5_000)
    t.ok((await attemptMs('any')) <= 5_000)
    t.ok((await attemptMs({ address: 'a:1' })) > 3_000_000)
  },
)

await t.test('the only address gets more time after an attempt ran out of it', async (t) => {
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)
  const givenMs: number[] = []
  const attempt = (_path: string, _bytes: Uint8Array, { deadlineMs }: { deadlineMs: number }) => {
    givenMs.push(deadlineMs)
    nowMs += Math.min(deadlineMs, 5_000)
    const error = new CountersignError('UNREACHABLE', 'No answer.')
    return deadlineMs < 5_000
      ? { kind: 'failed', error: { kind: 'lost', error, wasSent: true } }
      : { kind: 'answered', bytes: new Uint8Array() }
  }
  const nothing = () => undefined
  const attempts = {
    connections: { to: nothing, drop: nothing, callerOn: () => ({ attempt }) },
    search: {
      addresses: ['a:1'],
      isOneAddress: true,
      forAny: () => 'a:1',
      isGiven: () => true,
      answered: nothing,
      failed: nothing,
    },
    backoffMs: { min: 1, max: 1 },
  } as unknown as Attempts
  const { signal } = new AbortController()
  const plan = { isWrite: false, deadlineMs: 9_000, signal, traceparent: '' }
  await callUntilAnswered(attempts, method, null, { ...plan, target: 'any' })
  t.same(givenMs, [3_000, 6_000])
})
