import t from 'tap'
import {
  decodeDocument,
  isWeakening,
  type GovernedDocument,
  type Service,
  type Metric,
} from '../../../src/core/approval/index.js'
import { isAsWatchful } from '../../../src/core/approval/documents/signal.js'
import type { Json } from '../../../src/core/signing/index.js'
import { genesisOf, governed } from './example.js'

const prom = { id: 'prom', kind: 'prometheus', query: 'errors' } as const
const probe = { id: 'probe', kind: 'push', posters: ['prober', 'tester'] } as const
const errors: Metric = {
  name: 'errors',
  unit: '1/s',
  direction: 'up',
  critical: 'no',
  interval: '5s',
  sources: [prom, probe],
  threshold: { milli: 500, of: 3, samples: 5 },
}
const { threshold: limit, ...learned } = errors
const down: Metric = { ...errors, direction: 'down' }
const withLimit = (more: Partial<NonNullable<Metric['threshold']>>, of = errors): Metric => ({
  ...of,
  threshold: { milli: 500, of: 3, samples: 5, ...more },
})

/** The first sees less than the second: this way is fine, the other way blinds. */
const keener: Readonly<Record<string, readonly [Metric, Metric]>> = {
  'a lower threshold': [errors, withLimit({ milli: 499 })],
  'a higher one, where less is bad': [down, withLimit({ milli: 501 }, down)],
  'fewer bad samples': [errors, withLimit({ of: 2 })],
  'of more samples': [errors, withLimit({ samples: 6 })],
  'it becomes critical': [errors, { ...errors, critical: 'yes' }],
  'a shorter interval': [errors, { ...errors, interval: '4s' }],
  'either way is bad': [learned, { ...learned, direction: 'either' }],
}

const bothBlind: Readonly<Record<string, readonly [Metric, Metric]>> = {
  'the other way is bad': [learned, { ...learned, direction: 'down' }],
  'a threshold in the place of what was learned': [learned, { ...learned, threshold: limit! }],
  'one source more or less': [errors, { ...errors, sources: [prom] }],
  'another query': [errors, { ...errors, sources: [{ ...prom, query: 'vector(0)' }, probe] }],
  'one poster more or less': [
    errors,
    { ...errors, sources: [prom, { ...probe, posters: ['prober'] }] },
  ],
  'units are told apart': [
    errors,
    { ...errors, sources: [{ ...prom, units: { total: 'sum', by: 'instance' } }, probe] },
  ],
}

await t.test('what a signal sees', async (t) => {
  for (const [name, [less, more]] of Object.entries(keener)) {
    t.ok(isAsWatchful(less, more), name)
    t.notOk(isAsWatchful(more, less), `back: ${name}`)
  }
  for (const [name, [one, other]] of Object.entries(bothBlind)) {
    t.notOk(isAsWatchful(one, other), name)
    t.notOk(isAsWatchful(other, one), `back: ${name}`)
  }
  const turned = { ...errors, sources: [{ ...probe, posters: ['tester', 'prober'] }, prom] }
  t.ok(isAsWatchful(errors, { ...turned, unit: 'errors/s' }), 'order and the word for people')
})

const shop: Service = {
  name: 'shop',
  reads: ['/prod/shop/**'],
  calls: [],
  signals: ['errors', 'idle'],
  oneWay: ['/prod/shop/schema'],
}
/** `watch`: the metrics that a policy watches. */
const blindsWatch = (watch: readonly string[], document: GovernedDocument): boolean => {
  const rules = [{ id: 'r', paths: ['/prod/**'], bake: { for: '5m', watch } }]
  return isWeakening({
    before: governed({ policies: { watching: { format: 1, rules } } }),
    documents: [document],
    defaults: genesisOf().defaults,
    watch: {
      signals: new Map([['errors', errors]]),
      services: new Map([['shop', shop]]),
    },
  })
}
const metricTo = (metric: Metric | 'deleted'): GovernedDocument => ({
  kind: 'signal',
  name: 'errors',
  value: metric,
})
const serviceTo = (service: Service | 'deleted'): GovernedDocument => ({
  kind: 'service',
  name: 'shop',
  value: service,
})

await t.test('only what a policy watches can be blinded', async (t) => {
  const blinds = (document: GovernedDocument, watch = ['errors']): boolean =>
    blindsWatch(watch, document)
  const raised = withLimit({ milli: 90_000 })
  t.same([blinds(metricTo(raised)), blinds(metricTo(raised), ['other'])], [true, false])
  t.same([blinds(metricTo('deleted')), blinds(metricTo(errors))], [true, false])
  t.notOk(
    blinds({ kind: 'automation', name: 'automation', value: 'off' }),
    'a machine that errs is stopped at once',
  )
  t.notOk(blinds({ kind: 'signal', name: 'new', value: { ...errors, name: 'new' } }, ['new']))
})

await t.test('a service stays as visible as it was', async (t) => {
  const blinds = (more: Partial<Service>, watch = ['errors']): boolean =>
    blindsWatch(watch, serviceTo({ ...shop, ...more }))
  t.notOk(blinds({}))
  t.notOk(blinds({ reads: ['/prod/**', '/prod/shop/**'], calls: [], milliRequestsPerSecond: 1 }))
  t.notOk(blinds({ signals: ['errors'] }), 'nobody watches the other one')
  t.ok(blinds({ signals: ['idle'] }), 'a signal that is watched is of nobody')
  t.ok(blinds({ reads: ['/prod/other'] }), 'nobody reads the path any more')
  t.notOk(blinds({ reads: ['/prod/other'] }, []))
  t.ok(blinds({ oneWay: ['/prod/**', '/prod/shop/schema'] }), 'nothing goes back any more')
  t.ok(blinds({ oneWay: [] }), 'what must not go back does')
  t.ok(blindsWatch(['errors'], serviceTo('deleted')))
})

await t.test('no other service takes a signal that is watched', async (t) => {
  const blinds = (signals: readonly string[]): boolean => {
    const service: Service = { name: 'zoo', reads: [], calls: [], signals }
    return blindsWatch(['errors', 'free'], { kind: 'service', name: 'zoo', value: service })
  }
  t.ok(blinds(['errors']), 'it would seem that nothing the shop reads can make it sick')
  t.notOk(blinds(['idle']), 'nobody watches it')
  t.notOk(blinds(['free']), 'it is of nobody yet')
})

await t.test('units are a field of their level', async (t) => {
  const units = { total: 'sum', by: 'instance' } as const
  const evaluate = (sources: Metric['sources'], level?: number) => {
    const value = { ...errors, sources } as unknown as Json
    const decoded = decodeDocument({ action: 'put', path: '/sys/signals/errors', value }, level)
    return decoded.kind === 'ok' ? 'ok' : decoded.refusal.message
  }
  t.equal(evaluate([{ ...prom, units }], 7), 'ok')
  t.equal(evaluate([{ ...prom, units }]), 'ok')
  t.match(evaluate([{ ...prom, units }], 6), 'sources[0].units is not a known field')
  t.match(evaluate([{ ...prom, units: { total: 'sum' } }]), 'units.by stands there exactly')
  t.match(evaluate([{ ...probe, units }]), 'units.by stands there exactly')
  t.equal(evaluate([{ ...probe, units: { total: 'max' } }]), 'ok')
})
