/** The names of the replicas that a stage can select. */
import { eachInSteps, groupInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import type { Reach } from './reach.js'
import type { ReplicaProgress } from './replica-progress.js'

/** Returns the names that several reporters use. */
export function* sharedNamesOf(live: readonly ReplicaProgress[]): Steps<ReadonlySet<string>> {
  const isShared = ([first, ...others]: readonly ReplicaProgress[]): boolean =>
    others.some(
      ({ unit }) => unit.signer !== first?.unit.signer || unit.person !== first.unit.person,
    )
  const shared = new Set<string>()
  yield* eachInSteps(yield* groupInSteps(live, replicaName), ([name, all]) => {
    if (isShared(all)) shared.add(name)
  })
  return shared
}

/** Returns the name to select first, usually that with the lowest position, or none. */
export function* firstOf(
  reach: Reach,
  standings: readonly ReplicaProgress[],
): Steps<readonly string[]> {
  // A new service may need several changes to start at all, so each must select the same replica.
  const isNew = standings.every(({ unit }) => unit.revision === 0)
  const isBefore = (a: string, b: string): boolean =>
    isNew ? compareCodeUnits(a, b) < 0 : reach.positionOf(a) < reach.positionOf(b)
  let first: string | undefined
  yield* eachInSteps(standings, ({ unit: { unit: name } }) => {
    if (first === undefined || isBefore(name, first)) first = name
  })
  return first === undefined ? [] : [first]
}

/** Returns each name once. */
export function* namesOf(standings: readonly ReplicaProgress[]): Steps<string[]> {
  const names = new Set<string>()
  yield* eachInSteps(standings, (one) => names.add(replicaName(one)))
  return [...names]
}

export function isLive({ state, unit }: ReplicaProgress): boolean {
  return state !== 'elsewhere' && unit.presence === 'reporting' && unit.problem?.kind !== 'silent'
}

export const replicaName = ({ unit }: ReplicaProgress): string => unit.unit
