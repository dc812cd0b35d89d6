import t from 'tap'
import { noise } from '../../domain/incidents/metrics.js'
import { evaluateNab } from './nab.js'
import { nabScore, profiles, scaled, type Detections } from './nab-score.js'

const [standard, lowFalsePositive, lowFalseNegative] = profiles

const windows = [
  { first: 1000, last: 1099 },
  { first: 3000, last: 3399 },
]
const scoreOf = (alerts: readonly number[], profile = standard!): number =>
  nabScore([{ rows: 4000, windows, alerts } satisfies Detections], profile)

await t.test('the score: perfect is 100, silence 0, and published figures agree', async (t) => {
  for (const profile of profiles) {
    t.equal(scoreOf([1000, 3000], profile), 100)
    t.equal(scoreOf([], profile), 0)
  }
  // ARTime's raw score over 116 windows and its published score, from the benchmark's repository.
  t.equal(scaled(57.66, 116, standard!).toFixed(1), '74.9')
  t.equal(scaled(47.66, 116, lowFalseNegative!).toFixed(1), '80.4')
})

await t.test('early is better than late, and one alert in a window is enough', async (t) => {
  t.ok(scoreOf([1000]) > scoreOf([1050]) && scoreOf([1050]) > scoreOf([1099]))
  t.ok(scoreOf([1099]) > 0)
  t.equal(scoreOf([1000, 1040, 1099]), scoreOf([1000]))
})

await t.test(
  'a false alert costs, less so close behind a window, and not at the begin',
  async (t) => {
    const cost = (row: number, profile = standard!): number => -scoreOf([row], profile)
    t.ok(Math.abs(cost(900) - (100 * 0.11) / 4) < 1e-9)
    t.ok(Math.abs(cost(900, lowFalsePositive) - (100 * 0.22) / 4) < 1e-9)
    t.ok(cost(1100) < cost(1200) && cost(1200) < cost(1500))
    t.equal(cost(1500), cost(900))
    t.equal(cost(599), 0)
  },
)

/** The second half of each window is 30 away from everything before it. */
function filesOf(groups: readonly string[]) {
  const time = (row: number): string =>
    new Date(Date.UTC(2026, 0, 1) + row * 300_000).toISOString().slice(0, 19).replace('T', ' ')
  const draw = noise(1)
  const rows = Array.from({ length: 900 }, (_, row) => {
    const value = draw() + (row >= 650 && row < 700 ? 30 : 0)
    return `${time(row)},${value}`
  })
  const file = ['timestamp,value', ...rows, ''].join('\n')
  return {
    labels: {
      'combined_windows.json': JSON.stringify(
        Object.fromEntries([
          ...groups.map((group) => [
            `${group}/a.csv`,
            [[`${time(600)}.000000`, `${time(699)}.000000`]],
          ]),
          ['absent/b.csv', []],
        ]),
      ),
    },
    data: Object.fromEntries(groups.map((group) => [group, { 'a.csv': file, 'c.csv': file }])),
  }
}

await t.test('what is in the folder is judged, by a threshold from elsewhere', async (t) => {
  const { json, tables } = await evaluateNab(t.testdir(filesOf(['one', 'two'])), 100)
  t.match(json['results'], {
    otherHalf: { found: '2 of 2', falsePer10k: 0, rowsToDetection: 50 },
  })
  t.match(json['halves'], { one: { found: '1 of 1' }, two: { found: '1 of 1' } })
  t.match(json['groups'], { one: { found: '1 of 1' }, two: { found: '1 of 1' } })
  t.equal(tables[0]?.rows[0]?.[0], 'threshold from the other half')
})

await t.test('one group alone has no other half', async (t) => {
  const { json } = await evaluateNab(t.testdir(filesOf(['one'])), 100)
  t.notOk('otherHalf' in (json['results'] as object))
  await t.rejects(
    evaluateNab(t.testdir({ labels: { 'combined_windows.json': '{}' }, data: {} })),
    /holds no labelled series/,
  )
})
