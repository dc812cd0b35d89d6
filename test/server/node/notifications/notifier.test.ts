// @integration
/** Notifications from a real state machine to a real receiver; time is made by the test. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { TimeSlices } from '../../../../src/base/time-slices.js'
import { pino } from 'pino'
import { replicaReportsTrigger } from '../../../../src/core/approval/index.js'
import { encodeDetached } from '../../../../src/core/signing/index.js'
import { webhookEvents } from '../../../../src/server/node/config/schema.js'
import { CountersignError } from '../../../../src/base/errors.js'
import {
  Notifier,
  type NotifierOptions,
} from '../../../../src/server/node/notifications/notifier.js'
import { reportsPatienceMs } from '../../../../src/server/node/notifications/limits.js'
import { bodyOf } from '../../../../src/server/node/notifications/formats/formats.js'
import type {
  NodeContact,
  NotificationType,
} from '../../../../src/server/node/notifications/notification.js'
import { noReplicas } from '../../../../src/server/api/replicas/index.js'
import { IncidentScene } from '../../../support/incident-scene.js'
import { notificationSources } from '../../../../src/server/start/notification-sources.js'
import { webhookAt, type Webhook } from '../../../../src/server/node/notifications/webhook.js'
import type {
  AppliedListener,
  ConfigReads,
  PeerNotices,
} from '../../../../src/server/node/ports/index.js'
import { keepDelivered, readDelivered } from '../../../../src/server/storage/index.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { readRepositoryFile } from '../../../support/repository.js'
import { approved, check, checkedHarness } from '../../../support/state-machine/checks.js'
import { HealingHarness } from '../../../support/state-machine/healing-harness.js'
import { ReceiptHarness } from '../../../support/state-machine/receipt-harness.js'
import { selecting, stages, tally, withDetectors } from '../../../support/state-machine/tallies.js'
import { startRollout, stagedHarness } from '../../../support/state-machine/staged-changes.js'
import { badChange, watchedHarness } from '../../../support/state-machine/watched-changes.js'
import type { Applied } from '../../../../src/core/state-machine/index.js'
import { straggler } from '../../../support/adoptions.js'
import { json, minute, second } from '../../../support/state-machine/harness.js'
import { ManualClock, startMs } from '../../../support/manual-clock.js'
import { receiver, secret, type Received, type Receiver } from './receiver.js'
import { noPeers, notificationsOf } from './scan.js'
import { adoption } from '../../../support/adoptions.js'

type StateMachineHarness = ReturnType<typeof watchedHarness>

/** Of the `data` of each event that any test here has led to. */
const fieldsTold = new Map<string, readonly string[]>()

const changeEvents = webhookEvents.filter((type) => type.startsWith('change.'))

const audience = { page: 'https://ops.example/', showsValues: false, mentions: new Map() }

/** A node whose wall clock shows the log time of its machine. */
class Told {
  readonly clock = new ManualClock()
  readonly harness: StateMachineHarness
  readonly notifier: Notifier
  role = 'leader'
  term = 1
  silent: NodeContact['silent'] = []
  /** How many notices each read has made. */
  readonly made: number[] = []
  #listener: AppliedListener = () => undefined
  /** Settles with the request that is under way. */
  #answered: Promise<unknown> = Promise.resolve()

  constructor(
    harness: StateMachineHarness,
    { url, isAnswering }: Receiver,
    types: readonly NotificationType[] = webhookEvents.filter(
      (type) => !type.startsWith('change.'),
    ),
    peers = noPeers,
    disk: NotifierOptions['disk'] = { saved: [], save: () => Promise.resolve() },
    incidents = noReplicas.incidents,
  ) {
    this.harness = harness
    this.clock.skewMs = harness.machine.logTime - startMs
    const node = {
      onApplied: (listener: AppliedListener) => {
        this.#listener = listener
        return { close: () => undefined }
      },
      status: () => ({ raft: { role: this.role, term: this.term } }),
      read: <T>(consistency: string, query: (reads: ConfigReads) => T) => {
        if (consistency !== 'linearizable' || this.role !== 'leader') {
          return Promise.reject(new CountersignError('NOT_LEADER', 'another one leads'))
        }
        const value = query(harness.machine.reads)
        return Promise.resolve({ value, revision: 1 })
      },
    }
    const real = webhookAt('hook', url, secret)
    const webhook: Webhook = {
      name: real.name,
      send: (...notification) => {
        const { type, data } = JSON.parse(notification[0].body) as Received['body']
        fieldsTold.set(type, Object.keys(data))
        const sent = real.send(...notification)
        if (isAnswering) this.#answered = sent.catch(() => undefined)
        return sent
      },
    }
    const timeSlices = new TimeSlices(setImmediate, () => 0)
    timeSlices.run = (steps) => {
      const notifications = atOnce(steps)
      if (Array.isArray(notifications)) this.made.push(notifications.length)
      return Promise.resolve(notifications)
    }
    this.notifier = new Notifier({
      timeSlices,
      incidents,
      contact: () => ({
        silent: this.silent,
        voters: ['node-1', 'node-2', 'node-3'],
        configurationIndex: 0,
      }),
      isBeingTried: () => true,
      adoption: () =>
        Promise.resolve(adoption(0, [], { waitsFor: 'the watched metric lag has no data' })),
      node: node as unknown as NotifierOptions['node'],
      webhooks: [
        {
          webhook,
          identity: url,
          types: new Set(types),
          channel: null,
          bodyOf: (notification) => bodyOf(notification, 'json', audience),
        },
      ],
      peers,
      disk,
      sources: notificationSources,
      clock: this.clock,
      random: { next: () => 1 },
      log: pino({ enabled: false }),
    })
    this.notifier.start()
  }

  hears({ events }: Applied): void {
    this.#listener({ index: this.harness.index, events })
  }

  applied(): void {
    const activation = { mode: 'rollback' }
    this.#listener({ index: 1, events: [{ kind: 'activated', activation, written: [] }] } as never)
  }

  /** Lets time pass until something holds, but none while a receiver answers: that takes real time. */
  async until(holds: () => boolean, stepMs = 100): Promise<void> {
    while (!holds()) {
      this.clock.pass(stepMs)
      await new Promise(setImmediate)
      await this.#answered
    }
  }

  get facts() {
    return this.notifier.facts()[0]
  }
}

const ok = (response: { writeHead: (status: number) => { end: () => void } }, status = 204) =>
  response.writeHead(status).end()

function rolledBack(harness: StateMachineHarness): string {
  const changeId = badChange(harness)
  for (const by of ['detector-1', 'detector-2']) harness.detect(by, changeId)
  return changeId
}

await t.test('a receiver that fails twice gets it a third time, under the same id', async (t) => {
  const hook = await receiver((n, response) => ok(response, n < 2 ? 503 : 204))
  const harness = watchedHarness()
  const told = new Told(harness, hook)
  const changeId = rolledBack(harness)
  told.applied()
  await told.until(() => told.facts?.taken === 1)
  t.match(told.facts, { failed: 2, waiting: 0, givenUp: 0 })
  const [first, second_, third] = hook.received
  t.equal(new Set(hook.received.map(({ id }) => id)).size, 1)
  t.match(first, {
    isSigned: true,
    body: { type: 'incident.rolled-back', data: { changeId, signal: 'errors' } },
  })
  t.notMatch(first?.id, /\./)
  t.ok((third?.timestamp ?? 0) > (first?.timestamp ?? 0), 'the time is that of the attempt')
  t.ok(second_?.isSigned)
  told.clock.pass(minute)
  await new Promise(setImmediate)
  t.equal(hook.received.length, 3, 'once taken, it is not sent again')
  await told.notifier.stop()
  hook.close()
})

await t.test(
  'a leader that no node can tell sends the last hour, under the same ids',
  async (t) => {
    const hook = await receiver((_, response) => ok(response))
    const harness = watchedHarness()
    rolledBack(harness)
    const old = new Told(harness, hook)
    const next = new Told(harness, hook)
    next.role = 'follower'
    await old.until(() => old.facts?.taken === 1)
    next.clock.pass(minute)
    await new Promise(setImmediate)
    t.equal(hook.received.length, 1, 'a follower says nothing')
    old.role = 'follower'
    next.role = 'leader'
    await next.until(() => next.facts?.taken === 1)
    const [before, after] = hook.received
    t.same([after?.id, after?.body], [before?.id, before?.body])
    const late = new Told(harness, hook)
    late.clock.skewMs += 61 * minute
    late.clock.pass(minute)
    await new Promise(setImmediate)
    t.equal(hook.received.length, 2, 'what is older is no news')
    await Promise.all([old, next, late].map(({ notifier }) => notifier.stop()))
    hook.close()
  },
)

await t.test('over handovers, kills and restarts, each event makes one message', async (t) => {
  let isDown = false
  const taken: string[] = []
  const hook: Receiver = await receiver((n, response) => {
    if (!isDown) taken.push(hook.received[n]?.id ?? '')
    ok(response, isDown ? 500 : 204)
  })
  const harness = new AuditHarness({ humans: ['alice', 'bob', 'carol'] })
  harness.tick(minute)
  const listeners = new Map<string, Parameters<PeerNotices['listen']>[0]>()
  const start = (id: string): Told => {
    const told = new Told(harness, hook, ['change.active'], {
      ids: () => ['a', 'b', 'c'].filter((other) => other !== id),
      listen: (listener) => listeners.set(id, listener),
      send: (to, frame) => {
        queueMicrotask(() => listeners.get(to)?.(id, frame))
        return listeners.has(to)
      },
    })
    t.teardown(() => told.notifier.stop())
    told.role = 'follower'
    return told
  }
  let events = 0
  const lead = async (told: Told, holds = () => told.facts?.waiting === 0): Promise<void> => {
    Object.assign(told, { role: 'leader', term: ++events })
    harness.carry({ by: 'alice', set: { [`/prod/n${events}`]: 1 } }, ['bob', 'carol'])
    const before = hook.received.length
    await told.until(() => hook.received.length > before && holds())
    told.role = 'follower'
  }
  const [a, b] = [start('a'), start('b'), start('c')]
  await lead(a)
  await lead(b)
  listeners.delete('b')
  await lead(a)
  await lead(start('b'))
  t.equal(taken.length, 4, 'a restarted node has asked the others')
  isDown = true
  await lead(a, () => true)
  isDown = false
  listeners.delete('a')
  listeners.set('b', () => undefined)
  await lead(start('a'))
  t.equal(taken.length, 6, 'what was refused is sent by the next leader, although a peer hangs')
  t.equal(new Set(taken).size, 6)
  hook.close()
})

await t.test('a restart of all nodes repeats no notice', async (t) => {
  const hook = await receiver((_, response) => ok(response))
  t.teardown(() => hook.close())
  const harness = new AuditHarness({ humans: ['alice', 'bob', 'carol'] })
  harness.tick(minute)
  const folder = t.testdir()
  let saves = 0
  let events = 0
  const restartAfterChange = async (): Promise<Told> => {
    const { changeId } = harness.propose({ by: 'alice', set: { [`/prod/n${++events}`]: 1 } })
    for (const by of ['bob', 'carol']) harness.approve(by, changeId)
    const told = new Told(harness, hook, ['change.active'], noPeers, {
      saved: await readDelivered(folder),
      save: (marks) => keepDelivered(folder, marks).finally(() => saves++),
    })
    t.teardown(() => told.notifier.stop())
    await told.until(() => told.facts?.waiting === 0 && told.facts.taken > 0)
    return told
  }
  await (await restartAfterChange()).notifier.stop()
  const killed = await restartAfterChange()
  t.equal(killed.facts?.taken, 1, 'after a stop')
  await killed.until(() => saves === 2)
  const last = await restartAfterChange()
  t.equal(last.facts?.taken, 1, 'after a crash')
  await last.notifier.stop()
  await writeFile(path.join(folder, 'delivered.json'), '[{"key":')
  t.equal((await restartAfterChange()).facts?.taken, 4, 'a damaged file loses no notice')
})

await t.test('the oldest of many open changes gets its reminder', async (t) => {
  const harness = new AuditHarness({ humans: ['alice', 'bob', 'carol'] })
  harness.tick(minute)
  const { changeId } = harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
  harness.tick(second)
  harness.tick(54 * 60 * minute)
  Object.assign(harness.machine.reads, { scanChanges: () => ({ found: [], next: null }) })
  t.match(await toldOf(harness, 1), [{ body: { type: 'change.expiring', data: { changeId } } }])
})

await t.test(
  'a dead receiver gets one request at a time, and is given up after an hour',
  async (t) => {
    const hook = await receiver(null)
    const harness = watchedHarness()
    for (const value of [2, 3, 4]) {
      const changeId = badChange(harness, value)
      for (const by of ['detector-1', 'detector-2']) harness.detect(by, changeId)
    }
    const told = new Told(harness, hook)
    await told.until(() => told.facts?.waiting === 3)
    await hook.until(1)
    t.equal(hook.received.length, 1)
    await told.until(() => told.facts?.failed === 1, second)
    await hook.until(2)
    await told.until(() => told.facts?.failed === 2, second)
    await hook.until(3)
    t.equal(new Set(hook.received.map(({ id }) => id)).size, 3, 'what was not tried goes first')
    await told.until(() => told.facts?.givenUp === 3, minute)
    t.equal(told.facts?.waiting, 0)
    await told.notifier.stop()
    hook.close()
  },
)

await t.test('what nobody acts on, and approvals that are wanted, come by time', async (t) => {
  const hook = await receiver((_, response) => ok(response))
  const harness = watchedHarness()
  const changeId = badChange(harness)
  harness.detect('detector-1', changeId)
  const open = harness.propose({ by: 'alice', set: { '/prod/b': 'secret value' } })
  const told = new Told(harness, hook)
  await told.until(() => told.facts?.taken === 1)
  t.match(hook.received, [
    { body: { type: 'approval.wanted', data: { changeId: open.changeId, people: ['bob'] } } },
  ])
  await told.until(() => told.facts?.taken === 2)
  t.match(hook.received[1]?.body, { type: 'incident.open', data: { changeId } })
  t.notMatch(JSON.stringify(hook.received), /secret value/)
  await told.notifier.stop()
  hook.close()
})

await t.test('a dead node is told once without an autopilot, and a restart never', async (t) => {
  const hook = await receiver((_, response) => ok(response))
  const told = new Told(new HealingHarness({ autopilot: null }), hook)
  told.silent = [{ node: 'node-2', since: told.clock.wallMs() }]
  await told.until(() => told.clock.nowMs > 15 * second)
  told.silent = [{ node: 'node-3', since: told.clock.wallMs() }]
  await told.until(() => told.clock.nowMs > 2 * minute, second)
  t.equal(hook.received.length, 1)
  t.match(hook.received[0]?.body, {
    type: 'node.down',
    text: 'One more failure stops all changes',
    data: { node: 'node-3', canLose: 0 },
  })
  await told.notifier.stop()
  hook.close()
})

await t.test('what nodes did about each other', async (t) => {
  const harness = new HealingHarness()
  harness.agree('isolate', 'node-2', { symptoms: ['slow-disk'], away: [] })
  harness.tick(minute)
  harness.agree('release', 'node-2')
  harness.agree('isolate', 'node-3')
  harness.tick(10 * minute)
  harness.agree('replace', 'node-3')
  const hook = await receiver((_, response) => ok(response))
  const told = new Told(harness, hook)
  await told.until(() => told.facts?.taken === 3)
  t.match(
    hook.received.map(({ body }) => body),
    [
      { type: 'node.isolated', data: { node: 'node-2', symptoms: ['slow-disk'] } },
      { type: 'node.released', data: { node: 'node-2' } },
      { type: 'node.replaced', data: { node: 'node-3', standby: 'standby-1' } },
    ],
  )
  await told.notifier.stop()
  hook.close()
})

await t.test(
  'people hear that a change has reached its next stage, and that it is held',
  async (t) => {
    const hook = await receiver((_, response) => ok(response))
    const harness = stagedHarness()
    const changeId = startRollout(harness)
    harness.tick(second)
    harness.tick(5 * minute)
    const told = new Told(harness, hook)
    await told.until(() => told.facts?.taken === 1)
    harness.steer('pause', 'dave', changeId)
    await told.until(() => told.facts?.taken === 2)
    harness.steer('resume', 'dave', changeId)
    harness.tick(10 * minute)
    await told.until(() => told.facts?.taken === 3)
    t.match(hook.received, [
      {
        body: { type: 'rollout.moved', text: /reached stage 2 of 3/, data: { changeId, stage: 1 } },
      },
      { body: { type: 'rollout.paused', text: /paused by dave/, data: { stage: 1, stages: 3 } } },
      { body: { type: 'rollout.moved', text: /has reached everybody/, data: { stage: 2 } } },
    ])
    await told.notifier.stop()
    hook.close()
  },
)

await t.test('people hear once of each stage that waits too long for reports', async (t) => {
  const hook = await receiver((_, response) => ok(response))
  const harness = new ReceiptHarness(withDetectors(), 13)
  harness.tick(minute)
  const { changeId } = harness.carry({ by: 'alice', set: { '/prod/a': 2 }, stages }, [
    'bob',
    'carol',
  ])
  harness.tick(second)
  const dueAt = (): number => (harness.change(changeId).rollout?.until ?? 0) + reportsPatienceMs
  const overdueAt = (nowMs: number) => notificationsOf(harness, 'rollout.overdue', nowMs)
  harness.tick(5 * minute)
  t.same([overdueAt(dueAt() - 1).length, overdueAt(dueAt()).length], [0, 1])
  harness.steer('pause', 'bob', changeId)
  t.same(overdueAt(dueAt()), [], 'a paused stage waits for people')
  harness.steer('resume', 'bob', changeId)
  harness.tick(second)

  const told = new Told(harness, hook, ['rollout.overdue'])
  await told.until(() => told.facts?.taken === 1, 10 * second)
  for (const node of [1, 2]) tally(harness, node, changeId, selecting(['shop-1']))
  harness.tick(6 * minute)
  for (const node of [1, 2]) tally(harness, node, changeId)
  harness.tick(second)
  t.equal(harness.change(changeId).rollout?.stage, 1)
  harness.tick(6 * minute)
  await told.until(() => told.facts?.taken === 2, 10 * second)
  t.match(hook.received, [
    {
      body: {
        text: /still waits in stage 1 of 3: the watched metric lag has no data/,
        data: { changeId },
      },
    },
    { body: { type: 'rollout.overdue', data: { stage: 1, stages: 3 } } },
  ])
  await told.notifier.stop()
  hook.close()
})

await t.test('a rollback for failed units names them, without their reasons', async (t) => {
  const hook = await receiver((_, response) => ok(response))
  const harness = watchedHarness()
  const changeId = rolledBack(harness)
  const stragglers = [straggler('shop-7', 'refused', 'secret value'), straggler('<!here>', 'died')]
  const detached = [encodeDetached(json({ stragglers }), '00'.repeat(16)).bytes]
  const { reads } = harness.machine
  const found = reads.incident(changeId)
  if (found === undefined) throw new Error('no incident')
  const trigger = replicaReportsTrigger
  const detections = found.detections.map((one) => ({ ...one, trigger, detached }))
  const recovery = { recoveredAt: harness.machine.logTime, timeToRecoverMs: 2700 }
  const incident = { ...found, ...recovery, trigger, detections }
  Object.assign(reads, { incident: () => incident, incidents: () => [incident] })
  const told = new Told(harness, hook)
  await told.until(() => told.facts?.taken === 2)
  t.match(hook.received, [
    {
      body: {
        text: /because of harmed replicas by .* Among the replicas: shop-7 \(refused\)\. https:/,
      },
    },
    { body: { type: 'incident.recovered', text: /after 2\.7 s/ } },
  ])
  await told.notifier.stop()
  hook.close()
})

async function unwellScene() {
  const hook = await receiver((_, response) => ok(response))
  const scene = new IncidentScene()
  const changeId = await scene.finished()
  const told = new Told(scene.harness, hook, ['incident.open'], noPeers, undefined, scene.survey)
  /** Returns the texts of all notifications so far. */
  async function after(seconds: number): Promise<readonly string[]> {
    for (let passed = 0; passed < seconds; passed++) {
      await scene.pass(1)
      await told.until(() => told.clock.wallMs() >= scene.now, 500)
    }
    return hook.received.map(({ body }) => body.text)
  }
  async function end(): Promise<void> {
    await told.notifier.stop()
    hook.close()
  }
  return { scene, changeId, told, after, end }
}

await t.test(
  'a unit that is lost again and again is told once, and failing units once more',
  async (t) => {
    const { scene, after, end } = await unwellScene()
    t.teardown(end)
    scene.fail('a', 'silent')
    t.same(await after(15), [])
    for (let again = 0; again < 3; again++) {
      t.match(await after(30), { length: 1, 0: /has 1 silent replica, and is still active/ })
      scene.run('a')
      await after(30)
      scene.fail('a', 'silent')
    }
    scene.fail('b')
    t.match(await after(60), { length: 2, 1: /has 1 failing replica and 1 silent replica/ })
  },
)

await t.test(
  'a rollback does not repeat the notice of a lost unit, and its harm has its own',
  async (t) => {
    const { scene, changeId, told, after, end } = await unwellScene()
    t.teardown(end)
    scene.fail('a', 'silent')
    await after(30)
    scene.rollBack(changeId)
    // The notifier scans before the node has looked at its units again.
    await told.until(() => told.clock.wallMs() >= scene.now + 6 * second)
    t.equal((await after(10)).length, 1)
    const harmedAt = scene.now
    scene.fail('b')
    t.match(await after(30), { length: 2, 1: /was rolled back, but has 1 failing replica/ })
    t.equal(scene.incident(changeId).firstBadAt, harmedAt)
  },
)

await t.test('a rollback that harms is told once', async (t) => {
  const { scene, changeId, after, end } = await unwellScene()
  t.teardown(end)
  scene.rollBack(changeId)
  await after(2)
  scene.fail('a')
  t.match(await after(30), [/was rolled back, but has 1 failing replica/])
  t.equal((await after(90)).length, 1)
})

/** What its author hears of each change: event and text, by the id of the change. */
async function toldOf(harness: StateMachineHarness, count: number): Promise<Received[]> {
  const hook = await receiver((_, response) => ok(response))
  const told = new Told(harness, hook, changeEvents)
  await told.until(() => told.facts?.taken === count)
  told.clock.pass(minute)
  await new Promise(setImmediate)
  await told.notifier.stop()
  hook.close()
  return [...hook.received]
}

await t.test('the author hears what became of a change, once each', async (t) => {
  const humans = ['alice', 'bob', 'carol']
  const harness = new AuditHarness({ humans, prod: { veto: [{ count: 1, group: 'operators' }] } })
  harness.tick(minute)
  const { changeId: live } = harness.carry({ by: 'alice', set: { '/prod/b': 'secret value' } }, [
    'bob',
    'carol',
  ])
  const { changeId: refused } = harness.propose({ by: 'alice', set: { '/prod/c': 1 } })
  harness.reject('bob', refused)
  harness.tick(second)
  const received = await toldOf(harness, 3)
  const texts = received.map(({ body: { type, text } }) => `${type}: ${text}`).sort()
  t.match(texts, [
    /^change.active: The change .{8} ".*" is active\. https:\S+$/,
    /^change.approved: The change .{8} ".*" has all approvals it needs, from bob, carol\. https:\S+$/,
    /^change.rejected: The change .{8} ".*" was rejected by bob\. Run "countersign show/,
  ])
  for (const { isSigned, body } of received) {
    const changeId = body.type === 'change.rejected' ? refused : live
    t.match(body.data, { changeId, author: 'alice', sponsor: null, revision: 1 })
    t.ok(isSigned)
  }
  t.notMatch(JSON.stringify(received), /secret value/)
  const again = await toldOf(harness, 3)
  t.same(
    new Set(again.map(({ id, body }) => id + JSON.stringify(body))),
    new Set(received.map(({ id, body }) => id + JSON.stringify(body))),
    'another leader says the same, under the same ids',
  )
})

await t.test('many notices are made in several reads, and each is sent once', async (t) => {
  const harness = new AuditHarness({ humans: ['alice', 'bob', 'carol'] })
  harness.tick(minute)
  for (let n = 0; n < 40; n += 1) {
    harness.carry({ by: 'alice', set: { [`/prod/many/${n}`]: n } }, ['bob', 'carol'])
  }
  const hook = await receiver((_, response) => ok(response))
  const told = new Told(harness, hook, ['change.active'])
  await told.until(() => told.facts?.taken === 40)
  t.same(told.made.slice(0, 3), [16, 16, 8])
  t.equal(new Set(hook.received.map(({ id }) => id)).size, 40)
  t.equal(hook.received.length, 40)
  await told.notifier.stop()
  hook.close()
})

await t.test('the author hears in time that a change will expire, and how it ended', async (t) => {
  const harness = new AuditHarness({ humans: ['alice', 'bob', 'carol'] })
  harness.tick(minute)
  const { changeId: late } = harness.propose({ by: 'alice', set: { '/prod/b': 1 } })
  harness.tick(second)
  harness.tick(54 * 60 * minute)
  t.match(await toldOf(harness, 1), [
    {
      body: {
        type: 'change.expiring',
        text: /expires at .*Z unless it is approved\./,
        data: { changeId: late, people: ['bob', 'carol'] },
      },
    },
  ])
  const { changeId: stale } = harness.propose({ by: 'alice', set: { '/prod/a': 1 } })
  harness.carry({ by: 'bob', set: { '/prod/a': 2 } }, ['alice', 'carol'])
  const closed = (await toldOf(harness, 4)).filter(({ body }) => body.type === 'change.closed')
  t.match(closed, [
    { body: { text: /somebody changed/, data: { changeId: stale, state: 'STALE' } } },
  ])
  harness.tick(18 * 60 * minute)
  t.match(await toldOf(harness, 1), [
    { body: { type: 'change.closed', text: /has expired/, data: { changeId: late } } },
  ])
})

await t.test('a check that fails or stays away is announced, without its text', async (t) => {
  const harness = checkedHarness()
  const failed = approved(harness, { '/prod/a': 1 })
  const waiting = approved(harness, { '/prod/b': 1 })
  check(harness, failed, 'fail', { text: 'a secret value' })
  const hook = await receiver((_, response) => ok(response))
  const told = new Told(harness, hook, ['check.failed', 'check.overdue'])
  await told.until(() => told.facts?.taken === 2, 10 * second)
  t.match(
    hook.received.map(({ body }) => body),
    [
      { type: 'check.failed', data: { changeId: failed, checks: ['nginx'] } },
      {
        type: 'check.overdue',
        timestamp: new Date(harness.machine.logTime + 5 * minute).toISOString(),
        data: { changeId: waiting, checks: ['nginx'] },
      },
    ],
  )
  t.notMatch(JSON.stringify(hook.received), 'secret value')
  await told.notifier.stop()
  hook.close()
})

await t.test(
  'a request for approval waits ten seconds for a trial that does not end',
  async (t) => {
    const harness = watchedHarness()
    const hook = await receiver((_, response) => ok(response))
    const told = new Told(harness, hook, ['approval.wanted'])
    // Log time lags, and must not shorten the wait.
    told.clock.skewMs += 9 * second
    told.hears(harness.propose({ by: 'alice', set: { '/prod/tried': 1 } }))
    await told.until(() => hook.received.length > 0)
    t.ok(told.clock.nowMs >= 10 * second && told.clock.nowMs < 13 * second)
    await told.notifier.stop()
    hook.close()
  },
)

await t.test('the manual has an example of each event, with the fields that it has', (t) => {
  const [, examples = ''] =
    /event by event:\n\n```json\n(.*?)```/s.exec(readRepositoryFile('docs/operating/notices.md')) ??
    []
  const shown = JSON.parse(examples) as Record<string, object>
  t.same(Object.keys(shown).sort(), [...webhookEvents].sort())
  t.ok(fieldsTold.size > 10)
  for (const [type, fields] of fieldsTold) {
    const own = Object.keys(shown[type] ?? {})
    const head = ['clusterId', 'clusterName', 'index']
    const links = ['link', 'command']
    const facts = ['difference', 'comment', 'risk', 'needed', 'to', 'channels']
    const all = type.startsWith('node.')
      ? [...head, ...own, ...links]
      : [...head, 'changeId', 'title', ...own, ...links, ...facts]
    t.same(fields, all, type)
  }
  t.end()
})
