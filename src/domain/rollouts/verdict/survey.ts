/** Fills in the table for one change: a row for each service that reads it, with what else its verdict depends on. */
import { appliedByDefault, type Hex16, type Ms } from '../../../core/approval/index.js'
import { filterInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import { paced } from '../../../base/pacing.js'
import type { Steps } from '../../../base/steps.js'
import { isFailing } from '../accidents.js'
import type { History } from '../blame.js'
import { reportedServiceOf, type OutsideCause } from '../outside-causes.js'
import { roleOf, serviceOf } from '../known-replica.js'
import type { Reach } from '../reach.js'
import { countingReporters, type ReporterDocuments } from '../reporters.js'
import type { FollowedChange, RequestWatch } from '../requests/request-watch.js'
import type { ServiceRequests } from '../requests/types.js'
import {
  allOf,
  failureOf,
  reportersOf,
  type StageFailure,
  type Reporters,
} from '../stage-evidence.js'
import { progressOfReplicas, type ReplicaProgress } from '../replica-progress.js'
import type { KnownReplica, RollbackObstacle } from '../types.js'
import type { WeightRegister } from '../weight.js'
import type { VerdictContext } from './decide.js'
import { isHealthyWith } from './health.js'
import { countRow, isNewcomer, type VerdictTableRow } from './table.js'

export interface WatchedChange extends FollowedChange {
  /** True for an emergency or a switch. */
  readonly isUrgent?: boolean | undefined
}

/** What a node knows at one moment. */
export interface SurveySight {
  readonly nowMs: Ms
  readonly listensSince: Ms
  readonly units: readonly KnownReplica[]
  /** The replicas that have a problem, have been stopped more than once, or take part in a comparison. */
  readonly troubled: readonly KnownReplica[]
  readonly history: History
  readonly outsideCauses: ReadonlyMap<string, OutsideCause>
  readonly reads: ReporterDocuments & WeightRegister
  /** Returns why reports could not roll the change back now. */
  readonly obstacleOf: (changeId: Hex16) => RollbackObstacle | undefined
}

export interface ServiceSurvey extends Pick<
  VerdictContext,
  'isNewcomer' | 'isOverLimit' | 'healthyPeers'
> {
  readonly replicas: readonly ReplicaProgress[]
  readonly row: VerdictTableRow
  /** The other changes that went out just before the failure. */
  readonly suspects: readonly Hex16[]
  /** Set if its replicas with the change surely fail more requests than before, or are slower. */
  readonly requests: ServiceRequests | undefined
}

export interface ReplicaSurvey {
  readonly change: WatchedChange
  readonly reporters: Reporters
  readonly readers: readonly ReplicaProgress[]
  /** The failures that exceed the rule's limit. */
  readonly failure: StageFailure | null
  readonly healthyAnywhere: number
  /** True for a secret, a switch or an emergency. */
  readonly isSensitive: boolean
  readonly obstacle: RollbackObstacle | undefined
  /** The services in trouble, by {@link serviceOf}. */
  readonly services: ReadonlyMap<string, ServiceSurvey>
}

export function* surveyChange(
  change: WatchedChange,
  troubled: ReadonlySet<string>,
  alarms: RequestWatch['alarms'],
  sight: SurveySight,
): Steps<ReplicaSurvey> {
  const { reach, reports = { from: [], applied: appliedByDefault } } = change
  const { history, nowMs, outsideCauses } = sight
  const criteria = { delivery: reach.change.delivery, applied: reports.applied, history }
  const counts = countingReporters(sight.reads, reports)
  const reporters = yield* reportersOf(
    yield* progressOfReplicas(reach, sight.units),
    counts,
    criteria,
  )
  const readers = yield* filterInSteps(allOf(reporters), ({ state }) => state !== 'elsewhere')
  const failure = yield* failureOf(reporters, criteria)
  const keyOf = ({ unit }: ReplicaProgress): string => serviceOf(unit)
  const overLimit = yield* groupInSteps(failure?.failed ?? [], keyOf)
  const all = yield* groupInSteps(readers, keyOf)
  const running = yield* filterInSteps(all, ([, own]) =>
    own.some(({ unit }) => unit.revision > 0 && !isFailing(unit)),
  )
  const lone = yield* filterInSteps(
    all.values(),
    (own) => own.length === 1 && own.every(isHealthyWith),
  )
  const peers = yield* groupInSteps(lone.flat(), ({ unit }) => roleOf(unit))
  const peersOf = ([only, other]: readonly ReplicaProgress[]): number => {
    const role = only !== undefined && other === undefined ? roleOf(only.unit) : ''
    const { length } = peers.get(role) ?? []
    // Two that look alike may be different services, and a comparison can settle that.
    return role !== '' && length > 1 ? length : 0
  }
  const services = new Map<string, ServiceSurvey>()
  for (const [key, replicas] of yield* filterInSteps(all, ([one]) => troubled.has(one))) {
    const row = yield* countRow(replicas, { history, nowMs, isLastStage: !reach.isRollingOut })
    const cause = row.failed[0] && outsideCauses.get(reportedServiceOf(row.failed[0].unit))
    const isShared = running.some(([other]) => other !== key)
    services.set(key, {
      replicas,
      row,
      suspects: (cause?.changes ?? []).flatMap((one) =>
        one === reach ? [] : one.change.delivery.changeId,
      ),
      isNewcomer: yield* isNewcomer(replicas, { isShared, history }),
      healthyPeers: peersOf(replicas),
      isOverLimit: overLimit.has(key),
      requests: alarms.get(key)?.get(change.changeId),
    })
    yield 0
  }
  return {
    change,
    reporters,
    readers,
    failure,
    services,
    healthyAnywhere: (yield* filterInSteps(readers, isHealthyWith)).length,
    isSensitive: change.isUrgent === true || (yield* setsSecret(reach, sight.reads)),
    obstacle: yield* paced(() => sight.obstacleOf(change.changeId)),
  }
}

function* setsSecret({ change }: Reach, reads: ReporterDocuments): Steps<boolean> {
  for (const path of change.paths) {
    if ((yield* paced(() => reads.get(path, 'tree')))?.content.kind === 'sealed') return true
    yield 0
  }
  return false
}
