import '../../support/property-seed.js'
import fc from 'fast-check'
import t from 'tap'
import { ClockRecord } from '../../../src/domain/incidents/index.js'

/** The own wall clock at a moment of the monotonic one. */
const own = (monotonicMs: number, setMs = 0) => ({
  monotonicMs,
  wallMs: 5_000_000 + monotonicMs + setMs,
})

await t.test('the offset is within its error, however uneven the two ways are', (t) => {
  const ms = fc.integer({ min: 0, max: 30_000 })
  fc.assert(
    fc.property(fc.integer(), ms, ms, (aheadMs, thereMs, backMs) => {
      const record = new ClockRecord()
      const theirWallMs = own(1_000).wallMs + aheadMs
      record.heard({ theirWallMs, own: own(1_000 + backMs), tripMs: thereMs + backMs })
      const reading = record.reading(own(1_000 + backMs))
      return reading !== null && Math.abs(reading.aheadMs - aheadMs) <= reading.errorMs
    }),
  )
  t.end()
})

await t.test('a quick word counts for longer than a slow one, and not for ever', (t) => {
  const record = new ClockRecord()
  const word = (atMs: number, tripMs: number, aheadMs = 700): void => {
    const theirWallMs = own(atMs - tripMs / 2).wallMs + aheadMs
    record.heard({ theirWallMs, own: own(atMs), tripMs })
  }
  t.equal(record.reading(own(0)), null)
  word(1_000, 10)
  word(2_000, 4_000)
  t.same(record.reading(own(2_000)), { aheadMs: 700, errorMs: 6 })
  t.equal(record.reading(own(11_001)), null, 'answers were lost')
  word(12_000, 4_000)
  t.match(record.reading(own(12_000)), { errorMs: 2_001 })
  word(13_000, 4_000, 60_000)
  t.match(record.reading(own(13_000)), { aheadMs: 60_000 }, 'that clock was set')
  t.end()
})

await t.test('what was measured before the own clock was set says nothing', (t) => {
  const record = new ClockRecord()
  record.heard({ theirWallMs: own(1_000).wallMs, own: own(1_000), tripMs: 2 })
  t.match(record.reading(own(2_000)), { aheadMs: 1 })
  t.equal(record.reading(own(2_000, 360_000)), null)
  t.equal(record.reading(own(2_000, -360_000)), null)
  t.end()
})
