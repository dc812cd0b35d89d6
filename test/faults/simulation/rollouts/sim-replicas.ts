/** The replicas of a simulated rollout: honest ones that a change may harm, and those that a lying reporter invents. */
import type { Reach } from '../../../../src/domain/rollouts/index.js'
import { type Reader, type ReplicaReport } from '../../../../src/core/approval/index.js'
import type { SeededRandom } from '../../../support/random.js'

export type Harm = 'none' | 'refused' | 'failing' | 'hangs' | 'crashes'

/**
 * `crowds` puts invented replicas first, `borrows` uses honest replicas' names, and `accuses` reports failures. `poses` claims
 * to be the relay of the honest replicas, and that they are healthy.
 */
export const lies = ['none', 'crowds', 'borrows', 'accuses', 'poses'] as const
export type Lie = (typeof lies)[number]

export const everyMs = 2000
export const canary = [{ name: 'canary', value: 'yes' }]
export const reads = ['/prod/']

/** The revisions at which a reader got the change and its rollback. */
export interface Delivered {
  readonly at: number | undefined
  readonly rolledBackAt: number | undefined
}

export class SimReplica {
  readonly person: string
  readonly reader: Reader
  /** Since when it has run the change; null while it does not. */
  runsSinceMs: number | null = null
  readonly #harm: Harm
  readonly #random: SeededRandom
  /** It applies a delivery this long after the log has it. */
  readonly #lagMs: number
  #seen: { readonly revision: number; readonly dueMs: number } = { revision: 1, dueMs: 0 }
  #revision = 1
  #at: number | undefined
  #run = 0
  #nextMs = 0

  constructor(person: string, reader: Reader, harm: Harm, random: SeededRandom) {
    this.person = person
    this.reader = reader
    this.#harm = harm
    this.#random = random
    this.#lagMs = random.int(0, 1500)
  }

  /** Returns the report that it sends now, if any. */
  step(nowMs: number, { at, rolledBackAt }: Delivered): ReplicaReport | null {
    const latest = at === undefined ? 1 : (rolledBackAt ?? at)
    if (latest !== this.#seen.revision)
      this.#seen = { revision: latest, dueMs: nowMs + this.#lagMs }
    if (latest !== this.#revision && nowMs >= this.#seen.dueMs) {
      this.#revision = latest
      this.#at = latest === at ? at : undefined
      this.runsSinceMs = latest === at ? nowMs : null
      this.#nextMs = nowMs
      if (this.#harm === 'hangs' || this.#harm === 'crashes') this.#run += 1
    }
    if (nowMs < this.#nextMs) return null
    this.#nextMs = nowMs + everyMs - this.#random.pick([0, 250])
    return this.#report()
  }

  #report(): ReplicaReport | null {
    if (this.#at !== undefined && this.#harm === 'crashes') this.#run += 1
    const report = { ...this.reader, reads, revision: this.#revision, run: `run-${this.#run}` }
    if (this.#at === undefined || this.#harm === 'none' || this.#harm === 'crashes') return report
    if (this.#harm === 'hangs') return null
    const problem = { kind: this.#harm, revision: this.#at }
    return { ...report, problem, ...(this.#harm === 'refused' && { revision: 1 }) }
  }
}

/** Returns the replicas of the reporter `liar`. All but those of `accuses` claim to be healthy with any change. */
export function inventedReplicas(
  lie: Lie,
  honest: readonly SimReplica[],
  random: SeededRandom,
): readonly SimReplica[] {
  const invented = Array.from({ length: 10 }, (_, n) => `ghost-${n}`)
  const names = {
    none: [],
    crowds: [],
    borrows: random.sample(honest, 12).map(({ reader }) => reader.unit),
    accuses: invented,
    poses: [],
  }[lie]
  const harm = lie === 'accuses' ? 'failing' : 'none'
  return names.map((unit, n) => {
    return new SimReplica('liar', { unit, ...(n === 0 && { labels: canary }) }, harm, random)
  })
}

/** The replicas of the lie `crowds`. The liar can pick names with low positions only once the rollout has its seed. */
export function crowdingReplicas(reach: Reach, random: SeededRandom): readonly SimReplica[] {
  return Array.from({ length: 400 }, (_, n) => `ghost-${n}`)
    .filter((replica) => reach.positionOf(replica) < 80_000)
    .map(
      (unit, n) =>
        new SimReplica('liar', { unit, ...(n === 0 && { labels: canary }) }, 'none', random),
    )
}
