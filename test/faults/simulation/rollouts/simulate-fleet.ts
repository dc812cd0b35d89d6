/** Plays changes on a fleet that its seed describes, and returns which of the four properties of rollouts it broke. */
import type { Stage } from '../../../../src/core/approval/index.js'
import type { Reach } from '../../../../src/domain/rollouts/index.js'
import { SeededRandom } from '../../../support/random.js'
import { symptoms } from '../replicas/sim-program.js'
import { SimCluster, stepMs } from './sim-cluster.js'
import { SimFleet, type Habits } from './sim-fleet.js'
import { SimLink } from './sim-link.js'
import { everyMs, reads } from './sim-replicas.js'

/** The changes of each story, which come close together. A single change goes out in stages. */
const stories = {
  harmless: ['good'],
  harmful: ['bad'],
  'harmless after harmful': ['bad', 'good'],
  'two harmful among others': ['bad', 'good', 'bad'],
  'several harmless': ['good', 'good', 'good'],
  'first values': ['good'],
  'a unit was broken before': ['good', 'good'],
  'a unit was killed before': ['good', 'good'],
} as const

const churns = ['none', 'deployment', 'scale-down', 'scale-up', 'autoscaling', 'jobs'] as const

export interface FleetScenario extends Habits {
  readonly seed: number
  readonly size: number
  readonly story: keyof typeof stories
  readonly churn: (typeof churns)[number]
  readonly hasEdge: boolean
}

export function scenarioOf(seed: number): FleetScenario {
  const random = new SeededRandom(seed)
  return {
    seed,
    // A large fleet costs as much as twenty small ones.
    size: seed % 20 === 0 ? 200 : random.pick([0, 1, 1, 3, 3, 3, 10, 10]),
    story: random.pick([
      ...(Object.keys(stories) as FleetScenario['story'][]),
      'harmful',
      'harmless',
    ]),
    churn: random.pick([...churns, 'none', 'none']),
    names: random.pick(['last', 'change']),
    symptom: random.pick(symptoms),
    failsAfterMs: random.pick([250, 2000, 8000]),
    startMs: random.pick([250, 250, 1000, 12_000]),
    restartMs: random.pick([1000, 3000, 10_000]),
    hasEdge: random.chance(0.2),
    takesTurns: random.chance(0.5),
  }
}

const prefix = '/prod/'
const share = 10
const stages: readonly Stage[] = [share, 100].map((one) => ({ share: one, bake: '30s' }))
const activationMs = 120_000
const endMs = 600_000
/** A verdict that comes this long after all is well would still be seen. */
const calmMs = 45_000

interface Change {
  readonly changeId: string
  readonly isBad: boolean
  /** True for the one that the fleet has long run well. */
  readonly isOld: boolean
  reach: Reach
}

export async function simulateFleet(scenario: FleetScenario): Promise<readonly string[]> {
  const run = new Run(scenario)
  await run.toEnd()
  return [...run.broken]
}

class Run {
  readonly broken = new Set<string>()
  readonly #scenario: FleetScenario
  readonly #random: SeededRandom
  readonly #cluster: SimCluster
  readonly #link: SimLink
  readonly #fleet: SimFleet
  readonly #changes: Change[] = []
  readonly #recovered = new Set<string>()
  /** The replicas that have been given a harmful change. */
  readonly #harmed = new Set<number>()
  #sizeMax = 0

  constructor(scenario: FleetScenario) {
    this.#scenario = scenario
    this.#random = new SeededRandom(scenario.seed).fork()
    this.#cluster = new SimCluster(this.#random.fork())
    this.#link = new SimLink(this.#cluster, scenario.hasEdge)
    this.#fleet = new SimFleet(scenario, this.#random, this.#link, {
      service: 'shop',
      person: 'shop',
      prefix,
      isBad: (ids) => this.#changes.some(({ changeId, isBad }) => isBad && ids.includes(changeId)),
    })
    this.#cluster.harness.listeners.add(({ events }) => {
      for (const change of this.#changes) change.reach = this.#cluster.reachOf(change.changeId)
      for (const event of events) {
        if (event.kind === 'recovered') this.#checkRecovery(event.changeId)
      }
    })
  }

  async toEnd(): Promise<void> {
    const cluster = this.#cluster
    const { clock } = cluster
    this.#planStory()
    if (this.#scenario.size > 0) this.#planChurn()
    let unsettledMs = activationMs
    while (clock.nowMs < Math.min(endMs, unsettledMs + calmMs)) {
      this.#fleet.step(clock.nowMs)
      await this.#link.step()
      this.#checkBudget()
      if (clock.nowMs > activationMs && !this.#isSettled()) unsettledMs = clock.nowMs
      await cluster.step()
    }
    this.#checkEnd()
  }

  #planStory(): void {
    const { story, size, restartMs } = this.#scenario
    const { clock } = this.#cluster
    const fleet = this.#fleet
    const isFirst = story === 'first values'
    if (!isFirst) this.#activate({ isBad: false, isOld: true })
    const startMs = isFirst ? activationMs + this.#random.pick([-5000, 5000]) : 0
    for (let count = 0; count < size; count++) fleet.add(startMs)
    const gapMs = this.#random.pick([stepMs, 1000])
    for (const [at, kind] of stories[story].entries()) {
      clock.after(activationMs + at * gapMs, () => {
        this.#activate({ isBad: kind === 'bad', isOld: false })
      })
    }
    const [first] = fleet.replicas
    if (first === undefined) return
    first.isBroken = story === 'a unit was broken before'
    if (story !== 'a unit was killed before') return
    clock.after(activationMs - 20_000, () => {
      fleet.kill(first, clock.nowMs + restartMs)
    })
  }

  #planChurn(): void {
    const { churn, size } = this.#scenario
    const { clock } = this.#cluster
    const fleet = this.#fleet
    const random = this.#random
    const beginMs = activationMs + random.int(0, 25_000)
    const scale = (by: number) => (): void => {
      for (let count = 0; count < by; count++) fleet.add(clock.nowMs)
      for (let count = 0; count > by && fleet.replicas.length > 1; count--) {
        fleet.remove(random.pick(fleet.replicas))
      }
    }
    const some = random.int(1, Math.ceil(size / 2))
    if (churn === 'scale-down') clock.after(beginMs, scale(-some))
    if (churn === 'scale-up' || churn === 'autoscaling') clock.after(beginMs, scale(some))
    if (churn === 'autoscaling') clock.after(beginMs + 15_000, scale(-some))
    for (const [at, replica] of churn === 'deployment'
      ? random.shuffled(fleet.replicas).entries()
      : []) {
      clock.after(beginMs + (at * 30_000) / size, () => {
        fleet.restart(replica, clock.nowMs + 1000)
      })
    }
    for (let atMs = random.int(0, 20_000); churn === 'jobs' && atMs < endMs; atMs += 20_000) {
      clock.after(atMs, () => {
        this.#runJob(`job-${atMs}`)
      })
    }
  }

  /** A job that reports with the service's key, and ends well whatever its values are. */
  #runJob(run: string): void {
    const unit = this.#scenario.names === 'last' ? 'job' : run
    const { revision = 0 } = this.#link.log.deliveriesTo(unit, prefix).at(-1) ?? {}
    const report = { unit, reads, run, revision }
    this.#link.send('shop', report)
    this.#cluster.clock.after(everyMs, () => {
      this.#link.send('shop', { ...report, presence: 'left' })
    })
  }

  #activate({ isBad, isOld }: Pick<Change, 'isBad' | 'isOld'>): void {
    const { seed, story } = this.#scenario
    const number = this.#changes.length
    const changeId = `${seed}c${number}`.padStart(32, 'c')
    // A replica that fails before the story begins must not undo the old change.
    const isFinal = isOld && story.endsWith('before')
    this.#cluster.activate(changeId, {
      set: { [`/prod/value-${number}`]: 1 },
      ...(!isOld && this.#isStaged() && { stages }),
      ...(isFinal && { rollback: { plan: 'none' } }),
    })
    this.#link.publish(changeId)
    this.#changes.push({ changeId, isBad, isOld, reach: this.#cluster.reachOf(changeId) })
  }

  #isStaged(): boolean {
    return stories[this.#scenario.story].length === 1
  }

  #isSettled(): boolean {
    if (this.#scenario.size === 0) return true
    if (this.#fleet.replicas.some(({ process }) => process?.lastReport?.turn)) return false
    return this.#changes.every((change) =>
      isUndone(change)
        ? this.#recovered.has(change.changeId)
        : !change.isBad && isEverywhere(change),
    )
  }

  #expect(isTrue: boolean, broken: string): void {
    if (!isTrue) this.broken.add(broken)
  }

  #checkBudget(): void {
    if (!this.#isStaged()) return
    const { replicas } = this.#fleet
    this.#sizeMax = Math.max(this.#sizeMax, replicas.length)
    for (const { number, process } of replicas)
      if (process?.program.loading?.isBad) this.#harmed.add(number)
    // A replica that the fleet no longer wants is not missed.
    const { length } = replicas.filter(({ number }) => this.#harmed.has(number))
    const budget = Math.max(1, (this.#sizeMax * share) / 100)
    this.#expect(length <= budget, 'budget: a harmful change was given to more than its share')
  }

  #checkRecovery(changeId: string): void {
    this.#recovered.add(changeId)
    const { rolledBackAt = 0 } = this.#cluster.reachOf(changeId).change
    const harmful = this.#changes.filter(({ isBad }) => isBad)
    // The nodes cannot know yet what a change does that came after this rollback.
    if (harmful.some(({ reach }) => (reach.change.delivery.moves[0]?.index ?? 0) > rolledBackAt))
      return
    const isHealthy = this.#fleet.replicas.every(
      ({ process }) => process?.program.running?.isBad !== true,
    )
    this.#expect(
      isHealthy && harmful.every(isUndone),
      'true words: it recovered with a harmful change',
    )
  }

  #checkEnd(): void {
    const { size, story } = this.#scenario
    const hasHarm = size > 0 && this.#changes.some(({ isBad }) => isBad)
    for (const change of this.#changes) {
      const { changeId, isBad, isOld, reach } = change
      const { isComplete, waitsFor } = this.#cluster.adoptionOf(reach)
      if (isUndone(change)) {
        this.#expect(hasHarm && !isOld, 'no false blame: a harmless change was rolled back')
        this.#expect(!hasHarm || this.#recovered.has(changeId), 'true words: it never recovered')
      } else if (size === 0) {
        this.#expect(!isComplete, 'true words: it is live without a unit')
        this.#expect(isOld || !this.#isStaged() || waitsFor !== undefined, 'true words: no reason')
      } else if (isBad) this.broken.add('back to good: a harmful change is still active')
      else if (!isEverywhere(change))
        this.broken.add(`budget: a good change is held, as ${waitsFor ?? ''}`)
      else if (!hasHarm && !isOld && story !== 'a unit was broken before') {
        this.#expect(isComplete, 'true words: all units run it, and it is not live')
      }
    }
  }
}

const isUndone = ({ reach }: Change): boolean => reach.change.rolledBackAt !== undefined

const isEverywhere = ({ reach: { change } }: Change): boolean =>
  change.delivery.moves.length === (change.delivery.stages?.length ?? 1)
