import t from 'tap'
import { Rarity } from '../../../../src/domain/incidents/detection/experience.js'
import { uniform } from '../metrics.js'

/** More than x comes once in e^x: what the tail is assumed to be. */
function distances(seed: number, scale = 1): () => number {
  const draw = uniform(seed)
  return () => -scale * Math.log(draw())
}

const learn = (rarity: Rarity, count: number, next: () => number): void => {
  for (let at = 0; at < count; at += 1) rarity.learn(next())
}

await t.test('says how rare a distance is, after few and after many', async (t) => {
  for (const count of [500, 1999, 2000, 2001, 20_000]) {
    const rarity = new Rarity()
    learn(rarity, count, distances(1))
    const told = rarity.onceIn(Math.log(1000))
    t.ok(told > 300 && told < 3000, `${count}: ${told}`)
    t.equal(rarity.onceIn(1), 1)
  }
})

await t.test('habits change, and it goes with them', async (t) => {
  const rarity = new Rarity()
  learn(rarity, 5000, distances(2))
  t.ok(rarity.onceIn(15) > 100_000)
  learn(rarity, 10_000, distances(3, 10))
  t.equal(rarity.onceIn(15), 1)
})

await t.test('of few distances nothing is rare; of equal ones every larger one is', async (t) => {
  const rarity = new Rarity()
  learn(rarity, 49, () => 0)
  t.equal(rarity.onceIn(5), 1)
  learn(rarity, 1, () => 0)
  t.equal(rarity.onceIn(5), 1e9)
  t.equal(rarity.onceIn(0), 1)
})
