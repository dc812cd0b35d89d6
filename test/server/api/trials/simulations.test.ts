// @integration
import { setImmediate as nextIteration } from 'node:timers/promises'
import t from 'tap'
import { CountersignError } from '../../../../src/base/errors.js'
import { atOnce } from '../../../../src/base/steps.js'
import type { Json } from '../../../../src/core/signing/index.js'
import {
  simulatedFlagBytesMax,
  simulatedFlagsMax,
  type SimulatedFlag,
} from '../../../../src/domain/flags/index.js'
import { flagEditsOf } from '../../../../src/server/api/trials/flag-edits.js'
import { Simulations } from '../../../../src/server/api/trials/index.js'
import {
  hangUpMs,
  leaseMs,
  longPollMs,
  samplerRestMs,
  simulationMs,
} from '../../../../src/server/api/trials/limits.js'
import { Samplers } from '../../../../src/server/api/trials/samplers.js'
import type { SimulateAnswer, SimulateRequest } from '../../../../src/wire/index.js'
import { ManualClock } from '../../../support/manual-clock.js'
import { SeededRandom } from '../../../support/random.js'
import { newScene } from './lone-dispatcher.js'

const folders = ['/site/shop/flags/']
const rules = [{ match: { country: 'de' }, variant: 'on' }]
const flag = { variants: { on: true, off: false }, otherwise: 'off', rules }
const counted: SimulatedFlag = { path: '', outcome: 'counted', users: 2000, changed: 310 }

function startNode(scene = newScene(), leads = (): boolean => true) {
  const clock = new ManualClock()
  const simulations = new Simulations({
    node: { read: () => Promise.reject(new CountersignError('NOT_LEADER', 'Another leads.')) },
    reads: scene.harness.machine.reads,
    random: () => 0,
    clock,
    leads,
  })
  /** Lets time pass if the call waits. */
  async function ask(more: Partial<SimulateRequest> = {}, service = 'site-shop') {
    const request = { unit: 'a', folders, ...more }
    const call = simulations.ask(service, request, { whenOver: () => undefined })
    for (let iterations = 1; ; iterations += 1) {
      const answer = await Promise.race([call, nextIteration(undefined)])
      if (answer !== undefined) return answer
      if (iterations % 200 === 0) clock.pass(longPollMs)
    }
  }
  const answer = ({ question }: SimulateAnswer, found = counted): Promise<SimulateAnswer> =>
    ask({ answer: { id: question?.id ?? '', flag: found } })
  const view = (changeId: string, maySee = true) =>
    atOnce(simulations.on(scene.harness.change(changeId), () => maySee)).simulations
  return { scene, clock, simulations, ask, answer, view }
}

await t.test('one replica is asked, and its answer is no trial', async (t) => {
  const { scene, ask, answer, view } = startNode()
  scene.requireTrials()
  await ask()
  const changeId = scene.open({ 'shop/flags/new': flag })
  t.strictSame(view(changeId), [{ service: 'site-shop', flags: [], isRunning: true }])
  t.strictSame(await ask({ unit: 'b' }), { askAgainMs: samplerRestMs.gap })
  const asked = await ask()
  const path = '/site/shop/flags/new'
  t.match(asked.question, { author: 'alice', path, before: undefined })
  t.strictSame(JSON.parse(asked.question?.after ?? ''), flag)
  t.strictSame(await answer(asked), { askAgainMs: 0 })
  t.strictSame(view(changeId), [{ service: 'site-shop', flags: [{ ...counted, path }] }])
  t.equal(view(changeId, false), undefined, 'only readers of all the flags see it')
  for (const by of ['bob', 'carol']) scene.harness.approve(by, changeId)
  t.equal(scene.states(changeId), 'missing')
  t.not(scene.harness.change(changeId).state, 'ACTIVE')
})

await t.test('a revision gets no answer that was given for the one before', async (t) => {
  const { scene, ask, answer, view } = startNode()
  const changeId = scene.open({ 'shop/flags/new': flag })
  const first = await ask()
  const set = scene.under({ 'shop/flags/new': { ...flag, otherwise: 'on' } })
  scene.harness.revise(changeId, { by: 'alice', set })
  const second = await answer(first)
  t.match(view(changeId), [{ isRunning: true, flags: { length: 0 } }])
  t.match(second.question?.after, '"otherwise":"on"')
  t.equal((await answer(first)).question?.id, second.question?.id)
})

await t.test('a key speaks only for its own flags, and not in its own words', async (t) => {
  const { scene, ask, answer, view } = startNode()
  const changeId = scene.open({ 'shop/flags/a': flag, 'shop/flags/b': flag })
  for (const other of ['site-cart', 'alice'])
    await t.rejects(ask({}, other), { code: 'NOT_A_CHECKER' })
  const lacking = (missingAttribute: string): SimulatedFlag => ({
    ...counted,
    path: '/approve/this',
    rules: [{ position: 1, missingAttribute }],
  })
  await answer(await answer(await ask(), lacking('country')), lacking('Approve this'))
  t.strictSame(view(changeId)?.[0]?.flags, [
    { ...lacking('country'), path: '/site/shop/flags/a' },
    { ...counted, path: '/site/shop/flags/b' },
  ])
})

await t.test('the number and size of the flags are limited', async (t) => {
  const { scene, ask, answer, view } = startNode()
  const names = Array.from({ length: simulatedFlagsMax + 1 }, (_, at) => `shop/flags/f${at}`)
  const changeId = scene.open(Object.fromEntries(names.map((name) => [name, flag])))
  for (let asked = await ask(); asked.question !== undefined;) asked = await answer(asked)
  t.match(view(changeId), [{ hasMore: true, flags: { length: simulatedFlagsMax } }])

  const part = 'x'.repeat(simulatedFlagBytesMax / 8)
  const large = {
    'shop/flags/large/otherwise': 'v0',
    'shop/flags/large/rules': [{ variant: 'v1' }],
  }
  for (let at = 0; at < 8; at += 1) {
    const set = scene.under({ [`shop/flags/large/variants/v${at}`]: part })
    scene.harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  }
  const largeId = scene.open(large)
  t.equal((await ask()).question, undefined)
  t.match(view(largeId), [{ flags: [{ outcome: 'too-large' }] }])
})

await t.test('only flags with rules are simulated, in one value or in a folder', (t) => {
  const scene = newScene()
  const stored = {
    'shop/flags/value': flag,
    'shop/flags/team/folder/variants/on': true,
    'shop/flags/team/folder/variants/off': false,
    'shop/flags/team/folder/otherwise': 'off',
    'shop/flags/team/other': flag,
  }
  scene.harness.carry({ by: 'alice', set: scene.under(stored) }, ['bob', 'carol'])
  const editsOf = (values: Readonly<Record<string, Json>>): unknown => {
    const found = scene.harness.machine.reads.scene(scene.open(values))
    return found && atOnce(flagEditsOf(found, () => true, 10))
  }
  const { variants, otherwise } = flag
  t.same(editsOf({ 'shop/flags/team/folder/rules': rules }), [
    { path: '/site/shop/flags/team/folder', before: { variants, otherwise }, after: flag },
  ])
  t.same(editsOf({ 'shop/flags/value': false }), [
    { path: '/site/shop/flags/value', before: flag, after: false },
  ])
  t.same(editsOf({ 'shop/flags/plain': true, 'shop/other': flag }), [])
  t.same(editsOf({ 'shop/flags/value': { ...flag, otherwise: 'unknown' } }), [])
  t.end()
})

await t.test('the other nodes show the answer, and the next leader keeps it', async (t) => {
  const leader = startNode()
  const { scene } = leader
  let leads = false
  const other = startNode(scene, () => leads)
  const changeId = scene.open({ 'shop/flags/new': flag })
  await leader.answer(await leader.ask())
  await t.rejects(other.ask(), { code: 'NOT_LEADER' })
  other.simulations.hear(leader.simulations.tick())
  t.match(other.view(changeId), [{ flags: [{ changed: 310 }] }])
  t.strictSame(leader.simulations.tick(), [])
  leader.clock.pass(simulationMs.retell)
  t.equal(leader.simulations.tick().length, 1)

  leads = true
  t.equal((await other.ask({ unit: 'b' })).question, undefined)
  t.equal(other.simulations.tick().length, 1)
  scene.harness.withdraw('alice', changeId)
  await other.ask({ unit: 'b' })
  other.simulations.tick()
  t.equal(other.view(changeId), undefined)
})

await t.test('a replica that restarts has the lease again in a moment', (t) => {
  let nowMs = 0
  const samplers = new Samplers(
    () => nowMs,
    () => 0,
  )
  const lease = samplers.ask('shop', 'old', folders)
  if (typeof lease !== 'number') samplers.hangUp(lease, 'old')
  t.equal(samplers.ask('shop', 'new', folders), hangUpMs)
  nowMs += hangUpMs
  t.match(samplers.ask('shop', 'new', folders), { unit: 'new' })
  t.end()
})

await t.test('10,000 replicas ask seldom, and one takes over if the first ends', (t) => {
  const random = new SeededRandom(1)
  let nowMs = 0
  const samplers = new Samplers(
    () => nowMs,
    () => random.next(),
  )
  const dueAt = Array.from({ length: 10_000 }, (_, at) => at * 10)
  const holders = new Set<number>()
  const hourMs = 3_600_000
  let calls = 0
  for (; nowMs < hourMs + leaseMs + 2 * samplerRestMs.gap; nowMs += 2000) {
    if (nowMs === hourMs) t.strictSame([...holders], [0])
    if (nowMs === hourMs) dueAt[0] = Infinity
    for (const [replica, atMs] of dueAt.entries()) {
      if (atMs > nowMs) continue
      const answer = samplers.ask('shop', `u${replica}`, folders)
      if (typeof answer !== 'number') holders.add(replica)
      dueAt[replica] = nowMs + (typeof answer === 'number' ? answer : longPollMs)
      if (nowMs > hourMs / 2) calls += 1
    }
  }
  t.equal(holders.size, 2)
  t.ok(calls / 1800 < 2, `${calls} calls in half an hour`)
  t.end()
})
