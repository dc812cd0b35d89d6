/** Two detectors and one node's survey on a real state machine. The test scripts what the replicas report. */
import type { Rule, ReplicaProblemKind } from '../../src/core/approval/index.js'
import { atOnce } from '../../src/base/steps.js'
import type { KnownReplica } from '../../src/domain/rollouts/index.js'
import type { AppliedListener, Statement } from '../../src/server/node/ports/index.js'
import { ReplicaResponder } from '../../src/server/node/replicas/replica-responder.js'
import type { IncidentView } from '../../src/domain/queries/index.js'
import { IncidentSurvey } from '../../src/server/api/replicas/incidents/incident-survey.js'
import { noReplicas, type Fleet } from '../../src/server/api/replicas/index.js'
import { listed, replica } from '../domain/rollouts/fleet.js'
import { ManualClock, startMs } from './manual-clock.js'
import { authorityHarness, glass, Scene } from './state-machine/authority-stories.js'
import { hour, minute, rule, second, signerOf } from './state-machine/harness.js'
import { reported } from './state-machine/tallies.js'

/** The detectors only watch, so that the test decides what is rolled back, and when. */
export class IncidentScene extends Scene {
  readonly clock = new ManualClock()
  readonly units = new Map<string, KnownReplica>()
  readonly fleet: Fleet
  readonly survey: IncidentSurvey
  readonly #responders: ReplicaResponder[] = []
  readonly #sent: Statement[] = []

  constructor(level = 16) {
    super(authorityHarness(level), 'shop')
    const { harness, clock } = this
    const { machine, clusterId } = harness
    const bake: Rule['bake'] = { ...reported.bake, overlap: 'allow' }
    this.rules(rule('all', ['**'], { ...reported, bake }), glass('**'))
    this.set({ pool: 1, limit: 1 })
    harness.tick(2 * hour)
    clock.skewMs = harness.now - startMs
    this.run('a', 'b', 'c')
    this.fleet = {
      ...noReplicas,
      units: () =>
        listed(
          [...this.units.values()].map((one) =>
            one.problem?.kind === 'silent' ? one : { ...one, heardAt: this.now },
          ),
        ),
      isComplete: () => true,
      deliveries: () => machine.reads.deliveries(),
      findings: () => this.#responders[0],
    }
    this.survey = new IncidentSurvey(this.fleet, machine.reads)
    const listeners: AppliedListener[] = []
    const apply = harness.apply.bind(harness)
    harness.apply = (command) => {
      const applied = apply(command)
      for (const listener of listeners) listener({ index: harness.index, events: applied.events })
      return applied
    }
    for (const n of [1, 2]) {
      const responder = new ReplicaResponder({
        nodeId: `node-${n}`,
        key: signerOf(`detector-${n}`),
        mode: 'watch',
        clusterId,
        machine,
        clock,
        agreementMs: minute,
        isSignalGood: () => true,
        isInTouch: () => true,
        units: this.fleet,
        node: {
          onApplied: (listener) => {
            listeners.push(listener)
            return { close: () => undefined }
          },
          pass: (statement) => this.#sent.push(statement),
        },
        timeSlices: { run: (steps) => Promise.resolve(atOnce(steps)) },
        log: { info: () => undefined, warn: () => undefined },
      })
      responder.start()
      this.#responders.push(responder)
    }
  }

  get now(): number {
    return this.clock.wallMs()
  }

  /** Makes a change that all replicas have run well for half a minute. */
  async finished(values: Parameters<Scene['set']>[0] = { pool: 2 }): Promise<string> {
    const changeId = this.set(values)
    this.run(...this.units.keys())
    await this.pass(30)
    return changeId
  }

  /** These replicas are healthy with the latest values. */
  run(...names: string[]): void {
    const { now } = this
    for (const name of names) {
      const startedAt = this.units.get(name)?.startedAt ?? now
      this.units.set(
        name,
        replica(name, {
          person: 'bob',
          reads: ['/shop/'],
          revision: this.harness.index,
          startedAt,
          revisionSince: now,
          heardAt: now,
        }),
      )
    }
  }

  /** The replica has a problem with the latest values. It continues the trouble that the replica is in. */
  fail(
    name: string,
    kind: ReplicaProblemKind = 'failing',
    fields: Partial<KnownReplica> = {},
  ): void {
    const revision = this.harness.index
    const problem = { kind, revision, since: this.now }
    const first = this.units.get(name)?.trouble?.first ?? problem
    const trouble = {
      first,
      revisions: [first.revision, revision],
      lastAt: this.now,
      isRepeated: false,
      lifeMs: 0,
      wellRevision: 1,
      earliestRevision: 1,
      healthyMs: 0,
    }
    this.units.set(
      name,
      replica(name, {
        person: 'bob',
        reads: ['/shop/'],
        revision,
        heardAt: this.now,
        problem,
        trouble,
        ...fields,
      }),
    )
  }

  async pass(seconds: number, stepMs = second): Promise<void> {
    const { harness, clock } = this
    for (const untilMs = this.now + seconds * second; this.now < untilMs;) {
      clock.skewMs += stepMs - 500
      clock.pass(500)
      // A detector's next round begins only after the promise of this one has settled.
      await new Promise(setImmediate)
      if (this.now >= harness.now + 5 * second) harness.tickTo(this.now)
      for (const statement of this.#sent.splice(0)) harness.apply({ kind: 'submit', ...statement })
      atOnce(this.survey.update(this.now))
    }
  }

  /** Returns the incident as a node serves it. */
  incident(changeId: string): IncidentView {
    const logged = this.harness.machine.reads.incident(changeId)
    if (logged === undefined) throw new Error('The change has no incident.')
    return this.survey.current(logged)
  }
}
