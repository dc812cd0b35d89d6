/** Says which replicas a change concerns, and when it was delivered to each. */
import {
  deliveredAt,
  rolloutPosition,
  seedOf,
  type Delivery,
  type Label,
  type Ms,
  type Path,
  type Reader,
  type Revision,
} from '../../core/approval/index.js'
import { maxOf } from '../../base/lists.js'
import type { Steps } from '../../base/steps.js'
import { areSameLabels } from './known-replica.js'
import type { KnownReplica } from './types.js'

export interface ReachedDelivery {
  readonly delivery: Delivery
  readonly paths: readonly Path[]
  /** The revision at which each of these paths was written again. Later stages do not deliver it. */
  readonly overwritten?: Readonly<Record<Path, Revision>> | undefined
  /** True if a replica that it has not reached has no value at one of these paths. */
  readonly addsValues?: boolean | undefined
  /** The log index of its rollback. */
  readonly rolledBackAt?: Revision | undefined
  /** The paths that it wrote, if those may be fewer. A replica that reads none of them hears nothing of it. */
  readonly restored?: readonly Path[] | undefined
  /** True if that was the planned end of a temporary change. */
  readonly isEnd?: boolean | undefined
  /** True if the nodes rolled it back because of the reports of replicas. */
  readonly isByReports?: boolean | undefined
  /** True if it stands for a restore of the cluster. No node knows what that has changed, so `paths` has all that is read. */
  readonly isRestore?: boolean | undefined
}

interface Remembered {
  readonly labels: readonly Label[]
  readonly at: Revision | undefined
}

/** One step hashes this many names, in a few milliseconds. */
const hashesInStep = 500
/** Replicas whose names are hashed already take about as long. */
const replicasInStep = 1024
/** Beyond twice the replicas and this many, the remembered names are mostly of replicas that are gone. */
const spareNames = 1000

/** Remembers its answers, since each takes a hash. A new stage or selection needs a new `Reach`. */
export class Reach {
  readonly change: ReachedDelivery
  readonly #prefixes = new Set<string>()
  readonly #delivered = new Map<string, Remembered>()
  readonly #positions = new Map<string, number>()
  #hashed = 0

  constructor(change: ReachedDelivery) {
    this.change = change
    for (const path of change.paths) {
      this.#prefixes.add(path)
      for (let at = 0; at >= 0; at = path.indexOf('/', at + 1)) {
        this.#prefixes.add(path.slice(0, at + 1))
      }
    }
  }

  /** True if this object's answers hold for that state of the same change. */
  isCurrent({ delivery, rolledBackAt }: ReachedDelivery): boolean {
    const own = this.change
    return (
      own.rolledBackAt === rolledBackAt &&
      own.delivery.moves.length === delivery.moves.length &&
      own.delivery.selections?.length === delivery.selections?.length
    )
  }

  /** True until its last stage begins. */
  get isRollingOut(): boolean {
    const { moves, stages } = this.change.delivery
    return moves.length < (stages?.length ?? 1)
  }

  isReadBy({ reads }: Pick<KnownReplica, 'reads'>): boolean {
    return reads.some((prefix) => this.#prefixes.has(prefix))
  }

  /** False if no replica got anything from this change or its rollback after that revision. It takes no hash. */
  mayDeliverAfter(revision: Revision): boolean {
    return lastStepOf(this.change) > revision
  }

  deliveredAt(reader: Reader): Revision | undefined {
    const { delivery } = this.change
    if (delivery.stages === undefined) return delivery.moves[0]?.index
    const { unit, labels = [] } = reader
    const known = this.#delivered.get(unit)
    if (known !== undefined && areSameLabels(known.labels, labels)) return known.at
    const at = deliveredAt(delivery, reader)
    this.#delivered.set(unit, { labels, at })
    this.#hashed += 1
    return at
  }

  /** Returns the revision that a replica reached at `at` must report. It hears nothing of a stage whose paths are overwritten. */
  dueAt({ reads }: Pick<KnownReplica, 'reads'>, at: Revision): Revision {
    const { paths, overwritten, rolledBackAt, restored } = this.change
    const isRead = (path: Path): boolean =>
      reads.some((read) => (read.endsWith('/') ? path.startsWith(read) : path === read))
    if (rolledBackAt !== undefined) return restored?.some(isRead) === false ? at : rolledBackAt
    if (overwritten === undefined) return at
    return Math.min(at, maxOf(paths.filter(isRead).map((path) => overwritten[path] ?? at)))
  }

  /** Returns the latest step of the delivery that the log dates at or before this time, below that index. 0 if none. */
  loggedAt(time: Ms, below: Revision = Infinity): Revision {
    const { moves, selections = [] } = this.change.delivery
    const latestOf = (steps: Delivery['moves']): Revision =>
      steps.findLast(({ index, at = Infinity }) => index < below && at <= time)?.index ?? 0
    return Math.max(latestOf(moves), latestOf(selections))
  }

  positionOf(replica: string): number {
    const known = this.#positions.get(replica)
    if (known !== undefined) return known
    const position = rolloutPosition(seedOf(this.change.delivery), replica)
    this.#positions.set(replica, position)
    this.#hashed += 1
    return position
  }

  /** Maps the replicas, and ends a step after many of them, or when enough names have been hashed. */
  *map<Unit, Result>(replicas: readonly Unit[], map: (replica: Unit) => Result): Steps<Result[]> {
    const results: Result[] = []
    for (const replica of replicas) {
      results.push(map(replica))
      if (this.#hashed < hashesInStep && results.length % replicasInStep !== 0) continue
      this.#hashed = 0
      yield 0
    }
    return results
  }

  /** Keeps the memory in proportion to the number of replicas, however often their names change. */
  trim(replicas: number): void {
    for (const names of [this.#delivered, this.#positions]) {
      if (names.size > 2 * replicas + spareNames) names.clear()
    }
  }
}

export function lastStepOf({ delivery, rolledBackAt }: Omit<ReachedDelivery, 'paths'>): Revision {
  const { moves, selections } = delivery
  return Math.max(rolledBackAt ?? 0, moves.at(-1)?.index ?? 0, selections?.at(-1)?.index ?? 0)
}
