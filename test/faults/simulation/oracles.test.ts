/** The observer itself, on orders of events that few seeds reach. */
import t from 'tap'
import { logIndex, term, type RaftOutput, type RaftOptions } from '../../../src/core/raft/index.js'
import { bytes, electionTicksMax, optionsOf } from '../../core/raft/group.js'
import { ObservedRaft } from './cluster/observed-raft.js'
import { LogView } from './log-view.js'
import { Oracles } from './oracles.js'

function observed(change: Partial<RaftOptions> = {}) {
  const disk = { isHonest: true, holds: () => disk.isHonest }
  const oracles = new Oracles(new Map([['a', disk]]), {
    describe: ({ payload }) => payload.join(),
    committed: () => undefined,
  })
  const usual = optionsOf('a', ['a'])
  const options = { ...usual, limits: { ...usual.limits, applyingBytesMax: 1 }, ...change }
  const raft = new ObservedRaft(options, 'a', oracles, new LogView(options.anchor, options.entries))
  return { raft, oracles, disk }
}

/** The disk writes at once; nothing is reported as applied. */
function drain(raft: ObservedRaft): readonly RaftOutput[] {
  const outputs: RaftOutput[] = []
  for (let output = raft.takeOutput(); output !== null; output = raft.takeOutput()) {
    outputs.push(output)
    if (output.persist !== null) raft.step({ kind: 'persisted', token: output.persist.token })
  }
  return outputs
}

/** A lone leader that has restarted with a command to apply, and whose no-op is being written. */
function withFullApplyWindow() {
  const entries = [
    { index: logIndex(1), term: term(1), kind: 'command', payload: bytes('old') } as const,
  ]
  const hardState = { term: term(1), votedFor: 'a', commit: logIndex(0) }
  const context = observed({ entries, hardState })
  const { raft } = context
  raft.step({ kind: 'tick', ticks: electionTicksMax })
  drain(raft)
  raft.step({ kind: 'propose', id: 1, payload: bytes('new') })
  const token = raft.takeOutput()?.persist?.token ?? 0
  raft.step({ kind: 'persisted', token })
  return context
}

await t.test('a commit is seen in a drain that has no output', async (t) => {
  const { raft, oracles } = withFullApplyWindow()
  t.equal(raft.takeOutput(), null)
  t.equal(raft.status().commitIndex, 3)
  t.equal(oracles.committed.length, 3)
  raft.step({ kind: 'applied', index: logIndex(1) })
  const applied = drain(raft).flatMap(({ apply }) => apply.map(({ index }) => index))
  t.same(applied, [2, 3], 'and its entries may be applied later')
})

await t.test('such a commit must be durable on a majority too', async (t) => {
  const { raft, disk } = withFullApplyWindow()
  disk.isHonest = false
  t.throws(() => raft.takeOutput(), { message: /^what is committed is durable on a majority/ })
})

await t.test('a node that starts with a commit index that nobody reached is noticed', async (t) => {
  const { raft } = observed({
    entries: [{ index: logIndex(1), term: term(1), kind: 'command', payload: bytes('old') }],
    hardState: { term: term(1), votedFor: 'a', commit: logIndex(1) },
  })
  t.throws(() => raft.takeOutput(), { message: /^a commit index names an entry that was seen/ })
})
