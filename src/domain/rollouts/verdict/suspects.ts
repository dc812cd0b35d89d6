/** Picks the changes that are worth a look at all replicas. */
import { filterInSteps, groupInSteps } from '../../../base/lists-in-steps.js'
import { maxOf } from '../../../base/lists.js'
import type { Steps } from '../../../base/steps.js'
import { countsAgainst, type History } from '../blame.js'
import { serviceOf } from '../known-replica.js'
import { withPlaces } from '../places.js'
import { lastStepOf, type Reach } from '../reach.js'
import { progressOfReplicas } from '../replica-progress.js'
import type { KnownReplica } from '../types.js'
import type { SurveySight, WatchedChange } from './survey.js'

/** A change without a bake time is a suspect for as long as the usual one lasts. */
const usualBakeMs = 15 * 60 * 1000
/** In a large fleet some replica always fails. This part of a service is more than that. */
const wideShare = 1 / 3

interface Trouble {
  /** The replicas of one service that are in trouble. */
  readonly troubled: readonly KnownReplica[]
  /** True if those are a good part of the service, or it is making a comparison. */
  readonly isWide: boolean
  /** The last step of any change that they read. */
  readonly latest: number
}

/** `services` has the replicas in trouble, by {@link serviceOf}. */
export function* findSuspects(
  changes: readonly WatchedChange[],
  services: ReadonlyMap<string, readonly KnownReplica[]>,
  isComparing: (service: string) => boolean,
  sight: SurveySight,
): Steps<ReadonlySet<WatchedChange>> {
  const suspects = new Set<WatchedChange>()
  if (services.size === 0) return suspects
  const running = yield* groupInSteps(
    yield* filterInSteps(sight.units, (one) => one.presence === 'reporting' && !one.isReplaced),
    serviceOf,
  )
  for (const [key, troubled] of services) {
    const read = changes.filter(({ reach }) => troubled.some((replica) => reach.isReadBy(replica)))
    const trouble = {
      troubled,
      isWide: troubled.length >= wideShare * (running.get(key)?.length ?? 0) || isComparing(key),
      latest: maxOf(read.map(({ reach }) => lastStepOf(reach.change))),
    }
    for (const change of read)
      if (!suspects.has(change) && (yield* isSuspect(change, trouble, sight))) suspects.add(change)
    yield 0
  }
  return suspects
}

function* isSuspect(
  { reach, at, until = at + usualBakeMs }: WatchedChange,
  { troubled, isWide, latest }: Trouble,
  { nowMs, history }: SurveySight,
): Steps<boolean> {
  const isActive = reach.change.rolledBackAt === undefined
  if (lastStepOf(reach.change) === latest) return true
  if (isActive && reach.isRollingOut) return true
  if (nowMs >= until) return false
  return isWide || (isActive && (yield* isBlamedBy(troubled, reach, history)))
}

function* isBlamedBy(
  replicas: readonly KnownReplica[],
  reach: Reach,
  history: History,
): Steps<boolean> {
  const standings = yield* withPlaces(
    yield* progressOfReplicas(reach, replicas),
    reach.change.delivery,
    history,
  )
  return (yield* filterInSteps(standings, (one) => countsAgainst(one, history))).length > 0
}
