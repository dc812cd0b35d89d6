/** Applies each step to the real cluster, tells the model what took effect, and has it check the real readers. */
import { mkdtemp, rm } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import type { Applied } from '../../../../src/state-machine/index.js'
import {
  json,
  minute,
  outcome,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'
import { DeliveryModel } from '../model/delivery.js'
import { isLayout, type Objection } from '../model/terms.js'
import { Cluster, serviceDocuments } from './cluster.js'
import { Fleet } from './fleet.js'
import type { Founding, History, Step } from './history.js'
import { canary } from './replicas.js'
import { firstName, folderOf, services } from './world.js'

type Write = Extract<Step, { word: 'write' }>

const idOf = (change: number): string => String(change).padStart(4, '0').padEnd(32, 'c')
const stages = [
  { labels: canary, bake: '5m' },
  { share: 100, bake: '5m' },
]
/** A layout that is written again loses the names that can have other readers. */
const layoutWithoutVault = { plain: { order: { '': [firstName] } } }
/** The changes of an upgrade are numbered from here. */
const firstOfUpgrade = 9000

export const tookEffect = (result: string): boolean =>
  ['ACTIVE', 'ROLLED_BACK', 'done'].includes(result)

export class Run implements History {
  readonly founding: Founding
  readonly model = new DeliveryModel()
  readonly steps: Step[] = []
  /** For each step, the state of its change or the code of its refusal. */
  readonly results: string[] = []
  /** For each kind of fault, the first reason. */
  readonly faults = new Map<string, string>()
  level: number
  readonly #cluster: Cluster
  readonly #writes = new Map<number, Write>()
  #fleets: readonly Fleet[] = []

  constructor(founding: Founding) {
    this.founding = founding
    this.level = founding.firstLevel
    this.#cluster = new Cluster(this.level)
    for (const name of services) this.model.scopes.set(name, [`${folderOf(name)}**`])
  }

  /** The cluster and its readers run for as long as `play` does. */
  async during(patienceMs: number, play: () => Promise<void>): Promise<this> {
    const [cluster, model] = [this.#cluster, this.model]
    const root = await mkdtemp(path.join(os.tmpdir(), 'countersign-model-'))
    this.#fleets = this.founding.readers.map(
      (reader, at) =>
        new Fleet({ cluster, model, reader, patienceMs, folder: path.join(root, String(at)) }),
    )
    try {
      await cluster.start()
      await play()
      return this
    } finally {
      for (const fleet of this.#fleets) await fleet.stop()
      await cluster.stop()
      await rm(root, { recursive: true, force: true })
    }
  }

  get wasExcused(): boolean {
    return this.#fleets.some((fleet) => fleet.wasExcused)
  }

  changesIn(state: string): readonly number[] {
    return [...this.#writes.keys()].filter(
      (one) => this.#cluster.harness.state(idOf(one)) === state,
    )
  }

  /** Returns true if the step took effect. */
  async take(step: Step): Promise<boolean> {
    const result = await this.#cluster.publish(() => this.#apply(step))
    this.steps.push(step)
    this.results.push(result)
    if (!tookEffect(result)) return false
    const check = async (fleet: Fleet): Promise<readonly Objection[]> => {
      await fleet.deploy()
      return this.level < this.founding.level ? [] : fleet.check(step)
    }
    for (const [kind, why] of (await Promise.all(this.#fleets.map(check))).flat())
      if (!this.faults.has(kind)) this.faults.set(kind, why)
    return true
  }

  async #apply(step: Step): Promise<string> {
    const [cluster, model] = [this.#cluster, this.model]
    switch (step.word) {
      case 'write':
        return this.#write(step)
      case 'write again':
        return this.#writeAgain(step.change, step.paths)
      case 'approve':
        return this.#noteState(step.change, cluster.approve(idOf(step.change)))
      case 'roll back':
        return this.#rollBack(step.change)
      case 'propose the inverse':
        return this.#proposeInverse(step.change)
      case 'restrict': {
        const { name, to } = step
        const set = { [`/sys/readers/${name}`]: to && json({ ...to, groups: ['operators'] }) }
        const state = cluster.propose({ kind: 'policy', set })
        if (state !== 'ACTIVE') return state
        if (to === null) model.restrictions.delete(name)
        else model.restrictions.set(name, to)
        return state
      }
      case 'scope': {
        const state = cluster.propose({ set: serviceDocuments(step.service, step.to) })
        if (state === 'ACTIVE') model.scopes.set(step.service, step.to)
        return state
      }
      case 'upgrade':
        return this.#upgrade()
      case 'finish the stages':
        // The first tick starts the time of a stage.
        for (const ms of [minute, 6 * minute]) cluster.harness.tick(ms)
        model.staged.clear()
        return 'done'
      case 'wait':
        for (const ms of [minute, 6 * minute, 1, 1]) this.#noteEnds(cluster.harness.tick(ms))
        return 'done'
      case 'end early':
        return this.#noteEnds(cluster.harness.withdraw('alice', idOf(step.change)))
      case 'restart':
        return 'done'
    }
  }

  async #write(step: Write, more: Pick<ProposeFields, 'rollback'> = {}): Promise<string> {
    const { change, set, isStaged, staysOpen, lasts, isChosen } = step
    const ops = await this.#cluster.opsOf(set)
    const fields = {
      changeId: idOf(change),
      ops,
      ...(isStaged && { stages }),
      ...(lasts !== undefined && { lasts }),
      ...(isChosen && { standing: this.#cluster.allow(ops) }),
      ...more,
    }
    const state = this.#cluster.propose(fields, staysOpen)
    if (state !== 'OPEN' && state !== 'ACTIVE') return state
    this.#writes.set(change, step)
    const layouts = Object.keys(set).filter((at) => isLayout(at) && set[at] !== layoutWithoutVault)
    const named = layouts.map((at) => at.replace('~layout', 'vault/key'))
    this.model.propose(change, [...Object.keys(set), ...named])
    return this.#noteState(change, state)
  }

  #writeAgain(change: number, paths: readonly string[]): Promise<string> {
    const values = Object.entries(this.model.values())
    const set = Object.fromEntries(values.filter(([at, value]) => value && paths.includes(at)))
    for (const at of Object.keys(set).filter(isLayout)) set[at] = layoutWithoutVault
    return this.#write({ word: 'write', change, set }, { rollback: { plan: 'none' } })
  }

  #noteState(change: number, state: string): string {
    const write = this.#writes.get(change)
    if (state !== 'ACTIVE' || write === undefined) return state
    this.model.activate(change, write.set, write.isChosen)
    if (write.isStaged) this.model.staged.add(change)
    return state
  }

  #noteEnds(applied: Applied): string {
    const ended = applied.events.flatMap((one) => (one.kind === 'ended' ? one.changeId : []))
    for (const [change, { set }] of this.#writes)
      if (ended.includes(idOf(change))) this.model.end(change, Object.keys(set))
    return outcome(applied)
  }

  #rollBack(change: number): string {
    const applied = this.#cluster.rollBack(idOf(change))
    const written = applied.events.flatMap((one) => (one.kind === 'activated' ? one.written : []))
    const paths = written.map((entry) => entry.path)
    if (paths.length > 0) this.model.rollBack(change, paths)
    return outcome(applied)
  }

  async #proposeInverse(change: number): Promise<string> {
    const cluster = this.#cluster
    const paths = Object.keys(this.#writes.get(change)?.set ?? {})
    if (paths.length === 0) return 'UNKNOWN_CHANGE'
    const before = this.model.values(change)
    const ops = await cluster.opsOf(Object.fromEntries(paths.map((at) => [at, before[at] ?? null])))
    const { changeId, contentDigest } = cluster.harness.change(idOf(change))
    const state = cluster.propose({ kind: 'rollback', target: { changeId, contentDigest }, ops })
    if (state === 'ACTIVE') this.model.rollBack(change, paths)
    return state
  }

  async #upgrade(): Promise<string> {
    const { level } = this.founding
    const state = this.#cluster.propose({ set: { '/sys/cluster/featureLevel': level } })
    if (state === 'ACTIVE') this.level = level
    if (this.model.restrictions.size === 0) return state
    for (const [at, one] of Object.keys(this.model.values()).entries())
      await this.#writeAgain(firstOfUpgrade + at, [one])
    return state
  }
}
