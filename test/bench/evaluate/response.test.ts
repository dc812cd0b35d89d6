/** Runs the evaluations of blame on synthetic folders in the format of the public data. */
import t from 'tap'
import { evaluateChangeRca } from './changerca.js'
import { evaluatePetShop } from './petshop.js'
import { rankFigures } from './ranks.js'

const csv = (...rows: readonly (readonly (string | number)[])[]): string =>
  `${rows.map((row) => row.join(',')).join('\n')}\n`

await t.test('a case of ChangeRCA: the change with the sick pod, not the latest one', async (t) => {
  const alertAt = 1_700_000_000
  const minutes = [-5, -4, -3, -2, -1, 0].map((at) => alertAt + at * 60)
  const pod = (success: number): string =>
    csv(
      ['Timestamp', 'SuccessRate', 'Latency', 'CPUUsageRate(%)', 'MemoryUsageRate(%)'],
      ...minutes.map((at) => [at, at === alertAt ? success : 100, 5, 1, 1]),
    )
  const stage = (began: number, service: string) => ({
    t: alertAt - began,
    complete_t: alertAt - began + 20,
    release_pod: [`${service}-new`],
    delete_pod: [`${service}-gone`],
  })
  const success = csv(
    ['timestamp', 'shop_cart', 'shop_search'],
    ...minutes.map((at) => [at, at === alertAt ? 60 : 100, 100]),
  )
  const folder = t.testdir({
    'labels.tsv': 'case\tguilty_service\tfault\nday_1\tcart\tmade up\nday_2\tcart\tnot there\n',
    day_1: {
      'case.json': JSON.stringify({
        detect_timestamp: alertAt,
        alert_service: { gied: 'shop' },
        changes: {
          cart: [stage(70, 'cart')],
          search: [stage(50, 'search')],
          idle: [stage(-9, 'idle')],
        },
      }),
      'callgraph.json': JSON.stringify({
        edges: [
          ['shop', 'cart'],
          ['shop', 'search'],
        ],
      }),
      'source_success.csv': success,
      'destination_success.csv': success,
      pods: {
        'cart-new__shop__cart.csv': pod(10),
        'cart-old__shop__cart.csv': pod(100),
        'search-new__shop__search.csv': pod(100),
        'search-old__shop__search.csv': pod(100),
      },
    },
  })
  const { json } = await evaluateChangeRca(folder)
  t.match(json, {
    blame: { cases: 1, hitAt1: 1, meanRank: 1 },
    'most recent change first': { hitAt1: 0, hitAt3: 1, meanRank: 2 },
  })
})

await t.test('an issue of PetShop, and calm hours in which nobody is named', async (t) => {
  const metrics = (rows: number, slow: number): string =>
    csv(
      ['microservice', 'shop', 'shop', 'search', 'search', 'mail', 'mail'],
      ['metric', 'latency', 'requests', 'latency', 'requests', 'latency', 'requests'],
      ['statistic', 'Average', 'Sum', 'Average', 'Sum', 'Average', 'Sum'],
      ['unix_timestamp', '', '', '', '', '', ''],
      ...Array.from({ length: rows }, (_, at) => {
        const usual = 10 + (at % 3)
        return [at * 300, usual + slow, 9, usual + slow, 9, at % 2 === 0 ? '' : usual, 9]
      }),
    )
  const folder = t.testdir({
    LICENSE: 'not a scenario',
    quiet: {
      'graph.csv': csv(['', 'shop', 'search', 'mail'], ['shop', 0, 1, 1], ['search', 0, 0, 0]),
      noissue: { 'metrics.csv': metrics(60, 0) },
      train: {
        issue_0: {
          'metrics.csv': metrics(5, 90),
          'target.json': JSON.stringify({
            target: { node: 'shop', metric: 'latency', agg: 'Average' },
            root_cause: { node: 'search' },
          }),
        },
      },
    },
  })
  const { json } = await evaluatePetShop(folder)
  t.match(json, { 'quiet, latency': { cases: 1, hitAt1: 1, specificity: 1, calmWindows: 6 } })
})

await t.test('shares of hits come with their Wilson interval', async (t) => {
  const figures = rankFigures([...Array.from({ length: 45 }, () => 1), 2, 2, 3, 3, 2, 4])
  t.match(figures, { cases: 51, hitAt1: 45 / 51, hitAt3: 50 / 51 })
  t.same(
    figures.hitAt1Between.map((bound) => bound.toFixed(2)),
    ['0.77', '0.94'],
  )
})
