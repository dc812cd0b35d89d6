import t from 'tap'
import { findCommittedConflict } from '../../../../src/server/node/membership/other-history.js'
import { logIndex, term, type Message, type Raft } from '../../../../src/core/raft/index.js'

/** Five entries of term 2, the last of them not committed. */
const raft = {
  termAt: (index: number) => (index <= 5 ? term(2) : null),
  status: () => ({ commitIndex: 4, term: 3 }),
} as unknown as Raft

const append = (inTerm: number, first: number, terms: readonly number[]): Message => ({
  kind: 'append',
  from: 'b',
  to: 'a',
  term: term(inTerm),
  session: 1,
  commit: logIndex(0),
  prevIndex: logIndex(first - 1),
  prevTerm: term(2),
  entries: terms.map((each, n) => ({
    index: logIndex(first + n),
    term: term(each),
    kind: 'command' as const,
    payload: new Uint8Array(),
  })),
})

await t.test('a leader with other entries than the committed ones is met before the core', (t) => {
  const found = findCommittedConflict(append(3, 3, [2, 3, 3]), raft)
  t.match(found, { code: 'RAFT_SAFETY_VIOLATION' })
  t.match(found?.evidence, { leader: 'b', index: 4, ownTerm: 2, otherTerm: 3 })
  t.match(found?.message, /only this node has what they lost/)
  t.end()
})

await t.test(
  'nor may a leader that was set back replace what it held together with this node',
  (t) => {
    const overwrites = append(3, 5, [3, 3])
    const found = findCommittedConflict(overwrites, raft, { lastTerm: 2, lastIndex: 5 })
    t.match(found?.evidence, { index: 5, ownTerm: 2, otherTerm: 3 })
    t.equal(findCommittedConflict(overwrites, raft, { lastTerm: 2, lastIndex: 4 }), null)
    t.equal(findCommittedConflict(overwrites, raft, { lastTerm: 1, lastIndex: 5 }), null)
    t.end()
  },
)

await t.test('nothing is said of', (t) => {
  const sound: Readonly<Record<string, Message>> = {
    'what comes again': append(3, 3, [2, 2, 2]),
    'entries that were never committed': append(3, 5, [3, 3]),
    'what goes on behind the log': append(3, 6, [3]),
    'a leader of the past': append(2, 3, [1]),
    'a sign of life': append(3, 6, []),
  }
  for (const [why, message] of Object.entries(sound))
    t.equal(findCommittedConflict(message, raft), null, why)
  t.end()
})
