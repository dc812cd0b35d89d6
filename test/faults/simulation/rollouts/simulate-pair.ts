/** Lets two causes of trouble meet, the second at some phase of the first, and returns which properties that broke. */
import type { TroubleStep } from '../../../../src/domain/trouble/index.js'
import { SeededRandom } from '../../../support/random.js'
import { minute } from '../../../support/state-machine/harness.js'
import { hasChange } from './sim-fleet.js'
import { SimShop, type ShopScenario } from './sim-shop.js'
import { readStatus } from './sim-status.js'

const leakMs = 70_000
const lookEveryMs = 5000
/** Both accidents are over, and every leak has shown, within this time. */
const nightMs = { min: 4 * minute, max: 14 * minute }
/** The effect of a command is measured after this many looks. */
const effectLooks = 10

const causes = {
  'a bad change'(night) {
    night.bad.push(night.change())
  },
  'a slow leak'(night) {
    night.leaks.push(night.change())
  },
  'a harmless change'(night) {
    night.change()
  },
  'a dependency is away'(night) {
    night.away += 1
    night.shop.cluster.clock.after(70_000, () => (night.away -= 1))
  },
  'a dependency is retired'(night) {
    night.moves.push({ id: night.change(), servedMs: 0, isRetired: false })
  },
  'a host is lost'({ shop, changes }) {
    const first = shop.replicas.find((one) => shop.runs(one, changes.at(-1) ?? ''))
    const backMs = shop.cluster.clock.nowMs + 90_000
    shop.fleets.shop.kill(first ?? shop.random.pick(shop.replicas), backMs)
  },
} satisfies Record<string, (night: Night) => void>

/** Each waits for its moment. If the first cause has no such moment, it is just a later time. */
const phases = {
  'at once': (night) => night.pass(250),
  'as the first replica takes it': (night) => night.pass(8000, () => night.takers > 0),
  'once that has run it well': (night) => night.pass(20_000),
  'as the last replica takes it': (night) =>
    night.pass(minute, () => night.takers === night.shop.replicas.length),
  'once all have run it well': (night) => night.pass(68_000),
  'during a comparison': (night) => night.pass(3 * minute, () => night.isComparing),
} satisfies Record<string, (night: Night) => Promise<void>>

export interface Pair {
  readonly first: keyof typeof causes
  readonly second: keyof typeof causes
  readonly phase: keyof typeof phases
}

export const pairs = Object.keys(causes).flatMap((first) =>
  Object.keys(causes).flatMap((second) =>
    Object.keys(phases).map((phase) => ({ first, second, phase }) as Pair),
  ),
)

export function fleetOf(seed: number): ShopScenario {
  const random = new SeededRandom(seed)
  return {
    seed,
    size: random.pick([1, 2, 3, 3, 4]),
    names: random.pick(['last', 'last', 'change']),
    // Replicas that are killed together with their programs cannot compare. simulate-night.ts has those.
    symptom: random.pick(['is unwell', 'is unwell', 'crashes']),
    failsAfterMs: 0,
    startMs: random.pick([1000, 3000]),
    restartMs: random.pick([1000, 3000, 10_000]),
    hasEdge: random.chance(0.2),
    sharesKey: false,
    takesTurns: true,
  }
}

interface Look {
  readonly serving: number
  /** The first command of `status`. */
  readonly step: TroubleStep | undefined
}

class Night {
  readonly shop: SimShop
  readonly changes: string[] = []
  readonly bad: string[] = []
  readonly leaks: string[] = []
  /** The changes that move the shop to a new address. The old one is retired once the new one has served for a while. */
  readonly moves: { readonly id: string; servedMs: number; isRetired: boolean }[] = []
  readonly looks: Look[] = []
  away = 0
  readonly #isRetiredEarly: boolean

  constructor(scenario: ShopScenario) {
    const shop = (this.shop = new SimShop(scenario))
    this.#isRetiredEarly = shop.random.chance(0.5)
    shop.isBad = (ids) => this.bad.some((id) => ids.includes(id))
    shop.mayHurry = (one) =>
      scenario.symptom === 'crashes' &&
      this.leaks.some((id) => shop.undone.includes(id) && shop.runs(one, id))
    shop.failsNow = (load) =>
      this.away > 0 ||
      this.moves.some(({ id, isRetired }) => isRetired && !hasChange(load, id)) ||
      (this.leaks.some((id) => hasChange(load, id)) &&
        shop.cluster.clock.wallMs() > load.readyMs + leakMs)
  }

  get takers(): number {
    const [id = ''] = this.changes
    return this.shop.replicas.filter(({ process }) => hasChange(process?.program.loading, id))
      .length
  }

  get isComparing(): boolean {
    return this.shop.replicas.some(({ process }) => process?.lastReport?.comparison?.changeId)
  }

  /** The harmful changes that are still active. */
  get harmful(): readonly string[] {
    return [...this.bad, ...this.leaks].filter((id) => !this.shop.undone.includes(id))
  }

  /** True if all replicas are healthy, with exactly the approved values. */
  get isHealthy(): boolean {
    const { shop } = this
    const isApproved = (id: string): boolean =>
      shop.replicas.every((one) => shop.runs(one, id) !== shop.undone.includes(id))
    return shop.serving === shop.replicas.length && this.changes.every(isApproved)
  }

  change(): string {
    const id = this.shop.change('shop', '30s')
    this.changes.push(id)
    return id
  }

  async pass(ms: number, isOver = (): boolean => false): Promise<void> {
    const { shop } = this
    for (let leftMs = ms; leftMs > 0 && !isOver(); leftMs -= 250) {
      await shop.pass(250)
      for (const move of this.moves) {
        const moved = shop.replicas.filter(
          (one) => shop.runs(one, move.id) && shop.fleets.shop.isServing(one),
        )
        const isMoved = moved.length >= (this.#isRetiredEarly ? 1 : shop.replicas.length)
        move.servedMs = isMoved && !shop.undone.includes(move.id) ? move.servedMs + 250 : 0
        move.isRetired ||= move.servedMs > 14_000
      }
    }
  }

  /** With `obeyAt`, an operator runs the first command of that look. */
  async play(
    { first, second, phase }: Pair,
    isAutomatic: boolean,
    obeyAt = Infinity,
  ): Promise<void> {
    const { shop } = this
    if (!isAutomatic)
      shop.cluster.activate('d'.repeat(32), { set: { '/sys/cluster/automation': 'off' } })
    await shop.open()
    causes[first](this)
    await phases[phase](this)
    causes[second](this)
    const lengthMs = isAutomatic ? nightMs.max : nightMs.min
    for (let at = 0; at * lookEveryMs < lengthMs && at <= obeyAt + effectLooks; at++) {
      const { serving } = shop
      const [step] = serving < shop.replicas.length ? (await readStatus(shop.cluster)).steps : []
      this.looks.push({ serving, step })
      if (at === obeyAt && step !== undefined) shop.cluster.rollBack(step.target)
      if (at * lookEveryMs > nightMs.min && this.isHealthy && this.harmful.length === 0) return
      await this.pass(lookEveryMs)
    }
  }
}

export interface Played {
  readonly broken: readonly string[]
  /** How many harmful changes were left to people, and how many commands were followed. */
  readonly left: number
  readonly followed: number
}

/** With automation off, the nodes undo nothing, so that `status` has more to advise. */
export async function simulatePair(
  pair: Pair,
  seed: number,
  automation: 'on' | 'off',
): Promise<Played> {
  const isAutomatic = automation === 'on'
  const night = new Night(fleetOf(seed))
  await night.play(pair, isAutomatic)
  const { shop, looks, bad, leaks, harmful } = night
  if (isAutomatic && harmful.length === 0)
    shop.expect(night.isHealthy, 'the service did not recover by itself')
  shop.expect(
    bad.every((id) => shop.stageOf(id) === 1),
    'a stage passed that was never healthy',
  )

  const followed = new Set<string>()
  for (const [at, { serving, step }] of looks.entries()) {
    if (step === undefined || followed.has(step.command)) continue
    // These only read.
    if (step.kind === 'inspect' || step.kind === 'follow') continue
    if (step.kind !== 'rollback') {
      const isHarmless = step.kind === 'undo-rollback' && ![...bad, ...leaks].includes(step.target)
      shop.expect(isHarmless, `status began with: ${step.label}`)
      continue
    }
    followed.add(step.command)
    const obeyed = new Night(fleetOf(seed))
    await obeyed.play(pair, isAutomatic, at)
    // The accident itself may cost replicas meanwhile.
    const least = Math.min(serving, looks[at + effectLooks]?.serving ?? 0)
    shop.expect(
      (obeyed.looks.at(-1)?.serving ?? 0) >= least,
      'the first command left fewer healthy replicas',
    )
  }
  return { broken: [...shop.broken], left: harmful.length, followed: followed.size }
}
