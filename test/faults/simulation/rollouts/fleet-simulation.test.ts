// @slow
/** FLEET_SEEDS=N plays the fleets 1 to N, and FLEET_SEED=N that one. */
import t from 'tap'
import { accidentOf, simulateAccident } from './simulate-accident.js'
import { disputes, simulateDispute } from './simulate-dispute.js'
import { scenarioOf, simulateFleet } from './simulate-fleet.js'

const replay = process.env['FLEET_SEED']
const length = Number(process.env['FLEET_SEEDS'] ?? 59)
const seeds = replay ? [Number(replay)] : Array.from({ length }, (_, at) => at + 1)

await t.test('rollouts keep their four properties on generated fleets', async (t) => {
  for (const scenario of seeds.map(scenarioOf)) {
    t.same(await simulateFleet(scenario), [], JSON.stringify(scenario))
  }
})

await t.test('in an accident, nothing that the nodes do harms a healthy service', async (t) => {
  for (const scenario of seeds.map(accidentOf)) {
    t.same(await simulateAccident(scenario), [], JSON.stringify(scenario))
  }
})

for (const [row, [name, story]] of Object.entries(disputes).entries()) {
  await t.test(name, async (t) => {
    for (const seed of seeds.filter((one) => replay !== undefined || one % 20 === row)) {
      t.same(await simulateDispute(accidentOf(seed), story), [], `seed ${seed}`)
    }
  })
}
