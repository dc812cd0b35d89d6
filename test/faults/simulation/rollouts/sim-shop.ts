/** A shop with a cart on the same prefix and a cache that it calls, on which a story plays changes and accidents. */
import type { Stage } from '../../../../src/core/approval/index.js'
import type { Reach } from '../../../../src/domain/rollouts/index.js'
import { SeededRandom } from '../../../support/random.js'
import type { ProposeFields } from '../../../support/state-machine/harness.js'
import type { Behaviour, Load } from '../replicas/sim-program.js'
import { SimCluster } from './sim-cluster.js'
import { hasChange, SimFleet, type Habits, type Replica } from './sim-fleet.js'
import { SimLink } from './sim-link.js'

export interface ShopScenario extends Habits {
  readonly seed: number
  readonly size: number
  readonly hasEdge: boolean
  /** The cart reports with the shop's key. */
  readonly sharesKey: boolean
  /** Each service has its prefix as its scope, as after an invitation. */
  readonly isScoped?: boolean
}

type ServiceName = 'shop' | 'cart' | 'cache'
const prefixes = { shop: '/prod/shop/', cart: '/prod/shop/', cache: '/prod/cache/' }

export class SimShop {
  readonly broken = new Set<string>()
  readonly scenario: ShopScenario
  readonly random: SeededRandom
  readonly cluster: SimCluster
  readonly fleets: Readonly<Record<ServiceName, SimFleet>>
  /** Says whether a replica that starts with these changes fails. */
  isBad: (changes: readonly string[], replica: Replica) => boolean = () => false
  failsNow: (load: Load) => boolean = () => false
  answers: Behaviour['answers']
  /** Says whether a replica has crashed with a change that is rolled back. It then takes that rollback without a turn. */
  mayHurry: (replica: Replica) => boolean = () => false
  /** The replicas that were serving until they were given values that do not work. */
  readonly harmed = new Set<Replica>()
  readonly #link: SimLink
  readonly #changes = new Map<string, Reach>()

  constructor(scenario: ShopScenario) {
    this.scenario = scenario
    this.random = new SeededRandom(scenario.seed).fork()
    this.cluster = new SimCluster(this.random.fork(), scenario.isScoped ? prefixes : {})
    this.#link = new SimLink(this.cluster, scenario.hasEdge)
    const fleetOf = (service: ServiceName, person: string = service): SimFleet =>
      new SimFleet(scenario, this.random, this.#link, {
        service,
        person,
        prefix: prefixes[service],
        isBad: (changes, replica) => this.isBad(changes, replica),
        failsNow: (load) => service === 'shop' && this.failsNow(load),
        answers: (load) => (service === 'shop' ? this.answers?.(load) : undefined),
      })
    this.fleets = {
      shop: fleetOf('shop'),
      cart: fleetOf('cart', scenario.sharesKey ? 'shop' : 'cart'),
      cache: fleetOf('cache'),
    }
    this.cluster.harness.listeners.add(() => {
      for (const id of this.#changes.keys()) this.#changes.set(id, this.cluster.reachOf(id))
    })
  }

  get replicas(): readonly Replica[] {
    return this.fleets.shop.replicas
  }

  /** Starts the shop, and these other services, with their first values. */
  async open(others: Partial<Record<ServiceName, number>> = {}): Promise<void> {
    await this.pass(1000)
    this.change('shop')
    this.change('cache')
    for (const [service, size] of Object.entries({ shop: this.scenario.size, ...others })) {
      for (let count = 0; count < size; count++) this.fleets[service as ServiceName].add(0)
    }
    await this.pass(60_000)
  }

  /** Activates a change, with a first stage of this time if one is given, on a new path or that of `over`. Returns its id. */
  change(service: ServiceName, bake?: Stage['bake'], over = ''): string {
    const number = this.#changes.size
    const stages = bake === undefined ? undefined : [10, 100].map((share) => ({ share, bake }))
    const [path = `${prefixes[service]}value-${number}`] =
      this.#changes.get(over)?.change.paths ?? []
    return this.write([path], stages)
  }

  /** Activates a change of these paths, and returns its id. */
  write(
    paths: readonly string[],
    stages?: readonly Stage[],
    fields: Partial<ProposeFields> = {},
  ): string {
    const number = this.#changes.size
    const changeId = `${this.scenario.seed}c${number}`.padStart(32, 'c')
    this.cluster.activate(changeId, {
      set: Object.fromEntries(paths.map((path) => [path, number])),
      ...(stages && { stages }),
      ...fields,
    })
    this.#changes.set(changeId, this.cluster.reachOf(changeId))
    this.#link.publish(changeId)
    return changeId
  }

  /** The changes that have been rolled back. */
  get undone(): readonly string[] {
    return [...this.#changes].flatMap(([id, { change }]) =>
      change.rolledBackAt === undefined ? [] : id,
    )
  }

  stageOf(changeId: string): number {
    return this.#changes.get(changeId)?.change.delivery.moves.length ?? 0
  }

  runs({ process }: Replica, changeId: string): boolean {
    return hasChange(process?.program.running, changeId)
  }

  get serving(): number {
    return this.replicas.filter((replica) => this.fleets.shop.isServing(replica)).length
  }

  /** What the shop calls goes down or comes back, and its replicas notice within a second of each other. */
  setDependency(state: 'up' | 'down'): void {
    for (const replica of this.replicas) {
      this.cluster.clock.after(
        this.random.int(0, 1000),
        () => (replica.isBroken = state === 'down'),
      )
    }
  }

  expect(isTrue: boolean, broken: string): void {
    if (!isTrue) this.broken.add(broken)
  }

  async expectWithin(ms: number, isTrue: () => boolean, broken: string): Promise<void> {
    await this.pass(ms, isTrue)
    this.expect(isTrue(), broken)
  }

  async pass(ms: number, isOver = (): boolean => false): Promise<void> {
    const { clock } = this.cluster
    for (const endMs = clock.nowMs + ms; clock.nowMs < endMs && !isOver();) {
      const before = Object.values(this.fleets).map((fleet) => ({
        fleet,
        serving: fleet.replicas.filter((replica) => fleet.isServing(replica)),
      }))
      for (const { fleet } of before) fleet.step(clock.nowMs)
      await this.#link.step()
      await this.cluster.step()
      for (const { fleet, serving } of before) this.#checkRestarts(fleet, serving)
    }
  }

  #checkRestarts(fleet: SimFleet, serving: readonly Replica[]): void {
    const restarted = serving.filter(
      ({ process }) => process?.program.running !== process?.program.loading,
    )
    for (const replica of restarted)
      if (replica.process?.program.loading?.isBad) this.harmed.add(replica)
    this.expect(
      restarted.filter((one) => !this.mayHurry(one)).length <=
        Math.max(1, fleet.replicas.length / 4),
      'budget: more than a quarter of the healthy units restarted at once',
    )
  }
}
