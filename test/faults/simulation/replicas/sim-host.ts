/** The machine of one replica in a generated history: its disk, its network, its supervisor, and their faults. */
import type { Turn, TurnQuestion } from '../../../../src/domain/rollouts/index.js'
import type { SeededRandom } from '../../../support/random.js'
import type { AtRest } from './at-rest.js'
import { canTake, has, prefix, refuses, sharedPrefix, textOf, twinOf } from './natures.js'
import type { Scenario } from './scenario.js'
import type { Settings } from './sim-log.js'
import { everyMs, service, type SimNode } from './sim-node.js'
import { SimProcess, unreachable, type Disk, type Surroundings } from './sim-process.js'
import type { Behaviour } from './sim-program.js'
import { Witness, type Findings } from './witness.js'

export interface World {
  readonly scenario: Scenario
  readonly node: SimNode
  readonly findings: Findings
}

/** The report is what `status` shows. */
export const isBehindStop = ({ witness, process }: SimHost): boolean =>
  witness.turn?.state === 'stopped' && process?.lastReport?.turn?.isStopped === true

export class SimHost {
  readonly name: string
  process: SimProcess | undefined
  witness: Witness
  /** What its program has loaded last, also if that has crashed since. */
  settings: Settings | undefined
  /** When each fault ends. */
  readonly untilMs = { stall: 0, partition: 0, lookUps: 0 }
  stepsToCrash = Infinity
  readonly #world: World
  readonly #random: SeededRandom
  readonly #share: number
  #disk: Disk = {}
  #runs = 0

  constructor(world: World, name: string, share: number, random: SeededRandom) {
    this.name = name
    this.#world = world
    this.#random = random
    this.#share = share
    this.witness = new Witness(world, name)
    world.node.watches.add(() => this.#after(random.int(1, 100), () => void this.process?.follow()))
    this.#start()
    this.#keepAlive()
  }

  get isConnected(): boolean {
    return this.#world.node.time.nowMs >= this.untilMs.partition && !has(this.settings, 'cutting')
  }

  get atRest(): AtRest {
    const { name, settings, process } = this
    const { standing, changes } = this.#world.node.log
    const hasCause = standing.some(({ writes }) => has(writes, 'harmful', 'rejected', 'cutting'))
    return {
      name,
      settings,
      complaint: process?.lastReport?.problem?.why,
      due: standing.filter(({ deliveredAt }) => deliveredAt(name) !== undefined),
      undoneAt: Math.max(...changes.map(({ over }) => over?.index ?? 0)),
      unprovable: [],
      canTake,
      twinOf,
      bug: process?.program.bugs[0]?.message,
      isDown: process?.program.health() !== 'healthy',
      ...(isBehindStop(this) && { stop: { hasCause } }),
    }
  }

  /** A new machine takes its name. */
  replace(): void {
    this.process?.end('is silent')
    this.#disk = {}
    this.settings = undefined
    this.witness = new Witness(this.#world, this.name)
  }

  #note(text: string): void {
    this.#world.node.note(`  ${this.name} ${text}`)
  }

  #after(ms: number, callback: () => void): () => void {
    const { time } = this.#world.node
    const fire = (): void => {
      if (time.nowMs >= this.untilMs.stall) callback()
      else cancel = time.after(this.untilMs.stall - time.nowMs, fire)
    }
    let cancel = time.after(ms, fire)
    return () => {
      cancel()
    }
  }

  #keepAlive(): void {
    this.#after(10_000, () => {
      void this.process?.follow()
      this.#keepAlive()
    })
  }

  #start(): void {
    this.witness.started(this.#disk.text !== undefined)
    this.process = new SimProcess(this.#surroundings(), this.#behaviour())
    void this.process.start()
  }

  #surroundings(): Surroundings {
    const { node, scenario } = this.#world
    const { witness } = this
    return {
      name: this.name,
      service,
      everyMs,
      run: `${this.name}-${++this.#runs}`,
      log: node.log,
      disk: this.#disk,
      share: this.#share,
      timers: {
        wallMs: () => node.time.wallMs(),
        after: (ms, callback) => this.#after(ms, callback),
      },
      revertAfterMs: scenario.goesBack ? 4000 : undefined,
      turn: scenario.takesTurns ? (question) => this.#turn(question) : undefined,
      send: node.hear.bind(node),
      heard: witness.heard.bind(witness),
      digested: witness.digested.bind(witness),
      failedToStart: witness.failedToStart.bind(witness),
      isConnected: () => this.isConnected,
      isCompacted: () => this.#random.chance(scenario.listings),
      crashes: () => --this.stepsToCrash === 0,
      lookUp: async () => {
        if (this.#random.chance(0.1)) await this.process?.pause(50)
        if (this.isConnected && node.time.nowMs >= this.untilMs.lookUps) return
        witness.lostLookUp()
        throw unreachable
      },
      ended: () => {
        this.#note('ends')
        this.process = undefined
        witness.ended()
        this.#after(Math.min(20_000, 1000 * this.#runs ** 2), () => {
          this.#start()
        })
      },
    }
  }

  #behaviour(): Behaviour {
    const { kind, symptom, isSharing } = this.#world.scenario
    const { witness } = this
    return {
      kind,
      symptom,
      prefix,
      shared: isSharing ? [sharedPrefix] : [],
      failsAfterMs: 0,
      startMs: 1000,
      switchMs: 200,
      refuses,
      rejects: (settings) => has(settings, 'rejected'),
      harms: (settings) => has(settings, 'harmful'),
      given: witness.given.bind(witness),
      interrupted: witness.interrupted.bind(witness),
      gotVerdict: witness.gotVerdict.bind(witness),
      warned: witness.warned.bind(witness),
      loaded: (settings) => {
        this.#note(`loads ${textOf(settings)}`)
        witness.loaded(settings)
        this.settings = settings
      },
    }
  }

  async #turn(question: TurnQuestion): Promise<Turn> {
    if (!this.isConnected) throw unreachable
    const turn = await this.#world.node.turn(question)
    if (turn.state !== this.witness.turn?.state || turn.passes !== undefined)
      this.#note(
        `is told: ${turn.state}${turn.passes === undefined ? '' : `, but for #${turn.passes}`}`,
      )
    this.witness.turn = turn
    return turn
  }
}
