// @slow
/** Tests the simulator of replicas: it must find each planted fault, in a history that passes without it. */
import t from 'tap'
import { scenarioOf, withSharing } from '../../simulation/replicas/scenario.js'
import { simulateReplicas } from '../../simulation/replicas/simulate-replicas.js'
import { Sandbox } from '../sandbox.js'
import { replicaMutants } from './index.js'

const seeds = Array.from({ length: 2000 }, (_, at) => String(at + 1))
/** It only ends a mutant that hangs. */
const hangMs = 1_200_000

const own = 'test/faults/mutants/replicas'
const sandbox = Sandbox.create(process.cwd(), [
  'src',
  'test/support',
  'test/faults/simulation/replicas',
  own,
])
t.teardown(() => {
  sandbox.close()
})

for (const mutant of replicaMutants) {
  await t.test(`the simulator finds ${mutant.name}`, async (t) => {
    sandbox.plant(mutant)
    const args = [mutant.source, mutant.isSharing ? '2' : '1', String(mutant.seed), ...seeds]
    const { stdout, stderr } = await sandbox.run(`${own}/histories.js`, args, hangMs)
    sandbox.restore(mutant)
    if (!t.match(stdout, /^\d+\n$/, `a history breaks "${mutant.source}"`, { stderr })) return
    const plain = scenarioOf(Number(stdout))
    const { broken } = (await simulateReplicas(mutant.isSharing ? withSharing(plain) : plain))
      .findings
    t.strictSame([...broken], [], `history ${stdout.trim()} passes without it`)
  })
}
