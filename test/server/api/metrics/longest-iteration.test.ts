// @integration
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { afterEachIteration } from '../../../../src/base/time-slices.js'
import { LongestIteration } from '../../../../src/server/api/metrics/longest-iteration.js'

await t.test('a turn is reported with all the work that was done in it', async (t) => {
  const iterations: number[] = []
  const cancel = afterEachIteration((ms) => iterations.push(ms))
  await delay(1)
  const until = performance.now() + 30
  while (performance.now() < until) continue
  const seen = iterations.length
  while (iterations.length === seen) await delay(1)
  cancel()
  // A slow machine only makes it longer.
  t.ok((iterations[seen] ?? 0) >= 29)
  const all = iterations.length
  await delay(1)
  await delay(1)
  t.equal(iterations.length, all, 'none after the cancel')
})

await t.test('the longest turn stays for at least a minute, and at most two', async (t) => {
  const longest = new LongestIteration()
  longest.add(400, 59_000)
  longest.add(3, 59_500)
  longest.add(7, 61_000)
  t.equal(longest.ms(61_000), 400)
  t.equal(longest.ms(119_999), 400)
  t.equal(longest.ms(120_000), 7)
  longest.add(9, 121_000)
  t.equal(longest.ms(240_000), 0)
})
