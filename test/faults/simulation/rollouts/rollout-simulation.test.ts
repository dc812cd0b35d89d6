// @slow
/** ROLLOUT_SEEDS=N runs every scenario with N seeds, and ROLLOUT_SEED=N with that one. */
import t from 'tap'
import { lies } from './sim-replicas.js'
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
  { harm: 'failing', lie: 'crowds', isSmall: true },
  { harm: 'none', lie: 'crowds', isSmall: true },
  { harm: 'hangs', lie: 'poses' },
  { harm: 'hangs', lie: 'poses', hasEdge: true },
]

await t.test('nodes that restart still count the silence that an edge reports', async (t) => {
  t.same(await simulateRollout({ harm: 'hangs', lie: 'none', hasEdge: true, seed: 27 }), [])
})

for (const [row, kind] of kinds.entries()) {
  const seeds = replay
    ? [Number(replay)]
    : Array.from({ length: count }, (_, n) => row + n * kinds.length)
  await t.test(JSON.stringify(kind), async (t) => {
    for (const seed of seeds) t.same(await simulateRollout({ ...kind, seed }), [], `seed ${seed}`)
  })
}
