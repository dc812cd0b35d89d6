/** What was handed out to be applied is never truncated. */
import t from 'tap'
import { AppliedGuard } from '../../../../src/server/node/engine/raft-loop.js'
import {
  configurationOf,
  logIndex,
  term,
  type Entry,
  type RaftOutput,
} from '../../../../src/core/raft/index.js'

const entry = (index: number): Entry => ({
  index: logIndex(index),
  term: term(3),
  kind: 'noop',
  payload: new Uint8Array(),
})

type Checked = Parameters<AppliedGuard['check']>[0]

const nothing: Checked = { persist: null, apply: [], restore: null }

function cut(after: number): Checked {
  const persist = { truncateAfter: logIndex(after), entries: [entry(after + 1)] }
  return {
    ...nothing,
    persist: { ...persist, hardState: null } as unknown as RaftOutput['persist'],
  }
}

await t.test('a cut behind what is applied passes', async (t) => {
  const guard = new AppliedGuard(5)
  guard.check(cut(5))
  guard.check({ ...nothing, apply: [entry(6), entry(7)] })
  guard.check(cut(7))
  t.pass()
})

await t.test('one before it halts the node, with the evidence', async (t) => {
  t.throws(() => new AppliedGuard(5).check(cut(4)), {
    code: 'RAFT_SAFETY_VIOLATION',
    details: { truncateAfter: 4, applied: 5, next: { index: 5, term: 3 }, term: null },
  })
  const applied = new AppliedGuard(0)
  applied.check({ ...nothing, apply: [entry(1), entry(2)] })
  t.throws(() => applied.check(cut(1)), { code: 'RAFT_SAFETY_VIOLATION' })
  const restored = new AppliedGuard(0)
  const configuration = configurationOf(['1'])
  const at = { index: logIndex(9), term: term(3), configuration, configurationIndex: logIndex(0) }
  restored.check({ ...nothing, restore: at })
  t.throws(() => restored.check(cut(8)), { code: 'RAFT_SAFETY_VIOLATION' })
})
