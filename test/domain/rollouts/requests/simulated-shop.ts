/** A service that answers requests in virtual time, and the verdicts of one node that hears its reports. */
import { durationBoundsMs, type Hex16 } from '../../../../src/core/approval/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import {
  Reach,
  Verdicts,
  type KnownReplica,
  type Ruling,
  type ServiceRequests,
} from '../../../../src/domain/rollouts/index.js'
import { SeededRandom } from '../../../support/random.js'
import { shares, replica } from '../fleet.js'

const reportSeconds = 2

/** How a replica answers in one second. */
export interface Behaviour {
  readonly errorRate?: number
  /** Times its usual duration. */
  readonly slower?: number
  /** Times its usual number of requests. */
  readonly busier?: number
}

export interface Replica {
  readonly number: number
  /** The active changes that it has, and when it last took one or gave one up. */
  readonly changes: Set<Hex16>
  restartedAt: number
  revision: number
  /** What it says instead of the usual, such as another signer. */
  says?: Partial<KnownReplica>
}

export interface ShopOptions {
  readonly seed: number
  readonly replicas: number
  readonly perSecond: number
  readonly behaviour: (replica: Replica, second: number) => Behaviour
}

interface Host extends Replica {
  /** Hosts differ in their speed, in their share of the traffic, and in when they report. */
  readonly medianMs: number
  readonly load: number
  readonly phase: number
  readonly counts: { total: number; errors: number; durations: number[] }
  known: KnownReplica | undefined
}

interface Change {
  readonly changeId: Hex16
  readonly at: number
  readonly isUrgent: boolean
  reach: Reach
}

export class SimulatedShop {
  second = 0
  verdicts = new Verdicts()
  readonly #options: ShopOptions
  readonly #random: SeededRandom
  readonly #hosts: readonly Host[]
  readonly #changes: Change[] = []
  #revision = 5

  constructor(options: ShopOptions) {
    const random = new SeededRandom(options.seed)
    const medianMs = 10 * 30 ** random.next()
    this.#options = options
    this.#random = random
    this.#hosts = Array.from({ length: options.replicas }, (_, number) => ({
      number,
      changes: new Set(),
      restartedAt: -Infinity,
      revision: this.#revision,
      medianMs: medianMs * random.between(0.8, 1.25),
      load: random.between(0.8, 1.2),
      phase: random.int(0, reportSeconds - 1),
      counts: { total: 0, errors: 0, durations: [...durationBoundsMs, 0].map(() => 0) },
      known: undefined,
    }))
  }

  /** Gives a change to these replicas as its first stage, or to all without stages. */
  change(numbers: readonly number[] | 'all', { isUrgent = false } = {}): Hex16 {
    const index = ++this.#revision
    const changeId = String(index).padStart(32, '0')
    const reached = this.#hosts.filter(
      ({ number }) => numbers === 'all' || numbers.includes(number),
    )
    const stages = {
      stages: shares(10),
      selections: [{ cutPpm: 0, units: reached.map(({ number }) => `shop-${number}`), index }],
    }
    const delivery = { changeId, moves: [{ index }], ...(numbers !== 'all' && stages) }
    const reach = new Reach({ delivery, paths: [`/prod/${index}`] })
    this.#changes.push({ changeId, at: 1000 * this.second, isUrgent, reach })
    for (const host of reached) this.#restart(host).changes.add(changeId)
    return changeId
  }

  beginLastStage(changeId: Hex16): void {
    this.#edit(changeId, ({ delivery }, index) => ({
      delivery: { ...delivery, moves: [...delivery.moves, { index }] },
    }))
    for (const host of this.#hosts)
      if (!host.changes.has(changeId)) this.#restart(host).changes.add(changeId)
  }

  /** The replicas that are `waiting` for their turn keep the change. */
  rollBack(changeId: Hex16, waiting: readonly number[] = []): void {
    this.#edit(changeId, (_change, rolledBackAt) => ({ rolledBackAt }))
    for (const host of this.#hosts)
      if (!waiting.includes(host.number) && host.changes.delete(changeId)) this.#restart(host)
  }

  replica(number: number): Replica {
    return this.#hosts[number]!
  }

  /** Runs for this long, or until the node blames a change. Returns that one. */
  run(seconds: number): Hex16 | undefined {
    for (const end = this.second + seconds; this.second < end;) {
      this.second += 1
      for (const host of this.#hosts) this.#answer(host)
      if (this.second % reportSeconds !== 0) continue
      this.#look()
      const blamed = this.#changes.find(({ changeId }) => this.rulingOn(changeId)?.failure)
      if (blamed !== undefined) return blamed.changeId
    }
    return undefined
  }

  rulingOn(changeId: Hex16): Ruling | undefined {
    return this.verdicts.about(changeId)
  }

  requestsOn(changeId: Hex16): ServiceRequests | undefined {
    return this.verdicts.requests.about(changeId)[0]
  }

  #edit(
    changeId: Hex16,
    edit: (change: Reach['change'], index: number) => Partial<Reach['change']>,
  ): void {
    const index = ++this.#revision
    for (const one of this.#changes.filter((change) => change.changeId === changeId))
      one.reach = new Reach({ ...one.reach.change, ...edit(one.reach.change, index) })
  }

  #restart(host: Host): Host {
    return Object.assign(host, { revision: this.#revision, restartedAt: this.second })
  }

  #answer(host: Host): void {
    const { behaviour, perSecond } = this.#options
    const { errorRate = 0.001, slower = 1, busier = 1 } = behaviour(host, this.second)
    const { counts } = host
    const random = this.#random
    // Clients repeat a failed request, so errors come in clusters of two on average.
    const clusterRate = errorRate / (2 - errorRate)
    const rate = perSecond * host.load * busier
    for (let at = this.#wait(rate); at < 1; at += this.#wait(rate)) {
      let errors = 0
      if (random.chance(clusterRate))
        do errors += 1
        while (random.chance(0.5))
      const normal = Math.sqrt(2 * this.#wait(1)) * Math.cos(2 * Math.PI * random.next())
      // One request in 100 is of a much slower kind.
      const ms = host.medianMs * slower * Math.exp(0.8 * normal) * (random.chance(0.01) ? 30 : 1)
      const bucket = Math.min(
        durationBoundsMs.length,
        Math.max(0, Math.ceil(Math.log2(ms / durationBoundsMs[0]))),
      )
      const requests = Math.max(1, errors)
      counts.total += requests
      counts.errors += errors
      counts.durations[bucket] = (counts.durations[bucket] ?? 0) + requests
    }
    if (this.second % reportSeconds !== host.phase) return
    host.known = replica(`shop-${host.number}`, {
      revision: host.revision,
      revisionSince: Math.max(0, 1000 * host.restartedAt),
      heardAt: 1000 * this.second,
      requests: { ...counts, durations: [...counts.durations] },
      ...host.says,
    })
  }

  #wait(rate: number): number {
    return -Math.log(1 - this.#random.next()) / rate
  }

  #look(): void {
    const changes = this.#changes.map(({ reach }) => reach)
    const sight = {
      nowMs: 1000 * this.second,
      listensSince: 0,
      units: this.#hosts.flatMap(({ known }) => known ?? []),
      troubled: [],
      history: { changes, revisionAt: () => this.#revision },
      outsideCauses: new Map(),
      reads: { get: () => active, services: () => [] },
      obstacleOf: () => undefined,
    }
    atOnce(this.verdicts.update(this.#changes, sight))
  }
}

const active = { content: { kind: 'value', value: { status: 'active' } } }
