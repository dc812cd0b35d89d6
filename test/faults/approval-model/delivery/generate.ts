/** Plays one random delivery history. It knows which values are awkward, and no order of steps that does harm. */
import { groupedBy } from '../../../../src/base/grouped-by.js'
import type { SeededRandom } from '../../../support/random.js'
import type { Value } from '../model/deliverable.js'
import type { Writes } from '../model/delivery.js'
import type { Founding, Step } from './history.js'
import type { Run } from './run.js'
import {
  awkwardNames,
  codeName,
  firstName,
  folderOf,
  readers,
  services,
  usualNames,
} from './world.js'

/** Lower levels have no services with a scope. */
export const levelMin = 15

/** The share of histories that have each feature. */
const shares = {
  nulls: 0.5,
  names: 0.5,
  secrets: 0.3,
  restrictions: 0.6,
  scopes: 0.3,
  revisions: 0.35,
  layouts: 0.25,
  stages: 0.2,
}
type Feature = keyof typeof shares
type Move = readonly [weight: number, play: () => Promise<unknown>]

export function randomFounding(dice: SeededRandom, level: number): Founding {
  return {
    firstLevel: dice.chance(0.2) ? levelMin : level,
    level,
    readers: dice.sample(readers, 2).map((one) => ({ ...one, isCanary: dice.chance(0.5) })),
  }
}

export class Player {
  readonly #dice: SeededRandom
  readonly #run: Run
  readonly #features: readonly string[]
  readonly #services: readonly string[]
  #changes = 0
  #texts = 0

  constructor(dice: SeededRandom, run: Run) {
    this.#dice = dice
    this.#run = run
    this.#features = Object.entries(shares).flatMap(([name, share]) =>
      dice.chance(share) ? name : [],
    )
    const read = run.founding.readers.map(({ prefix }) => prefix)
    this.#services = services.filter((name) => read.includes(folderOf(name)) || dice.chance(0.15))
  }

  async play(steps: number): Promise<void> {
    const [dice, run] = [this.#dice, this.#run]
    const imports = dice.chance(0.5) ? [this.#services] : this.#services.map((name) => [name])
    for (const names of imports) await this.#import(names)
    await run.take({ word: 'restart' })
    const upgradeAt = dice.int(steps / 4, steps / 2)
    while (run.steps.length < steps && run.faults.size === 0) {
      if (!this.#isChecked && run.steps.length >= upgradeAt) await run.take({ word: 'upgrade' })
      const moves = this.#moves(imports.length)
      await dice.pick(moves.flatMap(([weight, play]) => Array<Move[1]>(weight).fill(play)))()
    }
    if (run.faults.size === 0) await run.take({ word: 'restart' })
  }

  get #isChecked(): boolean {
    return this.#run.level === this.#run.founding.level
  }

  #moves(imports: number): readonly Move[] {
    const [dice, run] = [this.#dice, this.#run]
    const weight = (feature: Feature, given: number): number => (this.#uses(feature, 1) ? given : 0)
    const on = (among: readonly number[], given: number, step: (change: number) => Step): Move => [
      among.length === 0 ? 0 : given,
      () => run.take(step(among.findLast(() => dice.chance(0.6)) ?? dice.pick(among))),
    ]
    const active = run.changesIn('ACTIVE').filter((change) => change > imports)
    const temporary = run.steps.flatMap((step) =>
      'lasts' in step && active.includes(step.change) ? step.change : [],
    )
    return [
      [10, () => run.take(this.#write(++this.#changes))],
      on(run.changesIn('OPEN'), 5, (change) => this.#write(change)),
      on(run.changesIn('OPEN'), 2, (change) => ({ word: 'approve', change })),
      on(active, 3, (change) => ({ word: 'roll back', change })),
      on(active, 2, (change) => ({ word: 'propose the inverse', change })),
      on(temporary, 3, (change) => ({ word: 'end early', change })),
      on(temporary, 5, () => ({ word: 'wait' })),
      [weight('restrictions', 4), () => this.#changeAccess(this.#restriction())],
      [weight('scopes', 3), () => this.#changeAccess(this.#scope())],
      [run.model.staged.size > 0 ? 4 : 0, () => run.take({ word: 'finish the stages' })],
      [1, () => run.take({ word: 'restart' })],
    ]
  }

  #uses(feature: Feature, probability: number): boolean {
    return this.#features.includes(feature) && this.#dice.chance(probability)
  }

  /** Each text is new, so it tells from which change a reader has it. */
  #text(): string {
    return `v${++this.#texts}`
  }

  async #import(names: readonly string[]): Promise<void> {
    const paths = names.flatMap((service) =>
      usualNames
        .filter((name) => name === firstName || this.#dice.chance(0.5))
        .map((name) => folderOf(service) + name),
    )
    const set = Object.fromEntries(paths.map((path) => [path, { plain: this.#text() }]))
    await this.#run.take({ word: 'write', change: ++this.#changes, set })
  }

  #write(change: number): Step {
    const dice = this.#dice
    const written = dice.sample(this.#services, dice.pick([1, 1, 2]))
    return {
      word: 'write',
      change,
      set: Object.fromEntries(written.flatMap((name) => Object.entries(this.#writesOf(name)))),
      ...(this.#uses('revisions', 0.4) && { staysOpen: true }),
      ...(this.#isChecked && this.#timing()),
    }
  }

  #timing(): Partial<Extract<Step, { word: 'write' }>> {
    const dice = this.#dice
    if (this.#run.founding.isRoutine !== true)
      return this.#uses('stages', 0.3) ? { isStaged: true } : {}
    return {
      ...(dice.chance(0.6) && { lasts: dice.pick(['5m', '10m']) }),
      ...(dice.chance(0.4) && { isChosen: true }),
    }
  }

  #writesOf(service: string): Writes {
    const [dice, folder] = [this.#dice, folderOf(service)]
    const current = this.#run.model.values()
    const awkward = service === 'shop' ? [...awkwardNames, codeName] : awkwardNames
    const set: Record<string, Value | null> = {}
    for (let left = dice.pick([1, 1, 2, 3]); left > 0; left--) {
      const name = dice.pick(this.#isChecked && this.#uses('names', 0.3) ? awkward : usualNames)
      const mayGo = name !== firstName && Boolean(current[folder + name])
      const isDeleted = mayGo && dice.chance(awkward.includes(name) ? 0.6 : 0.2)
      set[folder + name] = isDeleted ? null : this.#value(service)
    }
    if (this.#uses('layouts', 0.4)) {
      const order = { '': dice.shuffled([firstName, 'limit', 'vault']), '/vault': ['key'] }
      set[`${folder}~layout`] = { plain: { order } }
    }
    return set
  }

  #value(service: string): Value {
    const dice = this.#dice
    if (!this.#isChecked) return { plain: this.#text() }
    if (this.#uses('nulls', 0.2)) return { plain: null }
    // A reader without an identity refuses to start beside a secret, because it may have been started wrongly.
    const lacksIdentity = this.#run.founding.readers.some(
      (one) => one.service === undefined && one.prefix === folderOf(service),
    )
    if (lacksIdentity || !this.#uses('secrets', 0.3)) return { plain: this.#text() }
    return {
      secret: this.#text(),
      sealedFor: dice.chance(0.6) ? service : dice.pick(services),
      ...(dice.chance(0.25) && { isBinary: true }),
    }
  }

  #restriction(): Step {
    const dice = this.#dice
    const name = dice.pick(['a', 'b'])
    if (this.#run.model.restrictions.has(name) && dice.chance(0.3))
      return { word: 'restrict', name, to: null }
    const folder = folderOf(dice.pick(this.#services))
    const globs = [
      `${folder}**`,
      `${folder}**`,
      `${folder}vault/**`,
      '/prod/*/vault/**',
      '/prod/**',
    ]
    const people = dice.sample(this.#services, dice.pick([0, 0, 1, 2])).sort()
    return { word: 'restrict', name, to: { paths: [dice.pick(globs)], people } }
  }

  /** A service keeps its own folder, and gains or loses another. */
  #scope(): Step {
    const service = this.#dice.pick(this.#services)
    const names = new Set([service, this.#dice.pick(this.#services)])
    return { word: 'scope', service, to: [...names].map((name) => `${folderOf(name)}**`).sort() }
  }

  /** After a refusal, the author mostly writes the values again in changes that each have one set of readers. */
  async #changeAccess(step: Step): Promise<void> {
    const run = this.#run
    if ((await run.take(step)) || this.#dice.chance(0.3)) return
    const set = Object.entries(run.model.values()).flatMap(([path, value]) => (value ? path : []))
    const partOf = (path: string): string => /^\/prod\/\w+\/(vault)?/.exec(path)?.[0] ?? ''
    for (const paths of groupedBy(set, partOf).values())
      await run.take({ word: 'write again', change: ++this.#changes, paths })
    await run.take(step)
  }
}
