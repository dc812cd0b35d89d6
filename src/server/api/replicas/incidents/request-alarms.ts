/** Counts each service whose requests fail or are slow under one recent change. That blames nothing: it tells people where to look. */
import type { Hex16, Ms } from '../../../../core/approval/index.js'
import { paced } from '../../../../base/pacing.js'
import type { Steps } from '../../../../base/steps.js'
import {
  serviceOf,
  type KnownReplica,
  type RequestHarm,
  type ServiceRequests,
} from '../../../../domain/rollouts/index.js'
import type { DeliveredChange } from '../../../../domain/queries/index.js'
import type { ConfigReads } from '../../../node/ports/index.js'
import { recentUntilOf } from './unhealthy-replicas.js'

export interface RequestAlarm {
  readonly change: DeliveredChange
  readonly harm: RequestHarm
  readonly since: Ms
  /** When this node first saw it. */
  readonly seenAt: Ms
}

/** By {@link serviceOf}, and then by change, the oldest first. */
export type AlarmsByService = ReadonlyMap<string, ReadonlyMap<Hex16, ServiceRequests>>

export class RequestAlarms {
  byChange: ReadonlyMap<Hex16, RequestAlarm> = new Map()
  #byService: ReadonlyMap<string, RequestHarm> = new Map()

  harmOf(replica: KnownReplica): RequestHarm | undefined {
    return this.#byService.size === 0 ? undefined : this.#byService.get(serviceOf(replica))
  }

  *update(alarms: AlarmsByService, reads: Pick<ConfigReads, 'delivered'>, nowMs: Ms): Steps<void> {
    const byChange = new Map<Hex16, RequestAlarm>()
    const byService = new Map<string, RequestHarm>()
    for (const [service, own] of alarms) {
      const all = [...own]
      const [changeId, { harm, since } = {}] =
        all.findLast(([, { finding }]) => finding === 'harmed') ?? all.at(-1) ?? []
      if (changeId === undefined || harm === undefined || since === undefined) continue
      const change = yield* paced(() => reads.delivered(changeId))
      // The requests may be an interval older than a rollback.
      if (change === undefined || change.rollback || since > recentUntilOf(change)) continue
      const { seenAt = nowMs } = this.byChange.get(changeId) ?? {}
      if (!byChange.has(changeId))
        byChange.set(changeId, { change, harm, since: Math.floor(since), seenAt })
      byService.set(service, harm)
      yield 0
    }
    this.byChange = byChange
    this.#byService = byService
  }
}
