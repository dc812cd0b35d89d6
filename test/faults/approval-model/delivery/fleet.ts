/** The replicas of one reader: one that keeps running, one that is restarted with its cache, and new ones. */
import path from 'node:path'
import { performance } from 'node:perf_hooks'
import { setTimeout as delay } from 'node:timers/promises'
import { nameOf, type Reader } from '../model/deliverable.js'
import { compareReplicas, type Delivered, type DeliveryModel } from '../model/delivery.js'
import type { Objection, Objections } from '../model/terms.js'
import type { Cluster } from './cluster.js'
import type { Step } from './history.js'
import { startReplica, type Replica } from './replicas.js'
import { firstName, usualNames } from './world.js'

export interface FleetOptions {
  readonly cluster: Cluster
  readonly model: DeliveryModel
  readonly reader: Reader
  readonly folder: string
  /** How long a replica may lag. Only the time counts in which this process has nothing to do. */
  readonly patienceMs: number
}

export class Fleet {
  /** True once a new replica has passed only because a restriction hides an earlier value. */
  wasExcused = false
  readonly #options: FleetOptions
  #running: Replica | undefined
  /** What each replica had when it was last checked. */
  readonly #had = new WeakMap<Replica, Delivered['settings']>()
  #readable = ''
  #generation = 0
  #starts = 0

  constructor(options: FleetOptions) {
    this.#options = options
  }

  /** Starts the running replica once it has values. It starts again if access to its own paths has changed. */
  async deploy(): Promise<void> {
    const { model, reader } = this.#options
    const readable = usualNames.filter((name) => model.mayRead(reader, reader.prefix + name))
    // One that could not start before an upgrade is started again, as its supervisor would do.
    const hasFailed = (await this.#running?.delivered())?.settings === null
    if (hasFailed || readable.join() !== this.#readable) {
      await this.stop()
      model.forget(reader)
      this.#readable = readable.join()
      this.#generation++
    }
    if (readable.includes(firstName) && model.values()[reader.prefix + firstName])
      this.#running ??= await this.#start(`running-${this.#generation}`)
  }

  async check({ word }: Step): Promise<readonly Objection[]> {
    const { model, reader } = this.#options
    if (this.#running === undefined) return []
    const replica = await this.#start(`new-${++this.#starts}`, true)
    const fresh = await replica.delivered().finally(() => replica.stop())
    // No watch tells of the end of a stand-in, and a unit looks again only after up to 30 s.
    const slowness = word === 'wait' || word === 'end early' ? 4 : 1
    const found = [
      ...this.#about('new', model.check(reader, fresh, model.unprovable(reader))),
      ...this.#about('running', await this.#awaitAgreement(this.#running, fresh, slowness)),
    ]
    this.wasExcused ||= found.length === 0 && [...model.check(reader, fresh)].length > 0
    if (word !== 'restart') return found
    const restarted = await this.#start(`restarted-${this.#generation}`)
    const objections = await this.#awaitAgreement(restarted, fresh).finally(() => restarted.stop())
    return [...found, ...this.#about('restarted', objections)]
  }

  async stop(): Promise<void> {
    await this.#running?.stop()
    this.#running = undefined
  }

  #start(unit: string, isOnce = false): Promise<Replica> {
    const { cluster, reader, folder } = this.#options
    return startReplica({ cluster, reader, unit, folder: path.join(folder, unit), isOnce })
  }

  async #awaitAgreement(replica: Replica, fresh: Delivered, slowness = 1): Promise<Objections> {
    const { model, reader, patienceMs } = this.#options
    const excused = model.unprovable(reader)
    const names = excused.map((one) => nameOf(reader, one))
    const had = this.#had.get(replica) ?? {}
    const began = performance.eventLoopUtilization()
    for (let pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, 100)) {
      const delivered = await replica.delivered()
      // A replica needs no receipt for a value that it has, so nothing excuses its loss.
      const isLost = (name: string): boolean =>
        name in had && delivered.settings?.[name] === undefined
      const own = excused.filter((one) => !isLost(nameOf(reader, one)))
      this.#had.set(replica, delivered.settings)
      const [first] = [
        ...model.check(reader, delivered, own),
        ...compareReplicas(delivered, fresh, names),
      ]
      if (first === undefined) return []
      if (performance.eventLoopUtilization(began).idle > slowness * patienceMs) return [first]
      await delay(pauseMs)
    }
  }

  #about(replica: string, objections: Objections): readonly Objection[] {
    const { way, service = 'a reader without a key' } = this.#options.reader
    return Array.from(objections, ([kind, why]) => [
      `${replica} replica: ${kind}`,
      `${service} (${way}): ${why}`,
    ])
  }
}
