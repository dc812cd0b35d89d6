/** Says whether the replicas are well again after a rollback. */
import type { Revision, ReplicaCounts } from '../../core/approval/index.js'
import { filterInSteps } from '../../base/lists-in-steps.js'
import { mapInSteps, type Steps } from '../../base/steps.js'
import { withFields } from '../../base/with-fields.js'
import { isProblemOlder } from './blame.js'
import { hasRestartedAfter, type ReplicaProgress } from './replica-progress.js'
import { allOf, countsOf, isEnough, type Criteria, type Reporters } from './stage-evidence.js'

/** A replica that has not come back this long after its end, while others report, is no longer wanted. */
const goneAfterMs = 60_000

/** Returns the readers that still exist. One in a loop of restarts has the old values once it has started with them. */
export function* survivorsOf(
  own: readonly ReplicaProgress[],
  rolledBackAt?: Revision,
): Steps<readonly ReplicaProgress[]> {
  const nowMs = own.reduce((latest, { unit }) => Math.max(latest, unit.heardAt), 0)
  const isGone = ({ presence, problem, heardAt }: ReplicaProgress['unit']): boolean =>
    (presence === 'left' || problem?.kind === 'silent') && nowMs > heardAt + goneAfterMs
  const existing = yield* filterInSteps(own, ({ state, unit }) => {
    if (state === 'elsewhere' || state === 'left' || unit.isReplaced) return false
    return rolledBackAt === undefined || !isGone(unit)
  })
  return yield* mapInSteps(existing, (one): ReplicaProgress => {
    const { state, unit } = one
    const hasNothingToUndo =
      rolledBackAt !== undefined && state === 'pending' && unit.isWaiting === true
    if (state === 'heir' || hasNothingToUndo) return { unit, at: undefined, state: 'unreached' }
    if (state !== 'died' || !hasRestartedAfter(unit, rolledBackAt)) return one
    return { ...one, state: 'applied', unit: withFields(unit, { isSettling: true }) }
  })
}

/**
 * Says how many of the replicas that had a rolled-back change run the old values and are healthy. `most`: as many of each
 * reporter as the rule asks for. Replicas whose problem is older than the change are not waited for, unless all have one.
 */
export function* recoveryOf(
  survivors: Reporters,
  { applied, history }: Criteria,
): Steps<'all' | 'most' | 'few' | 'nobody had it'> {
  const counts: ReplicaCounts[] = []
  for (const own of survivors) {
    const awaited = countsOf(yield* filterInSteps(own, (one) => !isProblemOlder(one, history)))
    if (awaited.reached > 0) counts.push(awaited)
  }
  if (counts.length === 0) {
    const readers = allOf(survivors)
    const isAnyHealthy = readers.some(({ unit }) => unit.problem === undefined)
    return readers.length === 0 || isAnyHealthy ? 'nobody had it' : 'few'
  }
  const has = (percent: number): boolean =>
    counts.every((own) => isEnough(own.applied, own.reached, percent))
  if (has(100)) return 'all'
  return has(applied) ? 'most' : 'few'
}

/** A replica in a crash loop looks well after each start. */
export const isSettling = ({ state, unit }: ReplicaProgress): boolean =>
  state === 'applied' && unit.isSettling === true

/** Returns the standings with those that are settling as `pending`. */
export function* settled(survivors: Reporters): Steps<Reporters> {
  const settle = (one: ReplicaProgress): ReplicaProgress =>
    isSettling(one) ? { ...one, state: 'pending' } : one
  const reporters: ReplicaProgress[][] = []
  for (const own of survivors) reporters.push(yield* mapInSteps(own, settle))
  return reporters
}
