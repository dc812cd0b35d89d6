/** Checks that the Raft loop stops after a failed disk write and acknowledges nothing more. */
import assert from 'node:assert/strict'
import { systemClock } from '../../../../src/server/node/clock.js'
import { RaftLoop } from '../../../../src/server/node/engine/raft-loop.js'
import { Raft, initialSnapshot, logIndex, origin, term } from '../../../../src/core/raft/index.js'
import type { Event, Message } from '../../../../src/core/raft/index.js'
import { MemoryLogDisk } from '../../../support/memory-stores.js'
import { electionTicksMax, electionTicksMin, heartbeatTicks } from '../cluster/scenario-cluster.js'
import type { CodedScenario } from './scenario.js'

const others = ['2', '3']
const mebibyte = 1 << 20

/** Node 1 of three, with its real loop. The scenario plays the other two. */
class Loop {
  readonly sent: Message[] = []
  readonly failures: unknown[] = []
  writes = 0
  refusesNextWrite = false
  readonly core: Raft
  private readonly drive: RaftLoop

  constructor() {
    const { logStore, recovered } = new MemoryLogDisk().open()
    this.core = new Raft({
      id: '1',
      snapshot: initialSnapshot(['1', ...others]),
      anchor: origin,
      hardState: recovered.hardState,
      entries: recovered.entries,
      applied: logIndex(0),
      heartbeatTicks,
      electionTicksMin,
      electionTicksMax,
      refusalTicksMax: 4,
      limits: {
        appendBytesMax: mebibyte,
        inflightMessagesMax: 256,
        inflightBytesMax: mebibyte,
        uncommittedBytesMax: mebibyte,
        applyingBytesMax: mebibyte,
        keptEntries: 1000,
        pinTicksMax: 1000,
        pinnedBytesMax: mebibyte,
      },
      random: () => 0.5,
      trace: false,
    })
    this.drive = new RaftLoop({
      core: this.core,
      logStore: {
        write: (batch) => {
          this.writes += 1
          if (!this.refusesNextWrite) return logStore.write(batch)
          this.refusesNextWrite = false
          return Promise.reject(new Error('EIO'))
        },
      },
      defer: setImmediate,
      applied: 0,
      clock: systemClock,
      peers: { send: (_to, messages) => this.sent.push(...messages) },
      apply: () => undefined,
      restore: () => undefined,
      fetchSnapshot: () => undefined,
      report: () => undefined,
      failed: (thrown) => this.failures.push(thrown),
    })
  }

  /** Pushes the events and lets the loop process everything that follows from them. */
  async handle(...events: readonly Event[]): Promise<void> {
    for (const event of events) this.drive.push(event)
    for (let turn = 0; turn < 8; turn += 1) await new Promise((next) => setImmediate(next))
  }

  async lead(): Promise<void> {
    await this.handle({ kind: 'tick', ticks: electionTicksMax })
    for (const kind of ['preVoteReply', 'voteReply'] as const) {
      const [from = ''] = others
      const message = { kind, from, to: '1', term: term(1), granted: true } as const
      await this.handle({ kind: 'receive', message })
    }
    await this.matched('2', 1)
    assert.equal(this.core.status().commitIndex, 1, 'the no-op is committed')
  }

  /** Acknowledges the latest append to `from`, in that append's session. */
  async matched(from: string, index: number): Promise<void> {
    const asked = this.sent.findLast(({ kind, to }) => kind === 'append' && to === from)
    assert.ok(asked?.kind === 'append')
    const result = { kind: 'matched', matchIndex: logIndex(index) } as const
    const head = { kind: 'appendReply', from, to: '1', term: term(1) } as const
    await this.handle({ kind: 'receive', message: { ...head, session: asked.session, result } })
  }
}

const propose = (id: number): Event => ({ kind: 'propose', id, payload: new Uint8Array([id]) })

export const failedWriteEndsTheLoop: CodedScenario = {
  number: 56,
  name: '56-failed-write-ends-the-loop',
  title: "the leader's disk refuses a write, and would take the next one",
  source: 'eBay/NuRaft#274, canonical/raft#320',
  proves: 'the loop ends: nothing is committed by the own disk, written, sent or stepped any more',
  run: async () => {
    const loop = new Loop()
    await loop.lead()
    loop.refusesNextWrite = true
    await loop.handle(propose(1))
    assert.equal(loop.failures.length, 1, 'the node is told once that it cannot go on')
    const before = { writes: loop.writes, sent: loop.sent.length }
    await loop.handle(propose(2), { kind: 'tick', ticks: heartbeatTicks })
    await loop.matched('2', 2)
    const { commitIndex, lastIndex } = loop.core.status()
    assert.deepEqual({ commitIndex, lastIndex }, { commitIndex: 1, lastIndex: 2 })
    assert.deepEqual({ writes: loop.writes, sent: loop.sent.length }, before)
    assert.equal(loop.failures.length, 1)
  },
}
