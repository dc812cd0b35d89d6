// @integration
import { setImmediate as nextIteration } from 'node:timers/promises'
import t from 'tap'
import { epochPath, limits } from '../../../../src/core/approval/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import { shownTrials, trialAdvice } from '../../../../src/domain/trials/index.js'
import { Leases } from '../../../../src/server/api/trials/leases.js'
import {
  awayMs,
  duePerAuthorMax,
  gatherProgramsMs,
  hangUpMs,
  longPollMs,
  leaseMs,
  retellMs,
} from '../../../../src/server/api/trials/limits.js'
import type { LeaseAnswer, LeaseRequest } from '../../../../src/wire/index.js'
import { ManualClock } from '../../../support/manual-clock.js'
import { routineHarness } from '../../../support/state-machine/routine-scene.js'
import { revoking } from '../../../support/state-machine/safeguards.js'
import { TrialScene } from '../../../support/state-machine/trial-stories.js'
import { dispatcherOn, newScene } from './lone-dispatcher.js'

const web = { program: 'web', reads: ['/site/shop/'] }

function startNode(scene = newScene(), leads?: () => boolean) {
  const clock = new ManualClock()
  const dispatcher = dispatcherOn(scene, clock, leads)
  const hangUps: (() => void)[] = []
  const caller = { whenOver: (then: () => void) => void hangUps.push(then) }
  const ask = (unit: string, more: Partial<LeaseRequest> = {}, service = 'site-shop') =>
    dispatcher.lease(service, { ...web, unit, ...more }, caller)
  const view = (changeId: string) => atOnce(dispatcher.withRunners(scene.harness.change(changeId)))
  return {
    view,
    scene,
    clock,
    dispatcher,
    ask,
    holds: async (...given: Parameters<typeof ask>) => (await ask(...given)).holds,
    reasons: async (...given: Parameters<typeof ask>) =>
      (await ask(...given)).due.map(({ reason }) => reason),
    runner: (changeId: string) => view(changeId).trials?.at(-1)?.runner,
    /** Resolves once the call waits for news. */
    async waiting(replica: string): Promise<{ answer: Promise<LeaseAnswer>; hangUp: () => void }> {
      const answer = ask(replica, { known: (await ask(replica)).version })
      const count = hangUps.length
      while (hangUps.length === count) await nextIteration()
      return { answer, hangUp: () => hangUps[count]?.() }
    },
  }
}

await t.test('one unit of each program gets the changes of its own service', async (t) => {
  const { scene, ask, reasons } = startNode()
  const changeId = scene.open({ 'shop/a': 1 })
  t.match(await ask('a'), { holds: true, due: [{ changeId, revision: 1, author: 'alice' }] })
  t.same(await reasons('b'), [])
  t.same(await reasons('b', { program: 'proxy' }), ['missing'])
  t.same(await reasons('c', {}, 'site-cart'), [])
  for (const other of ['alice', 'runner'])
    await t.rejects(ask('a', {}, other), { code: 'NOT_A_CHECKER' })
  for (let at = 2; at < limits.trialProgramsMax; at += 1) await ask('a', { program: `p${at}` })
  await t.rejects(ask('a', { program: 'one-more' }), { code: 'QUOTA_EXCEEDED' })
  const older = new TrialScene(routineHarness({ allowsForms: false, level: 15 }), 'site')
  await t.rejects(startNode(older).ask('a'), { code: 'FEATURE_LEVEL' })
})

await t.test(
  'the holder hears of a proposal at the next tick, and an idle call reads no change',
  async (t) => {
    const node = startNode()
    const { scene, dispatcher, clock } = node
    scene.open({ 'cart/a': 1 })
    const idle = await node.waiting('a')
    const { reads } = scene.harness.machine
    const calls = t.capture(reads, 'trialSubject', reads.trialSubject.bind(reads))
    clock.pass(longPollMs)
    t.same((await idle.answer).due, [])
    const { answer } = await node.waiting('a')
    const changeId = scene.open({ 'shop/a': 1 })
    dispatcher.tick()
    t.match((await answer).due, [{ changeId }])
    t.same(calls.args(), [[changeId]])
    const trying = { changeId, revision: 1 }
    t.equal((await node.ask('a', { trying })).isObsolete, false)
    scene.harness.revise(changeId, { by: 'alice', set: scene.under({ 'shop/a': 2 }) })
    t.match(await node.ask('a', { trying }), { isObsolete: true, due: [{ revision: 2 }] })
  },
)

await t.test(
  'the lease passes on after silence, a closed connection, trouble or an obstacle',
  async (t) => {
    const node = startNode()
    const { holds, clock } = node
    t.equal(await holds('a', { obstacle: 'no-isolation' }), false)
    t.equal(await holds('a', { yields: true }), true, 'a lone unit keeps it')
    clock.pass(leaseMs - 1)
    t.equal(await holds('b'), false)
    clock.pass(1)
    t.same([await holds('a'), await holds('b')], [false, true])
    t.same([await holds('b', { yields: true }), await holds('a')], [false, true])
    t.same([await holds('a', { obstacle: 'no-key' }), await holds('b')], [false, true])
    const { hangUp } = await node.waiting('b')
    hangUp()
    clock.pass(hangUpMs)
    t.equal(await holds('c'), true)
  },
)

await t.test(
  'a result is repeated if it is outdated, interim, or required and inconclusive',
  async (t) => {
    const { scene, reasons, clock, dispatcher } = startNode()
    const changeId = scene.open({ 'shop/a': 1 })
    const trying = { changeId, revision: 1 }
    scene.tried('shop', changeId, 'fail')
    t.same(await reasons('a'), [])
    scene.set({ 'shop/b': 1 })
    t.same(await reasons('a'), ['outdated'])
    scene.tried('shop', changeId, 'inconclusive', { interim: true })
    await reasons('a', { trying })
    t.equal(dispatcher.isUnderWay(changeId), true)
    clock.pass(leaseMs)
    t.same(await reasons('b'), ['missing'], 'its replica has died meanwhile')
    scene.tried('shop', changeId, 'inconclusive')
    t.same(await reasons('b'), [])
    t.equal(dispatcher.isUnderWay(changeId), false)
    scene.requireTrials()
    t.same(await reasons('b'), ['inconclusive'])
  },
)

await t.test(
  'after a pass, a runner is ready only while another program owes a result',
  async (t) => {
    const { scene, ask, runner } = startNode()
    const changeId = scene.open({ 'shop/a': 1 })
    scene.tried('shop', changeId, 'pass')
    await ask('a')
    t.equal(runner(changeId), undefined)
    await ask('p', { program: 'proxy' })
    t.equal(runner(changeId), 'ready')
  },
)

await t.test('a runner is ready only if a present program will get the change', async (t) => {
  const { scene, ask, reasons, runner, clock } = startNode()
  const changeId = scene.open({ 'shop/proxy/port': 1 })
  const narrow = { reads: ['/site/shop/web'] }
  t.same([await reasons('a', narrow), runner(changeId)], [[], undefined])
  scene.requireTrials()
  t.same(await reasons('a', narrow), [], 'a program that reads it may still appear')
  clock.pass(gatherProgramsMs)
  t.same([await reasons('a', narrow), runner(changeId)], [['missing'], 'ready'])
  await ask('p', { program: 'proxy', obstacle: 'no-isolation' })
  t.same([await reasons('a', narrow), runner(changeId)], [[], 'no-isolation'])
  await ask('p', { program: 'proxy', troubled: [changeId] })
  t.equal(runner(changeId), undefined)
  scene.harness.carry({ by: 'alice', set: revoking(scene.harness, 'site-shop') }, ['bob', 'carol'])
  t.same([await reasons('p', { program: 'proxy' }), runner(changeId)], [[], 'no-key'])
})

await t.test('a change that the service may not read is not offered', async (t) => {
  const { scene, reasons, runner } = startNode()
  const changeId = scene.open({ 'shop/a': 1, 'pay/a': 1 })
  t.same(await reasons('a'), ['missing'])
  scene.readers('pay/**', 'alice', 'bob', 'carol')
  t.equal(scene.harness.state(changeId), 'OPEN')
  t.same([await reasons('a'), runner(changeId)], [[], undefined])
})

await t.test('the author is advised to split such a change, and that helps', async (t) => {
  const { scene, reasons, view } = startNode()
  scene.requireTrials()
  const changeId = scene.open({ 'shop/a': 1, 'pay/a': 1 })
  scene.readers('pay/**', 'alice', 'bob', 'carol')
  const change = view(changeId)
  t.match(shownTrials(change), [{ state: 'untried', note: /may not read all/ }])
  t.match(trialAdvice(change)[0], 'paths that site-shop may read as a new change')
  t.notMatch(trialAdvice(change).join(), 'turn trials on')
  t.match(trialAdvice(view(scene.open({ 'shop/a': 1 }))).join(), 'turn trials on')
  t.same(await reasons('a'), ['missing'])
})

await t.test(
  'a required trial awaits each program that reads the change, until it has left',
  async (t) => {
    const { scene, ask, reasons, view, clock, dispatcher } = startNode()
    scene.requireTrials()
    const changeId = scene.set({ 'shop/a': 1 })
    const awaited = () => view(changeId).trials?.[0]?.awaited
    t.same(await reasons('a'), [], 'the others get time to appear')
    await ask('p', { program: 'proxy' })
    await ask('w', { program: 'worker', reads: ['/site/shop/jobs/'] })
    clock.pass(gatherProgramsMs)
    t.same([await reasons('a'), awaited()], [['missing'], ['web', 'proxy']])
    scene.tried('shop', changeId, 'pass', { awaits: ['proxy'] })
    t.match(shownTrials(view(changeId)), [{ state: 'running', note: /another has not answered/ }])

    clock.pass(awayMs)
    dispatcher.tick()
    t.same([await reasons('a'), awaited()], [[], ['proxy']], 'it may be restarting')
    t.match(shownTrials(view(changeId)), [{ state: 'untried', note: /No replica offers/ }])
    clock.pass(leaseMs)
    t.same([await reasons('a'), awaited()], [['inconclusive'], undefined])
    await ask('p', { program: 'proxy', obstacle: 'no-isolation' })
    t.match(shownTrials(view(changeId)), [{ state: 'untried', note: /No replica can isolate/ }])
  },
)

await t.test('a restricted layout above the scope needs the service as a reader', async (t) => {
  const { scene, reasons, view } = startNode()
  scene.requireTrials()
  scene.readers('**', 'alice', 'bob', 'carol')
  const changeId = scene.open({ '~layout': { order: { '/pay': ['b', 'a'] } } })
  t.match(trialAdvice(view(changeId))[0], /Add site-cart.*site-shop to the readers/)
  scene.readers('**', 'alice', 'bob', 'carol', 'site-cart', 'site-shop')
  t.same(await reasons('a'), ['missing'])
})

await t.test('a program that is away makes room for a new one', async (t) => {
  const { holds, clock, dispatcher } = startNode()
  for (let at = 0; at < limits.trialProgramsMax; at += 1) await holds('a', { program: `p${at}` })
  clock.pass(leaseMs)
  dispatcher.tick()
  t.equal(await holds('a'), true)
})

await t.test('a result is interim by its field, whatever the program says', async (t) => {
  const { scene, ask, view } = startNode()
  const changeId = scene.open({ 'shop/a': 1 })
  await ask('a')
  scene.tried('shop', changeId, 'inconclusive', { text: 'Not healthy yet.', interim: true })
  t.match(shownTrials(view(changeId)), [{ state: 'running' }])
  scene.tried('shop', changeId, 'inconclusive', { text: 'It says "still waiting for db".' })
  t.match(shownTrials(view(changeId)), [{ state: 'inconclusive' }])
})

await t.test('a frozen change is tried', async (t) => {
  const { scene, reasons } = startNode()
  scene.freeze('**', 'ordinary')
  t.equal(scene.standing(scene.set({ 'shop/a': 1 })), 'FROZEN')
  t.same(await reasons('a'), ['missing'])
})

await t.test('after a restore, the rule still holds and the trial key still signs', async (t) => {
  const harness = routineHarness()
  const scene = new TrialScene(harness, 'site').withServices()
  scene.requireTrials()
  const old = scene.set({ 'shop/a': 1 })
  harness.certify()
  harness.restore()
  const { ask, reasons } = startNode(scene)
  t.same(await reasons('a'), [])
  t.equal(scene.tried('shop', old, 'pass'), 'NOT_OPEN')
  const asserts = [{ path: epochPath, modRevision: harness.modRevision(epochPath) }]
  const { changeId } = harness.propose({ by: 'alice', set: scene.under({ 'shop/a': 1 }), asserts })
  t.match((await ask('a')).due, [{ changeId, isRequired: true }])
  for (const by of ['bob', 'carol']) harness.approve(by, changeId)
  t.equal(scene.standing(changeId), 'CHECK_PENDING')
  t.equal(scene.tried('shop', changeId, 'pass'), 'ACTIVE')
})

await t.test('the many changes of one author hide nobody else', async (t) => {
  const { scene, ask } = startNode()
  for (let at = 0; at < duePerAuthorMax + 2; at += 1) scene.open({ [`shop/a${at}`]: 1 })
  scene.propose({ 'shop/b': 1 }, { by: 'bob' })
  const { due } = await ask('a')
  t.same([due.length, due.at(-1)?.author], [duePerAuthorMax + 1, 'bob'])
})

await t.test(
  'a follower knows the runners, and keeps the holder when it begins to lead',
  async (t) => {
    const leader = startNode()
    let leads = false
    const next = startNode(leader.scene, () => leads)
    const other = startNode(leader.scene, () => false)
    const changeId = leader.scene.open({ 'shop/a': 1 })
    await leader.ask('a')
    const news = leader.dispatcher.tick()
    for (const { dispatcher } of [next, other]) dispatcher.hear(news)
    t.same([leader.dispatcher.tick(), next.dispatcher.tick()], [[], []])
    t.equal(other.runner(changeId), 'ready')
    await t.rejects(next.ask('a', { known: 'any' }), { code: 'NOT_LEADER' })
    leads = true
    t.same([await next.holds('b'), await next.holds('a')], [false, true])
    other.clock.pass(3 * retellMs)
    t.equal(other.runner(changeId), undefined)
  },
)

await t.test('10,000 units of 500 services ask fewer than 300 times a second', async (t) => {
  let nowMs = 0
  const leases = new Leases(() => nowMs)
  const replicas = Array.from({ length: 10_000 }, (_, at) => ({ at, nextMs: 0 }))
  let asked = 0
  for (; nowMs < 660_000; nowMs += 1000) {
    for (const replica of replicas.filter(({ nextMs }) => nextMs <= nowMs)) {
      const { askAgainMs } = leases.ask(`s${replica.at % 500}`, `u${replica.at}`, web)
      replica.nextMs = nowMs + (askAgainMs || longPollMs)
      if (nowMs >= 60_000) asked += 1
    }
  }
  t.ok(asked / 600 < 300, `${asked / 600}`)
  t.equal(leases.known('s7')[0]?.holder?.unit, 'u7')
})
