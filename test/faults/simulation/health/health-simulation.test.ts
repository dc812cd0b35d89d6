// @slow
import t from 'tap'
import { degradations } from './degradations.js'
import { simulateHealth } from './simulate-health.js'

for (const ailment of degradations) {
  await t.test(`${ailment.name}: another node leads soon, and goes on leading`, (t) => {
    for (const seed of [1, 2]) {
      const { leftAfterMs, moves, wronglyIsolated, lost } = simulateHealth({
        seed,
        ailment,
        acts: true,
        lastsMs: 60_000,
      })
      t.ok(leftAfterMs !== null && leftAfterMs < 30_000, `seed ${seed}`)
      t.equal(moves, 1)
      t.equal(wronglyIsolated, 0)
      t.equal(lost, 0)
    }
    t.end()
  })
}

await t.test('nodes that are well keep their leader', (t) => {
  const run = { seed: 1, ailment: null, acts: true, lastsMs: 5 * 60_000 }
  t.match(simulateHealth(run), { moves: 0, handovers: 0, wronglyIsolated: 0, lost: 0 })
  t.end()
})
