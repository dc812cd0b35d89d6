/** Keeps the harm of each recent change, blamed or not, because a person may roll it back at any time. */
import type { Hex16, Ms } from '../../../core/approval/index.js'
import { eachInSteps, filterInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import { HarmRecord } from '../../../domain/incidents/index.js'
import { Reach, type KnownReplica } from '../../../domain/rollouts/index.js'
import type { ResponderSituation } from './conclusions.js'
import type { RecentChange } from './recent-changes.js'

/** A failed replica that is being restarted reports no problem for a while. */
const restartingMsMax = 2 * 60 * 1000
/** A recovery is awaited for this long after the rollback, or after a replica was last seen to fail. */
const awaitedMsMax = 60 * 60 * 1000
/** Every recent change is compared with the troubled replicas, so an outage of a large fleet is sampled. */
const sampledPerServiceMax = 32

type Sight = Pick<ResponderSituation, 'nowMs' | 'units' | 'troubled' | 'history' | 'reads'>

export class HarmRecords {
  #records = new Map<Hex16, HarmRecord>()
  /** When each name in the sample last had a problem. */
  readonly #troubledAt = new Map<string, Ms>()
  /** A `Reach` that is asked about a sample forgets the hashes of all other replicas, so these are copies. */
  readonly #reaches = new WeakMap<Reach, Reach>()

  of(changeId: Hex16): ReturnType<HarmRecord['outcome']> {
    return this.#records.get(changeId)?.outcome()
  }

  *observe(changes: readonly RecentChange[], sight: Sight): Steps<void> {
    const { nowMs, history, reads } = sight
    const sample = yield* this.#sample(sight)
    const records = new Map<Hex16, HarmRecord>()
    for (const { changeId, reach, reports, rollback, wants } of changes) {
      const known = this.#records.get(changeId)
      if (known === undefined && sample.length === 0) continue
      const record = known ?? new HarmRecord()
      if (rollback !== undefined) {
        const isTooLate = nowMs > Math.max(rollback.at, record.seenAt) + awaitedMsMax
        if (isTooLate || !wants.includes('recovered')) continue
      }
      const replicas = rollback === undefined ? sample : sight.units
      const copy = this.#reaches.get(reach) ?? new Reach(reach.change)
      this.#reaches.set(reach, copy)
      yield* record.observe(replicas, { reach: copy, reports, reads, history, nowMs })
      // Trouble that was over before the rollback is no part of its incident.
      const lasts = !record.isOver() && nowMs < record.seenAt + restartingMsMax
      if (rollback !== undefined || lasts) records.set(changeId, record)
    }
    this.#records = records
  }

  *#sample({ nowMs, units, troubled }: Sight): Steps<readonly KnownReplica[]> {
    const taken = new Map<string, number>()
    yield* eachInSteps(troubled, ({ unit, signer, person, reads, problem }) => {
      const service = `${signer} ${person} ${problem?.kind ?? ''} ${reads.join(' ')}`
      const count = taken.get(service) ?? 0
      taken.set(service, count + 1)
      if (count < sampledPerServiceMax) this.#troubledAt.set(unit, nowMs)
    })
    yield* eachInSteps([...this.#troubledAt], ([name, at]) => {
      if (nowMs > at + restartingMsMax) this.#troubledAt.delete(name)
    })
    if (this.#troubledAt.size === 0) return []
    return yield* filterInSteps(units, ({ unit }) => this.#troubledAt.has(unit))
  }
}
