import '../../../support/property-seed.js'
import fc from 'fast-check'
import t from 'tap'
import { replicasOfSourceMax } from '../../../../src/server/node/watched-metrics/limits.js'
import { ReplicaReaders } from '../../../../src/server/node/watched-metrics/metric-reader.js'
import {
  ReplicaRounds,
  type ReplicaRound,
} from '../../../../src/server/node/watched-metrics/feed.js'
import type { MetricPoint } from '../../../../src/wire/index.js'

const start = 1_700_000_000_000
const intervalMs = 5000
const roundOf = (at: number, values: Readonly<Record<string, number>>): ReplicaRound => ({
  at,
  units: Object.entries(values).map(([unit, value]) => ({ reader: { unit }, value })),
})

await t.test('the value of the signal is that of all units together', async (t) => {
  const round = roundOf(start, { a: 1, b: 2, c: 6 })
  const totals = (['sum', 'mean', 'max', 'min'] as const).map((total) =>
    new ReplicaRounds(total, intervalMs).total(round),
  )
  t.same(totals, [9, 3, 6, 1])
})

await t.test('the latest rounds are kept, and units that are gone are forgotten', async (t) => {
  const rounds = new ReplicaRounds('sum', intervalMs)
  rounds.keep(roundOf(0, { gone: 1, a: 1 }))
  for (let n = 1; n <= 300; n++) rounds.keep(roundOf(n, n % 2 === 0 ? { a: n, b: -n } : { a: n }))
  const all = rounds.after(0)
  t.equal(all.length, 120)
  t.same([all[0]?.at, all.at(-1)?.at], [181, 300])
  t.same(
    all.slice(-2).map(({ values }) => [...values]),
    [
      [['a', 299]],
      [
        ['a', 300],
        ['b', -300],
      ],
    ],
  )
  t.equal(rounds.after(298).length, 2)
  t.same([rounds.reader('a'), rounds.reader('gone')], [{ unit: 'a' }, undefined])
  t.equal(rounds.count, 2)
})

await t.test('units that speak one by one make a round each interval', async () => {
  const delays = fc.array(fc.integer({ min: 0, max: 4000 }), { minLength: 1, maxLength: 8 })
  fc.assert(
    fc.property(delays, fc.integer({ min: -200, max: 200 }), (offsets, jitter) => {
      const rounds = new ReplicaRounds('sum', intervalMs)
      const spoken = Array.from({ length: 12 }, (_, n) =>
        offsets.map((offset, replica) => ({
          unit: `unit-${replica}`,
          at: start + n * intervalMs + offset + (n % 2) * jitter,
        })),
      )
      const ended = spoken
        .flat()
        .sort((a, b) => a.at - b.at)
        .flatMap(({ unit, at }) => rounds.add({ unit }, { at, value: 1 }, at).round ?? [])
      return (
        ended.length >= 9 &&
        ended.length <= 12 &&
        ended.every((round) => rounds.total(round) === offsets.length)
      )
    }),
  )
})

await t.test('each unit is judged by its own clock, and an old message says nothing', async (t) => {
  const rounds = new ReplicaRounds('sum', intervalMs)
  const add = (unit: string, at: number, nowMs = at): string =>
    rounds.add({ unit }, { at, value: 1 }, nowMs).outcome
  t.equal(add('a', start), 'taken')
  t.equal(add('a', start), 'old')
  t.equal(add('b', start), 'taken')
  t.equal(add('b', start + 1000), 'soon')
  t.equal(add('c', start - 100_000, start), 'untimely')
})

await t.test('no flood of names fills the memory', async (t) => {
  const rounds = new ReplicaRounds('sum', intervalMs)
  const readers = new ReplicaReaders('errors', 'host', 3 * intervalMs)
  const many = Object.fromEntries(
    Array.from({ length: replicasOfSourceMax + 5 }, (_, n) => [`unit-${n}`, 1]),
  )
  rounds.keep(roundOf(start, many))
  t.equal(rounds.count, replicasOfSourceMax)
  t.ok(rounds.leavesOut)
  rounds.limit(10)
  t.equal(rounds.count, 10)
  rounds.keep(roundOf(start + 1, { 'unit-0': 1 }))
  rounds.keep(roundOf(start + 2, { 'unit-0': 1 }))
  t.notOk(rounds.leavesOut)
  const point = (host: string, seconds: number): MetricPoint => ({
    metric: 'errors',
    attributes: new Map([['host', host]]),
    kind: 'gauge',
    value: 1,
    startMs: 0,
    atMs: start + 1000 * seconds,
  })
  for (const host of Object.keys(many)) readers.read(point(host, 0))
  t.match(readers.read(point('unit-3', 5)), { reader: { unit: 'unit-3' } })
  t.equal(readers.read(point('new', 5)), null, 'the others still speak')
  t.match(readers.read(point('new', 60)), { reader: { unit: 'new' } })
})
