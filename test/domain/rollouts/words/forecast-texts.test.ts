/** What a review says will watch a change. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import {
  forecastFor,
  type KnownReplica,
  type PlannedChange,
} from '../../../../src/domain/rollouts/index.js'
import { forecastTexts } from '../../../../src/domain/rollouts/words/index.js'
import { canary, fleet, ofService, replica } from '../fleet.js'

const counts = { requests: { total: 1, errors: 0 } }
const staged = (bake = '5m') => [
  { share: 10, bake },
  { share: 100, bake: '15m' },
]

function said(
  readers: readonly KnownReplica[],
  perSecond?: number,
  change: Partial<PlannedChange> = {},
): readonly string[] {
  const planned = { stages: staged(), hasMetrics: false, ...change }
  const forecast = atOnce(forecastFor(planned, readers, () => perSecond))
  return forecastTexts(forecast === undefined ? {} : { forecast })
}

await t.test('with traffic, it says how soon the first stage would notice errors', async (t) => {
  t.strictSame(said(fleet(4, counts), 10), [
    'shop has 40 requests a second, so the first stage would notice 5 % errors in about a minute.',
  ])
  t.strictSame(said([], 10), [], 'nothing is said of a change that no replica reads')
})

await t.test('without counts, it says what is missing', async (t) => {
  const unchecked = { readMode: ofService('shop'), hasNoHealthCheck: true }
  t.strictSame(said(fleet(2, unchecked)), [
    'shop has no health check, so only crashes would be noticed. Add --health URL to its exec.',
  ])
  t.match(said(fleet(2, unchecked), 0, { hasMetrics: true }), [/apart from watched metrics, only/])
  t.match(said(fleet(2, { readMode: ofService('shop') })), [
    /^shop does not count its requests, so only crashes and failed health checks .* --metrics URL/,
  ])
  t.match(said(fleet(2, counts)), [/only just begun to count/])
  t.match(said(fleet(4, counts), 0.2), [/0.8 requests a second, which is too little for the first/])
  t.match(said(fleet(4, counts), 0), [/almost no requests, which is too little/])
})

await t.test('it promises no first stage where requests cannot stop the change', async (t) => {
  const labelled = [{ labels: canary, bake: '5m' }, ...staged().slice(1)]
  const cases: readonly (readonly [number, Partial<PlannedChange>, RegExp])[] = [
    [4, { stages: [] }, /people would be told of 5 % errors after about a minute. No stage would/],
    [1, {}, /people would be told .* No stage would stop it/],
    [4, { limit: 'protected' }, /people would be told .* never roll back a secret/],
    [4, { limit: 'no-reports' }, /people would be told .* no `bake.reports`/],
    [4, { stages: staged('20s') }, /would take about a minute .* first stage ends before that/],
    [4, { stages: labelled }, /a second. The first stage reaches none of its replicas/],
  ]
  for (const [size, change, words] of cases) t.match(said(fleet(size, counts), 10, change), [words])
  const withCanary = [...fleet(3, counts), replica('first', { ...counts, labels: canary })]
  t.match(said(withCanary, 10, { stages: labelled }), [/the first stage would notice/])
})

await t.test(
  'it takes two lines, leads with the least watched, and quotes odd names',
  async (t) => {
    const readers = [
      ...fleet(4, counts),
      ...fleet(4, { ...counts, person: 'cart' }),
      replica('odd', { readMode: ofService('a\u001b b') }),
    ]
    t.match(said(readers, 10), {
      length: 2,
      0: /^"a\\u\{1b\} b" does not count/,
      1: /^2 more services read it/,
    })
  },
)
