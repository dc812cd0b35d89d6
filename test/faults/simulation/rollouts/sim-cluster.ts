/**
 * Three nodes with the real registry and signer, on one real state machine in virtual time. Raft is not simulated: a
 * change of leader is a time in which statements are lost and the log stands still.
 */
import { atOnce, type Steps } from '../../../../src/base/steps.js'
import {
  adoptionOf,
  type Adoption,
  Reach,
  type Turn,
  type TurnQuestion,
} from '../../../../src/domain/rollouts/index.js'
import { ReplicaRegistry, type HeardReport } from '../../../../src/domain/rollouts/registry.js'
import type { AppliedListener, Statement } from '../../../../src/server/node/ports/index.js'
import { ReplicaResponder } from '../../../../src/server/node/replicas/replica-responder.js'
import { noReplicas, type Fleet } from '../../../../src/server/api/replicas/adoptions.js'
import { standsInBy } from '../../../../src/server/api/replicas/reports/stands-in.js'
import { TurnQueues } from '../../../../src/server/api/replicas/turn-requests.js'
import { sha256OfText, verifyStrict } from '../../../../src/core/signing/index.js'
import { mayTickMatter } from '../../../../src/domain/queries/deadlines.js'
import type { Applied, Command } from '../../../../src/core/state-machine/index.js'
import { ManualClock, startMs } from '../../../support/manual-clock.js'
import type { SeededRandom } from '../../../support/random.js'
import {
  group,
  json,
  minute,
  person,
  signerOf,
  StateMachineHarness,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'

export const stepMs = 250
const nodeIds = ['node-1', 'node-2', 'node-3']
const detectorOf = (node: string): string => node.replace('node', 'detector')
const reporters = ['cache', 'cart', 'liar', 'shop']

class ObservedHarness extends StateMachineHarness {
  readonly listeners = new Set<AppliedListener>()

  override apply(command: Command): Applied {
    const applied = super.apply(command)
    for (const listener of this.listeners) listener({ index: this.index, events: applied.events })
    return applied
  }
}

/** The prefix of each reporter that has a scope. */
type Scopes = Readonly<Record<string, string>>

export const watched = {
  bake: { for: '15m', reports: { from: ['reporters'], relays: ['edges'], applied: 90 } },
  rollback: {
    plan: 'inverse',
    by: [
      { count: 2, group: 'detectors' },
      { count: 1, group: 'operators' },
    ],
  },
} as const

function found(scopes: Scopes): ObservedHarness {
  const unscoped = reporters.filter((id) => !(id in scopes))
  const harness = new ObservedHarness({
    genesis: { featureLevel: 16 },
    people: [
      ...['alice', 'bob', 'carol'].map((id) => person(id)),
      ...[...unscoped, 'edge'].map((id) => person(id, { kind: 'service' })),
      ...nodeIds.map((node) => person(detectorOf(node), { kind: 'service', node })),
    ],
    groups: [
      group('detectors', nodeIds.map(detectorOf)),
      group('reporters', unscoped),
      group('edges', ['edge']),
    ],
    prod: watched,
  })
  for (const [id, prefix] of Object.entries(scopes)) {
    const service = json(person(id, { kind: 'service', scope: [`${prefix}**`] }))
    harness.tick()
    harness.carry({ by: 'alice', set: { [`/sys/people/${id}`]: service } }, ['bob', 'carol'])
  }
  return harness
}

interface RunningNode {
  readonly registry: ReplicaRegistry
  readonly responder: ReplicaResponder
  readonly queues: TurnQueues
  readonly fleet: Fleet
}

export class SimCluster {
  readonly clock = new ManualClock()
  readonly harness: ObservedHarness
  readonly #random: SeededRandom
  readonly #running = new Map<string, RunningNode>()
  /** The senders whose last report each node has missed. */
  readonly #missed = new Set<string>()
  #statements: Statement[] = []
  #leaderlessUntilMs = 0
  #hasChanged = false

  constructor(random: SeededRandom, scopes: Scopes = {}) {
    this.harness = found(scopes)
    this.#random = random
    this.clock.skewMs = this.harness.now - startMs
    this.harness.listeners.add(({ events }) => {
      this.#hasChanged = mayTickMatter(this.#hasChanged, events)
    })
    for (const id of nodeIds) this.#start(id)
  }

  activate(changeId: string, fields: Omit<ProposeFields, 'by'>): void {
    this.harness.tickTo(this.clock.wallMs() + 1)
    // The index of the proposal goes into the positions of the replicas, which must vary between scenarios.
    for (let left = Number.parseInt(sha256OfText(changeId).slice(0, 2), 16); left > 0; left--)
      this.harness.skip()
    const approvers = fields.standing
      ? []
      : fields.kind === 'emergency'
        ? ['bob']
        : ['bob', 'carol']
    this.harness.carry({ by: 'alice', changeId, ...fields }, approvers)
  }

  rollBack(changeId: string): void {
    this.harness.tickTo(this.clock.wallMs() + 1)
    this.harness.askRollback('bob', changeId)
  }

  /** The approvers let the first stage pass without reports. */
  waive(changeId: string): void {
    this.harness.tickTo(this.clock.wallMs() + 1)
    for (const by of ['bob', 'carol'])
      this.harness.steer('resume', by, changeId, { withoutReports: 0 })
  }

  /** Returns what the first node says of the change. */
  adoptionOf(reach: Reach): Adoption {
    const [node] = this.#running.values()
    const options = { isViewComplete: true, reports: { applied: 90, counts: () => true } }
    return atOnce(adoptionOf(reach, node ? atOnce(node.registry.units()) : [], options))
  }

  /** Returns the kinds of the nodes' verdicts on the change, and what else holds its stage. */
  findingsAbout(changeId: string): readonly string[] {
    return [...this.#running.values()].flatMap(({ responder }) => [
      ...(responder.verdictOn(changeId)?.rows ?? []).map(({ kind }) => kind),
      ...[responder.holdOn(changeId) ?? []].flat(),
    ])
  }

  /** What the first node knows, as its ports get it. */
  get fleet(): Fleet {
    return [...this.#running.values()][0]?.fleet ?? noReplicas
  }

  /** Any node may answer. */
  turn(question: TurnQuestion): Promise<Turn> {
    return this.#random.pick([...this.#running.values()]).queues.turn(question)
  }

  reachOf(changeId: string): Reach {
    const change = this.harness.machine.reads.delivered(changeId)
    if (change === undefined) throw new Error('A change was not activated.')
    return new Reach({ ...change, ...(change.rollback && { rolledBackAt: change.rollback.index }) })
  }

  /** Every node gets the report at once. */
  deliver(report: HeardReport): void {
    for (const { registry } of this.#running.values()) registry.take(report, this.clock.wallMs())
  }

  /** Each node may get the report late, twice or not at all, but never misses two in a row: that would be silence. */
  send(report: HeardReport): void {
    const random = this.#random
    for (const id of nodeIds) {
      const route = `${id} ${report.source ?? ''}`
      if (!this.#missed.delete(route) && random.chance(0.15)) {
        this.#missed.add(route)
        continue
      }
      const arrive = (): void =>
        void this.#running.get(id)?.registry.take(report, this.clock.wallMs())
      if (random.chance(0.2)) this.clock.after(random.int(1, 2500), arrive)
      else arrive()
      if (random.chance(0.05)) this.clock.after(random.int(1, 10_000), arrive)
    }
  }

  /** The node forgets all it has heard. */
  restartNode(downMs: number): void {
    if (this.#running.size < nodeIds.length) return
    const id = this.#random.pick(nodeIds)
    this.#running.get(id)?.responder.stop()
    this.#running.delete(id)
    this.clock.after(downMs, () => {
      this.#start(id)
    })
  }

  changeLeader(electionMs: number): void {
    this.#leaderlessUntilMs = this.clock.nowMs + electionMs
  }

  async step(): Promise<void> {
    for (const { registry } of this.#running.values()) atOnce(registry.advance(this.clock.wallMs()))
    this.clock.pass(stepMs)
    // A signer begins its next round only after the promise of the last has settled.
    await new Promise(setImmediate)
    const statements = this.#statements
    this.#statements = []
    if (this.clock.nowMs < this.#leaderlessUntilMs) return
    this.#tickIfDue(statements.length > 0)
    for (const statement of statements) {
      const command = { kind: 'submit', ...statement } as const
      if (this.harness.machine.check(command, verifyStrict).kind === 'append')
        this.harness.apply(command)
    }
  }

  /** Log time advances only when a leader would advance it, so a stage that asks for no Tick stalls here too. */
  #tickIfDue(isCommandWaiting: boolean): void {
    const { machine } = this.harness
    const nowMs = this.clock.wallMs()
    const { pending, startsWait, next = Infinity } = machine.timedPending()
    const isWanted = startsWait || (pending && this.#hasChanged) || next <= nowMs
    const ageMs = nowMs - machine.logTime
    if (isWanted ? ageMs >= 1000 : isCommandWaiting && ageMs > 10_000) this.harness.tickTo(nowMs)
  }

  /** The nodes know that they have no leader only at the end of the gap. Before that, they send to the old one. */
  #isElecting(): boolean {
    const leftMs = this.#leaderlessUntilMs - this.clock.nowMs
    return leftMs > 0 && leftMs <= stepMs
  }

  #start(nodeId: string): void {
    const { clock, harness } = this
    const standsIn = standsInBy(harness.machine.reads, clock)
    const registry = new ReplicaRegistry({ startedAt: clock.wallMs(), standsIn })
    const units = {
      units: () => registry.units(),
      listensSince: () => registry.startedAt,
      isComplete: () => registry.isComplete(clock.wallMs()),
    }
    const timeSlices = { run: <T>(steps: Steps<T>) => Promise.resolve(atOnce(steps)) }
    const { reads } = harness.machine
    const fleet: Fleet = {
      ...noReplicas,
      ...units,
      deliveries: () => reads.deliveries(),
      findings: () => responder,
    }
    const queues = new TurnQueues({
      fleet,
      present: { get: (path, viewer) => reads.get(path, viewer), revision: () => harness.index },
      clock,
      timeSlices,
    })
    const responder = new ReplicaResponder({
      nodeId,
      clusterId: harness.clusterId,
      key: signerOf(detectorOf(nodeId)),
      mode: 'act',
      machine: harness.machine,
      clock,
      agreementMs: minute,
      isSignalGood: () => true,
      isInTouch: () => !this.#isElecting(),
      units,
      node: {
        onApplied: (listener) => {
          harness.listeners.add(listener)
          return { close: () => harness.listeners.delete(listener) }
        },
        pass: (statement) => this.#statements.push(statement),
      },
      timeSlices,
      log: { info: () => undefined, warn: () => undefined },
    })
    responder.start()
    this.#running.set(nodeId, { registry, responder, queues, fleet })
  }
}
