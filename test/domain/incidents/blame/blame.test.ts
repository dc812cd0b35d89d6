import t from 'tap'
import type { Incident, Suspect } from '../../../../src/domain/incidents/blame/incident.js'
import { blame, type BlameSeries } from '../../../../src/domain/incidents/index.js'
import { kinds, makeIncident } from '../incidents.js'

const minute = 60_000
const alertAt = 30 * minute

/** The share of calls that fail, each minute: `bad` from the given minute on. */
const errors = (service: string, from: number, unit?: string, bad = 50): BlameSeries => ({
  service,
  signal: 'errors',
  ...(unit === undefined ? {} : { unit }),
  samples: Array.from({ length: 40 }, (_, at) => ({
    at: at * minute,
    value: at >= from ? bad : at % 2,
  })),
})
const never = 99

const change = (service: string, at: number, units?: readonly string[]): Suspect => ({
  id: `change-${service}`,
  services: [service],
  stages: [
    { at: at * minute, ...(units === undefined ? {} : { units, done: at * minute + 10_000 }) },
  ],
})

const shop = (suspects: readonly Suspect[], series: readonly BlameSeries[]): Incident => ({
  alert: { at: alertAt, service: 'shop', signal: 'errors', direction: 'up' },
  suspects,
  calls: [
    { caller: 'shop', callee: 'cart' },
    { caller: 'shop', callee: 'search' },
    { caller: 'search', callee: 'index' },
  ],
  series,
})

const vetoesOf = (incident: Incident, service: string): readonly string[] =>
  blame(incident).ranking.find(({ id }) => id === `change-${service}`)?.vetoes ?? []

await t.test(
  'names the change of the service in which the symptom begins, and says why',
  async (t) => {
    const series = [errors('shop', 28), errors('search', 28), errors('cart', never)]
    const { culprit, ranking, lead } = blame(
      shop([change('cart', 27.5), change('search', 27.5)], series),
    )
    t.equal(culprit, 'change-search')
    t.equal(lead, ranking[0]!.score - ranking[1]!.score)
    t.same(
      ranking[0]?.votes.map(({ kind }) => kind),
      ['time', 'calls', 'place'],
    )
    t.match(ranking[0]?.votes[2]?.reason, '100 % of the symptom begins in search')
  },
)

await t.test('a change after the symptom began is not the one', async (t) => {
  const series = [errors('shop', 20)]
  const late = shop([change('shop', 24)], series)
  t.same(vetoesOf(late, 'shop'), ['the symptom began 3 minutes before this change'])
  t.equal(blame(late).culprit, undefined)
  t.equal(blame(late).lead, 0)
  t.same(vetoesOf(shop([change('shop', 31)], series), 'shop'), ['it went live after the alert'])
})

await t.test('nor is one without which units are just as sick', async (t) => {
  const replicas = (unhealthyWithout: boolean): readonly BlameSeries[] => [
    errors('shop', 28),
    errors('shop', 28, 'new'),
    errors('shop', unhealthyWithout ? 28 : never, 'old'),
  ]
  const suspects = [change('shop', 27, ['new'])]
  t.same(vetoesOf(shop(suspects, replicas(true)), 'shop'), [
    'replicas without it have the same symptom (100 % of them)',
  ])
  const { culprit, ranking } = blame(shop(suspects, replicas(false)))
  t.equal(culprit, 'change-shop')
  t.match(
    ranking[0]?.votes.find(({ kind }) => kind === 'units')?.reason,
    '100 % of the replicas with it are unhealthy, and 0 % of the others',
  )
})

await t.test('units that are never heard of again speak against their change', async (t) => {
  const series = [errors('shop', 28), errors('cart', never, 'old'), errors('search', never, 'old')]
  const heard = errors('search', never, 'new')
  const suspects = [change('search', 26, ['new']), change('cart', 26, ['new'])]
  const { ranking } = blame(shop(suspects, [...series, heard]))
  t.equal(ranking[0]?.id, 'change-cart')
  t.match(ranking[0]?.votes.at(-1)?.reason, '(1 stopped reporting)')
})

await t.test('with activation times alone it ranks, and names nobody', async (t) => {
  const { culprit, ranking } = blame(shop([change('index', 29), change('cart', 29)], []))
  t.same(
    ranking.map(({ id }) => id),
    ['change-cart', 'change-index'],
  )
  t.equal(culprit, undefined)
  t.same(blame(shop([], [])), { culprit: undefined, ranking: [], lead: 0 })
})

await t.test(
  'what comes after the alert changes nothing, nor does the order of anything',
  async (t) => {
    for (const kind of kinds) {
      const { incident } = makeIncident(kind, 7)
      const { alert, suspects, calls, series } = incident
      const cut: Incident = {
        alert,
        calls: calls.toReversed(),
        suspects: suspects.toReversed().map((suspect) => ({
          ...suspect,
          stages: suspect.stages.filter(({ at }) => at <= alert.at),
        })),
        series: series.toReversed().map((one) => ({
          ...one,
          samples: one.samples.filter(({ at }) => at <= alert.at),
        })),
      }
      t.same(blame(cut), blame(incident), kind)
    }
  },
)
