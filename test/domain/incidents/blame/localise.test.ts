import t from 'tap'
import type { Alert, Measurement } from '../../../../src/domain/incidents/blame/incident.js'
import { localise } from '../../../../src/domain/incidents/blame/localise.js'
import type { BlameSeries } from '../../../../src/domain/incidents/index.js'

const alert: Alert = { at: 49, service: 'shop', signal: 'latency', direction: 'up' }
const since = 45
const calls = [
  { caller: 'shop', callee: 'search' },
  { caller: 'search', callee: 'index' },
  { caller: 'shop', callee: 'mail' },
]

/** Ten, give or take one; since 45 what is added to it, sample by sample. */
const latency = (service: string, added: readonly number[], requests = 1): BlameSeries => ({
  service,
  signal: 'latency',
  samples: Array.from({ length: 50 }, (_, at): Measurement => {
    return { at, value: 10 + (at % 3) + (added[at - since] ?? 0), requests }
  }),
})
const slow = [0, 0, 100, 100, 100]

const services = (series: readonly BlameSeries[]): readonly string[] =>
  localise(alert, since, calls, series).map(({ service }) => service)

await t.test('the symptom begins where callees do not explain it', async (t) => {
  const series = [latency('shop', slow), latency('search', slow), latency('index', [])]
  t.same(services(series), ['search'])
  t.same(services([...series.slice(0, 2), latency('index', slow)]), ['index'])
  t.same(services([latency('shop', slow), latency('search', [])]), ['shop'])
})

await t.test('what nobody measures is passed through', async (t) => {
  t.same(services([latency('shop', slow), latency('index', slow)]), ['index'])
  const felt = { ...latency('search', slow), caller: 'shop' }
  t.same(services([felt]), ['search'], 'also the alerted service itself')
})

await t.test('a callee that is slow at other times, or for few, explains little', async (t) => {
  const series = [latency('shop', slow), latency('search', slow)]
  const always = latency('mail', [100, 100, 100, 100, 100], 20)
  t.same(services([...series, always]).slice(0, 1), ['search'])
  const forFew = [
    latency('shop', slow, 100),
    latency('search', slow, 100),
    latency('mail', slow, 2),
  ]
  const origins = localise(alert, since, calls, forFew)
  t.equal(origins[0]?.service, 'search')
  t.ok(origins[0]!.share > 0.9)
})

await t.test('names nobody when all is as usual, or better', async (t) => {
  t.same(services([latency('shop', []), latency('search', slow)]), [])
  t.same(services([latency('shop', [-5, -5, -5, -5, -5])]), [])
  t.same(services([]), [])
})

await t.test(
  'what the alerted service has seen before begins only where it never was',
  async (t) => {
    const { samples, ...shop } = latency('shop', slow)
    const before = samples.map((one) => (one.at === 20 ? { ...one, value: 400 } : one))
    const asBefore = { ...shop, samples: before }
    t.same(services([asBefore, latency('search', [])]), [])
    t.same(services([asBefore, latency('search', slow)]), ['search'])
    const alsoBefore = { ...latency('search', slow), samples: before }
    t.same(services([asBefore, alsoBefore]), [])
  },
)
