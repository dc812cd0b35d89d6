import t from 'tap'
import { pino } from 'pino'
import { Handover } from '../../../src/node/health/elections.js'
import type { Event, RaftStatus } from '../../../src/raft/index.js'
import { logIndex } from '../../../src/raft/index.js'
import type { NodeHealth } from '../../../src/incidents/index.js'

const well = (node: string): NodeHealth => ({ node, score: 0, symptoms: [], since: 0, why: '' })
const sick = (node: string): NodeHealth => ({ ...well(node), score: 0.8, symptoms: ['slow-disk'] })

/** Of three nodes this is `a`; all have the whole log. */
function watched() {
  const world = {
    nowMs: 0,
    leader: 'a',
    asked: [] as (string | null)[],
    isolated: [] as readonly string[],
    handover: null as Handover | null,
    examine: (all: readonly NodeHealth[], seconds = 1) => {
      for (let at = 0; at < seconds; at += 1) {
        world.nowMs += 1_000
        world.handover?.examined(all)
      }
    },
  }
  const peer = (id: string) => ({ id, matchIndex: logIndex(9) }) as RaftStatus['peers'][number]
  world.handover = new Handover({
    nodeId: 'a',
    raft: () => ({
      leader: world.leader,
      voters: ['a', 'b', 'c'],
      peers: ['b', 'c', 'learner'].map(peer),
      commitIndex: logIndex(9),
    }),
    nowMs: () => world.nowMs,
    isolated: () => world.isolated,
    push: (event: Event) => {
      if (event.kind === 'transferLeadership') world.asked.push(event.to)
    },
    log: pino({ level: 'silent' }),
  })
  return world
}

await t.test('a sick leader asks a voter that is well, and nobody else does', (t) => {
  const world = watched()
  world.examine([well('a'), sick('b'), well('c'), well('learner')])
  t.same(world.asked, [], 'it is well')
  world.examine([sick('a'), sick('b'), sick('c'), well('learner')])
  t.same(world.asked, [], 'no voter is better')
  world.examine([sick('a'), sick('b'), well('c'), well('learner')])
  t.same(world.asked, ['c'])
  t.equal(world.handover?.count, 1)
  const other = watched()
  other.leader = 'b'
  other.examine([sick('a'), well('b'), well('c')])
  t.same(other.asked, [], 'it does not lead')
  t.end()
})

await t.test('the more often leaders change, the longer a leader stays', (t) => {
  const world = watched()
  const all = [sick('a'), well('b'), well('c')]
  // Leadership comes back each time: what is wrong is not this node.
  const hour = 3_600
  world.examine(all, hour)
  t.ok(world.asked.length <= 12, `${world.asked.length} in an hour`)
  t.ok(world.asked.length >= 5, 'but it does not give up')
  t.end()
})

await t.test('changes that others caused count as well', (t) => {
  const world = watched()
  for (const leader of ['a', 'b', 'c', 'b', 'a']) {
    world.leader = leader
    world.examine([well('a'), well('b'), well('c')])
  }
  const all = [sick('a'), well('b'), well('c')]
  world.examine(all, 30)
  t.same(world.asked, [], 'four changes lately: it stays for 40 s')
  world.examine(all, 10)
  t.same(world.asked, ['b'])
  t.end()
})

await t.test('a leader that the cluster has isolated goes at once, however it fares', (t) => {
  const world = watched()
  const all = [well('a'), well('b'), well('c')]
  for (const leader of ['a', 'b', 'a']) {
    world.leader = leader
    world.examine(all)
  }
  world.isolated = ['a', 'b']
  world.examine(all)
  t.same(world.asked, ['c'])
  t.end()
})
