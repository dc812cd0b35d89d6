import t from 'tap'
import { SetBackMembers } from '../../../../src/server/node/membership/identity-watch.js'
import { PeerDisks } from '../../../../src/server/node/membership/peer-disks.js'
import { logIndex, term, type AppendReply } from '../../../../src/core/raft/index.js'

const matched = (index: number): AppendReply['result'] => ({
  kind: 'matched',
  matchIndex: logIndex(index),
})
const rejected = (index: number, hint: number): AppendReply['result'] => ({
  kind: 'rejected',
  rejectedIndex: logIndex(index),
  hintIndex: logIndex(hint),
  hintTerm: term(1),
})

type Answer = readonly [inTerm: number, session: number, result: AppendReply['result']]

/** What one node notices; `members` may change. */
function watching(members = [{ id: 'b', incarnation: 'b1' }]) {
  const lines: unknown[] = []
  const watch = new SetBackMembers({
    log: { error: (facts: unknown) => lines.push(facts) },
    wallMs: () => 77,
    members: () => members,
  })
  return { watch, lines, members }
}

function reported(answers: readonly Answer[]): readonly unknown[] {
  const { watch, lines } = watching()
  for (const [inTerm, session, result] of answers) {
    watch.answered({
      kind: 'appendReply',
      from: 'b',
      to: 'a',
      term: term(inTerm),
      session,
      result,
    })
  }
  return lines
}

const stand = (writes: number, lastTerm: number, lastIndex: number) => ({
  writes,
  lastTerm,
  lastIndex,
  setBack: [],
})

await t.test('a member that lacks what it has acknowledged in this term is reported once', (t) => {
  const found = reported([
    [3, 1, matched(20)],
    [3, 2, rejected(20, 8)],
    [3, 2, rejected(9, 8)],
    [3, 2, matched(20)],
  ])
  t.match(found, [{ peer: 'b', code: 'MEMBER_SET_BACK', acknowledged: 20, holds: 8 }])
  t.equal(found.length, 1)
  t.end()
})

await t.test('no report is made of', (t) => {
  const sound: Readonly<Record<string, readonly Answer[]>> = {
    'a member that lacks only what it never had': [
      [3, 1, matched(20)],
      [3, 1, rejected(30, 20)],
    ],
    // The next leader may have taken entries from it that were not committed.
    'entries that were acknowledged in an earlier term': [
      [3, 1, matched(20)],
      [5, 2, rejected(20, 8)],
    ],
    'a rejection that is repeated after the entries have arrived': [
      [3, 1, matched(5)],
      [3, 2, rejected(9, 5)],
      [3, 2, matched(20)],
      [3, 2, rejected(9, 5)],
    ],
    'an answer that comes late, of the stream before': [
      [3, 1, matched(5)],
      [3, 2, matched(20)],
      [3, 1, rejected(9, 5)],
    ],
  }
  for (const [why, answers] of Object.entries(sound)) t.same(reported(answers), [], why)
  t.end()
})

await t.test('a disk that has seen fewer writes than before went back, in whichever term', (t) => {
  const { watch, lines } = watching()
  watch.diskReportReceived('b', stand(9, 3, 20))
  // A new leader has taken entries away that were not committed: that is one write more.
  watch.diskReportReceived('b', stand(10, 2, 15))
  t.same(watch.all, [])
  watch.diskReportReceived('b', stand(4, 1, 7))
  t.match(lines, [{ peer: 'b', code: 'MEMBER_SET_BACK', acknowledged: 15, holds: 7 }])
  const known = { node: 'b', incarnation: 'b1', lastTerm: 2, lastIndex: 15, noticedMs: 77 }
  t.same(watch.all, [known])
  watch.diskReportReceived('b', stand(30, 4, 40))
  t.same(watch.all, [known], 'it stays known when the member has caught up')
  t.end()
})

await t.test(
  'a disk that went back while this node was down is found, however far it has come',
  (t) => {
    const heard = { startedMs: 100, writes: 9, lastTerm: 3, lastIndex: 20 }
    const before = [{ node: 'b', incarnation: 'b1', ...heard }]
    const wentBack = (incarnation: string, atMs: number, writes: number): boolean =>
      new PeerDisks(before).received('b', incarnation, {
        ...stand(50, 4, 60),
        start: { atMs, writes },
      }) !== null
    t.ok(wentBack('b1', 200, 8), 'it started with less than it had')
    t.notOk(wentBack('b1', 200, 9), 'it started with all that it had')
    t.notOk(wentBack('b1', 100, 2), 'the same process has gone on')
    t.notOk(wentBack('b2', 200, 0), 'another disk is another member')
    t.end()
  },
)

await t.test('what only another node says of a member keeps no entry from being replaced', (t) => {
  const { watch } = watching()
  const said = { node: 'b', incarnation: 'b1', lastTerm: 3, lastIndex: 20, noticedMs: 1 }
  watch.diskReportReceived('c', { ...stand(9, 3, 20), setBack: [said] })
  t.same([watch.all, watch.lostBy('b')], [[said], null])
  t.end()
})

await t.test('who has heard of it tells it on, until the member is replaced', (t) => {
  const one = watching()
  one.watch.diskReportReceived('b', stand(9, 3, 20))
  one.watch.diskReportReceived('b', stand(4, 1, 7))
  const other = watching([...one.members])
  other.watch.diskReportReceived('a', { ...stand(50, 3, 20), setBack: one.watch.all })
  t.same(other.watch.all, one.watch.all)
  other.members.splice(0, 1, { id: 'b', incarnation: 'b2' })
  t.same(other.watch.all, [], 'another disk is another member')
  other.watch.diskReportReceived('a', { ...stand(50, 3, 20), setBack: one.watch.all })
  t.same(other.watch.all, [], 'and those who have not heard so yet change nothing')
  t.end()
})
