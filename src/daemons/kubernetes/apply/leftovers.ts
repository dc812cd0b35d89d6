/** Finds the objects that the agent applied for earlier releases and that the current one lacks. */
import type { JsonObject } from '../../../core/signing/index.js'
import type { Kubectl, LiveObject } from './kubectl.js'
import { at, isAppliedFor, keyOf, kindOf, liveObjectName, referenceTo } from './objects.js'

/** Deleting one of these destroys data, or other objects, and no rollback would restore that. */
const keptKinds: ReadonlySet<string> = new Set([
  'Namespace',
  'CustomResourceDefinition.apiextensions.k8s.io',
  'PersistentVolume',
  'PersistentVolumeClaim',
])

export function mustBeKept(live: LiveObject): boolean {
  return (
    keptKinds.has(kindOf(live)) ||
    at(live, 'spec', 'persistentVolumeClaimRetentionPolicy', 'whenDeleted') === 'Delete' ||
    at(live, 'metadata', 'annotations', 'helm.sh/resource-policy') === 'keep'
  )
}

export interface LeftoverSearch {
  readonly target: string
  /** References to all that the agent may have applied. */
  readonly earlier: readonly JsonObject[]
  readonly current: readonly JsonObject[]
  readonly warn: (text: string) => void
}

/** Returns the objects that still exist and that no other target has applied since, or why they cannot be read. */
export async function findLeftovers(
  kubectl: Kubectl,
  { target, earlier, current, warn }: LeftoverSearch,
): Promise<readonly LiveObject[] | string> {
  const keys = new Set(current.map(keyOf))
  const { found, failure } = await kubectl.get(earlier.filter((one) => !keys.has(keyOf(one))))
  if (failure !== null) {
    // A release may have been refused for a kind that is unknown or forbidden. That must not fail all later ones.
    // eslint-disable-next-line local/no-sentence-matching -- kubectl wrote it.
    if (!/no matches for kind|\(Forbidden\)/.test(failure)) return failure
    warn(`Some objects of earlier releases cannot be read, so they are not removed: ${failure}`)
  }
  const own = found.filter((live) => isAppliedFor(target, live))
  // One object has two keys if only one of two releases names its namespace.
  const names = new Set(own.map((live) => liveObjectName(live).name))
  const namesakes = current.filter((one) => names.has(liveObjectName(one).name))
  const wanted = await kubectl.get(namesakes.map(referenceTo))
  const uids = new Set(wanted.found.map((live) => at(live, 'metadata', 'uid')))
  return wanted.failure ?? own.filter((live) => !uids.has(at(live, 'metadata', 'uid')))
}
