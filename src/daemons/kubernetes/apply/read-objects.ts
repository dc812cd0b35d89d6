/** Reads the objects of a release, in the form in which they go to Kubernetes. */
import {
  expandedObject,
  isDeployed,
  readRelease,
  withoutOverridden,
} from '../../../domain/kubernetes/index.js'
import { listOf, membersOf } from '../../../base/unknown-json.js'
import type { Json, JsonObject } from '../../../core/signing/index.js'
import {
  annotated,
  at,
  digestAnnotation,
  digestOf,
  isHookRun,
  keyOf,
  kindOf,
  podSpecsOf,
  targetAnnotation,
} from './objects.js'

/** A finished Job stays this long at least, so that the agent sees how it ended. */
const jobKeptSeconds = 300

export interface ReleaseObjects {
  readonly objects: readonly JsonObject[]
  /** A release has only the key names of a Secret. Applying it would empty the real one. */
  readonly secrets: readonly JsonObject[]
}

/** Returns the objects, or why the value cannot be applied. */
export function objectsIn(value: Json, target: string): ReleaseObjects | string {
  const read = readRelease(value, target)
  if (read.kind === 'refused') return read.why
  const all = Object.values(read.release.objects)
  const objects = all.filter((one) => kindOf(one) !== 'Secret')
  if (!objects.some(isDeployed)) return 'it has no object to apply, so it would only delete'
  const list = objects.find((one) => Object.hasOwn(one, 'items'))
  if (list !== undefined) {
    return `${keyOf(list)} has the field items, so kubectl would apply those in its place`
  }
  const ofHooks = { [digestAnnotation]: digestOf(read.release.objects) }
  const marked = (object: JsonObject): JsonObject =>
    annotated(object, { [targetAnnotation]: target, ...(isHookRun(object) && ofHooks) })
  return {
    objects: objects.map(expandedObject).map(applicable).map(marked),
    secrets: all.filter((one) => kindOf(one) === 'Secret'),
  }
}

function applicable(object: JsonObject): JsonObject {
  const copy = structuredClone(object)
  const containers = podSpecsOf(copy).flatMap((spec) =>
    ['initContainers', 'containers'].flatMap((list) => listOf(at(copy, spec.split('.'), list))),
  )
  for (const container of containers.map(membersOf)) {
    const { env } = container
    if (Array.isArray(env)) Object.assign(container, { env: withoutOverridden(env) })
  }
  const spec = membersOf(copy['spec']) as Record<string, unknown>
  const seconds = spec['ttlSecondsAfterFinished']
  if (kindOf(copy) === 'Job.batch' && typeof seconds === 'number') {
    spec['ttlSecondsAfterFinished'] = Math.max(seconds, jobKeptSeconds)
  }
  // A chart prints an unset count as null, and applying that would reset it.
  if (spec['replicas'] === null) delete spec['replicas']
  return copy
}
