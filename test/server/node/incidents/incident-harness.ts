/** The detectors of three nodes on one real state machine. The test supplies the samples and the time. */
import type { DetectBody, Rule, Metric } from '../../../../src/core/approval/index.js'
import { refusal } from '../../../../src/base/errors.js'
import type { Applied, Command, MachineEvent } from '../../../../src/core/state-machine/index.js'
import type {
  AppliedListener,
  Statement,
  TakenSample,
} from '../../../../src/server/node/ports/index.js'
import { Responder } from '../../../../src/server/node/incidents/responder.js'
import { factsOf, watchMetric } from '../../../../src/server/node/watched-metrics/feed.js'
import { messageDigest } from '../../../../src/core/signing/index.js'
import {
  exampleAgent,
  group,
  minute,
  person,
  second,
  signerOf,
  StateMachineHarness,
  type HarnessOptions,
} from '../../../support/state-machine/harness.js'
import { ManualClock, startMs } from '../../../support/manual-clock.js'

const humans = ['alice', 'bob', 'carol']
export const quorum = ['bob', 'carol']
export const nodes = ['node-1', 'node-2', 'node-3']
const detectorOf = (node: string): string => node.replace('node', 'detector')

export const prod = {
  bake: { for: '15m', watch: ['errors'] },
  rollback: {
    plan: 'inverse',
    by: [
      { count: 2, group: 'detectors' },
      { count: 1, group: 'operators' },
    ],
    freeze: '30m',
  },
} as const satisfies Partial<Rule>

export const errors: Metric = {
  name: 'errors',
  unit: '1/s',
  direction: 'up',
  critical: 'yes',
  interval: '1s',
  sources: [{ id: 'prom', kind: 'prometheus', query: 'errors' }],
  threshold: { milli: 500, of: 2, samples: 3 },
}

/** Notifies listeners of each applied entry, as a node does. */
class ObservedHarness extends StateMachineHarness {
  readonly listeners = new Set<AppliedListener>()

  override apply(command: Command): Applied {
    const applied = super.apply(command)
    for (const listener of this.listeners) listener({ index: this.index, events: applied.events })
    return applied
  }
}

interface IncidentHarnessOptions extends HarnessOptions {
  readonly mode?: 'act' | 'watch'
  readonly signal?: Metric
  readonly running?: readonly string[]
}

export class IncidentHarness {
  readonly harness: ObservedHarness
  readonly clock = new ManualClock()
  readonly lines: string[] = []
  /** The statements sent to the leader. While `isLost` is set, they are dropped. */
  readonly passed: Statement[] = []
  isLost = false
  /** If set, every rollback is refused with a conflict, as after an emergency change of the same paths. */
  isClosed = false
  readonly #listeners = new Set<(taken: TakenSample) => void>()
  readonly #watched: ReturnType<typeof watchMetric>

  constructor({
    mode = 'act',
    signal = errors,
    running = nodes,
    ...options
  }: IncidentHarnessOptions = {}) {
    const people = [
      exampleAgent,
      ...humans.map((id) => person(id)),
      ...nodes.map((node) => person(detectorOf(node), { kind: 'service', node })),
    ]
    const groups = [group('detectors', nodes.map(detectorOf))]
    const genesis = { featureLevel: 6 }
    this.harness = new ObservedHarness({ humans, people, groups, prod, genesis, ...options })
    this.#watched = watchMetric(signal, undefined, this.harness.now)
    for (const nodeId of running) this.#run(nodeId, mode)
    this.pass(10, 0)
  }

  #run(nodeId: string, mode: 'act' | 'watch'): void {
    const { harness, clock } = this
    const feed = this.#watched.feeds.get('prom')
    const told = (facts: { readonly action?: string }, message: string): void => {
      this.lines.push(`${nodeId}: ${facts.action ?? '-'}: ${message}`)
    }
    const responder = new Responder({
      nodeId,
      clusterId: harness.clusterId,
      key: signerOf(detectorOf(nodeId)),
      mode,
      clock,
      machine: harness.machine,
      agreementMs: minute,
      node: {
        onApplied: (listener) => {
          harness.listeners.add(listener)
          return { close: () => harness.listeners.delete(listener) }
        },
        pass: (statement) => {
          this.passed.push(statement)
          if (this.isClosed && actionOf(statement) === 'rollback') this.#refuse(statement)
          else if (!this.isLost) harness.apply({ kind: 'submit', ...statement })
        },
      },
      signals: {
        list: () => [factsOf(this.#watched, clock.wallMs())],
        samplesOf: (_metric, _source, from, to) => feed?.between(from, to) ?? [],
        roundsOf: (_metric, _source, after) => feed?.units?.after(after) ?? [],
        readerOf: (_metric, _source, unit) => feed?.units?.reader(unit),
        onSample: (listener) => {
          this.#listeners.add(listener)
          return { close: () => this.#listeners.delete(listener) }
        },
      },
      log: { info: told, warn: told } as unknown as ConstructorParameters<
        typeof Responder
      >[0]['log'],
    })
    responder.start()
  }

  #refuse({ envelope }: Statement): void {
    const event: MachineEvent = {
      kind: 'refused',
      person: '',
      messageDigest: messageDigest(envelope.type, envelope.body),
      refusal: refusal('ROLLBACK_CONFLICT', 'Written since.'),
    }
    for (const listener of this.harness.listeners) listener({ index: 0, events: [event] })
  }

  /** Advances time with one sample of `value` per second, or with none if it is null. */
  pass(seconds: number, value: number | null): void {
    this.#pass(seconds, () => value)
  }

  /** Advances time with one sample per second and unit. */
  passUnits(seconds: number, replicas: readonly string[], valueOf: (unit: string) => number): void {
    const rounds = this.#watched.feeds.get('prom')?.units
    this.#pass(seconds, () => {
      const values = replicas.map((unit) => ({ reader: { unit }, value: valueOf(unit) }))
      const round = { at: this.harness.now, units: values }
      rounds?.keep(round)
      return rounds?.total(round) ?? null
    })
  }

  #pass(seconds: number, valueNow: () => number | null): void {
    for (let n = 0; n < seconds; n++) {
      this.harness.tick(second)
      this.clock.skewMs = this.harness.now - startMs - this.clock.nowMs - second
      const value = valueNow()
      if (value !== null) {
        const sample = { at: this.harness.now, value }
        this.#watched.feeds.get('prom')?.offer(sample, this.harness.now)
        for (const listener of this.#listeners) {
          listener({ signal: this.#watched.signal, source: 'prom', sample })
        }
      }
      this.clock.pass(second)
    }
  }

  change(value: number, path = '/prod/a'): string {
    return this.harness.carry({ by: 'alice', set: { [path]: value } }, quorum).changeId
  }

  /** Returns the detectors' statements about a change that are in the log. */
  said(changeId: string): readonly string[] {
    return this.harness.log.flatMap((command) => {
      if (command?.kind !== 'submit' || !command.envelope.type.includes('.detect.')) return []
      const body = bodyOf(command)
      return body.changeId === changeId ? [`${body.person} ${body.action}`] : []
    })
  }
}

const bodyOf = ({ envelope }: Pick<Statement, 'envelope'>) =>
  JSON.parse(new TextDecoder().decode(envelope.body)) as DetectBody

const actionOf = (statement: Statement): string => bodyOf(statement).action
