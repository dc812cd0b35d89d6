// @slow
/** The two properties about a dishonest member and agent hold, and each of them can fail. */
import t from 'tap'
import { features } from '../../../../../src/core/approval/index.js'
import { failureKind } from '../../level.js'
import { activateNothing } from '../ledger.js'
import { clusterOptionsFromSeed, type ClusterOptions } from '../options.js'
import { simulateCluster } from '../simulate-cluster.js'
import { removable } from './defenders.js'

t.setTimeout(0)

/** Without what only costs time here. The campaigns have it all. */
const short = {
  dishonest: true,
  nodes: 3,
  faultyMs: 6_000,
  realSignatures: false,
  membershipEveryMs: 0,
  rarePaths: false,
  watchers: 0,
}

function failureOf(seed: number, change: Partial<ClusterOptions>): Promise<string> {
  return simulateCluster(seed, { ...short, ...change }).then(() => 'passed', failureKind)
}

await t.test('they activate nothing, and the others remove them', async (t) => {
  const answers = new Set<string>()
  for (const seed of [4, 9]) {
    const report = await simulateCluster(seed, short)
    t.equal(report.dishonestRemoved, 2, `seed ${seed}: ${report.digest}`)
    for (const answer of Object.keys(report.dishonestAnswers)) answers.add(answer)
  }
  // Messages that were all malformed would prove nothing.
  const expected = [
    'accepted propose',
    'accepted approve',
    'accepted reject',
    'accepted revoke',
    'SELF_APPROVAL',
    'AGENT_CANNOT_APPROVE',
    'KEY_USE',
    'QUOTA_EXCEEDED',
    'BAD_SIGNATURE',
  ]
  t.same(
    expected.filter((answer) => !answers.has(answer)),
    [],
    'their messages reach the rules',
  )
})

await t.test('below the level of safeguards, the member blocks her own removal', async (t) => {
  t.equal(await failureOf(4, { featureLevel: features.safeguards - 1, faultyMs: 0 }), removable)
})

await t.test(
  'with a verifier that accepts everything, they activate their own change',
  async (t) => {
    const broken = { mutant: 'a verifier that accepts everything', forgedChance: 0 } as const
    t.equal(await failureOf(4, { ...broken, faultyMs: 0 }), activateNothing)
  },
)

await t.test('every fifth seed has them, and the other options of a seed stay', (t) => {
  const seeds = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10]
  t.same(
    seeds.filter((seed) => clusterOptionsFromSeed(seed).dishonest),
    [4, 9],
  )
  const without = clusterOptionsFromSeed(4, { dishonest: false })
  t.same(clusterOptionsFromSeed(4), { ...without, dishonest: true, upgradeEveryMs: 0 })
  t.end()
})
