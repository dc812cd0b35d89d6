import t from 'tap'
import { refusal } from '../../../../src/base/errors.js'
import { KeyBudgets } from '../../../../src/server/node/engine/key-budgets.js'
import type { CommandResult } from '../../../../src/core/state-machine/index.js'

const mib = 1024 * 1024
const dayMs = 24 * 60 * 60 * 1000
const accepted: CommandResult = { kind: 'accepted', index: 1, repeated: false }
const refused: CommandResult = {
  kind: 'refused',
  refusal: refusal('NOT_OPEN', 'No.'),
  index: 0,
  repeated: false,
}

/** A log that takes messages of 1 MiB. `answer` says what the state machine would make of one now. */
function fixture() {
  const clock = { ms: 0 }
  const log: string[] = []
  const budgets = new KeyBudgets(() => clock.ms, 8 * mib)
  const envelope = { type: '', body: new Uint8Array(), signature: new Uint8Array() }
  const detached = [new Uint8Array(mib)]
  const send = (keyId: string, answer: () => CommandResult): Promise<string> =>
    budgets
      .spend(
        { kind: 'submit', envelope: { ...envelope, keyId }, detached },
        {
          dryRun: () => (answer().kind === 'refused' ? refused : null),
          append: async () => {
            await new Promise(setImmediate)
            const result = answer()
            log.push(result.kind)
            return result
          },
        },
      )
      .then(
        ({ kind }) => kind,
        (error: unknown) => (error as { code: string }).code,
      )
  const many = (count: number, keyId: string, answer: () => CommandResult) =>
    Promise.all(Array.from({ length: count }, () => send(keyId, answer)))
  return { clock, log, send, many }
}

await t.test('a key adds its budget to the log and no more, also all at once', async (t) => {
  const { clock, log, send, many } = fixture()
  const answers = await many(10, 'a', () => accepted)
  t.same(answers.slice(7), ['accepted', 'RATE_LIMITED', 'RATE_LIMITED'])
  t.equal(log.length, 8)
  t.equal(await send('b', () => accepted), 'accepted', 'another key has its own')
  clock.ms += dayMs / 7
  t.same(await many(2, 'a', () => accepted), ['accepted', 'RATE_LIMITED'], 'it refills')
})

await t.test('refused messages fill a small budget, and never block valid ones', async (t) => {
  const { log, many } = fixture()
  t.same(new Set(await many(40, 'a', () => refused)), new Set(['refused']))
  t.equal(log.length, 2)
  t.same(new Set(await many(8, 'a', () => accepted)), new Set(['accepted']))
})

await t.test('messages that are valid only one by one do not all get in', async (t) => {
  const { log, many } = fixture()
  await many(40, 'a', () => (log.length === 0 ? accepted : refused))
  t.same(log, ['accepted', 'refused'])
})

await t.test('a message that never reached the log costs nothing', async (t) => {
  const { log, send, many } = fixture()
  const lost = (): never => {
    throw Object.assign(new Error('lost'), { code: 'BUSY' })
  }
  for (let n = 0; n < 10; n++) t.equal(await send('a', lost), 'BUSY')
  await many(2, 'a', () => refused)
  await many(8, 'a', () => accepted)
  t.equal(log.length, 10)
})
