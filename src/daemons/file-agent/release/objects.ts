/** Which objects of a release are applied, in which order, and how they are named. */
import {
  expandedObject,
  objectKeyOf,
  objectNameOf,
  readRelease,
  type ObjectName,
} from '../../../approval/index.js'
import { kindName } from '../../../base/pod-images.js'
import { membersOf } from '../../../base/unknown-json.js'
import type { Json, JsonObject } from '../../../signing/index.js'
import type { LiveObject } from './kubectl.js'

/** The annotation that says which target's agent has applied an object last. */
const targetAnnotation = 'countersign/target'

const nameless: ObjectName = { group: '', kind: '', namespace: '', name: '' }

export function nameOf(object: LiveObject): ObjectName {
  return objectNameOf(object as JsonObject) ?? nameless
}

export function keyOf(object: LiveObject): string {
  return objectKeyOf(nameOf(object))
}

/** For example `Deployment.apps`, or `Pod`. A custom resource can have the kind of a built-in one, but not its group. */
export function kindOf(object: LiveObject): string {
  return kindName(nameOf(object))
}

/** Follows a path of members. */
export function at(json: unknown, ...names: readonly string[]): unknown {
  return names.reduce((inner, name) => membersOf(inner)[name], json)
}

/** Returns as much of the object as kubectl needs to find it. */
export function referenceTo(object: LiveObject): JsonObject {
  const { kind, namespace, name } = nameOf(object)
  const metadata = { name, ...(namespace !== '' && { namespace }) }
  return { apiVersion: String(object['apiVersion']), kind, metadata }
}

export function isAppliedFor(target: string, object: LiveObject): boolean {
  return at(object, 'metadata', 'annotations', targetAnnotation) === target
}

/** Returns the objects to apply, or why the value cannot be applied. */
export function objectsIn(value: Json, target: string): readonly JsonObject[] | string {
  const read = readRelease(value, target)
  if (read.kind === 'refused') return read.why
  // A release has only the key names of a Secret. Applying it would empty the real one.
  const objects = Object.values(read.release.objects).filter((one) => kindOf(one) !== 'Secret')
  if (objects.length === 0) return 'it has no object to apply, so it would only delete'
  const list = objects.find((one) => Object.hasOwn(one, 'items'))
  if (list !== undefined) {
    return `${keyOf(list)} has the field items, so kubectl would apply those in its place`
  }
  return objects.map(expandedObject).map((object) => {
    const metadata = membersOf(object['metadata'])
    const annotations = { ...membersOf(metadata['annotations']), [targetAnnotation]: target }
    return { ...object, metadata: { ...metadata, annotations } }
  })
}

const firstKinds: ReadonlySet<string> = new Set([
  'Namespace',
  'CustomResourceDefinition.apiextensions.k8s.io',
])
const supportingGroups: ReadonlySet<string> = new Set([
  '',
  'rbac.authorization.k8s.io',
  'scheduling.k8s.io',
  'storage.k8s.io',
])

/**
 * Sorts the objects into steps: namespaces and definitions, then what pods need, then the rest. A pod that started before
 * its ConfigMap was accepted would keep the old one.
 */
export function stepsOf(objects: readonly JsonObject[]): readonly (readonly JsonObject[])[] {
  const stepOf = (object: JsonObject): number => {
    const kind = kindOf(object)
    if (firstKinds.has(kind)) return 0
    const startsPods = kind === 'Pod' || kind === 'ReplicationController'
    return !startsPods && supportingGroups.has(nameOf(object).group) ? 1 : 2
  }
  return [0, 1, 2].map((step) => objects.filter((object) => stepOf(object) === step))
}
