/** Runs in a sandbox. With `PROPERTY PREFIXES SEED ...`, it prints the first seed whose history breaks that property. */
import { scenarioOf, withSharing } from '../../simulation/replicas/scenario.js'
import { simulateReplicas } from '../../simulation/replicas/simulate-replicas.js'

const [property, prefixes, ...seeds] = process.argv.slice(2)

for (const seed of seeds) {
  const plain = scenarioOf(Number(seed))
  const { broken } = (await simulateReplicas(prefixes === '2' ? withSharing(plain) : plain))
    .findings
  if (![...broken.keys()].some((one) => one === property)) continue
  console.log(seed)
  break
}
