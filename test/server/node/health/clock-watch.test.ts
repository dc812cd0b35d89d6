import t, { type Test } from 'tap'
import { ClockWatch } from '../../../../src/server/node/health/clock-watch.js'
import { VitalsExchange } from '../../../../src/server/node/health/vitals-exchange.js'
import { ManualClock, startMs } from '../../../support/manual-clock.js'

const minute = 60_000
const hour = 60 * minute
const year = 365 * 24 * hour
const vitals = { diskMs: 1, pausedMs: 0, links: [] }

/** Nodes that tell each other their clocks once a second; `skews` is by how much each clock is ahead. */
function clusterOf(skews: Readonly<Record<string, number>>) {
  const ids = Object.keys(skews)
  const silent = new Set<string>()
  const lines: string[] = []
  const nodes = new Map(
    ids.map((id) => {
      const clock = new ManualClock()
      clock.skewMs = skews[id] ?? 0
      const watch = new ClockWatch({
        nodeId: id,
        clock,
        voters: () => ids,
        log: {
          warn: (facts: { readonly problem: string }) => lines.push(`${id}: ${facts.problem}`),
          info: (text: string) => lines.push(`${id}: ${text}`),
        } as never,
      })
      const exchange: VitalsExchange = new VitalsExchange({
        clock,
        peers: {
          sendFrame: (to, frame) => {
            if (frame.kind !== 'vitals' || silent.has(id) || silent.has(to)) return false
            nodes.get(to)?.exchange.received(id, frame.report)
            return true
          },
        },
        tripTook: () => undefined,
        clockShown: (peer, word) => {
          watch.shown(peer, word)
        },
      })
      return [id, { clock, watch, exchange }] as const
    }),
  )
  const node = (id: string) => {
    const found = nodes.get(id)
    if (found === undefined) throw new Error(id)
    return found
  }
  return {
    node,
    lines,
    silent,
    pass: (seconds: number) => {
      for (let at = 0; at < seconds; at += 1) {
        for (const { clock } of nodes.values()) clock.pass(1_000)
        for (const [id, { watch, exchange }] of nodes) {
          watch.examine(ids)
          exchange.send(
            ids.filter((other) => other !== id),
            vitals,
          )
        }
      }
    },
    /** Returns how far the time that each node uses is from the true time. */
    offBy: () =>
      ids.map((id) => {
        const { clock, watch } = node(id)
        return Math.round((watch.clock.wallMs() - startMs - clock.nowMs) / 1_000)
      }),
  }
}

for (const ms of [6 * minute, -6 * minute, 3 * hour, -3 * hour, year, -year]) {
  await t.test(`one clock of three is wrong by ${ms / minute} minutes`, (t) => {
    const cluster = clusterOf({ a: ms, b: 0, c: 40 })
    cluster.pass(3)
    t.same(cluster.offBy(), [0, 0, 0], 'its node judges by that of the others')
    for (const id of ['a', 'b', 'c']) {
      const { clocks, problem } = cluster.node(id).watch.facts
      t.same(
        clocks.map(({ isWrong }) => isWrong),
        [true, false, false],
      )
      t.match(problem, ms > 0 ? /^The clock of a is .* ahead of the others/ : /behind the others/)
    }
    t.end()
  })
}

await t.test('it is said once when it begins, and once when it is over', (t) => {
  const cluster = clusterOf({ a: 0, b: 0, c: 0 })
  cluster.pass(20)
  t.same(cluster.lines, [])
  cluster.node('b').clock.skewMs = 6 * minute
  t.same(cluster.offBy(), [0, 360, 0], 'at first it cannot know who is right')
  cluster.pass(60)
  t.same(cluster.offBy(), [0, 0, 0])
  const setIt = 'Correct it, and check the time service (NTP) on that machine.'
  const begun = ['a', 'b', 'c'].map(
    (id) => `${id}: The clock of b is 6 minutes ahead of the others. ${setIt}`,
  )
  t.same([...cluster.lines].sort(), begun)
  cluster.lines.length = 0
  cluster.node('b').clock.skewMs = 0
  t.same(cluster.offBy(), [0, 0, 0], 'no correction is left')
  cluster.pass(30)
  t.same(
    [...cluster.lines].sort(),
    ['a', 'b', 'c'].map((id) => `${id}: the clocks of the nodes agree again`),
  )
  t.equal(cluster.node('a').watch.facts.problem, null)
  t.end()
})

const undecided = (t: Test, skews: Readonly<Record<string, number>>, said: RegExp): void => {
  const cluster = clusterOf(skews)
  cluster.pass(5)
  t.same(
    cluster.offBy(),
    Object.values(skews).map((ms) => ms / 1_000),
    'each keeps its own clock',
  )
  for (const id of Object.keys(skews)) t.match(cluster.node(id).watch.facts.problem, said)
  t.end()
}

await t.test('two of three are wrong in different ways: nobody can tell which', (t) => {
  undecided(
    t,
    { a: 6 * minute, b: 0, c: -3 * hour },
    /^The clocks of the nodes are up to 3 hours apart, .*: . is .* (ahead of|behind) ., . is /,
  )
})

await t.test('of two nodes nobody can tell either', (t) => {
  undecided(
    t,
    { a: 6 * minute, b: 0 },
    /^The clocks .* 6 minutes apart, .*: . is 6 minutes (ahead of|behind) .\. Compare/,
  )
})

await t.test('a node that hears nobody keeps its own clock', (t) => {
  const cluster = clusterOf({ a: 6 * minute, b: 0, c: 0 })
  cluster.pass(3)
  cluster.silent.add('a')
  cluster.pass(9)
  t.same(cluster.offBy(), [0, 0, 0])
  cluster.pass(5)
  t.same(cluster.offBy(), [360, 0, 0])
  t.end()
})
