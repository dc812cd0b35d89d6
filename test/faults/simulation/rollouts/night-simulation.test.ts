// @slow
/** NIGHT_ROUNDS=N plays each night on N fleets. */
import t from 'tap'
import { SimShop } from './sim-shop.js'
import { accidentOf } from './simulate-accident.js'
import { nights, simulateNight } from './simulate-night.js'

const rounds = Number(process.env['NIGHT_ROUNDS'] ?? 1)
t.setTimeout((rounds + 1) * 600_000)

for (let round = 0; round < rounds; round++) {
  for (const [at, night] of nights.entries()) {
    const seed = round * nights.length + at + 1
    t.same(
      await simulateNight(night, seed),
      [],
      `${night.change}, and ${night.accident} ${night.phase} (${seed})`,
    )
  }
}

for (const [symptom, names, failsAfterMs] of [
  ['crashes', 'last', 45_000],
  ['is killed', 'last', 45_000],
  ['crashes', 'change', 15_000],
  ['is killed', 'change', 15_000],
] as const) {
  await t.test(
    `a change with a leak is rolled back: each unit ${symptom} every ${failsAfterMs} ms`,
    async (t) => {
      const shop = new SimShop({
        ...accidentOf(1),
        size: 4,
        restartMs: 1000,
        names,
        startMs: 1000,
        symptom,
        failsAfterMs,
      })
      await shop.open()
      const id = shop.change('shop')
      shop.isBad = (changes) => changes.includes(id)
      await shop.pass(300_000, () => shop.undone.length > 0)
      t.same(shop.undone, [id])
    },
  )
}
