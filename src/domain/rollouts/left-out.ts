/** Finds the changes that running replicas leave out. A new one cannot always find those by itself (docs/reference/delivery.md). */
import type { Hex16, Revision } from '../../core/approval/index.js'
import { eachInSteps } from '../../base/lists-in-steps.js'
import type { Steps } from '../../base/steps.js'
import type { Reach } from './reach.js'
import { progressOfReplicas } from './replica-progress.js'
import type { KnownReplica, LeftOutChanges } from './types.js'

/** Each takes a read, and a reporter can invent any number. */
const deliveriesMax = 16

export function* leftOutBy(
  replicas: readonly KnownReplica[],
  deliveredWith: (revision: Revision) => Steps<readonly Reach[]>,
): Steps<LeftOutChanges> {
  function* changesIn(gap: 'skipped' | 'heldBack'): Steps<readonly Hex16[]> {
    const units = new Map<Revision, KnownReplica>()
    yield* eachInSteps(replicas, (replica) => {
      if (replica.problem?.kind !== 'refused') return
      for (const at of replica[gap] ?? []) if (at > 0) units.set(at, replica)
    })
    const ids = new Set<Hex16>()
    for (const [at, replica] of [...units].sort(([a], [b]) => a - b).slice(-deliveriesMax)) {
      for (const reach of yield* deliveredWith(at)) {
        if (!reach.isReadBy(replica)) continue
        const standings = yield* progressOfReplicas(reach, replicas)
        if (standings.every(({ state }) => state !== 'applied'))
          ids.add(reach.change.delivery.changeId)
      }
    }
    return [...ids]
  }
  return { rejected: yield* changesIn('skipped'), heldBack: yield* changesIn('heldBack') }
}
