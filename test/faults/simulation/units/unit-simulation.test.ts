// @integration
/** FLEET_SEEDS=N plays the histories 1 to N, and FLEET_SEED=N that one. */
import t from 'tap'
import { scenarioOf } from './scenario.js'
import { shortestStory } from './shrink.js'
import { simulateUnits } from './simulate-units.js'

/** Each has shown a fault. They describe other histories once the generator changes. */
const telling = [
  203, 221, 361, 573, 606, 613, 697, 992, 1001, 1868, 2915, 3586, 4081, 4985, 5151, 6155, 8007,
  8297, 8730,
]

const replay = process.env['FLEET_SEED']
const length = Number(process.env['FLEET_SEEDS'] ?? 60)
const seeds = new Set(
  replay ? [Number(replay)] : [...Array.from({ length }, (_, at) => at + 1), ...telling],
)

await t.test('units keep their five properties in generated histories', async (t) => {
  const failed: number[] = []
  const excuses = new Map<string, number>()
  // Every cancelled timer makes an error, whose stack takes long to collect.
  const { stackTraceLimit } = Error
  Error.stackTraceLimit = 0
  t.teardown(() => void (Error.stackTraceLimit = stackTraceLimit))
  for (const seed of seeds) {
    const { broken, excused } = (await simulateUnits(scenarioOf(seed))).findings
    for (const one of excused) excuses.set(one, (excuses.get(one) ?? 0) + 1)
    const [property] = broken.keys()
    if (property === undefined) continue
    if (failed.length === 0) t.comment(await shortestStory(scenarioOf(seed), property))
    failed.push(seed)
  }
  for (const [excuse, count] of excuses) t.comment(`${count} of ${seeds.size}: ${excuse}`)
  t.strictSame(failed, [], 'FLEET_SEED repeats one of these')
})

await t.test('a seed gives the same history each time', async (t) => {
  const play = async (): Promise<readonly string[]> =>
    (await simulateUnits(scenarioOf(1001))).node.story
  t.strictSame(await play(), await play())
})
