import t from 'tap'
import {
  noticeEntries,
  noticeGapMs,
  PeerSender,
} from '../../../../src/server/node/engine/peer-sender.js'
import { logIndex, term, type Append, type Message } from '../../../../src/core/raft/index.js'
import { ManualClock } from '../../../support/manual-clock.js'

/** With the entry behind `after`, or with none. */
function append(to: string, at: { after: number; commit: number; isEmpty?: true }): Append {
  const entry = { index: logIndex(at.after + 1), term: term(2), payload: new Uint8Array() }
  return {
    kind: 'append',
    from: 'a',
    to,
    term: term(2),
    session: 1,
    prevIndex: logIndex(at.after),
    prevTerm: term(1),
    commit: logIndex(at.commit),
    entries: at.isEmpty ? [] : [{ ...entry, kind: 'command' }],
  }
}

const notice = (to: string, commit: number): Append =>
  append(to, { after: commit, commit, isEmpty: true })

/** A leader that has just told of the commit of entry 1. */
function busy() {
  const clock = new ManualClock()
  const sent: Message[] = []
  const peers = { send: (_to: string, messages: readonly Message[]) => void sent.push(...messages) }
  const sender = new PeerSender({ clock, peers })
  sender.send([notice('b', 1), notice('c', 1)])
  return { clock, sender, taken: () => sent.splice(0), first: sent.splice(0) }
}

await t.test('a commit after a quiet while is told at once, to all', async (t) => {
  const { clock, sender, taken, first } = busy()
  t.same(first, [notice('b', 1), notice('c', 1)])
  clock.pass(noticeGapMs)
  sender.send([notice('b', 2), notice('c', 2)])
  t.same(taken(), [notice('b', 2), notice('c', 2)])
})

await t.test('commits that follow closely are told together; entries never wait', async (t) => {
  const { clock, sender, taken } = busy()
  sender.send([notice('b', 2)])
  t.same(taken(), [])
  sender.send([append('b', { after: 2, commit: 2 })])
  sender.send([append('b', { after: 3, commit: 3 })])
  t.same(taken(), [append('b', { after: 2, commit: 1 }), append('b', { after: 3, commit: 1 })])
  clock.pass(noticeGapMs)
  t.same(taken(), [{ ...notice('b', 3), prevIndex: 4, prevTerm: 2 }], 'behind the last entry sent')
  clock.pass(10 * noticeGapMs)
  t.same(taken(), [])
})

await t.test('what somebody waits for is told at once, and once', async (t) => {
  const { clock, sender, taken } = busy()
  sender.send([notice('b', 2), notice('c', 2)])
  sender.announceCommit()
  t.same(taken(), [notice('b', 2), notice('c', 2)])
  clock.pass(noticeGapMs)
  t.same(taken(), [])
})

await t.test(
  'many entries are told at once, and a peer that was left out hears later',
  async (t) => {
    const { clock, sender, taken } = busy()
    sender.send([notice('b', 2), notice('c', 2)])
    sender.send([notice('b', 1 + noticeEntries)])
    t.same(taken(), [notice('b', 1 + noticeEntries)])
    clock.pass(noticeGapMs)
    t.same(taken(), [notice('c', 2)])
  },
)

await t.test('nothing is told after the stop', async (t) => {
  const { clock, sender, taken } = busy()
  sender.send([notice('b', 2)])
  sender.stop()
  clock.pass(noticeGapMs)
  t.same(taken(), [])
})
