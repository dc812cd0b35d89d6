import t from 'tap'
import { busyMsMax, Schedule } from '../../../src/daemons/runner/schedule.js'
import type { DueTrial } from '../../../src/wire/index.js'

/** The name begins with the author. */
function due(changeId: string, more: Partial<DueTrial> = {}): DueTrial {
  const [author = ''] = changeId.split(' ')
  return {
    changeId,
    author,
    revision: 1,
    reason: 'missing',
    isEmergency: false,
    isRequired: false,
    attempt: 0,
    ...more,
  }
}

/** Runs trials one after the other, and returns when each began. With `times`, a change stays due. */
function play(
  given: readonly DueTrial[],
  { lastsMs = 0, isTrouble = false, times = 0, schedule = new Schedule() } = {},
): (readonly [string, number])[] {
  const begun: [string, number][] = []
  for (let nowMs = 0, left = given; begun.length < (times || given.length);) {
    const next = schedule.next(left, nowMs)
    if ('waitMs' in next) {
      nowMs += next.waitMs
      continue
    }
    begun.push([next.trial.changeId, nowMs])
    schedule.ended(next.trial, { beganAtMs: nowMs, endedAtMs: (nowMs += lastsMs), isTrouble })
    if (times === 0) left = left.filter((one) => one !== next.trial)
  }
  return begun
}

await t.test('emergencies come first, authors take turns, and repeats come last', async (t) => {
  const order = play([
    due('dan old', { reason: 'outdated' }),
    due('dan required', { reason: 'outdated', isRequired: true }),
    ...['ann 1', 'ann 2', 'bob 1'].map((name) => due(name)),
    ...['eve 1', 'eve 2'].map((name) => due(name, { isEmergency: true })),
  ]).map(([name]) => name)
  t.same(order, ['eve 1', 'ann 1', 'eve 2', 'bob 1', 'ann 2', 'dan required', 'dan old'])
})

await t.test(
  'one author gets a quarter of the time, and others need not wait for that',
  async (t) => {
    const schedule = new Schedule()
    const lastsMs = busyMsMax / 2
    const many = [1, 2, 3, 4, 5].map((at) => due(`ann ${at}`))
    const starts = play(many, { lastsMs, schedule }).map(([, atMs]) => atMs / lastsMs)
    t.same(starts, [0, 1, 2, 6, 10])
    for (const trial of [due('bob 1'), due('ann urgent', { isEmergency: true })]) {
      t.same(schedule.next([due('ann 6'), trial], 11 * lastsMs), { trial })
    }
  },
)

await t.test('troubles and inconclusive trials are repeated at growing intervals', async (t) => {
  const schedule = new Schedule()
  const seconds = (begun: ReturnType<typeof play>): number[] => begun.map(([, atMs]) => atMs / 1000)
  t.same(seconds(play([due('ann 1', { reason: 'inconclusive' })], { times: 4 })), [0, 30, 90, 210])
  t.same(seconds(play([due('ann 1')], { times: 4, isTrouble: true, schedule })), [0, 2, 6, 14])
  t.same(schedule.troubled, ['ann 1'])
  const trial = due('ann 1', { revision: 2 })
  t.same(
    [schedule.next([trial], 14_000), schedule.troubled],
    [{ trial }, []],
    'a revision starts anew',
  )
})
