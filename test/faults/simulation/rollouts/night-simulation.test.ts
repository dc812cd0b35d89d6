// @slow
/** NIGHT_ROUNDS=N plays each night on N fleets. */
import t from 'tap'
import { nights, simulateNight } from './simulate-night.js'

const rounds = Number(process.env['NIGHT_ROUNDS'] ?? 1)
t.setTimeout(rounds * 600_000)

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
