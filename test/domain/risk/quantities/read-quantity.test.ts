import fc from 'fast-check'
import t from 'tap'
import { inSameUnit, readQuantity } from '../../../../src/domain/risk/quantities/read-quantity.js'
import { wordsOf } from '../../../../src/domain/risk/values/names.js'
import { isBroken } from '../../../../src/domain/risk/values/order.js'

const ratios: readonly (readonly [name: string, one: string, other: string, ratio: number])[] = [
  ['wait', '1m', '30s', 2],
  ['wait', '1h30m', 'PT45M', 2],
  ['wait', 'P2W', '7 days', 2],
  ['wait_ms', '4000', '2s', 2],
  ['waitSeconds', '120', '1m', 2],
  ['heap', '1g', '512m', 2],
  ['memory', '2Gi', '512Mi', 4],
  ['cache_mb', '2048', '1GiB', 2],
  ['cpu', '2', '500m', 4],
  ['rows', '10k', '2,500', 4],
  ['limit', '10r/s', '60r/m', 10],
  ['limit', '600 per minute', '5rps', 2],
  ['limit', '100/10s', '5/s', 2],
  ['calls_per_minute', '120', '1/s', 2],
  ['link', '1Gbps', '64MB/s', 2],
  ['share_percent', '50', '25%', 2],
]

await t.test('quantities are compared in a unit that both can have', async (t) => {
  for (const [name, one, other, ratio] of ratios) {
    const [a, b] = [one, other].map((text) => readQuantity(text, wordsOf(name)))
    const [x, y] = inSameUnit(a!, b!)!
    t.equal(Number((x / y).toFixed(6)), ratio, `${name}: ${one} and ${other}`)
  }
})

await t.test('time is not compared with size, nor a unit with none', async (t) => {
  t.equal(inSameUnit(readQuantity('5s')!, readQuantity('5Gi')!), undefined)
  t.equal(inSameUnit(readQuantity('5m')!, readQuantity('5')!), undefined)
})

await t.test('other texts are not quantities', async (t) => {
  for (const text of [
    '',
    'P',
    '1.2.3',
    '5parsecs',
    '1h5x',
    '10.0.0.0/8',
    '03:00',
    '1e999',
    '2,5',
  ]) {
    t.equal(readQuantity(text), undefined, text)
  }
})

await t.test('every amount that is read is finite', async () => {
  const text = fc.string({
    unit: fc.constantFrom(...Array.from('0159.e-/ smhPTMi%r')),
    maxLength: 8,
  })
  const isFinite = (written: string) =>
    Object.values(readQuantity(written)?.amounts ?? {}).every(Number.isFinite)
  fc.assert(fc.property(text, isFinite), { seed: 1, numRuns: 2000 })
})

await t.test('a lower and an upper bound are compared in the same unit', async (t) => {
  const broken = (name: string, min: string, max: string) =>
    isBroken({ name: `${name}.min`, text: min }, { name: `${name}.max`, text: max })
  t.notOk(broken('wait', '1m', '90s'))
  t.ok(broken('wait', '2m', '90s'))
  t.notOk(broken('wait', '2h', '180m'))
  t.notOk(broken('cpu', '500m', '1'))
  t.ok(broken('heap', '2g', '512m'))
})
