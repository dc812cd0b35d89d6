/** What a leader takes from the detector beside another node, and what not. */
import t from 'tap'
import type { Command } from '../../../../src/core/state-machine/index.js'
import type { Statement } from '../../../../src/server/node/ports/index.js'
import {
  statementBytesMax,
  statementsInWindowMax,
  statementWindowMs,
} from '../../../../src/server/node/incidents/limits.js'
import { StatementRelay } from '../../../../src/server/node/incidents/own-service.js'
import { payloadType, type PayloadWord } from '../../../../src/core/signing/index.js'
import { ManualClock } from '../../../support/manual-clock.js'

const statement = (word: PayloadWord, bytes = 10): Statement => ({
  envelope: {
    type: payloadType(word),
    body: new Uint8Array(10),
    signature: new Uint8Array(64),
    keyId: '',
  },
  detached: [new Uint8Array(bytes)],
})

function setupOf(leader: string | null, answered: () => Promise<void> = () => Promise.resolve()) {
  const clock = new ManualClock()
  const submitted: Command[] = []
  const sent: string[] = []
  const relay = new StatementRelay({
    clock,
    peers: {
      sendFrame: (to) => {
        sent.push(to)
        return true
      },
    },
    log: { debug: () => undefined },
    leadership: () => ({ leads: leader === 'node-1', leader }),
    submit: (command) => {
      submitted.push(command)
      return answered().then(() => ({ kind: 'accepted', index: 1, repeated: false }))
    },
  })
  return { clock, relay, submitted, sent }
}

await t.test('the leader submits its own, a follower sends it there', (t) => {
  const leader = setupOf('node-1')
  leader.relay.pass(statement('detect'))
  t.same([leader.submitted.length, leader.sent], [1, []])
  const follower = setupOf('node-2')
  follower.relay.pass(statement('detect'))
  follower.relay.received('node-3', statement('detect'))
  t.same([follower.submitted.length, follower.sent], [0, ['node-2']])
  const nobody = setupOf(null)
  nobody.relay.pass(statement('detect'))
  t.same([nobody.submitted.length, nobody.sent], [0, []])
  t.end()
})

await t.test('of a peer only the word of a detector is taken, and little of it', (t) => {
  const { clock, relay, submitted } = setupOf('node-1')
  const taken = (word: PayloadWord, bytes?: number): boolean => {
    const before = submitted.length
    relay.received('node-2', statement(word, bytes))
    return submitted.length > before
  }
  t.notOk(taken('approve'))
  t.notOk(taken('rollback'))
  t.ok(taken('ack'))
  t.ok(taken('detect', statementBytesMax - 10))
  t.notOk(taken('detect', statementBytesMax - 9))
  for (let n = 2; n < statementsInWindowMax; n++) t.ok(taken('detect'))
  t.notOk(taken('detect'), 'there are too many')
  relay.received('node-3', statement('detect'))
  t.equal(submitted.length, statementsInWindowMax + 1, 'another node has its own share')
  clock.pass(statementWindowMs)
  t.ok(taken('detect'))
  t.end()
})

await t.test(
  'a tally waits for the answer to the one before, and a detection does not',
  async (t) => {
    const waiting: (() => void)[] = []
    const { relay, submitted } = setupOf(
      'node-1',
      () =>
        new Promise((_resolve, reject) =>
          waiting.push(() => {
            reject(new Error('The leader has changed.'))
          }),
        ),
    )
    relay.pass(statement('tally'))
    relay.received('node-2', statement('tally'))
    await new Promise(setImmediate)
    t.equal(submitted.length, 1)
    relay.received('node-3', statement('detect'))
    t.equal(submitted.length, 2)
    waiting[0]?.()
    await new Promise(setImmediate)
    t.equal(submitted.length, 3, 'also after a failure')
  },
)
