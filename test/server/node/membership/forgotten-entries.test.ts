import t from 'tap'
import { mayReachRaft } from '../../../../src/server/node/membership/identity-watch.js'
import { logIndex, term, type Message } from '../../../../src/core/raft/index.js'

const end = (lastTerm: number, lastIndex: number) => ({
  lastTerm: term(lastTerm),
  lastIndex: logIndex(lastIndex),
})
const to = { from: 'b', to: 'a', term: term(5) }
const vote = (lastTerm: number, lastIndex: number): Message => ({
  kind: 'vote',
  transfer: false,
  ...to,
  ...end(lastTerm, lastIndex),
})
const preVote = (lastTerm: number, lastIndex: number): Message => ({
  kind: 'preVote',
  ...to,
  ...end(lastTerm, lastIndex),
})
const granted = (is: boolean): Message => ({ kind: 'voteReply', granted: is, ...to })

await t.test('a node that went back elects nobody who lacks what it had', (t) => {
  const had = end(3, 20)
  const behind = { had, own: end(3, 8), others: [end(3, 20), end(3, 8)] }
  const cases: readonly (readonly [
    why: string,
    message: Message,
    known: typeof behind,
    heard: boolean,
  ])[] = [
    ['a candidate that went back as well', vote(3, 8), behind, false],
    ['its question whether it may', preVote(2, 99), behind, false],
    ['a candidate that has everything', vote(3, 20), behind, true],
    ['one with entries of a later term', preVote(4, 9), behind, true],
    ['a vote for this node itself', granted(true), behind, false],
    ['a refusal', granted(false), behind, true],
    ['once it has everything again', vote(3, 8), { ...behind, own: end(3, 20) }, true],
    ['nobody is left who has it', vote(3, 8), { ...behind, others: [end(3, 8)] }, true],
  ]
  for (const [why, message, known, heard] of cases)
    t.equal(mayReachRaft(message, known), heard, why)
  const nothing = { had: null, own: end(1, 1), others: [] }
  t.equal(mayReachRaft(vote(0, 0), nothing), true, 'whoever forgot nothing hears all')
  t.end()
})
