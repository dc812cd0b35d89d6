import { EventEmitter, once } from 'node:events'
import t, { type Test } from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { followTrials, listDueTrials, type FollowOptions } from '../../../src/daemons/trial/jobs.js'
import { dispatcherOn, newScene } from '../../server/api/trials/lone-dispatcher.js'
import { ManualClock } from '../../support/manual-clock.js'

const web = { program: 'web', reads: ['/site/shop'] }

/** The leader's clock stands still, so no lease ends because the machine is busy. */
function startLeader(t: Test) {
  const scene = newScene()
  const dispatcher = dispatcherOn(scene, new ManualClock())
  const ticks = setInterval(() => dispatcher.tick(), 10)
  t.teardown(() => clearInterval(ticks))
  const client: FollowOptions['client'] = {
    leaseTrials: (request, { signal } = {}) =>
      new Promise((resolve, reject) => {
        signal?.throwIfAborted()
        signal?.addEventListener('abort', () => reject(new Error('cancelled')))
        dispatcher.lease('site-shop', request, { whenOver: () => undefined }).then(resolve, reject)
      }),
  }
  return { scene, client }
}

/** Returns its notes. */
function startReplica(
  t: Test,
  client: FollowOptions['client'],
  tryChange: FollowOptions['tryChange'],
): readonly string[] {
  const notes: string[] = []
  const stop = new AbortController()
  const ended = followTrials({
    ...web,
    client,
    tryChange,
    obstacle: () => Promise.resolve(undefined),
    note: (text) => notes.push(text),
    signal: stop.signal,
  })
  t.teardown(() => {
    stop.abort()
    return ended
  })
  return notes
}

await t.test('a revision ends the running trial, and each revision is tried once', async (t) => {
  const { scene, client } = startLeader(t)
  const events = new EventEmitter()
  const first = scene.open({ 'shop/a': 1 })
  const second = scene.open({ 'shop/b': 1 })
  t.same(await listDueTrials({ ...web, client }), [first, second])
  const tried: string[] = []
  const tryChange: FollowOptions['tryChange'] = async (changeId, signal) => {
    if (tried.push(changeId) === 1) {
      scene.harness.revise(first, { by: 'alice', set: scene.under({ 'shop/a': 2 }) })
      await once(signal, 'abort')
      throw new Error('killed')
    }
    scene.tried('shop', changeId, 'fail')
    events.emit(changeId)
  }
  const notes = [1, 2, 3].map(() => startReplica(t, client, tryChange))
  await once(events, second)
  t.same([tried, notes.flat()], [[first, first, second], []])
  t.same(await listDueTrials({ ...web, client }), [])
})

await t.test('a unit whose trials sign nothing says so once, and hands over', async (t) => {
  const { scene, client } = startLeader(t)
  const changeId = scene.open({ 'shop/a': 1 })
  let tries = 0
  const notes = startReplica(t, client, async () => {
    if (++tries === 1) throw new Error('The disk is full.')
  })
  await new Promise((resolve) => {
    startReplica(t, client, async () => resolve(scene.tried('shop', changeId, 'pass')))
  })
  t.same([tries, notes.length], [2, 1])
  t.match(notes[0], /broke off.*The disk is full/)
})

await t.test('an upstream that has no trials gives one note', async (t) => {
  const events = new EventEmitter()
  let calls = 0
  const leaseTrials = (): Promise<never> => {
    if (calls++ === 1) setImmediate(() => events.emit('refused twice'))
    return Promise.reject(new CountersignError('MALFORMED_REQUEST', 'No.'))
  }
  const notes = startReplica(t, { leaseTrials }, () => Promise.resolve())
  await once(events, 'refused twice')
  t.equal(notes.length, 1)
  t.match(notes[0], /the nodes themselves/)
})
