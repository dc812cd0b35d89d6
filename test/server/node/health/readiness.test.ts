import t from 'tap'
import { Readiness } from '../../../../src/server/node/health/health-watch.js'
import { logIndex, term, type Append, type RaftStatus } from '../../../../src/core/raft/index.js'

const append = (from: string, inTerm: number, commit: number): Append => ({
  kind: 'append',
  from,
  to: 'node-1',
  term: term(inTerm),
  session: 1,
  prevIndex: logIndex(0),
  prevTerm: term(0),
  entries: [],
  commit: logIndex(commit),
})

const follows = (leader: string | null, inTerm: number, applied: number): RaftStatus =>
  ({ leader, term: term(inTerm), appliedIndex: logIndex(applied) }) as RaftStatus

await t.test('ready once what the leader first called committed is applied', (t) => {
  const readiness = new Readiness()
  t.equal(readiness.isReady(follows('node-2', 3, 9)), false, 'nothing was heard')
  readiness.appendReceived(append('node-2', 3, 7))
  readiness.appendReceived(append('node-2', 3, 50))
  t.equal(readiness.isReady(follows('node-2', 3, 6)), false)
  t.equal(readiness.isReady(follows('node-2', 3, 7)), true)
  t.equal(readiness.isReady(follows(null, 3, 7)), false, 'without a leader')
  t.equal(readiness.isReady(follows('node-3', 4, 7)), true, 'it stays caught up')
  t.end()
})

await t.test('what another than the leader calls committed says nothing', (t) => {
  const readiness = new Readiness()
  readiness.appendReceived(append('node-3', 9, Number.MAX_SAFE_INTEGER))
  t.equal(readiness.isReady(follows('node-2', 3, 7)), false)
  readiness.appendReceived(append('node-2', 3, 7))
  t.equal(readiness.isReady(follows('node-2', 3, 7)), true)
  t.end()
})

await t.test('the commit index of a leader that was lost does not hold the node back', (t) => {
  const readiness = new Readiness()
  readiness.appendReceived(append('node-2', 3, Number.MAX_SAFE_INTEGER))
  t.equal(readiness.isReady(follows('node-2', 3, 7)), false)
  readiness.appendReceived(append('node-3', 4, 7))
  t.equal(readiness.isReady(follows('node-3', 4, 7)), true)
  t.end()
})

await t.test('a node that leads is ready with its own no-op', (t) => {
  const readiness = new Readiness()
  readiness.becameLeader({ id: 'node-1', term: term(2), index: 5 })
  t.equal(readiness.isReady(follows('node-1', 2, 4)), false)
  t.equal(readiness.isReady(follows('node-1', 2, 5)), true)
  t.end()
})

await t.test('a late word of an earlier leader does not hold back the one that leads', (t) => {
  const readiness = new Readiness()
  readiness.becameLeader({ id: 'node-1', term: term(3), index: 5 })
  readiness.appendReceived(append('node-2', 2, 4))
  t.equal(readiness.isReady(follows('node-1', 3, 4)), false)
  t.equal(readiness.isReady(follows('node-1', 3, 5)), true)
  t.end()
})
