/** Which jobs the scheduler of `npm test` and `.ci/run` runs together. */
import { setImmediate as nextIteration } from 'node:timers/promises'
import t from 'tap'
import { runJobs, type Job } from './runner-scripts.js'

/** Runs the jobs in virtual time, each as if it had all its cores. Returns each start as `name@second`. */
async function simulate(jobs: readonly Job[], cores: number): Promise<string> {
  const starts: string[] = []
  const running: { readonly endsAt: number; readonly end: () => void }[] = []
  let now = 0
  const done = runJobs(jobs, cores, (job) => {
    starts.push(`${job.name}@${now}`)
    return new Promise((end) => running.push({ endsAt: now + job.seconds / job.cores, end }))
  })
  while (running.length > 0) {
    const next = running.sort((a, b) => a.endsAt - b.endsAt).shift()!
    now = next.endsAt
    next.end()
    await nextIteration()
  }
  await done
  return starts.join(' ')
}

const job = (name: string, cores: number, wall: number, more: Partial<Job> = {}): Job => ({
  name,
  cores,
  seconds: cores * wall,
  ...more,
})
const low = (name: string, wall: number) => job(name, 1, wall, { isBackground: true })

const cases: readonly (readonly [string, number, readonly Job[], string])[] = [
  [
    'the longest start first, one for each core',
    2,
    [job('a', 1, 1), job('b', 1, 5), job('c', 1, 3)],
    'b@0 c@0 a@3',
  ],
  ['more cores serve more', 3, [job('a', 1, 1), job('b', 1, 5), job('c', 1, 3)], 'b@0 c@0 a@0'],
  [
    'jobs that wait share a core',
    1,
    [job('a', 0.5, 4), job('b', 0.5, 3), job('c', 0.5, 2)],
    'a@0 b@0 c@3',
  ],
  [
    'a small job fills the gap that a larger one leaves',
    2,
    [job('a', 1.5, 4), job('b', 1, 3), job('c', 0.5, 2)],
    'a@0 c@0 b@4',
  ],
  [
    'a job that is wider than the machine runs alone',
    1,
    [job('a', 1.5, 2), job('b', 0.5, 8)],
    'a@0 b@2',
  ],
  [
    'one background job runs beside a full machine, and two on an empty one',
    2,
    [low('x', 9), low('y', 8), low('z', 7), job('a', 2, 3)],
    'a@0 x@0 y@3 z@9',
  ],
  [
    'background jobs keep no other from starting',
    2,
    [job('tool', 0.5, 1), low('x', 9), low('y', 8), job('a', 2, 3, { after: ['tool'] })],
    'tool@0 x@0 y@0 a@1',
  ],
  [
    'a job that others wait for comes first',
    1,
    [job('a', 1, 9), job('b', 1, 2, { after: ['tool'] }), job('tool', 1, 1)],
    'tool@0 a@1 b@10',
  ],
  [
    'nothing waits for a job that is not in the run',
    1,
    [job('a', 1, 1, { after: ['tool'] })],
    'a@0',
  ],
  [
    'small jobs do not keep the machine from a job that needs all of it',
    2,
    [job('tool', 1, 1), job('all', 2, 2, { after: ['tool'] }), job('a', 1, 4), job('b', 1, 3)],
    'tool@0 a@0 all@4 b@6',
  ],
]

for (const [name, cores, jobs, starts] of cases) {
  await t.test(name, async (t) => {
    t.equal(await simulate(jobs, cores), starts)
  })
}

await t.test('jobs that wait for each other are an error', async (t) => {
  const jobs = [job('a', 1, 1, { after: ['b'] }), job('b', 1, 1, { after: ['a'] })]
  await t.rejects(simulate(jobs, 2), /wait for each other/)
})
