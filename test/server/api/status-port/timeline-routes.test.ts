// @integration
/** The timeline and the freezes over HTTP, of a real state machine. */
import t, { type Test } from 'tap'
import { composeReadToken } from '../../../../src/client/api/index.js'
import { deploymentPath, deploymentValue } from '../../../../src/domain/deployments/index.js'
import type { FreezesAnswer, TimelineAnswer } from '../../../../src/server/api/status-port/index.js'
import {
  timelineEventsMax,
  timelineSeriesMax,
} from '../../../../src/server/api/status-port/limits.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import type { Steps } from '../../../../src/base/steps.js'
import type { MetricsPort } from '../../../../src/server/node/ports/index.js'
import { FakeNode } from '../../../support/fake-admin-node.js'
import { fakeMetrics } from '../../../support/fake-metrics.js'
import { AuditHarness, quorum } from '../../../support/state-machine/audit-harness.js'
import {
  day,
  hour,
  minute,
  policy,
  rule,
  signerOf,
} from '../../../support/state-machine/harness.js'

const rollback = { plan: 'inverse', by: [{ count: 1, group: 'operators' }] } as const
const stages = [
  { share: 10, bake: '5m' },
  { share: 100, bake: '20m' },
]

function setup(t: Test, signals?: MetricsPort) {
  const document = policy(rule('all', ['/deployments/**']))
  const policies = [{ name: 'deployments', document }]
  const bake = { for: '15m', overlap: 'allow' } as const
  const harness = new AuditHarness({ prod: { bake, rollback }, policies }, 8)
  const node = Object.assign(new FakeNode(), { machine: harness.machine })
  const present = { clusterId: () => harness.clusterId, ...harness.machine.reads }
  Object.defineProperty(node, 'present', { value: present })
  const wallMs = () => harness.machine.logTime
  const server = createStatusServer({
    node,
    listen: '127.0.0.1:0',
    wallMs,
    ...(signals && { signals }),
  })
  t.teardown(() => server.close())
  const get = async <T = TimelineAnswer>(url: string, headers = {}): Promise<T> =>
    (await server.inject({ url, headers })).json<T>()
  const carry = (title: string, set: object, more = {}): string => {
    harness.tick(minute)
    return harness.carry({ by: 'alice', title, set: set as never, ...more }, quorum).changeId
  }
  return { harness, node, get, carry }
}

const told = ({ events }: TimelineAnswer) => events.map(({ kind, title }) => `${kind} ${title}`)

await t.test('a period has its activations, stages, deployments and rollbacks', async (t) => {
  const { harness, get, carry } = setup(t)
  carry('old', { '/prod/a': 1 })
  harness.tick(day)
  const deployment = { artifact: 'app', digest: `sha256:${'a'.repeat(64)}`, target: 'prod' }
  carry('ship', { [deploymentPath(deployment)]: deploymentValue(deployment) })
  carry('staged', { '/prod/b': 1 }, { stages })
  harness.tick(minute)
  harness.tick(6 * minute)
  const bad = carry('bad', { '/prod/a': 2 })
  harness.tick(minute)
  harness.askRollback('bob', bad)
  const answer = await get('/timeline')
  const hourly = [
    'rollback bad',
    'activation bad',
    'stage staged',
    'activation staged',
    'deployment ship',
  ]
  t.strictSame(told(answer), hourly)
  t.match(answer.events.slice(0, 3), [
    { by: ['bob'] },
    { by: ['alice'], state: 'ROLLED_BACK', path: '/prod/a', pathCount: 1 },
    { stage: { number: 2, of: 2 } },
  ])
  const all = await get('/timeline?from=0')
  t.strictSame([told(all), all.isComplete], [[...hourly, 'activation old'], true])
  for (const [place, { at }] of all.events.entries()) {
    t.strictSame(told(await get(`/timeline?from=${at}&to=${at}`)), [told(all)[place]])
    t.strictSame(told(await get(`/timeline?from=0&to=${at - 1}`)), told(all).slice(place + 1))
    const cut = await get(`/timeline?from=0&limit=${place + 1}`)
    t.strictSame([told(cut), cut.isComplete], [told(all).slice(0, place + 1), place === 5])
  }
  t.match((await get('/timeline?only=events')).differences[bad], /1 -> 2/)
  t.notOk((await get('/timeline?only=events', { via: 'proxy' })).differences[bad])
})

await t.test('the work for an old period does not grow with the later history', async (t) => {
  const { harness, carry } = setup(t)
  carry('first', { '/prod/a': 0 })
  const at = harness.machine.logTime
  for (let n = 1; n <= 60; n++) carry('later', { [`/prod/later-${n}`]: n })
  const run = <T>(steps: Steps<T>) => {
    for (let count = 0; ; count++) {
      const step = steps.next()
      if (step.done === true) return { count, value: step.value }
    }
  }
  const { reads } = harness.machine
  const old = run(reads.timeline({ from: at, to: at, limit: 200, examinedMax: 2000 }))
  t.match(old.value, { events: { length: 1, 0: { title: 'first' } }, isComplete: true })
  t.ok(old.count <= 12, `${old.count} steps`)
  const hidden = run(
    reads.timeline({
      from: 0,
      to: at + day,
      limit: 200,
      examinedMax: 10,
      access: { sees: () => false, seesChange: () => false },
    }),
  )
  t.strictSame(hidden.value, { events: [], isComplete: false })
  t.ok(hidden.count <= 12, `${hidden.count} steps`)
})

await t.test('a restricted change is listed only for its readers', async (t) => {
  const { harness, get, carry } = setup(t)
  const readers = { paths: ['/prod/secret/**'], people: ['alice'], groups: [] }
  carry('close', { '/sys/readers/secret': readers }, { kind: 'policy' })
  const hush = carry('hush', { '/prod/secret/a': 1 }, { stages })
  harness.tick(minute)
  harness.tick(6 * minute)
  harness.askRollback('bob', hush)
  const reader = { clusterId: harness.clusterId, person: 'alice', signer: signerOf('alice') }
  const asAlice = { 'countersign-token': composeReadToken(reader, Date.now()) }
  for (const url of ['/timeline', '/timeline?only=events']) {
    t.strictSame(told(await get(url)), ['activation close'])
    t.notMatch(JSON.stringify(await get(url)), new RegExp(`hush|/prod/secret/a|${hush}`))
    t.strictSame(told(await get(url, asAlice)).slice(0, 3), [
      'rollback hush',
      'stage hush',
      'activation hush',
    ])
  }
})

await t.test('a freeze lasts from its approval until it ends or is lifted', async (t) => {
  const { harness, get, carry } = setup(t)
  const start = harness.machine.logTime
  const freeze = (from: number, reason: string) => ({
    paths: ['/prod/**'],
    from,
    until: from + 5 * hour,
    reason,
  })
  carry('sale', { '/sys/freezes/sale': freeze(start, 'Sale') })
  const begun = harness.machine.logTime
  carry('plans', {
    '/sys/freezes/night': freeze(start + 8 * hour, 'Night'),
    '/sys/freezes/far': freeze(start + 3 * day, 'Far'),
  })
  const reasons = async (headers = {}) =>
    (await get<FreezesAnswer>('/freezes', headers)).freezes.map(({ reason }) => reason)
  t.strictSame(await reasons(), ['Sale', 'Night'])
  t.strictSame(await reasons({ via: 'proxy' }), [null, null], 'a reason is a value')
  carry('lift', { '/sys/freezes/sale': null })
  const lifted = harness.machine.logTime
  t.strictSame(await reasons(), ['Night'])
  const { freezes } = await get(`/timeline?from=${start}&to=${begun + 1}`)
  t.strictSame(
    freezes.map(({ id, from, until }) => [id, from, until]),
    [['sale', begun, lifted]],
  )
  t.strictSame((await get(`/timeline?from=${lifted}`)).freezes, [])
})

await t.test('samples and node failures are those of the period, bad signals first', async (t) => {
  const names = Array.from({ length: timelineSeriesMax + 1 }, (_, n) => `signal-${n}`)
  const samples = [10, 20, 30, 40].map((at) => ({ at, value: at === 30 ? Number.NaN : at }))
  const last = names.at(-1) ?? ''
  const metrics = names.map((name) => ({ name, samples, ...(name === last && { badSince: 20 }) }))
  const { node, get } = setup(t, fakeMetrics(metrics))
  node.failures = [
    { node: 'node-2', from: 1, until: 5, symptoms: ['silent'] },
    { node: 'node-3', from: 2, until: null, symptoms: ['silent'] },
  ]
  const { series, failures, signals: all } = await get('/timeline?from=20&to=30')
  t.strictSame([series.length, all, failures], [timelineSeriesMax, names, node.failures.slice(1)])
  t.hasStrict(series[0], {
    name: last,
    times: [20, 30],
    values: [20, null],
    keptFrom: 10,
    threshold: { milli: 500 },
  })
  t.match((await get('/timeline?signal=signal-7')).series, { length: 1, 0: { name: 'signal-7' } })
})

await t.test('a query that makes no sense is refused', async (t) => {
  const { get } = setup(t)
  for (const query of [
    'from=9&to=8',
    'from=-1',
    'last=0',
    'to=soon',
    `limit=${timelineEventsMax + 1}`,
  ]) {
    t.match(await get(`/timeline?${query}`), { error: { code: 'INPUT_INVALID' } }, query)
  }
})
