// @integration
/**
 * FLEET_SEEDS=N plays the histories 1 to N, and FLEET_SEED=N that one. FLEET_LEVEL chooses one of the two levels,
 * and FLEET_PREFIXES=1 or 2 how many prefixes a service reads.
 */
import t from 'tap'
import { casesOf } from '../../../support/property-seed.js'
import { isThorough } from '../../../support/thorough.js'
import { play } from './play.js'
import { scenarioOf, withSharing } from './scenario.js'
import { shortestStory } from './shrink.js'
import { edits, levels, type Level } from './vocabulary.js'

/** Each has shown a fault at the virtual level. They describe other histories once the generator changes. */
const telling = [
  203, 221, 361, 573, 606, 613, 697, 992, 1001, 1782, 1868, 2313, 2915, 3586, 4081, 4985, 5151,
  6155, 8007, 8297, 8730,
]
const tellingWithSharing = [118, 119, 140, 199, 285, 568]

const {
  FLEET_SEED: replay,
  FLEET_SEEDS: count,
  FLEET_LEVEL: only,
  FLEET_PREFIXES: asked,
} = process.env
const isUsualRun = replay === undefined && count === undefined
const chosen = levels.filter((level) => level === (only ?? (isUsualRun ? level : 'virtual')))
if (chosen.length === 0) throw new Error(`Set FLEET_LEVEL to ${levels.join(' or ')}.`)

const prefixCounts = ['1', '2'].filter((one) => one === (asked ?? one))
if (prefixCounts.length === 0) throw new Error('Set FLEET_PREFIXES to 1 or 2.')
const runs = chosen.flatMap((level) => prefixCounts.map((prefixes) => ({ level, prefixes })))

const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at + 1)

function seedsAt(level: Level, isSharing: boolean): ReadonlySet<number> {
  if (replay !== undefined) return new Set([Number(replay)])
  return new Set(
    level === 'real'
      ? upTo(Number(count ?? casesOf(isSharing ? 4 : 12)))
      : [...upTo(Number(count ?? casesOf(60))), ...(isSharing ? tellingWithSharing : telling)],
  )
}

for (const { level, prefixes } of runs) {
  const isSharing = prefixes === '2'
  await t.test(
    `units with ${isSharing ? 'two prefixes' : 'one prefix'} keep their properties at the ${level} level`,
    async (t) => {
      const seeds = seedsAt(level, isSharing)
      const failed: number[] = []
      const excuses = new Map<string, number>()
      const missing = new Set<string>([...edits.real, 'rewrite', 'approval', 'upgrade', 'crash'])
      // Every cancelled timer makes an error, whose stack takes long to collect.
      const { stackTraceLimit } = Error
      if (level === 'virtual') Error.stackTraceLimit = 0
      t.teardown(() => void (Error.stackTraceLimit = stackTraceLimit))
      for (const seed of seeds) {
        const plain = scenarioOf(seed, level)
        const scenario = isSharing ? withSharing(plain) : plain
        const outcome = await play(scenario)
        for (const line of outcome.story) missing.delete(/^#\d+ (.+?):/.exec(line)?.[1] ?? '')
        for (const one of outcome.findings.excused) excuses.set(one, (excuses.get(one) ?? 0) + 1)
        const [property] = outcome.findings.broken.keys()
        if (property === undefined) continue
        if (failed.length === 0) t.comment(await shortestStory(scenario, outcome, property))
        failed.push(seed)
      }
      for (const [excuse, times] of excuses) t.comment(`${times} of ${seeds.size}: ${excuse}`)
      t.strictSame(
        failed,
        [],
        `FLEET_LEVEL=${level} FLEET_PREFIXES=${prefixes} FLEET_SEED=n repeats one of these`,
      )
      if (level === 'real' && isUsualRun && isThorough && !isSharing)
        t.strictSame([...missing], [], 'the cluster has accepted every kind of action')
    },
  )
}

await t.test('a seed gives the same history each time', async (t) => {
  t.strictSame((await play(scenarioOf(1001))).story, (await play(scenarioOf(1001))).story)
})

if (isUsualRun && chosen.includes('real')) {
  await t.test('it finds that at feature level 15 a restriction stops other readers', async (t) => {
    for (const seed of upTo(100)) {
      const scenario = { ...scenarioOf(seed, 'real'), foundedAt: 15, featureLevel: 15 }
      if (!scenario.steps.some(({ word }) => word === 'restriction')) continue
      const { findings, story } = await play(scenario)
      if (!findings.broken.has('no history')) continue
      t.match(findings.broken.get('no history'), /does not start.*UNPROVEN/)
      t.match(story.join('\n'), /^#\d+ restriction/m)
      return
    }
    t.fail('No history shows it.')
  })
}
