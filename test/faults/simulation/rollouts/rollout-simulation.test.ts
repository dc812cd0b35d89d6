/** ROLLOUT_SEEDS=N runs every scenario with N seeds, and ROLLOUT_SEED=N with that one. */
import t from 'tap'
import { lies } from './sim-units.js'
import { simulateRollout, type Scenario } from './simulate-rollout.js'

type Kind = Omit<Scenario, 'seed'>

const replay = process.env['ROLLOUT_SEED']
const count = Number(process.env['ROLLOUT_SEEDS'] ?? 1)

const kinds: readonly Kind[] = [
  ...lies.map((lie): Kind => ({ harm: 'none', lie })),
  { harm: 'refused', lie: 'borrows' },
  { harm: 'failing', lie: 'crowds' },
  { harm: 'hangs', lie: 'crowds' },
  { harm: 'crashes', lie: 'none' },
  { harm: 'hangs', lie: 'none', hasEdge: true },
  { harm: 'crashes', lie: 'borrows', hasEdge: true },
  { harm: 'none', lie: 'none', hasOutage: true, hasEdge: true },
  { harm: 'none', lie: 'none', hasOutage: true },
  { harm: 'none', lie: 'crowds', hasOutage: true },
]

for (const [row, kind] of kinds.entries()) {
  const seeds = replay
    ? [Number(replay)]
    : Array.from({ length: count }, (_, n) => row + n * kinds.length)
  await t.test(JSON.stringify(kind), async (t) => {
    for (const seed of seeds) t.same(await simulateRollout({ ...kind, seed }), [], `seed ${seed}`)
  })
}
