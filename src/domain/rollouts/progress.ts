/** How a change, or its rollback, has gone on the replicas of one service so far, and how many may take it next. */
import type { Ms, Revision } from '../../core/approval/index.js'
import { filterInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import {
  endedRunsOf,
  hasOutlived,
  hasRunWell,
  isDown,
  isFailing,
  isIsolatedLoss,
  isLost,
  failedWithOf,
  loopOf,
  triedRevisionsOf,
  troubleOf,
} from './accidents.js'
import { isHeldBack } from './held-back.js'
import { replicaForgottenAfterMs } from './limits.js'
import { isAwaitingTurn, isTakingTurn } from './known-replica.js'
import type { Reach } from './reach.js'
import { provenMs, triedRevisionOf } from './services.js'
import type { ReplicaProgress } from './replica-progress.js'
import type { KnownReplica } from './types.js'
import { isEnough } from './stage-evidence.js'

/** The parts of a service that may take something at once: before any replica has run it well, and at most. */
const share = { first: 1 / 100, most: 1 / 4 }
/** A supervisor that wants a replica has started it again by then. */
const comesBackMs = 30_000

export interface ChangeProgress {
  /** The replicas that have yet to take it, and were healthy when it came. */
  readonly lacking: readonly ReplicaProgress[]
  /** The replicas that were healthy until they took it. */
  readonly harmed: readonly ReplicaProgress[]
  /** Those that it harmed, and that are healthy again. */
  readonly recovered: readonly ReplicaProgress[]
  /** The replicas that stopped soon after they took it, and have not shown yet why. */
  readonly undecided: readonly ReplicaProgress[]
  /** True if so many are harmed that no other healthy replica may take it. */
  readonly isStopped: boolean
  /** True if it is stopped only because the nodes' own rollback has helped none of the replicas that failed. */
  readonly isInVain: boolean
  /** True while replicas try a rollback that has not helped, and that nobody has run well yet. */
  readonly isUnconfirmed: boolean
  /** How many replicas may be without a verdict at one time. */
  readonly budget: number
}

/** `applied` is the percentage of the replicas with it that must be healthy. */
export function* progressOf(
  reach: Reach,
  service: readonly ReplicaProgress[],
  applied: number,
): Steps<ChangeProgress> {
  const { delivery, rolledBackAt, isEnd, isByReports = false } = reach.change
  const reached = yield* filterInSteps(service, ({ at }) => at !== undefined)
  const dueOf = ({ at = 0 }: ReplicaProgress): Revision => rolledBackAt ?? at
  const isAnyUnsettled = service.some(({ unit }) => unit.isSettling)
  const nowMs = service.reduce((latest, { unit }) => Math.max(latest, unit.heardAt), 0)
  const isPresent = ({ isReplaced, heardAt }: KnownReplica): boolean =>
    (!isReplaced || isAnyUnsettled) && nowMs - heardAt < replicaForgottenAfterMs
  const failed = yield* filterInSteps(
    reached,
    (one) => isPresent(one.unit) && isHarmed(one.unit, dueOf(one)),
  )
  // One host that is lost in its turn must not keep a rollback from the others.
  const isHostLost =
    rolledBackAt !== undefined &&
    failed.length === 1 &&
    failed.every(({ unit }) => isLost(unit) && nowMs - unit.heardAt > comesBackMs)
  const harmed =
    isHostLost ||
    (reach.change.isRestore === true && mayHaveFailedBefore(failed, reached)) ||
    (failed.every(({ unit }) => hasRunWell(unit)) && isIsolatedLoss(reached, failed))
      ? []
      : failed
  // To wait until a crashed replica has outlived its last run would give the others time to crash too.
  const hasComeBack = (replica: KnownReplica): boolean =>
    (replica.cure?.failedWith ?? Infinity) < (rolledBackAt ?? 0)
  const healthy = yield* filterInSteps(
    reached,
    ({ state, unit }) =>
      state === 'applied' && !isTakingTurn(unit) && (!unit.isSettling || hasComeBack(unit)),
  )
  // The replicas of an earlier stage may have been the small ones, so each stage begins slowly.
  const begunAt = rolledBackAt === undefined ? (delivery.moves.at(-1)?.index ?? 0) : 0
  const { length: proven } = healthy.filter(({ at = 0 }) => at >= begunAt)
  const { length: size } = service.filter(
    ({ state, unit }) =>
      state !== 'elsewhere' && unit.presence === 'reporting' && unit.problem?.kind !== 'silent',
  )
  const budget = Math.min(size * share.most, Math.max(size * share.first, 2 * proven))
  // Nobody has chosen to risk a healthy replica for the nodes' own rollback, so that must first help one that failed.
  const isUnproven = isByReports && !healthy.some(({ unit }) => hasComeBack(unit))
  const awaited = yield* filterInSteps(
    isUnproven ? reached : [],
    ({ unit, at = 0 }) =>
      isPresent(unit) && isFailing(unit) && triedRevisionsOf(unit).some((one) => one >= at),
  )
  const isInVain = awaited.some(
    (one) => !isLost(one.unit) && triedRevisionsOf(one.unit).some((tried) => tried >= dueOf(one)),
  )
  return {
    isInVain: isInVain && harmed.length === 0,
    // A replica that never took the change has nothing to roll back.
    lacking: reached.filter(
      (one) =>
        isBehind(one, dueOf(one)) &&
        one.unit.revision >= (rolledBackAt === undefined ? 1 : (one.at ?? 0)),
    ),
    harmed,
    recovered: healthy.filter((one) => (one.unit.cure?.failedWith ?? 0) >= dueOf(one)),
    undecided: yield* filterInSteps(reached, (one) =>
      isUndecided(reach, one.unit, dueOf(one), nowMs),
    ),
    isStopped: isInVain || !isEnough(healthy.length, healthy.length + harmed.length, applied),
    isUnconfirmed:
      awaited.some(({ unit }) => nowMs - unit.heardAt < comesBackMs) ||
      (rolledBackAt !== undefined && !isEnd && isUnconfirmed(reached, healthy, rolledBackAt)),
    budget: Math.max(1, Math.floor(budget)),
  }
}

/**
 * Restored nodes have not seen the past. A replica that has failed ever since they heard of it may have done so before,
 * so one healthy replica tries the restore. That must not be the last one, and a second failure stops it in any case.
 */
function mayHaveFailedBefore(
  failed: readonly ReplicaProgress[],
  reached: readonly ReplicaProgress[],
): boolean {
  const [only, ...more] = failed
  if (only === undefined || more.length > 0 || !isFailing(only.unit)) return false
  const { length: serving } = reached.filter(
    ({ unit }) => unit.presence === 'reporting' && !isFailing(unit),
  )
  return troubleOf(only.unit)?.hasTakenChange === false && serving > 1
}

function isHarmed(replica: KnownReplica, due: Revision): boolean {
  const { problem, presence, isSettling } = replica
  if (isHeldBack(replica, problem)) return false
  // A job ends again and again too, but it takes no turn.
  const loop = loopOf(replica)
  if (loop?.turn?.state === 'taking') return triedRevisionOf(loop) >= due
  if (presence === 'left' && problem === undefined && !isSettling) return false
  const trouble = problem === undefined ? isSettling && replica.follows : replica.trouble
  return (trouble ? triedRevisionOf(trouble) : (problem?.revision ?? 0)) >= due
}

/** A clean exit or a probe's stop looks like a deployment, until the next run in that place has lasted. */
function isUndecided(reach: Reach, replica: KnownReplica, due: Revision, nowMs: Ms): boolean {
  const ended = endedRunsOf(replica)
  const last = ended.at(-1)?.trouble
  const hasJustTaken = (run: KnownReplica): boolean =>
    isTakingTurn(run)
      ? (run.turn?.revision ?? 0) >= due
      : run.revision >= due && !hasRunWell(run) && reach.loggedAt(run.startedAt) < due
  if (last === undefined || !ended.some(hasJustTaken)) return false
  if (replica.presence === 'left') return nowMs - replica.heardAt < comesBackMs
  return !isDown(replica) && !hasOutlived(replica, last)
}

function isBehind({ state, unit }: ReplicaProgress, due: Revision): boolean {
  // A death shows for a while after the restart.
  if (state === 'died') return unit.revision < due
  return state === 'pending' || (state === 'failing' && isAwaitingTurn(unit, due))
}

function isUnconfirmed(
  reached: readonly ReplicaProgress[],
  healthy: readonly ReplicaProgress[],
  rolledBackAt: Revision,
): boolean {
  const isProof = ({
    unit: { cure, isSettling, heardAt, revisionSince },
  }: ReplicaProgress): boolean =>
    isSettling === true ||
    (cure?.revision ?? 0) >= rolledBackAt ||
    heardAt - revisionSince >= provenMs
  if (healthy.length > 0) return !healthy.some(isProof)
  return reached.some(({ unit, at = 0 }) => {
    if (unit.presence !== 'reporting' || unit.problem?.kind === 'silent') return false
    return isDown(unit)
      ? (failedWithOf(unit) >= at && failedWithOf(unit) < rolledBackAt) ||
          unit.revision < rolledBackAt
      : unit.isSettling === true
  })
}
