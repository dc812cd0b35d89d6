/** Finds out, before a change is signed, what the replicas that read it would notice. */
import { durationMs, type Stage } from '../../../core/approval/index.js'
import { filterInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import type { Steps } from '../../../base/steps.js'
import { hasLabels, serviceNameOf, serviceOf } from '../known-replica.js'
import type { KnownReplica } from '../types.js'
import { msUntilNoticed } from './forecast.js'
import type { WatchForecast, ForecastLimit, ServiceForecast } from './types.js'

const servicesNamedMax = 2

export interface PlannedChange {
  readonly stages: readonly Stage[]
  /** Set if requests cannot roll it back, whichever replicas read it. */
  readonly limit?: Extract<ForecastLimit, 'no-reports' | 'no-rollback' | 'protected'> | undefined
  readonly hasMetrics: boolean
}

type PerSecond = (replica: KnownReplica) => number | undefined

/** `readers` are the running replicas that read it, and whose reports count. Returns undefined if there are none. */
export function* forecastFor(
  change: PlannedChange,
  readers: readonly KnownReplica[],
  perSecondOf: PerSecond,
): Steps<WatchForecast | undefined> {
  const services: ServiceForecast[] = []
  for (const replicas of (yield* groupInSteps(readers, serviceOf)).values()) {
    const [first] = replicas
    if (first === undefined) continue
    services.push({
      service: serviceNameOf(first),
      ...(first.readMode && { reader: first.readMode.kind }),
      ...(yield* watchOf(change, replicas, perSecondOf)),
    })
    yield 0
  }
  if (services.length === 0) return undefined
  const weakestFirst = services.sort((a, b) => strengthOf(a) - strengthOf(b))
  return {
    services: weakestFirst.slice(0, servicesNamedMax),
    servicesTotal: services.length,
    hasMetrics: change.hasMetrics,
  }
}

const sights: readonly ServiceForecast['sees'][] = ['crashes', 'health', 'requests']

const strengthOf = ({ sees, noticedMs, limit }: ServiceForecast): number =>
  sights.indexOf(sees) + (noticedMs === undefined ? 0 : limit === undefined ? 2 : 1)

function* watchOf(
  { stages, limit: given }: PlannedChange,
  replicas: readonly KnownReplica[],
  perSecondOf: PerSecond,
): Steps<Omit<ServiceForecast, 'service' | 'reader'>> {
  const counting = yield* filterInSteps(replicas, ({ requests }) => requests !== undefined)
  if (counting.length === 0) {
    const isUnchecked = replicas.every(({ hasNoHealthCheck }) => hasNoHealthCheck)
    const sees = isUnchecked ? 'crashes' : 'health'
    return { sees, ...(given && given !== 'protected' && { limit: given }) }
  }
  const measured = yield* filterInSteps(counting, (replica) => perSecondOf(replica) !== undefined)
  if (measured.length === 0) return { sees: 'requests' }
  const sumOf = (units: readonly KnownReplica[]): number =>
    units.reduce((sum, replica) => sum + (perSecondOf(replica) ?? 0), 0)
  const perSecond = sumOf(measured)
  const [stage] = stages.length > 1 ? stages : []
  const labelled =
    stage && 'labels' in stage
      ? yield* filterInSteps(replicas, (replica) => hasLabels(replica, stage.labels))
      : undefined
  // A share has at least one replica of each service, and nobody knows yet which.
  const share = stage && 'share' in stage ? stage.share : 100
  const reached = labelled?.length ?? Math.max(1, Math.floor((replicas.length * share) / 100))
  if (reached === 0) return { sees: 'requests', perSecond, limit: given ?? 'unreached' }
  const own = labelled ? sumOf(labelled) : (perSecond * reached) / replicas.length
  const isAll = reached === replicas.length
  const ms = msUntilNoticed({ with: own, without: isAll ? 0 : perSecond - own })
  const stageMs = stage === undefined ? Infinity : durationMs(stage.bake)
  const limit = given ?? (isAll ? 'all-at-once' : (ms ?? 0) > stageMs ? 'short-stage' : undefined)
  return {
    sees: 'requests',
    perSecond,
    ...(ms !== undefined && { noticedMs: Math.round(ms) }),
    ...(limit && { limit }),
  }
}
