import t from 'tap'
import { busyMsMax, Schedule } from '../../../src/daemons/runner/schedule.js'
import { trialPace } from '../../../src/daemons/trial/jobs.js'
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
  { lastsMs = 0, isTrouble = false, times = 0, schedule = new Schedule(trialPace) } = {},
): (readonly [string, number])[] {
  const begun: [string, number][] = []
  for (let nowMs = 0, left = given; begun.length < (times || given.length);) {
    const next = schedule.next(left, nowMs)
    if ('waitMs' in next) {
      nowMs += next.waitMs
      continue
    }
    begun.push([next.job.changeId, nowMs])
    schedule.ended(next.job, { beganAtMs: nowMs, endedAtMs: (nowMs += lastsMs), isTrouble })
    if (times === 0) left = left.filter((one) => one !== next.job)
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
    const schedule = new Schedule(trialPace)
    const lastsMs = busyMsMax / 2
    const many = [1, 2, 3, 4, 5].map((at) => due(`ann ${at}`))
    const starts = play(many, { lastsMs, schedule }).map(([, atMs]) => atMs / lastsMs)
    t.same(starts, [0, 1, 2, 6, 10])
    for (const trial of [due('bob 1'), due('ann urgent', { isEmergency: true })]) {
      t.same(schedule.next([due('ann 6'), trial], 11 * lastsMs), { job: trial })
    }
  },
)

await t.test('troubles and inconclusive trials are repeated at growing intervals', async (t) => {
  const schedule = new Schedule(trialPace)
  const seconds = (begun: ReturnType<typeof play>): number[] => begun.map(([, atMs]) => atMs / 1000)
  t.same(seconds(play([due('ann 1', { reason: 'inconclusive' })], { times: 4 })), [0, 30, 90, 210])
  t.same(seconds(play([due('ann 1')], { times: 4, isTrouble: true, schedule })), [0, 2, 6, 14])
  t.same(schedule.troubled, ['ann 1'])
  const trial = due('ann 1', { revision: 2 })
  t.same(
    [schedule.next([trial], 14_000), schedule.troubled],
    [{ job: trial }, []],
    'a revision starts anew',
  )
})

await t.test('authors alternate, and one cannot take every place', async (t) => {
  const started = (...names: string[]): string[] => {
    const schedule = new Schedule({ parallel: 4, retryMs: 5000, isRationed: false })
    const jobs = names.map((name) => due(name))
    const running: DueTrial[] = []
    let next = schedule.next(jobs, 0)
    for (; 'job' in next; next = schedule.next(jobs, 0, running)) running.push(next.job)
    t.equal(next.waitMs, Infinity, 'only the end of a job makes room')
    return running.map(({ changeId }) => changeId)
  }
  t.same(started('a 1', 'a 2', 'a 3', 'b 1', 'b 2'), ['a 1', 'b 1', 'a 2', 'b 2'])
  t.same(started('a 1', 'a 2', 'a 3', 'a 4'), ['a 1', 'a 2', 'a 3'])
})

await t.test('jobs that are not rationed follow each other without a rest', async (t) => {
  const schedule = new Schedule({ ...trialPace, isRationed: false })
  const jobs = [1, 2, 3, 4].map((at) => due(`ann ${at}`))
  const starts = play(jobs, { lastsMs: busyMsMax, schedule }).map(([, atMs]) => atMs / busyMsMax)
  t.same(starts, [0, 1, 2, 3])
})
