// @slow
/**
 * A few dozen virtual seconds of whole clusters on every run; `npm run simulate -- --level cluster`
 * runs as many seeds as there is time for. A failure names the seed and every option.
 */
import t from 'tap'
import {
  changePrefix,
  checkHistory,
  type Operation,
} from '../../../../cluster/testing/chaos/linearizability/index.js'
import { isThorough, onlyThorough } from '../../../support/thorough.js'
import { work } from '../job.js'
import { shrink } from '../shrink.js'
import { failureKind, levels } from '../level.js'
import { clusterOptionsFromSeed, type ClusterMutant, type ClusterOptions } from './options.js'
import { simulateCluster, type ClusterReport } from './simulate-cluster.js'

t.setTimeout(0)

/** Short, so that the whole file takes seconds. */
const short = { faultyMs: 6_000 }

const fixed = new Map<number, ClusterReport>()

await t.test('fixed seeds: safe under faults, and live after them', async (t) => {
  for (const seed of [3, 5, 8, 11, 13, 14]) {
    const report = await simulateCluster(seed, short)
    fixed.set(seed, report)
    t.ok(report.committed > 0, `seed ${seed}: ${report.digest}`)
  }
  const total = (what: (report: ClusterReport) => number): number =>
    [...fixed.values()].reduce((sum, report) => sum + what(report), 0)
  t.ok(total(({ activated }) => activated) > 20, 'changes went live')
  t.ok(total(({ readsAnswered }) => readsAnswered) > 10, 'reads were answered')
  t.ok(total(({ batchesWatched }) => batchesWatched) > 10, 'watchers saw them')
  t.ok(total(({ starts }) => starts) > 25, 'nodes were started again')
})

await t.test('the nodes change under load and faults', onlyThorough, async (t) => {
  const report = await simulateCluster(26, { nodes: 3, faultyMs: 10_000, membershipEveryMs: 400 })
  t.ok(report.memberships > 0, `${report.memberships} governed changes of the nodes`)
})

await t.test('members are replaced while machines die for good, and logs are short', async (t) => {
  let memberships = 0
  let lost = 0
  for (const seed of [2, 7, 12, 32]) {
    t.ok(clusterOptionsFromSeed(seed).attrition, `seed ${seed} is drawn for it`)
    const report = await simulateCluster(seed, { faultyMs: 10_000 })
    memberships += report.memberships
    lost += report.faults['lost machine'] ?? 0
  }
  t.ok(memberships > 2, `${memberships} governed changes of the nodes`)
  t.ok(lost > 2, `${lost} machines lost`)
})

await t.test('messages come too late by log time, and count for nothing', async (t) => {
  const jumping = { nodes: 3, clockJumpEveryMs: 2_000, clients: 4, thinkMs: 20 }
  const options = { ...jumping, faultyMs: 15_000, shortLifeChance: 0.5, attrition: false }
  let expired = 0
  // Whether it happens to one seed changes with every message that a node sends more.
  for (const seed of [1, 2, 3, 4, 5, 6, 7, 8]) {
    const report = await simulateCluster(seed, options)
    t.ok(report.activated > 0, `seed ${seed}: ${report.digest}`)
    expired += report.expired
    if (expired > 0 && !isThorough) break
  }
  t.ok(expired > 0, `${expired} messages expired`)
})

await t.test('clocks that are days off for a moment leave nothing behind', async (t) => {
  const shifting = { nodes: 3, clockShiftEveryMs: 800, crashEveryMs: 2_000, clockJumpEveryMs: 0 }
  // By a year, too: then nobody could sign anything any more. That people can is asked at the end.
  for (const seed of isThorough ? [1, 2, 3] : [1]) {
    const report = await simulateCluster(seed, { ...short, ...shifting })
    t.ok((report.faults['clock shift'] ?? 0) > 2, `seed ${seed}: ${report.digest}`)
  }
})

await t.test('after a majority has booted a year ahead, people set the time back', async (t) => {
  const booting = { nodes: 3, bootAheadMs: 365 * 24 * 60 * 60 * 1000, faultyMs: 2_000 }
  // An upgrade would start below the level that can set the time back.
  const steady = { membershipEveryMs: 0, upgradeEveryMs: 0 }
  const { machines } = await simulateCluster(3, { ...booting, ...steady })
  t.equal(machines['log time set back'], 1)
})

await t.test('people with real signatures', async (t) => {
  const report = await simulateCluster(3, { ...short, realSignatures: true, forgedChance: 0.2 })
  t.ok(report.activated > 0)
})

await t.test('a seed gives the same events each time', async (t) => {
  const digests = new Set<string>()
  for (const seed of [11, 13]) {
    const again = await simulateCluster(seed, short)
    t.same(again, fixed.get(seed))
    digests.add(again.digest)
  }
  t.equal(digests.size, 2, 'and another seed gives others')
})

await t.test('proposals and decisions are judged as moves of their change', async (t) => {
  const told: Operation[] = []
  const busy = { ...short, clients: 4, thinkMs: 20 }
  await simulateCluster(11, busy, (history) => told.push(...history))
  const ofChanges = told.filter(({ key }) => key.startsWith(changePrefix))
  for (const op of ['put', 'cas', 'get'] as const) {
    t.ok(ofChanges.filter((each) => each.op === op && each.status === 'ok').length > 5, op)
  }
  t.equal(checkHistory(told).verdict, 'linearizable')
  const activated = ofChanges.find(({ op, value }) => op === 'cas' && value === 'ACTIVE')
  const end = Math.max(...told.map((each) => each.end ?? 0))
  const stale = { client: 'late', start: end + 1, end: end + 2, op: 'get', status: 'ok' } as const
  const late: Operation = { ...stale, key: activated?.key ?? '', result: 'OPEN' }
  t.equal(checkHistory([...told, late]).verdict, 'not linearizable', 'an old view is noticed')
})

// An oracle that cannot fail proves nothing: each way to break the world must be noticed.
const calm: Partial<ClusterOptions> = {
  nodes: 3,
  faultyMs: 10_000,
  clients: 4,
  thinkMs: 20,
  keys: 1,
  crashEveryMs: 0,
  strikeLeaderEveryMs: 0,
  membershipEveryMs: 0,
  rarePaths: false,
  attrition: false,
  dishonest: false,
}
const mutants: readonly [ClusterMutant, Partial<ClusterOptions>, string][] = [
  [
    'log writes are confirmed before they are durable',
    {},
    'what is committed is durable on a majority',
  ],
  [
    'reads are answered from the local state',
    { delayMeanMs: 40 },
    'a linearizable read sees what was known when it began',
  ],
  [
    'a verifier that accepts everything',
    { forgedChance: 0.5 },
    'an accepted message stands in the log where its result says',
  ],
  [
    'a watcher loses a batch',
    { watchers: 3 },
    'a watch is in order, without a gap or a repetition',
  ],
  ['one node judges signatures differently', {}, 'state digests are equal at an equal index'],
  [
    'a damaged log is cut where the damage begins',
    { rotEveryMs: 1_000, upgradeEveryMs: 0, replaceDiskEveryMs: 0 },
    'Entries are appended without a gap.',
  ],
  [
    'anybody may say who it is',
    { replaceDiskEveryMs: 2_000, rotEveryMs: 0, upgradeEveryMs: 0 },
    'a replaced disk is let in nowhere',
  ],
  [
    'a level is raised whoever knows it',
    { upgradeEveryMs: 6_000, replaceDiskEveryMs: 0, rotEveryMs: 0 },
    'a level is let into the log only when every member knows it',
  ],
  [
    'every wall clock is believed',
    { clockShiftEveryMs: 2_000 },
    'log time is never ahead of what a majority may believe',
  ],
]
for (const [mutant, change, sentence] of mutants) {
  await t.test(`mutant: ${mutant}`, async (t) => {
    for (let seed = 1; seed <= 20; seed += 1) {
      try {
        await simulateCluster(seed, { ...calm, ...change, mutant })
      } catch (thrown) {
        t.equal(failureKind(thrown), sentence)
        t.match((thrown as Error).message, `seed ${seed}: `, 'the seed stands in front')
        t.match((thrown as Error).message, '"partitionEveryMs"', 'and every option')
        return
      }
    }
    t.fail('not caught in 20 seeds')
  })
}

await t.test('a failure is shrunk, to the same options each time', async (t) => {
  const mutant = 'disk loses synced entries'
  const change = { mutant, nodes: 3, faultyMs: 6_000, crashEveryMs: 1_000, snapshotEveryEntries: 0 }
  for (let seed = 1; seed <= 20; seed += 1) {
    const done = await work({ level: 'core', seed, change, shrinks: false })
    if (done.kind === 'passed') continue
    const failing = { change, kind: done.failure.kind }
    const shrunk = await shrink(levels.core, seed, failing, 20)
    t.ok(Object.keys(shrunk.change).length > Object.keys(change).length, 'more is switched off')
    await t.rejects(levels.core.run(seed, shrunk.change), { message: /seed/ }, 'it still fails')
    t.same(await shrink(levels.core, seed, failing, 20), shrunk)
    return
  }
  t.fail('not caught in 20 seeds')
})
