/** Runs in a sandbox. With `PROPERTY SEED ...`, it prints the first seed whose history breaks that property. */
import { scenarioOf } from '../../simulation/units/scenario.js'
import { simulateUnits } from '../../simulation/units/simulate-units.js'

const [property, ...seeds] = process.argv.slice(2)

for (const seed of seeds) {
  const { broken } = (await simulateUnits(scenarioOf(Number(seed)))).findings
  if (![...broken.keys()].some((one) => one === property)) continue
  console.log(seed)
  break
}
