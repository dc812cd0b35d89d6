/** Reads from the status of a workload whether it has rolled out. */
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { LiveObject } from './kubectl.js'
import { at, isHookRun, kindOf } from './objects.js'

/** Returns what the workload lacks, or null. */
type Lack = (live: LiveObject) => string | null

export function countAt(live: LiveObject, ...names: readonly string[]): number {
  const count = at(live, names)
  return typeof count === 'number' ? count : 0
}

function conditionOf(live: LiveObject, type: string): LiveObject {
  return membersOf(listOf(at(live, 'status', 'conditions')).find((one) => at(one, 'type') === type))
}

export const holds = (live: LiveObject, type: string): boolean =>
  conditionOf(live, type)['status'] === 'True'

/** Until then, the status is that of the previous spec. */
export const isObserved = (live: LiveObject): boolean =>
  countAt(live, 'status', 'observedGeneration') >= countAt(live, 'metadata', 'generation')

export const partitionOf = (set: LiveObject): number =>
  countAt(set, 'spec', 'updateStrategy', 'rollingUpdate', 'partition')

export const waitsForDeletion = (set: LiveObject): boolean =>
  at(set, 'spec', 'updateStrategy', 'type') === 'OnDelete'

function tooFew(live: LiveObject, field: string, wanted: number, state: string): string | null {
  const count = countAt(live, 'status', field)
  return count >= wanted ? null : `has ${count} of ${wanted} pods ${state}`
}

const controlled =
  (lack: Lack): Lack =>
  (live) => {
    if (!isObserved(live)) return 'has not been seen by its controller yet'
    const found = lack(live)
    if (found === null) return null
    if (at(live, 'spec', 'paused') === true) return `${found}, and is paused`
    if (waitsForDeletion(live)) return `${found}, and replaces only pods that somebody deletes`
    const denial = textOf(conditionOf(live, 'ReplicaFailure')['message'])
    return denial === '' ? found : `${found}: ${denial}`
  }

const sizeOf = (live: LiveObject): number => countAt(live, 'spec', 'replicas')

const lacks: ReadonlyMap<string, Lack> = new Map<string, Lack>([
  [
    'Deployment.apps',
    controlled((live) => {
      const old = countAt(live, 'status', 'replicas') - countAt(live, 'status', 'updatedReplicas')
      return (
        tooFew(live, 'updatedReplicas', sizeOf(live), 'updated') ??
        (old > 0 ? `still has old pods (${old})` : null) ??
        tooFew(live, 'availableReplicas', sizeOf(live), 'available')
      )
    }),
  ],
  [
    'StatefulSet.apps',
    controlled(
      (live) =>
        tooFew(live, 'updatedReplicas', sizeOf(live) - partitionOf(live), 'updated') ??
        tooFew(live, 'availableReplicas', sizeOf(live), 'available'),
    ),
  ],
  [
    'DaemonSet.apps',
    controlled((live) => {
      const wanted = countAt(live, 'status', 'desiredNumberScheduled')
      return (
        tooFew(live, 'updatedNumberScheduled', wanted, 'updated') ??
        tooFew(live, 'numberAvailable', wanted, 'available')
      )
    }),
  ],
  [
    'Pod',
    (live) =>
      holds(live, 'Ready') || at(live, 'status', 'phase') === 'Succeeded' ? null : 'is not ready',
  ],
])

export function hasCompleted(live: LiveObject): boolean {
  if (kindOf(live) === 'Job.batch') return holds(live, 'Complete')
  return kindOf(live) === 'Pod' && at(live, 'status', 'phase') === 'Succeeded'
}

/** Returns a phrase that follows the workload's name, or null if its pods are as they should be. */
export function lackOf(live: LiveObject, wanted = live): string | null {
  // A suspended Job is in order only if the release says so.
  const isDueJob = kindOf(live) === 'Job.batch' && at(wanted, 'spec', 'suspend') !== true
  if (isDueJob || isHookRun(live)) return hasCompleted(live) ? null : 'has not completed'
  return lacks.get(kindOf(live))?.(live) ?? null
}

/**
 * Returns the reason if Kubernetes has given up on the workload. `first` is the workload as it was just after the apply: a
 * Deployment then still shows the missed deadline of the release before.
 */
export function failureOf(live: LiveObject, first: LiveObject): string | null {
  if (holds(live, 'Failed')) return textOf(conditionOf(live, 'Failed')['message'])
  if (at(live, 'status', 'phase') === 'Failed') return 'It has failed'
  const { reason, lastUpdateTime } = conditionOf(live, 'Progressing')
  const isNew = lastUpdateTime !== conditionOf(first, 'Progressing')['lastUpdateTime']
  return reason === 'ProgressDeadlineExceeded' && isNew ? 'It missed its progress deadline' : null
}
