/** Another pair of twins: two rollouts that differ only in the id which their author picked reach the same units. */
import type { SeededRandom } from '../../../support/random.js'
import { Cluster, genesisFor } from '../driver/cluster.js'
import { messageCommand, tickCommand } from '../driver/commands.js'
import type { Founding } from '../history.js'
import type { Objections } from '../model/terms.js'

const path = '/prod/shop/timeout'
const replicas = Array.from({ length: 100 }, (_, at) => `shop-${at}`)

function replicasReached(founding: Founding, change: number, share: number): string {
  const genesis = genesisFor(founding)
  if (genesis === null) throw new Error('The rules of the twins cannot found a cluster.')
  const cluster = new Cluster(genesis, false)
  const stages = [share, 100].map((one) => ({ share: one, bake: '5m' }))
  const set = { [path]: { value: 1 } }
  cluster.apply(
    messageCommand(cluster, {
      word: 'propose',
      by: 'mallory',
      change,
      kind: 'config',
      set,
      stages,
    }),
  )
  cluster.apply(tickCommand(cluster, cluster.machine.logTime + 1000))
  cluster.apply(
    messageCommand(cluster, { word: 'check', by: 'runner', change, name: 'lint', outcome: 'pass' }),
  )
  for (const by of ['bob', 'carol'])
    cluster.apply(messageCommand(cluster, { word: 'approve', by, change }))
  return replicas.filter((unit) => cluster.machine.reads.get(path, { unit, labels: [] })).join()
}

export function* checkOtherId(random: SeededRandom, founding: Founding): Objections {
  const change = random.int(1, 1000)
  const share = random.int(10, 90)
  if (replicasReached(founding, change, share) !== replicasReached(founding, change + 1, share))
    yield ['the id picks the units of a stage', `#${change} and #${change + 1} differ at ${share}%`]
}
