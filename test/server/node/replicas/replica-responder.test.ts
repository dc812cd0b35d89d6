/** One node's signer of tallies, on a real state machine. The simulator of rollouts runs three of them together. */
import t from 'tap'
import { durationMs, limits, replicaReportsTrigger } from '../../../../src/core/approval/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import type { KnownReplica } from '../../../../src/domain/rollouts/index.js'
import type { AppliedListener, Statement } from '../../../../src/server/node/ports/index.js'
import { ReplicaResponder } from '../../../../src/server/node/replicas/replica-responder.js'
import { withExpectedStages } from '../../../../src/server/api/reading/expected-stages.js'
import { payloadWord } from '../../../../src/core/signing/index.js'
import type { Applied, Command } from '../../../../src/core/state-machine/index.js'
import { listed } from '../../../domain/rollouts/fleet.js'
import { ManualClock, startMs } from '../../../support/manual-clock.js'
import {
  minute,
  outcome,
  second,
  signerOf,
  StateMachineHarness,
} from '../../../support/state-machine/harness.js'
import { approved } from '../../../support/state-machine/required-rollouts.js'
import { selecting, stages, tally, withDetectors } from '../../../support/state-machine/tallies.js'

const roundMs = 500

class Node extends StateMachineHarness {
  readonly clock = new ManualClock()
  readonly changeId: string
  readonly responder: ReplicaResponder
  listensSince = 0
  #listener: AppliedListener | undefined
  #replicas: readonly KnownReplica[] = []
  #sent: Statement[] = []

  constructor(featureLevel = 13) {
    super({ ...withDetectors(), genesis: { featureLevel } })
    this.tick(minute)
    this.changeId = approved(this, { set: { '/prod/a': 2 }, stages })
    this.tick(second)
    this.clock.skewMs = this.now - startMs
    this.responder = new ReplicaResponder({
      nodeId: 'node-1',
      clusterId: this.clusterId,
      key: signerOf('detector-1'),
      mode: 'act',
      machine: this.machine,
      clock: this.clock,
      agreementMs: minute,
      isSignalGood: () => true,
      isInTouch: () => true,
      units: {
        units: () => listed(this.#replicas),
        isComplete: () => true,
        listensSince: () => this.listensSince,
      },
      node: {
        onApplied: (listener) => {
          this.#listener = listener
          return { close: () => undefined }
        },
        pass: (statement) => this.#sent.push(statement),
      },
      timeSlices: { run: (steps) => Promise.resolve(atOnce(steps)) },
      log: { info: () => undefined, warn: () => undefined },
    })
    this.responder.start()
  }

  override apply(command: Command): Applied {
    const applied = super.apply(command)
    this.#listener?.({ index: this.index, events: applied.events })
    return applied
  }

  /** Lets the node hear only these replicas for one round. Returns what it has sent. */
  async hear(
    names: string | readonly string[],
    fields: Partial<KnownReplica> = {},
  ): Promise<readonly Command[]> {
    const heardAt = this.clock.wallMs()
    const reporter = { signer: 'bob', person: 'bob', presence: 'reporting' } as const
    const running = {
      reads: ['/prod/'],
      revision: 1,
      startedAt: 0,
      revisionSince: heardAt,
      heardAt,
    }
    this.#replicas = [names].flat().map((unit) => ({ unit, ...reporter, ...running, ...fields }))
    this.clock.pass(roundMs)
    // The next round begins only after the promise of this one has settled.
    await new Promise(setImmediate)
    return this.#sent.splice(0).map((statement) => ({ kind: 'submit', ...statement }))
  }

  has(unit: string): boolean {
    return this.machine.reads.get('/prod/a', { unit }) !== undefined
  }
}

await t.test('a view that keeps changing stays within the limit, and then counts', async (t) => {
  const node = new Node()
  const results: (string | undefined)[] = []
  const round = async (replica: string): Promise<void> => {
    for (const command of await node.hear(replica)) {
      node.tickTo(node.clock.wallMs())
      results.push(node.apply(command).result?.kind)
    }
  }
  while (node.clock.nowMs < 2 * minute) await round(`shop-${node.clock.nowMs}`)
  t.ok(results.length > 2 && results.length <= 2 * limits.selectsPerWindowMax, `${results.length}`)
  tally(node, 2, node.changeId, selecting(['shop-1'], 100_000))
  while (node.clock.nowMs < 2 * minute + minute / 4 + second) await round('shop-1')
  t.equal(node.has('shop-1'), true, 'after a quarter of the agreement window at most')
  t.same(new Set(results), new Set(['accepted']))
})

await t.test('a refused tally does not keep the node from reporting a failure', async (t) => {
  const node = new Node()
  const late = await node.hear('shop-1')
  for (const other of [2, 3]) tally(node, other, node.changeId, selecting(['shop-1'], 100_000))
  const revision = node.index
  node.detect('detector-3', node.changeId, { trigger: replicaReportsTrigger })
  t.same(
    late.map((command) => outcome(node.apply(command))),
    ['HELD'],
  )
  const problem = { kind: 'failing', revision, since: node.clock.wallMs() } as const
  const sent = await node.hear('shop-1', { revision, problem })
  t.same(
    sent.map((command) => command.kind === 'submit' && payloadWord(command.envelope.type)),
    ['detect'],
  )
})

await t.test('a restarted node gives away no place whose unit it has never heard', async (t) => {
  const selectsAfter = async (isRestarted: boolean): Promise<boolean> => {
    const node = new Node()
    for (const other of [2, 3]) tally(node, other, node.changeId, selecting(['shop-1'], 0))
    if (isRestarted) node.listensSince = node.now + second
    while (node.clock.nowMs < minute) if ((await node.hear('shop-2')).length > 0) return true
    return false
  }
  t.same([await selectsAfter(false), await selectsAfter(true)], [true, false])
})

await t.test('a stage whose healthy units were restarted runs on, and asks nobody', async (t) => {
  const node = new Node(16)
  const { changeId, responder, machine, clock } = node
  for (const other of [2, 3]) tally(node, other, changeId, selecting(['shop-1'], 0))
  const bakeMs = durationMs(stages[0]!.bake)
  node.tick(second)
  node.tick(bakeMs + minute)
  clock.skewMs += node.now - clock.wallMs()
  const reads = withExpectedStages(machine.reads, {
    passesAt: (id) => responder.passesAt(id),
    wallMs: () => clock.wallMs(),
  })
  const shown = () => ({
    states: [
      reads.change(changeId)?.rollout?.state,
      reads.status().rollouts[0]?.state,
      reads.changes({ limit: 1 })[0]?.rollout?.state,
    ],
    needs: reads.rolloutWaits(changeId).map(({ needs }) => needs),
  })
  const held = { states: ['held', 'held', 'held'], needs: ['waiver'] }
  t.same(shown(), held, 'no replica has reported')

  await node.hear('shop-1', { revision: node.index })
  await node.hear('shop-1', { revision: node.index })
  const startedAt = clock.wallMs()
  await node.hear('shop-1', { revision: node.index, startedAt })
  t.same(shown(), { states: ['running', 'running', 'running'], needs: [] })
  t.equal(reads.change(changeId)?.rollout?.until, startedAt + bakeMs)

  clock.pass(bakeMs + 2 * minute)
  t.same(shown(), held, 'the other nodes have not agreed in time')
})

await t.test('a restart in the middle of a stage moves its time at once', async (t) => {
  const node = new Node(16)
  const { changeId, responder, machine, clock } = node
  for (const other of [2, 3]) tally(node, other, changeId, selecting(['shop-1'], 0))
  const bakeMs = durationMs(stages[0]!.bake)
  node.tick(second)
  const reads = withExpectedStages(machine.reads, {
    passesAt: (id) => responder.passesAt(id),
    wallMs: () => clock.wallMs(),
  })
  const times = () => [reads.change(changeId)?.rollout?.until, reads.status().rollouts[0]?.until]
  const planned = times()
  await node.hear('shop-1', { revision: node.index })
  await node.hear('shop-1', { revision: node.index })
  t.same(times(), planned, 'not for the seconds that a replica needs to take the change')

  node.tick(bakeMs / 2)
  clock.skewMs += node.now - clock.wallMs()
  const startedAt = clock.wallMs()
  await node.hear('shop-1', { revision: node.index, startedAt })
  t.same(times(), [startedAt + bakeMs, startedAt + bakeMs])
})
