/** The replicas of one reader: one that keeps running, one that is restarted with its cache, and new ones. */
import path from 'node:path'
import { performance } from 'node:perf_hooks'
import { setTimeout as delay } from 'node:timers/promises'
import { differenceOf, objectionTo, type AtRest, type Objection } from '../at-rest.js'
import { settingsAfter, type Settings } from '../sim-log.js'
import type { Action } from '../vocabulary.js'
import type { Findings } from '../witness.js'
import type { Cluster } from './cluster.js'
import type { Notes } from './notes.js'
import {
  canDeliver,
  firstName,
  givenText,
  nameOf,
  prefixesOf,
  twinFor,
  usualNames,
  type Reader,
} from './readers.js'
import { startReplica, type Replica } from './replicas.js'

interface FleetOptions {
  readonly cluster: Cluster
  readonly notes: Notes
  readonly findings: Findings
  readonly reader: Reader
  readonly folder: string
  /** How long a replica may lag. Only the time counts in which this process has nothing to do. */
  readonly patienceMs: number
}

export class Fleet {
  readonly #options: FleetOptions
  #running: Replica | undefined
  /** What each replica had when it was last checked. */
  readonly #had = new WeakMap<Replica, Settings | undefined>()
  #readable = ''
  #generation = 0
  #starts = 0

  constructor(options: FleetOptions) {
    this.#options = options
  }

  /** Starts the running replica once it has values. It starts again if access to its own paths has changed. */
  async deploy(): Promise<void> {
    const { notes, reader } = this.#options
    const readable = prefixesOf(reader)
      .flatMap((prefix) => usualNames.map((name) => prefix + name))
      .filter((at) => notes.mayRead(reader, at))
    // One that could not start before an upgrade is started again, as its supervisor would do.
    const hasFailed = (await this.#running?.delivered())?.settings === null
    if (hasFailed || readable.join() !== this.#readable) {
      await this.stop()
      this.#readable = readable.join()
      this.#generation++
    }
    if (settingsAfter(notes.dueTo(reader)).has(reader.prefix + firstName))
      this.#running ??= await this.#start(`running-${this.#generation}`)
  }

  async check({ word }: Action): Promise<Objection | undefined> {
    if (this.#running === undefined) return undefined
    const replica = await this.#start(`new-${++this.#starts}`, true)
    const fresh = await this.#look('new', replica).finally(() => replica.stop())
    // No watch tells of the end of a stand-in, and a replica looks again only after up to 30 s.
    const slowness = ['wait', 'last stage', 'early end'].includes(word) ? 4 : 1
    const objection =
      objectionTo(fresh) ?? (await this.#converge('running', this.#running, fresh, slowness))
    if (objection !== undefined) return objection
    if (objectionTo({ ...fresh, unprovable: [] }))
      this.#options.findings.excused.add('hidden earlier value')
    if (word !== 'crash') return undefined
    const restarted = await this.#start(`restarted-${this.#generation}`)
    return this.#converge('restarted', restarted, fresh).finally(() => restarted.stop())
  }

  async stop(): Promise<void> {
    await this.#running?.stop()
    this.#running = undefined
  }

  #start(unit: string, isOnce = false): Promise<Replica> {
    const { cluster, reader, folder } = this.#options
    return startReplica({ cluster, reader, unit, folder: path.join(folder, unit), isOnce })
  }

  async #converge(
    role: string,
    replica: Replica,
    fresh: AtRest,
    slowness = 1,
  ): Promise<Objection | undefined> {
    // Where a hidden value stays unset, another path with the same name may take its place.
    const name = (at: string): string => nameOf(this.#options.reader, at)
    const mayDiffer = fresh.due
      .flatMap(({ writes }) => [...writes.keys()])
      .filter((at) => fresh.unprovable.map(name).includes(name(at)))
    const had = this.#had.get(replica)
    const began = performance.eventLoopUtilization()
    for (let pauseMs = 1; ; pauseMs = Math.min(2 * pauseMs, 100)) {
      const seen = await this.#look(role, replica)
      // A replica needs no receipt for a value that it has, so nothing excuses its loss.
      const unprovable = seen.unprovable.filter((one) => !had?.has(one) || seen.settings?.has(one))
      this.#had.set(replica, seen.settings)
      const objection =
        objectionTo({ ...seen, unprovable }) ??
        differenceOf(seen, { ...fresh, unprovable: mayDiffer })
      const { idle } = performance.eventLoopUtilization(began)
      if (objection === undefined || idle > slowness * this.#options.patienceMs) return objection
      await delay(pauseMs)
    }
  }

  async #look(role: string, replica: Replica): Promise<AtRest> {
    const { notes, reader } = this.#options
    const { settings, complaint } = await replica.delivered()
    const due = notes.dueTo(reader)
    const written = due.flatMap((one) => [...settingsAfter([one])])
    // A value that no due change explains stays as it was given, and the oracle objects to it.
    const writeOf = ([name, text]: readonly [string, string]): readonly [string, string] =>
      written.findLast(
        ([at, value]) => nameOf(reader, at) === name && givenText(at, value) === text,
      ) ?? [name, text]
    return {
      name: `the ${role} ${reader.way} of ${reader.service ?? 'a reader without a key'}`,
      settings: settings === null ? undefined : new Map(Object.entries(settings).map(writeOf)),
      complaint,
      due,
      undoneAt: notes.undoneAt,
      unprovable: notes.unprovable(reader),
      twinOf: (at) => twinFor(reader, at),
      canTake: (some) => canDeliver(reader, some),
    }
  }
}
