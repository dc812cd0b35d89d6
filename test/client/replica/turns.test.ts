/** When a replica takes new values, by what the nodes answer. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import type { Turn } from '../../../src/domain/rollouts/index.js'
import { good, testReplica, type batchOf } from './test-replica.js'

/** A number is a stop that this delivery may pass. */
type Answer = Turn['state'] | 'UNREACHABLE' | 'MALFORMED_REQUEST' | number

/** The replica asks once a second, and the last answer repeats. Its program never finishes a restart. */
async function replicaThatHears(answers: readonly Answer[], spreadMs = 0) {
  let asked = 0
  const shop = testReplica(good, {
    askTurn() {
      const state = answers[asked++] ?? answers.at(-1) ?? 'go'
      if (state === 'UNREACHABLE' || state === 'MALFORMED_REQUEST')
        return Promise.reject(new CountersignError(state, 'No answer.'))
      const turn =
        typeof state === 'number' ? ({ state: 'stopped', passes: state } as const) : { state }
      return Promise.resolve({ ...turn, askAgainMs: 1000 })
    },
  })
  await shop.start()
  shop.world.started = new Promise(() => undefined)
  shop.world.delays.spreadMs = spreadMs
  return {
    ...shop,
    announced: () => [...new Set(shop.reports.flatMap((one) => one.turn?.state ?? []))].join(' '),
    turn: () => shop.reports.at(-1)?.turn,
    async become(state: 'healthy' | 'failing') {
      shop.world.state = state
      shop.unit.runsWith(shop.unit.record.running?.values.revision ?? 0)
      await shop.clock.pass(0)
    },
    /** Returns the seconds until it has the value, or null after a minute. */
    async secondsFor(...write: Parameters<typeof batchOf>): Promise<number | null> {
      await shop.change(...write)
      for (let seconds = 0; seconds < 60; seconds++) {
        if (shop.valueAt(write[1]) === write[2]) return seconds
        await shop.clock.pass(1000)
      }
      return null
    },
  }
}

const rollback = { isRollback: true } as const

for (const [what, answers, seconds, reports] of [
  [
    'it says that it waits, and that it takes its turn',
    ['wait', 'wait', 'go'],
    2,
    'waiting taking',
  ],
  ['it says nothing if it needs no turn', ['free'], 0, ''],
  ['it keeps its place while the cluster is down', ['wait', 'UNREACHABLE'], null, 'waiting'],
  ['a stop holds when its reports no longer arrive', ['stopped', 'unknown'], null, 'waiting'],
  ['it goes on if nobody ever answers', ['UNREACHABLE'], 10, 'waiting taking'],
  ['it does not wait for an older node', ['MALFORMED_REQUEST'], 0, ''],
] as const) {
  const replica = await replicaThatHears(answers)
  t.same([await replica.secondsFor(3, '/a', 'new'), replica.announced()], [seconds, reports], what)
}

await t.test('without a turn, only a rollback is not spread', async (t) => {
  for (const [marks, seconds] of [
    [{}, 3],
    [{ ...rollback, isEnd: true }, 3],
    [rollback, 0],
  ] as const) {
    const replica = await replicaThatHears(['unknown'], 3000)
    t.equal(await replica.secondsFor(3, '/a', 'other', marks), seconds)
  }
})

await t.test(
  'a unit stops waiting when it fails, unless the values are known to harm',
  async (t) => {
    for (const [answer, value] of [
      ['wait', 'new'],
      ['stopped', 'good'],
    ] as const) {
      const replica = await replicaThatHears([answer])
      t.equal(await replica.secondsFor(3, '/a', 'new'), null)
      await replica.become('failing')
      t.equal(replica.valueAt('/a'), value)
    }
  },
)

await t.test('only a rollback interrupts a turn before its verdict', async (t) => {
  const replica = await replicaThatHears(['go'])
  await replica.secondsFor(3, '/a', 'new')
  t.equal(await replica.secondsFor(4, '/b', 'new'), null)
  t.equal(await replica.secondsFor(5, '/a', 'good', rollback), 0)
  await replica.become('healthy')
  t.equal(replica.turn(), undefined)
})

await t.test('a unit leaves the queue when there is nothing to take any more', async (t) => {
  const replica = await replicaThatHears(['stopped'])
  await replica.secondsFor(3, '/a', 'new')
  await replica.change(4, '/a', 'good', rollback)
  t.equal(replica.turn(), undefined)
})

await t.test('a rollback passes the stop of another change alone, and in its turn', async (t) => {
  const replica = await replicaThatHears(['stopped', 3, 5])
  await replica.change(3, '/b', 'harmful')
  await replica.change(4, '/c', 'ordinary')
  t.equal(await replica.secondsFor(5, '/a', 'old', rollback), 2)
  t.same(replica.turn(), { state: 'taking', revision: 5, alone: [5] })
  await replica.become('failing')
  t.same([replica.valueAt('/b'), replica.valueAt('/c')], [undefined, undefined])
  t.same([replica.said(), replica.reports.at(-1)?.ahead], [[2], [5]])
})

for (const answer of ['wait', 'stopped'] as const) {
  await t.test(
    `what needs no restart and is urgent passes a queue that says ${answer}`,
    async (t) => {
      const replica = await replicaThatHears([answer, 'UNREACHABLE'])
      replica.world.inPlace = '/a'
      await replica.change(3, '/b', 'needs a restart')
      t.equal(
        await replica.secondsFor(4, '/a', 'ordinary'),
        null,
        'it may depend on the earlier change',
      )
      t.equal(await replica.secondsFor(5, '/a', 'off', rollback), 0)
      await replica.become('healthy')
      t.equal(await replica.secondsFor(6, '/a', 'of 3', rollback), null, 'nor may its undoing pass')
      await replica.clock.pass(120_000)
      t.equal(replica.valueAt('/b'), undefined, 'the replica keeps its place')
      t.same([replica.said(), replica.reports.at(-1)?.ahead], [[2], [5]])
    },
  )
}

await t.test(
  'a rollback that waits for its turn is stored for a start without the cluster',
  async (t) => {
    const replica = await replicaThatHears(['wait'])
    await replica.change(3, '/a', 'old', rollback)
    const restarted = testReplica(replica.kept())
    await restarted.start(false)
    t.same([replica.used, restarted.used], [['good'], ['old']])
  },
)
