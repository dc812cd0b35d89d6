import t from 'tap'
import { pino } from 'pino'
import { LeaderHandover } from '../../../../src/server/node/health/elections.js'
import type { Event, RaftStatus } from '../../../../src/core/raft/index.js'
import { logIndex } from '../../../../src/core/raft/index.js'
import type { NodeHealth } from '../../../../src/domain/incidents/index.js'

const healthy = (node: string): NodeHealth => ({ node, score: 0, symptoms: [], since: 0, why: '' })
const unhealthy = (node: string): NodeHealth => ({
  ...healthy(node),
  score: 0.8,
  symptoms: ['slow-disk'],
})

/** Of three nodes this is `a`; all have the whole log. */
function watched() {
  const harness = {
    nowMs: 0,
    leader: 'a',
    asked: [] as (string | null)[],
    isolated: [] as readonly string[],
    handover: null as LeaderHandover | null,
    examine: (all: readonly NodeHealth[], seconds = 1) => {
      for (let at = 0; at < seconds; at += 1) {
        harness.nowMs += 1_000
        harness.handover?.examined(all)
      }
    },
  }
  const peer = (id: string) => ({ id, matchIndex: logIndex(9) }) as RaftStatus['peers'][number]
  harness.handover = new LeaderHandover({
    nodeId: 'a',
    raft: () => ({
      leader: harness.leader,
      voters: ['a', 'b', 'c'],
      peers: ['b', 'c', 'learner'].map(peer),
      commitIndex: logIndex(9),
    }),
    nowMs: () => harness.nowMs,
    isolated: () => harness.isolated,
    push: (event: Event) => {
      if (event.kind === 'transferLeadership') harness.asked.push(event.to)
    },
    log: pino({ level: 'silent' }),
  })
  return harness
}

await t.test('a sick leader asks a voter that is well, and nobody else does', (t) => {
  const harness = watched()
  harness.examine([healthy('a'), unhealthy('b'), healthy('c'), healthy('learner')])
  t.same(harness.asked, [], 'it is well')
  harness.examine([unhealthy('a'), unhealthy('b'), unhealthy('c'), healthy('learner')])
  t.same(harness.asked, [], 'no voter is better')
  harness.examine([unhealthy('a'), unhealthy('b'), healthy('c'), healthy('learner')])
  t.same(harness.asked, ['c'])
  t.equal(harness.handover?.count, 1)
  const other = watched()
  other.leader = 'b'
  other.examine([unhealthy('a'), healthy('b'), healthy('c')])
  t.same(other.asked, [], 'it does not lead')
  t.end()
})

await t.test('the more often leaders change, the longer a leader stays', (t) => {
  const harness = watched()
  const all = [unhealthy('a'), healthy('b'), healthy('c')]
  // Leadership comes back each time: what is wrong is not this node.
  const hour = 3_600
  harness.examine(all, hour)
  t.ok(harness.asked.length <= 12, `${harness.asked.length} in an hour`)
  t.ok(harness.asked.length >= 5, 'but it does not give up')
  t.end()
})

await t.test('changes that others caused count as well', (t) => {
  const harness = watched()
  for (const leader of ['a', 'b', 'c', 'b', 'a']) {
    harness.leader = leader
    harness.examine([healthy('a'), healthy('b'), healthy('c')])
  }
  const all = [unhealthy('a'), healthy('b'), healthy('c')]
  harness.examine(all, 30)
  t.same(harness.asked, [], 'four changes lately: it stays for 40 s')
  harness.examine(all, 10)
  t.same(harness.asked, ['b'])
  t.end()
})

await t.test('a leader that the cluster has isolated goes at once, however it fares', (t) => {
  const harness = watched()
  const all = [healthy('a'), healthy('b'), healthy('c')]
  for (const leader of ['a', 'b', 'a']) {
    harness.leader = leader
    harness.examine(all)
  }
  harness.isolated = ['a', 'b']
  harness.examine(all)
  t.same(harness.asked, ['c'])
  t.end()
})
