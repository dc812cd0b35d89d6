/**
 * A StatefulSet replaces no pod while one is not ready, even if the template that broke it is gone. Kubernetes leaves it
 * to the operator to delete that pod.
 */
import { listOf, textOf } from '../../../base/unknown-json.js'
import type { JsonObject } from '../../../core/signing/index.js'
import type { LiveObject } from './kubectl.js'
import { at, kindOf, liveObjectName } from './objects.js'
import { countAt, holds, isObserved, partitionOf, waitsForDeletion } from './rollout-state.js'

/** Pods of a StatefulSet. Exceeded: a later one is not deleted if it is stuck. See docs/reference/limits.md#applying-releases. */
export const statefulPodsMax = 1_000

/** Returns references to the pods that can hold up this workload. */
export function podsToExamine(set: LiveObject): readonly JsonObject[] {
  if (kindOf(set) !== 'StatefulSet.apps' || !isObserved(set) || waitsForDeletion(set)) return []
  const existing = countAt(set, 'status', 'replicas')
  if (countAt(set, 'status', 'readyReplicas') >= existing) return []
  const { namespace, name } = liveObjectName(set)
  const first = countAt(set, 'spec', 'ordinals', 'start') + partitionOf(set)
  const count = Math.max(existing, countAt(set, 'spec', 'replicas')) - partitionOf(set)
  return Array.from({ length: Math.min(count, statefulPodsMax) }, (_, n) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name: `${name}-${first + n}` },
  }))
}

/**
 * True for a pod of the set that is not ready, and whose template was given up. The last template that rolled out is given
 * up only by a rollback: otherwise its pod may be a database that is recovering.
 */
export function isStuck(pod: LiveObject, set: LiveObject, isRollback: boolean): boolean {
  const owners = listOf(at(pod, 'metadata', 'ownerReferences'))
  if (!owners.some((owner) => at(owner, 'uid') === at(set, 'metadata', 'uid'))) return false
  if (holds(pod, 'Ready') || at(pod, 'metadata', 'deletionTimestamp') !== undefined) return false
  const revision = textOf(at(pod, 'metadata', 'labels', 'controller-revision-hash'))
  if (revision === at(set, 'status', 'updateRevision')) return false
  return isRollback || revision !== at(set, 'status', 'currentRevision')
}
