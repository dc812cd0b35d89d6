// @integration
import { once } from 'node:events'
import type { Worker } from 'node:worker_threads'
import t, { type Test } from 'tap'
import { AnalysisThread } from '../../../../src/server/node/analysis/analysis-thread.js'
import type { Subject } from '../../../../src/domain/risk/index.js'
import { viewOf } from '../../../domain/risk/view.js'

const change: Subject = {
  changeId: '01'.repeat(16),
  title: 'Turn it off',
  author: 'alice',
  dependsOn: [],
  now: Date.UTC(2026, 0, 5),
  // A text makes the scanner start too.
  edits: [{ path: '/prod/api/mode', before: 'on', after: 'off' }],
  open: [],
  history: [],
  configuration: viewOf({ '/prod/api/mode': 'on', '/prod/api/port': 1 }),
}

function watched(t: Test): { readonly analysis: AnalysisThread; readonly started: Worker[] } {
  const analysis = new AnalysisThread('test')
  const started: Worker[] = []
  const note = (worker: Worker): void => void started.push(worker)
  process.on('worker', note)
  t.teardown(() => {
    process.off('worker', note)
    return analysis.close()
  })
  return { analysis, started }
}

await t.test('idle threads end, and the next job gets the same report from new ones', async (t) => {
  const { analysis, started } = watched(t)
  const report = await analysis.assess(change)
  const exits = started.map((worker) => once(worker, 'exit'))
  analysis.endIfIdle()
  analysis.endIfIdle()
  t.same(await analysis.assess(change), report, 'it arrived while they were ending')
  t.equal((await Promise.all(exits)).length, 2)
  t.equal(started.length, 4)
})

await t.test('threads stay while they have work, and for one period after it', async (t) => {
  const { analysis, started } = watched(t)
  await analysis.assess(change)
  const running = analysis.assess(change)
  for (let period = 0; period < 3; period += 1) analysis.endIfIdle()
  await running
  analysis.endIfIdle()
  await analysis.assess(change)
  t.equal(started.length, 2)
})

await t.test('a thread that does not start again fails one job, not the next', async (t) => {
  const { analysis } = watched(t)
  const withoutText = { ...change, edits: [{ path: '/prod/api/port', before: 1, after: 2 }] }
  for (const job of [change, withoutText]) {
    const report = await analysis.assess(job)
    analysis.endIfIdle()
    analysis.endIfIdle()
    process.once('worker', (worker) => {
      void worker.terminate()
      worker.emit('error', new Error('no more threads'))
    })
    await t.rejects(analysis.assess(job), /no more threads/)
    t.same(await analysis.assess(job), report)
  }
})
