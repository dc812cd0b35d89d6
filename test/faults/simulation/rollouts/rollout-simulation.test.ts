/** ROLLOUT_SEEDS=N runs every scenario with N seeds, and ROLLOUT_SEED=N with that one. */
import t from 'tap'
import { harms, lies } from './sim-units.js'
import { simulateRollout, type Scenario } from './simulate-rollout.js'

type Kind = Omit<Scenario, 'seed'>

const replay = process.env['ROLLOUT_SEED']
const count = Number(process.env['ROLLOUT_SEEDS'] ?? 1)

const kinds: readonly Kind[] = [
  ...lies.map((lie): Kind => ({ harm: 'none', lie })),
  ...harms
    .filter((harm) => harm !== 'none')
    .flatMap((harm) => (['none', 'crowds', 'borrows'] as const).map((lie) => ({ harm, lie }))),
  { harm: 'none', lie: 'none', hasOutage: true },
  { harm: 'none', lie: 'crowds', hasOutage: true },
]

for (const [row, kind] of kinds.entries()) {
  const name = `harm: ${kind.harm}, lie: ${kind.lie}${kind.hasOutage ? ', reports stop' : ''}`
  const seeds = replay
    ? [Number(replay)]
    : Array.from({ length: count }, (_, n) => row + n * kinds.length)
  await t.test(name, async (t) => {
    for (const seed of seeds) t.same(await simulateRollout({ ...kind, seed }), [], `seed ${seed}`)
  })
}
