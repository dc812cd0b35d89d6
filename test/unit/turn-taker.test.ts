import { setImmediate as nextTurn } from 'node:timers/promises'
import t from 'tap'
import { CountersignError } from '../../src/base/errors.js'
import { TurnTaker, type Update } from '../../src/unit/turn-taker.js'
import type { Turn } from '../../src/incidents/index.js'
import { ManualClock } from '../support/manual-clock.js'

type Answer = Turn['state'] | 'UNREACHABLE' | 'MALFORMED_REQUEST'

/** The unit asks once a second, and the last answer repeats. */
function unitThatHears(answers: readonly Answer[]) {
  const clock = new ManualClock()
  const announced: string[] = []
  let asked = 0
  const turns: TurnTaker = new TurnTaker({
    ask() {
      const state = answers[asked++] ?? answers.at(-1) ?? 'go'
      if (state === 'UNREACHABLE' || state === 'MALFORMED_REQUEST')
        return Promise.reject(new CountersignError(state, 'No answer.'))
      return Promise.resolve({ state, askAgainMs: 1000 })
    },
    announce: () => Promise.resolve(void announced.push(turns.reported?.state ?? 'done')),
    note: () => undefined,
    clock: { now: clock.wallMs, pause: (ms) => new Promise((resolve) => clock.after(ms, resolve)) },
  })
  /** Returns the seconds until it may take the values, or null after a minute. */
  async function secondsFor(fields: Partial<Update> = {}): Promise<number | null> {
    const state = { isWoken: false }
    const wake = (): void => void (state.isWoken = true)
    const update = {
      running: 5,
      revision: 10,
      isRollback: false,
      isFailing: () => false,
      wake,
      ...fields,
    }
    if (turns.mayTake(update)) return 0
    for (let seconds = 0; seconds < 60; seconds++) {
      await nextTurn()
      if (state.isWoken) return turns.mayTake(update) ? seconds : null
      clock.pass(1000)
    }
    return null
  }
  return { turns, clock, announced, secondsFor }
}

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
  const unit = unitThatHears(answers)
  t.same([await unit.secondsFor(), unit.announced.join(' ')], [seconds, reports], what)
}

await t.test('without a turn, only a change is spread', async (t) => {
  t.equal(await unitThatHears(['unknown']).secondsFor({ spreadMs: 3000 }), 3)
  t.equal(await unitThatHears(['unknown']).secondsFor({ spreadMs: 3000, isRollback: true }), 0)
})

await t.test(
  'a unit stops waiting when it fails, unless the values are known to harm',
  async (t) => {
    for (const [answer, seconds] of [
      ['wait', 4],
      ['stopped', null],
    ] as const) {
      const { clock, secondsFor } = unitThatHears([answer])
      t.equal(await secondsFor({ isFailing: () => clock.nowMs >= 4000 }), seconds)
    }
  },
)

await t.test('only a rollback interrupts a turn before its verdict', async (t) => {
  const { turns, secondsFor } = unitThatHears(['go'])
  await secondsFor()
  t.equal(await secondsFor({ revision: 11 }), null)
  t.equal(await secondsFor({ revision: 12, isRollback: true }), 0)
  turns.settle()
  t.equal(turns.reported, undefined)
})

await t.test('a unit leaves the queue when there is nothing to take any more', async (t) => {
  const { turns, secondsFor } = unitThatHears(['stopped'])
  await secondsFor()
  turns.cancel()
  t.equal(turns.reported, undefined)
})
