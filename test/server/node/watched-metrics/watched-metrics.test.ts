/** Everything that brings samples to one node, over a real state machine. */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { composeSamples, sign } from '../../../../src/client/api/index.js'
import type { Metric } from '../../../../src/core/approval/index.js'
import type { AppliedListener } from '../../../../src/server/node/ports/index.js'
import type { ConfiguredSources } from '../../../../src/server/node/watched-metrics/configured-sources.js'
import type { PulledValue } from '../../../../src/server/node/watched-metrics/prometheus.js'
import {
  WatchedMetrics,
  type MetricsOptions,
} from '../../../../src/server/node/watched-metrics/watched-metrics.js'
import type { Envelope, Json } from '../../../../src/core/signing/index.js'
import { repositoryRoot } from '../../../support/repository.js'
import { person, signerOf, StateMachineHarness } from '../../../support/state-machine/harness.js'
import { ManualClock, startMs } from '../../../support/manual-clock.js'

const quorum = ['bob', 'carol']
const people = ['alice', ...quorum].map((name) => person(name))
const services = ['prober', 'stranger'].map((name) => person(name, { kind: 'service' }))

const errors: Metric = {
  name: 'errors',
  unit: '1/s',
  direction: 'up',
  critical: 'yes',
  interval: '5s',
  sources: [
    { id: 'prom', kind: 'prometheus', query: 'sum(errors)' },
    { id: 'probe', kind: 'push', posters: ['prober'] },
    { id: 'collector', kind: 'otlp', query: 'http.server.requests{http.route="/pay"}' },
  ],
}

class Setup {
  readonly harness = new StateMachineHarness({
    people: [...people, ...services],
    genesis: { featureLevel: 5 },
  })
  readonly clock = new ManualClock()
  readonly lines: string[] = []
  readonly asked: string[] = []
  answer: (signal: AbortSignal) => Promise<PulledValue> = () =>
    Promise.resolve(valueAt(this.clock.wallMs(), 1))
  readonly signals: WatchedMetrics
  #listener: AppliedListener = () => undefined

  constructor(ofToken: ConfiguredSources['ofToken'] = () => new Set()) {
    const { harness } = this
    const ask = (query: string, signal: AbortSignal): Promise<PulledValue> => {
      this.asked.push(query)
      return this.answer(signal)
    }
    this.signals = new WatchedMetrics({
      node: {
        read: (_consistency, query) =>
          Promise.resolve({ value: query(harness.machine.reads), revision: harness.index }),
        onApplied: (listener) => {
          this.#listener = listener
          return { close: () => undefined }
        },
        status: () => ({ machine: harness.machine.status() }),
      } as MetricsOptions['node'],
      sources: { prometheus: new Map([['prom', { ask }]]), ofToken },
      clock: this.clock,
      random: { next: () => 0.5 },
      log: {
        info: (_facts: unknown, message: string) => this.lines.push(message),
        warn: (facts: { readonly why?: string }) => this.lines.push(facts.why ?? ''),
      } as unknown as MetricsOptions['log'],
    })
  }

  /** A change that the quorum has approved, as the node hears of it. */
  async put(document: Metric): Promise<void> {
    const set = { [`/sys/signals/${document.name}`]: document as unknown as Json }
    this.harness.carry({ by: 'alice', kind: 'policy', set }, quorum)
    this.#listener({ index: this.harness.index + 100, events: [] })
    await settle()
  }

  post(by: string, given: Partial<Posted> = {}): Promise<readonly string[]> {
    return this.signals.post(this.signed(by, given))
  }

  signed(by: string, given: Partial<Posted> = {}): Envelope {
    const sample = { signal: 'errors', source: 'probe', at: this.clock.wallMs(), value: 0.25 }
    const { keyId } = signerOf(by)
    const { clusterId } = this.harness
    const samples = [{ ...sample, ...given }]
    const message = composeSamples({ clusterId, person: by, keyId, samples })
    return sign(message, signerOf(by)).envelope
  }

  /** Values that the source has given so far. */
  values(source: string): readonly number[] {
    return this.signals.samplesOf('errors', source, 0, Infinity).map(({ value }) => value)
  }
}

interface Posted {
  readonly signal: string
  readonly source: string
  readonly at: number
  readonly value: number
}

const valueAt = (at: number, value: number): PulledValue => ({
  kind: 'sample',
  sample: { at, value },
})

async function settle(): Promise<void> {
  for (let i = 0; i < 20; i++) await Promise.resolve()
}

async function collecting(t: Test, ofToken?: ConfiguredSources['ofToken']): Promise<Setup> {
  const setup = new Setup(ofToken)
  await setup.signals.start()
  t.teardown(() => setup.signals.stop())
  await setup.put(errors)
  return setup
}

await t.test('Prometheus is asked at the pace of the signal, one question at a time', async (t) => {
  const setup = await collecting(t)
  const pass = async (ms: number): Promise<void> => {
    setup.clock.pass(ms)
    await settle()
  }
  await pass(2500)
  await pass(5000)
  t.same(setup.asked, ['sum(errors)', 'sum(errors)'])
  t.same(setup.values('prom'), [1, 1])
  let release: (value: PulledValue) => void = () => undefined
  setup.answer = () => new Promise((resolve) => (release = resolve))
  await pass(5000)
  await pass(12_000)
  t.equal(setup.asked.length, 3, 'nothing piles up behind a slow answer')
  release({ kind: 'problem', why: 'the query returns no data' })
  await settle()
  t.match(setup.signals.list(), [
    {
      state: 'missing',
      failing: true,
      sources: [{ problem: 'the query returns no data' }, {}, {}],
    },
  ])
  setup.answer = () => Promise.reject(new Error('fetch failed', { cause: new Error('refused') }))
  await pass(5000)
  t.match(setup.signals.list()[0]?.sources[0], { problem: 'Prometheus does not answer: refused' })
  setup.answer = (signal) =>
    new Promise((_, reject) => {
      signal.onabort = () => {
        reject(signal.reason as Error)
      }
    })
  await pass(5000)
  await pass(5000)
  t.match(setup.signals.list()[0]?.sources[0], {
    problem: 'Prometheus does not answer: timeout after 5 s',
  })
  setup.answer = () => Promise.resolve(valueAt(setup.clock.wallMs(), 2))
  await pass(5000)
  t.match(setup.signals.list(), [{ state: 'partial', failing: false }])
  t.same(setup.lines, [
    'the query returns no data',
    'Prometheus does not answer: refused',
    'Prometheus does not answer: timeout after 5 s',
    'a metric source works again',
  ])
  const count = setup.asked.length
  await setup.put({ ...errors, sources: errors.sources.slice(1) })
  await pass(20_000)
  t.equal(setup.asked.length, count, 'a source that is gone is not asked')
})

await t.test('a source that is scraped seldom is heard all the time', async (t) => {
  const setup = await collecting(t)
  const { clock, signals } = setup
  await setup.put({ ...errors, sources: errors.sources.slice(0, 1) })
  // Once a minute, and the latest was 40 seconds ago.
  const at = clock.wallMs() - 40_000
  setup.answer = () => Promise.resolve(valueAt(at, 1))
  clock.pass(2500)
  await settle()
  t.match(signals.list(), [{ state: 'fresh', failing: false }])
  setup.answer = () => Promise.resolve({ kind: 'same' })
  for (let i = 0; i < 12; i++) {
    clock.pass(5000)
    await settle()
    t.match(signals.list(), [{ state: 'fresh', sources: [{ heardAt: Number }] }])
  }
  t.same(setup.values('prom'), [1])
  setup.answer = () => Promise.resolve({ kind: 'problem', why: 'the query returns no data' })
  for (let i = 0; i < 4; i++) {
    clock.pass(5000)
    await settle()
  }
  t.match(signals.list(), [{ state: 'missing', failing: true }])
})

await t.test('who asks at the moment of the scrapes misses none for long', async (t) => {
  const setup = await collecting(t)
  const { clock } = setup
  const begunMs = clock.wallMs() + 2500
  let questions = 0
  let latest = 0
  setup.answer = () => {
    questions += 1
    // Each second one is found a moment later than it is asked for.
    const lateMs = questions % 2 === 0 ? 10 : 0
    const at = begunMs + Math.floor((clock.wallMs() - lateMs - begunMs) / 5000) * 5000
    const value: PulledValue = at === latest ? { kind: 'same' } : valueAt(at, 1)
    latest = at
    return Promise.resolve(value)
  }
  clock.pass(2500)
  await settle()
  for (let i = 0; i < 40; i++) {
    clock.pass(2500)
    await settle()
  }
  t.equal(setup.values('prom').length, 20)
})

await t.test('a source that this node is not told of says so', async (t) => {
  const setup = await collecting(t)
  await setup.put({ ...errors, sources: [{ id: 'other', kind: 'prometheus', query: 'x' }] })
  setup.clock.pass(2500)
  await settle()
  t.match(setup.signals.list()[0]?.sources[0]?.problem, /no url for the source other/)
})

await t.test('services post; each sample once, and to whoever listens', async (t) => {
  const setup = await collecting(t)
  const heard: unknown[] = []
  const subscription = setup.signals.onSample(({ signal, source, sample }) =>
    heard.push([signal.name, source, sample]),
  )
  const envelope = setup.signed('prober')
  t.same(await setup.signals.post(envelope), ['taken'])
  t.same(await setup.signals.post(envelope), ['old'], 'the same message again')
  setup.clock.pass(1000)
  t.same(await setup.post('prober'), ['soon'])
  t.same(await setup.post('prober', { at: startMs + 3_600_000 }), ['untimely'])
  t.same(heard, [['errors', 'probe', { at: startMs, value: 0.25 }]])
  subscription.close()
  setup.clock.pass(5000)
  t.same(await setup.post('prober', { value: -3 }), ['taken'])
  t.equal(heard.length, 1)
  t.same(setup.values('probe'), [0.25, -3])
  t.same(setup.signals.samplesOf('errors', 'probe', startMs + 1, Infinity).length, 1)
  t.same(setup.signals.samplesOf('errors', 'nobody', 0, Infinity), [])
})

await t.test('whoever is not named may not post, and nobody else can in their name', async (t) => {
  const setup = await collecting(t)
  const refuses = async (posted: Promise<unknown>, code: string): Promise<void> => {
    await t.rejects(posted, { code }, code)
  }
  await refuses(setup.post('stranger'), 'NOT_A_POSTER')
  await refuses(setup.post('prober', { source: 'prom' }), 'NOT_A_POSTER')
  await refuses(setup.post('prober', { signal: 'latency' }), 'UNKNOWN_SIGNAL')
  await refuses(setup.post('prober', { source: 'other' }), 'UNKNOWN_SIGNAL')
  await refuses(setup.post('alice'), 'KEY_USE')
  await refuses(setup.post('nobody'), 'UNKNOWN_KEY')
  const good = setup.signed('prober')
  const { signature } = setup.signed('prober', { value: 9 })
  await refuses(setup.signals.post({ ...good, signature }), 'BAD_SIGNATURE')
  const { type } = setup.harness.ackEnvelope('prober')
  await refuses(setup.signals.post({ ...good, type }), 'BAD_TYPE')
  await refuses(setup.signals.post({ ...good, body: new Uint8Array(41_000) }), 'TOO_LARGE')
  await refuses(setup.post('prober', { at: -1 }), 'BODY_INVALID')
  const away = { ...services[0], status: 'suspended' } as unknown as Json
  setup.harness.carry(
    { by: 'alice', kind: 'identity', set: { '/sys/people/prober': away } },
    quorum,
  )
  await refuses(setup.post('prober'), 'PERSON_INACTIVE')
  t.same(setup.values('probe'), [])
})

await t.test('exporters of OpenTelemetry feed the sources of their token', async (t) => {
  const setup = await collecting(t, (token) => new Set(token === 'right' ? ['collector'] : []))
  t.equal(setup.signals.exporter('wrong'), null)
  const exporter = setup.signals.exporter('right')
  const exported = (name: string): Buffer =>
    readFileSync(path.join(repositoryRoot, 'test/fixtures/otlp', name))
  // 40 requests, and 30 more by 1.654 seconds later.
  const recordedMs = 1_797_512_078_269
  setup.clock.skewMs = recordedMs - startMs
  exporter?.take(exported('export-1.json'), 'json')
  t.same(setup.values('collector'), [], 'a first total says no rate')
  exporter?.take(exported('export-2.json'), 'json')
  const [rate = 0] = setup.values('collector')
  t.equal(rate, 30 / 1.654)
  await setup.put({
    ...errors,
    sources: [{ id: 'collector', kind: 'otlp', query: 'http.server.requests' }],
  })
  exporter?.take(exported('export-2.bin'), 'protobuf')
  t.match(setup.signals.list()[0]?.sources[0]?.problem, /several series match/)
})

await t.test('a signal beyond its threshold is bad although no change watches it', async (t) => {
  const setup = new Setup()
  const threshold = { milli: 500, of: 2, samples: 3 }
  await setup.signals.start()
  t.teardown(() => setup.signals.stop())
  await setup.put({ ...errors, sources: errors.sources.slice(1, 2), threshold })
  const alertAfter = async (value: number) => {
    setup.clock.pass(5000)
    await setup.post('prober', { value })
    return setup.signals.list()[0]?.alert
  }
  t.equal(await alertAfter(5), undefined, 'one sample is not enough')
  const since = setup.clock.wallMs()
  t.match(await alertAfter(5), { since, why: /^probe: .*threshold/ })
  for (let n = 0; n < 9; n++) await alertAfter(0)
  t.equal(await alertAfter(0), undefined)
})
