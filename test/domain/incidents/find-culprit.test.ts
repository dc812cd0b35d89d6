/** Who is blamed when a metric goes wrong. */
import t from 'tap'
import type { BlameContext } from '../../../src/domain/incidents/find-culprit.js'
import {
  findCulprit,
  type MetricState,
  type CandidateChange,
} from '../../../src/domain/incidents/index.js'

const minute = 60_000
const alert = {
  sources: ['prom'],
  since: 40 * minute,
  confirmed: 41 * minute,
  latest: 42 * minute,
  why: 'too many errors',
}

const change = (
  changeId: string,
  at: number,
  fields: Partial<CandidateChange> = {},
): CandidateChange => ({
  changeId,
  at: at * minute,
  services: [],
  triggers: ['shop-errors'],
  ...fields,
})

/** `shop` calls `cart`, which calls `stock`; nobody calls `mail`. Each has a metric of its own. */
const callees: Readonly<Record<string, readonly string[]>> = {
  shop: ['shop', 'cart', 'stock'],
  cart: ['cart', 'stock'],
}
const of = (service: string, at = 20): CandidateChange =>
  change(service, at, { services: [service], triggers: [`${service}-errors`, 'shop-errors'] })

const state = (service: string, since?: number, isKnown = true): MetricState => ({
  name: `${service}-errors`,
  service: isKnown ? service : '',
  problem: since === undefined ? null : { since: since * minute, confirmed: (since + 1) * minute },
})

/** Errors of `shop`, minute by minute: they begin at 40. */
const samples = Array.from({ length: 43 }, (_, n) => ({ at: n * minute, value: n < 40 ? 1 : 50 }))

function blamed(changes: readonly CandidateChange[], metrics: readonly MetricState[] = []) {
  const isKnown = metrics.some(({ service }) => service !== '')
  const service = isKnown ? 'shop' : ''
  return findCulprit(alert, {
    signal: { name: 'shop-errors', direction: 'up', intervalMs: minute },
    service,
    changes,
    signals: [state('shop', 40, isKnown), ...metrics],
    calls: [{ caller: 'shop', callee: 'cart' }],
    dependsOn: (caller, callee) => callees[caller]?.includes(callee) ?? caller === callee,
    series: [{ service, signal: 'shop-errors', samples }],
  } satisfies BlameContext)
}

await t.test('the only one, or the only one that took effect just before', (t) => {
  const table = [
    [[change('a', 10)], 'a', /no other change explains it/],
    [[change('a', 39), change('b', 39, { triggers: [] })], 'a', /no other change explains it/],
    [[change('a', 45)], null, /no change that can be rolled back/],
    [[change('a', 45), change('b', 39)], 'b', /no other change explains it/],
    [[change('a', 39), change('b', 20)], 'a', /just before/],
    [[change('a', 38), change('b', 39)], null, /any of 2 changes/],
    [[change('a', 20), change('b', 10)], null, /any of 2 changes/],
    [[change('a', 10, { replacedBy: 'b' }), change('b', 20)], 'b', /no other change explains it/],
    [[change('a', 38, { replacedBy: 'b' }), change('b', 39)], null, /any of 2 changes/],
    [[change('a', 10, { replacedBy: 'b' }), change('b', 45)], 'a', /no other change explains it/],
    [[], null, /no change that can be rolled back/],
  ] as const
  for (const [changes, changeId, why] of table) {
    t.match(blamed(changes), { changeId, why }, JSON.stringify(changes))
    t.match(blamed(changes.toReversed()), { changeId }, 'their order does not matter')
  }
  t.end()
})

await t.test('the other signals clear those who cannot have done it', (t) => {
  const [shop, cart, stock, mail] = ['shop', 'cart', 'stock', 'mail'].map((name) => of(name))
  const healthy = ['cart', 'stock', 'mail'].map((name) => state(name))
  const unhealthy = (...names: readonly string[]): readonly MetricState[] =>
    healthy.map((one) => (names.includes(one.service) ? state(one.service, 40) : one))
  const all = [shop, cart, stock, mail] as readonly CandidateChange[]
  const table = [
    [
      unhealthy(),
      'shop',
      { mail: /shop is unhealthy and does not depend on mail/, cart: /cart is healthy/ },
    ],
    [
      unhealthy('cart'),
      'cart',
      { shop: /cart, which it depends on, is unhealthy/, stock: /stock is healthy/ },
    ],
    [unhealthy('cart', 'stock'), 'stock', { cart: /stock, which it depends on/ }],
    [unhealthy('cart', 'stock', 'mail'), null, {}],
  ] as const
  for (const [metrics, changeId, vetoes] of table) {
    const found = blamed(all, metrics)
    t.match(found, { changeId })
    for (const [id, veto] of Object.entries(vetoes)) {
      t.match(found.ranking.find((one) => one.id === id)?.vetoes[0], veto)
    }
  }
  t.match(blamed([of('cart', 39), of('cart', 20)], unhealthy('cart')), { changeId: 'cart' })
  const late = [...unhealthy('cart').slice(1), state('cart', 38)]
  t.match(blamed([of('cart', 39.5)], late), { changeId: null }, 'its own metric was bad before')
  t.end()
})

await t.test('where services are not described, what watches a change stands for them', (t) => {
  const watched = (id: string, at: number, ...triggers: readonly string[]): CandidateChange =>
    change(id, at, { triggers })
  const metrics = [state('cart', 40, false), state('stock', undefined, false)]
  const cart = watched('cart', 20, 'cart-errors', 'shop-errors')
  const stock = watched('stock', 20, 'shop-errors', 'stock-errors')
  const shop = watched('shop', 39, 'shop-errors')
  t.match(blamed([cart, stock], metrics), { changeId: 'cart' }, 'more of what watches it is sick')
  t.match(blamed([stock], metrics), {
    changeId: null,
    why: /stock is not recent and does not explain all/,
  })
  t.match(blamed([shop], metrics), { changeId: 'shop' }, 'it took effect just before')
  t.match(blamed([watched('cart', 39, 'cart-errors')], metrics), {
    changeId: null,
    why: /cart is the likely cause, but this metric cannot roll it back/,
  })
  t.end()
})

await t.test('the numbers are those of the ranking', (t) => {
  const { ranking, score, lead } = blamed([change('a', 39), change('b', 10)])
  t.equal(ranking[0]?.score, score)
  t.equal(lead, score - (ranking[1]?.score ?? 0))
  t.ok(Number.isInteger(score) && lead > 0)
  t.end()
})
