/**
 * A cluster in virtual time with the real incident detection. Each node has its own sample intake and responder.
 * Replicas are identical, so the nodes share one state machine, and each sees an entry a few milliseconds late. Raft is
 * replaced by a delay for every entry.
 */
import type { Rule, Metric } from '../../../src/core/approval/index.js'
import type { Applied, Command, MachineEvent } from '../../../src/core/state-machine/index.js'
import type { AppliedListener, NodePort, Statement } from '../../../src/server/node/ports/index.js'
import { Responder } from '../../../src/server/node/incidents/responder.js'
import type { PulledValue } from '../../../src/server/node/watched-metrics/prometheus.js'
import {
  WatchedMetrics,
  type MetricsOptions,
} from '../../../src/server/node/watched-metrics/watched-metrics.js'
import {
  json,
  minute,
  person,
  second,
  signerOf,
  StateMachineHarness,
} from '../../support/state-machine/harness.js'
import type { HarnessOptions } from '../../support/state-machine/harness.js'
import { SeededRandom } from '../../support/random.js'
import type { SampleQuery } from './healthy-samples.js'
import { VirtualTime } from './virtual-time.js'

/** Returns the current value of a source, or null if the source does not answer. */
export type Measure = (request: SampleQuery) => number | null

export interface DrillOptions extends HarnessOptions {
  readonly nodes: number
  readonly seed: number
  readonly measure: Measure
}

/** Delays of a network hop and of a disk sync. They include checking a signature. */
const hopMs = { min: 0.2, max: 3 }
const syncMs = { min: 1, max: 15 }
const answerMs = { min: 2, max: 40 }
const skewMsMax = 50
/** The share of a follower's statements that get lost. */
const lostShare = 0.01
/** The leader ticks this often while a change bakes, and before a command if log time lags. */
const tickEveryMs = 10 * second
const people = ['alice', 'bob', 'carol']

export const detectorOf = (number: number): string => `detector-${number}`

/** Two nodes may roll a change back. Where they cannot, they may freeze its paths. */
export const byDetectors: Required<Rule>['rollback'] = {
  plan: 'inverse',
  by: [
    { count: 2, group: 'detectors' },
    { count: 1, group: 'operators' },
  ],
  freeze: '30m',
}

/** Reports each applied entry, as a node does. */
class ObservedHarness extends StateMachineHarness {
  onApplied: (applied: Applied, index: number) => void = () => undefined

  override apply(command: Command): Applied {
    const applied = super.apply(command)
    this.onApplied(applied, this.index)
    return applied
  }
}

export class DrilledCluster {
  readonly time = new VirtualTime()
  readonly harness: ObservedHarness
  /** The time of each rollback, by change id. */
  readonly rolledBack = new Map<string, number>()
  /** Changes whose paths detectors have frozen. */
  readonly frozen = new Set<string>()
  readonly #random: SeededRandom
  readonly #measure: Measure
  readonly #startMs: number
  readonly #begun: Promise<unknown>

  constructor({ nodes, seed, measure, ...options }: DrillOptions) {
    this.#random = new SeededRandom(seed)
    this.#measure = measure
    const numbers = Array.from({ length: nodes }, (_, at) => at + 1)
    this.harness = new ObservedHarness({
      humans: people,
      nodes,
      genesis: { featureLevel: 6 },
      people: [
        ...people.map((id) => person(id)),
        ...numbers.map((number) =>
          person(detectorOf(number), { kind: 'service', node: `node-${number}` }),
        ),
      ],
      groups: [{ name: 'detectors', purpose: 'Notice harm', members: numbers.map(detectorOf) }],
      ...options,
    })
    this.#startMs = this.harness.now
    const listeners = numbers.map(() => new Set<AppliedListener>())
    // The first node is the leader.
    const behindMs = numbers.map((number) => (number === 1 ? 0 : this.#draw(hopMs)))
    this.harness.onApplied = ({ events }, index) => {
      for (const event of events) this.#note(event)
      behindMs.forEach((ms, at) => {
        this.time.after(ms, () => {
          for (const listener of listeners[at] ?? []) listener({ index, events })
        })
      })
    }
    this.#begun = Promise.all(numbers.map((number, at) => this.#run(number, listeners[at]!)))
    this.#keepTime()
  }

  /** Writes the documents in one approved change. */
  describe(documents: Readonly<Record<string, object>>): void {
    const set = Object.fromEntries(
      Object.entries(documents).map(([path, document]) => [path, json(document)]),
    )
    this.harness.carry({ by: 'alice', kind: 'policy', set }, ['bob', 'carol'])
  }

  /**
   * Makes a change that takes effect now, unless a freeze blocks it. Its id is random, so it does not reveal the order
   * of changes.
   */
  change(path: string, value: number): string {
    const { harness } = this
    if (this.#wallMs() - harness.now >= tickEveryMs) this.#tick()
    const changeId = Array.from({ length: 4 }, () =>
      Math.floor(this.#random.next() * 2 ** 32)
        .toString(16)
        .padStart(8, '0'),
    ).join('')
    harness.propose({ by: 'alice', changeId, set: { [path]: value } })
    for (const by of ['bob', 'carol']) harness.approve(by, changeId)
    return changeId
  }

  async pass(ms: number): Promise<void> {
    await this.#begun
    await this.time.pass(ms)
  }

  async #run(number: number, listeners: Set<AppliedListener>): Promise<void> {
    const { harness, time } = this
    const clock = time.clock(this.#startMs, Math.round((this.#random.next() * 2 - 1) * skewMsMax))
    const log = { info: () => undefined, warn: () => undefined }
    const onApplied = (listener: AppliedListener) => {
      listeners.add(listener)
      return { close: () => listeners.delete(listener) }
    }
    const ask = (query: string): Promise<PulledValue> =>
      new Promise((resolve, reject) => {
        time.after(this.#draw(answerMs), () => {
          const value = this.#measure({ node: number, query, atMs: time.nowMs })
          if (value === null) reject(new Error('no answer'))
          else resolve({ kind: 'sample', sample: { at: clock.wallMs(), value } })
        })
      })
    const sources = new Map([['prom', { ask }]])
    const signals = new WatchedMetrics({
      node: {
        read: (_consistency, query) =>
          Promise.resolve({ value: query(harness.machine.reads), revision: harness.index }),
        onApplied,
        status: () => ({ machine: harness.machine.status() }),
      } as Pick<NodePort, 'read' | 'onApplied'> as MetricsOptions['node'],
      sources: { prometheus: sources, ofToken: () => new Set() },
      random: this.#random,
      clock,
      log,
    })
    await signals.start()
    const responder = new Responder({
      nodeId: `node-${number}`,
      clusterId: harness.clusterId,
      mode: 'act',
      key: signerOf(detectorOf(number)),
      machine: harness.machine,
      signals,
      clock,
      log,
      agreementMs: minute,
      node: {
        onApplied,
        pass: (statement) => {
          this.#commit(number, statement)
        },
      },
    })
    responder.start()
  }

  /**
   * Applies a statement after the delays of Raft: the hop to the leader, a disk sync, and the round trip to a follower.
   */
  #commit(number: number, statement: Statement): void {
    if (number > 1 && this.#random.chance(lostShare)) return
    const toLeaderMs = number === 1 ? 0 : this.#draw(hopMs)
    const writtenMs = this.#draw(syncMs) + 2 * this.#draw(hopMs)
    this.time.after(toLeaderMs + writtenMs, () => {
      this.harness.apply({ kind: 'submit', ...statement })
    })
  }

  #tick(): void {
    this.harness.tickTo(this.#wallMs())
  }

  #wallMs(): number {
    return this.#startMs + Math.round(this.time.nowMs)
  }

  #note(event: MachineEvent): void {
    if (event.kind !== 'activated') return
    const { changeId, mode } = event.activation
    if (mode === 'rollback') this.rolledBack.set(changeId, this.time.nowMs)
    if (mode === 'freeze') this.frozen.add(changeId)
  }

  #keepTime(): void {
    this.time.after(tickEveryMs, () => {
      if (this.harness.machine.timedPending().pending) this.#tick()
      this.#keepTime()
    })
  }

  #draw({ min, max }: { readonly min: number; readonly max: number }): number {
    return this.#random.between(min, max)
  }
}

/** Returns a metric that each node queries from its own Prometheus. */
export function metricOf(name: string, fields: Partial<Metric> = {}): Metric {
  return {
    name,
    unit: '1/s',
    direction: 'up',
    critical: 'yes',
    interval: '5s',
    sources: [{ id: 'prom', kind: 'prometheus', query: name }],
    ...fields,
  }
}
