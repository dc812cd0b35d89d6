// @integration
import t, { type Test } from 'tap'
import { pino, type Logger } from 'pino'
import { DeliveredMarks, markOf } from '../../../../src/server/node/notifications/delivered.js'
import { NotificationDelivery } from '../../../../src/server/node/notifications/delivery.js'
import type { Notification } from '../../../../src/server/node/notifications/notification.js'
import type { PeerNotices } from '../../../../src/server/node/ports/index.js'
import {
  commentNotificationsMax,
  commentWindowMs,
  notificationsWaitingMax,
} from '../../../../src/server/node/notifications/limits.js'
import { webhookAt, type Webhook } from '../../../../src/server/node/notifications/webhook.js'
import { ManualClock, startMs } from '../../../support/manual-clock.js'
import { receiver, secret } from './receiver.js'
import { noPeers } from './scan.js'

function optionsOn(clock: ManualClock) {
  const marks = new DeliveredMarks(noPeers, clock)
  return { marks, leads: () => true, identity: 'hook', channel: null, bodyOf: () => '{}' }
}

function notificationOf(id: string, at: number): Notification {
  return { id, type: 'incident.open', at, clusterName: '', sentence: [], data: {}, to: [] }
}

/** A webhook of which the test says when it answers, and what. */
function stage(more: Partial<ConstructorParameters<typeof NotificationDelivery>[0]> = {}) {
  const clock = new ManualClock()
  const sent: string[] = []
  let fail: () => void = () => undefined
  const send = ({ id }: { readonly id: string }) =>
    new Promise<void>((_resolve, reject) => {
      sent.push(id)
      fail = () => {
        reject(new Error('no'))
      }
    })
  const delivery = new NotificationDelivery({
    ...optionsOn(clock),
    webhook: { name: 'hook', send },
    types: new Set(['incident.open'] as const),
    clock,
    random: { next: () => 1 },
    log: pino({ enabled: false }),
    ...more,
  })
  const offer = (id: string) => {
    delivery.offer(notificationOf(id, clock.wallMs()))
  }
  const failed = async () => {
    fail()
    await new Promise(setImmediate)
  }
  return { clock, sent, delivery, offer, failed }
}

await t.test('what is new goes before what has failed already', async (t) => {
  const { clock, sent, offer, failed } = stage()
  offer('a')
  await failed()
  offer('b')
  clock.pass(5000)
  offer('c')
  await failed()
  await failed()
  t.same(sent, ['a', 'b', 'c', 'a'])
})

await t.test('no more wait than there is room for, and only those that are wanted', (t) => {
  const { delivery, offer } = stage()
  t.notOk(delivery.wants('a', 'approval.wanted'))
  for (let n = 0; n < notificationsWaitingMax + 5; n++) offer(String(n))
  t.equal(delivery.facts.waiting, notificationsWaitingMax)
  t.notOk(delivery.wants('more', 'incident.open'))
  t.end()
})

await t.test('a deposed leader leaves its queue to the next', async (t) => {
  let leads = true
  const { sent, delivery, offer, failed } = stage({ leads: () => leads })
  offer('a')
  offer('b')
  leads = false
  await failed()
  t.same([sent, delivery.facts.waiting], [['a'], 0])
})

await t.test('a channel gets only the changes whose rules name it', (t) => {
  const { clock, sent, delivery } = stage({ channel: 'payments' })
  const about = (id: string, channels: readonly string[]) =>
    ({ ...notificationOf(id, clock.wallMs()), change: { channels } }) as Notification
  delivery.offer(notificationOf('node', clock.wallMs()))
  delivery.offer(about('other', ['search']))
  delivery.offer(about('named', ['search', 'payments']))
  t.same([sent, delivery.facts.waiting], [['named'], 1])
  t.notOk(delivery.wants('other', 'incident.open'), 'it is not built again')
  t.end()
})

await t.test('one person cannot flood a webhook with comments', (t) => {
  const { clock, delivery } = stage()
  const comment = (id: string, commenter: string, laterMs = 0): void => {
    delivery.offer({ ...notificationOf(id, clock.wallMs() + laterMs), commenter })
  }
  for (let n = 0; n < 50; n++) comment(String(n), 'bob')
  t.equal(delivery.facts.waiting, commentNotificationsMax)
  comment('other', 'carol')
  comment('later', 'bob', commentWindowMs)
  t.equal(delivery.facts.waiting, commentNotificationsMax + 2)
  t.end()
})

await t.test('a follower that has answered cannot keep notices from the leader', (t) => {
  let hear: Parameters<PeerNotices['listen']>[0] = () => undefined
  const clock = new ManualClock()
  const peers: PeerNotices = { ids: () => ['b'], send: () => true, listen: (one) => (hear = one) }
  const marks = new DeliveredMarks(peers, clock)
  marks.listen(() => Promise.resolve())
  const keys = ['first', 'second'].map((id) => markOf('hook', id))
  t.notOk(marks.refresh(1), 'it waits for the answer')
  for (const key of keys) {
    hear('b', { marks: [{ key, atMs: clock.wallMs() }], asks: false, answers: true })
  }
  t.ok(marks.refresh(1))
  t.same(
    keys.map((key) => marks.has(key)),
    [true, false],
  )
  t.end()
})

/** A real receiver that answers so each time; the clock is the test's. */
async function answered(t: Test, answers: readonly (readonly [number, string?])[]) {
  const clock = new ManualClock()
  const lines: string[] = []
  const hook = await receiver((n, response) => {
    const [status, retryAfter] = answers[n] ?? [204]
    response.writeHead(status, {
      ...(retryAfter !== undefined && { 'retry-after': retryAfter }),
      ...(status === 301 && { location: hook.url }),
    })
    response.end()
  })
  t.teardown(() => {
    hook.close()
  })
  const real = webhookAt('hook', hook.url, secret)
  let request: Promise<unknown> = Promise.resolve()
  const send: Webhook['send'] = (...notification) => {
    const sent = real.send(...notification)
    request = sent.catch(() => undefined)
    return sent
  }
  const delivery = new NotificationDelivery({
    ...optionsOn(clock),
    webhook: { name: 'hook', send },
    types: null,
    clock,
    random: { next: () => 1 },
    log: {
      info: () => undefined,
      warn: (facts: { readonly why?: string }, line: string) => lines.push(facts.why ?? line),
    } as unknown as Logger,
  })
  /** Lets time pass, and what was sent by then be answered. */
  const pass = async (ms: number): Promise<number> => {
    clock.pass(ms)
    await request
    await new Promise(setImmediate)
    return hook.received.length
  }
  const offer = (id: string) => {
    delivery.offer(notificationOf(id, clock.wallMs()))
    return pass(0)
  }
  return { clock, lines, delivery, pass, offer, hook }
}

await t.test('an address that is gone gets nothing more, and somebody can see it', async (t) => {
  const { lines, delivery, pass, offer } = await answered(t, [[410]])
  t.equal(await offer('a'), 1)
  t.match(delivery.facts, { isGone: true, waiting: 0, failed: 1 })
  t.match(lines, [/HTTP 410 and gets no more notifications/])
  t.notOk(delivery.wants('b', 'incident.open'))
  t.equal(await offer('b'), 1)
  delivery.forget()
  t.equal(await pass(3_600_000), 1, 'not when this node leads again either')
})

await t.test('a receiver that asks for time gets it, for new notices too', async (t) => {
  for (const [status, retryAfter] of [
    [429, '120'],
    [503, new Date(startMs + 120_000).toUTCString()],
  ] as const) {
    const { pass, offer, delivery } = await answered(t, [[status, retryAfter]])
    t.equal(await offer('a'), 1)
    t.equal(await offer('b'), 1)
    t.equal(await pass(119_000), 1)
    t.equal(await pass(1000), 2)
    t.equal(await pass(0), 3)
    t.match(delivery.facts, { taken: 2, waiting: 0 })
  }
})

await t.test('a receiver under load is left alone for longer each time', async (t) => {
  const { pass, offer } = await answered(t, [[429], [502], [504, 'soon'], [500], [204]])
  t.equal(await offer('a'), 1)
  t.equal(await offer('b'), 1)
  t.equal(await pass(1000), 2)
  t.equal(await pass(1000), 2)
  t.equal(await pass(1000), 3)
  t.equal(await pass(3000), 3)
  t.equal(await pass(1000), 4, 'an error of its own does not stop what is new')
})

await t.test('a redirect is not followed, and says what to do', async (t) => {
  const { lines, offer, pass } = await answered(t, [[301], [301]])
  t.equal(await offer('a'), 1)
  t.equal(await pass(1000), 2, 'but tried again')
  t.match(lines, [/HTTP 301: redirects are not followed, so configure the new address/])
})
