/** How the objects of a release are named and marked, and in which order they are applied. */
import {
  builtInKinds,
  isHook,
  kindName,
  objectKeyOf,
  objectNameOf,
  type ObjectName,
} from '../../../domain/kubernetes/index.js'
import { membersOf, textOf } from '../../../base/unknown-json.js'
import {
  canonicalText,
  sha256Hex,
  type Json,
  type JsonObject,
} from '../../../core/signing/index.js'
import type { LiveObject } from './kubectl.js'

/** The annotation that says which target's agent has applied an object last. */
export const targetAnnotation = 'countersign/target'
/** The annotation that tells two versions of an object apart. */
export const digestAnnotation = 'countersign/digest'

const nameless: ObjectName = { group: '', kind: '', namespace: '', name: '' }

export function liveObjectName(object: LiveObject): ObjectName {
  return objectNameOf(object as JsonObject) ?? nameless
}

export function keyOf(object: LiveObject): string {
  return objectKeyOf(liveObjectName(object))
}

/** For example `Deployment.apps`, or `Pod`. A custom resource can have the kind of a built-in one, but not its group. */
export function kindOf(object: LiveObject): string {
  return kindName(liveObjectName(object))
}

/** Follows a path of members. */
export function at(json: unknown, ...names: readonly (string | readonly string[])[]): unknown {
  return names.flat().reduce((inner, name) => membersOf(inner)[name], json)
}

/** Returns as much of the object as kubectl needs to find it. */
export function referenceTo(object: LiveObject): JsonObject {
  const { kind, namespace, name } = liveObjectName(object)
  const metadata = { name, ...(namespace !== '' && { namespace }) }
  return { apiVersion: String(object['apiVersion']), kind, metadata }
}

export function annotationOf(object: LiveObject, name: string): string {
  return textOf(at(object, 'metadata', 'annotations', name))
}

/** True if an engine has made the live object from one of these. */
export function isVersionIn(objects: readonly JsonObject[], live: LiveObject): boolean {
  const digest = annotationOf(live, digestAnnotation)
  return objects.some((one) => annotationOf(one, digestAnnotation) === digest)
}

export function union(...lists: readonly (readonly JsonObject[])[]): readonly JsonObject[] {
  return [...new Map(lists.flat().map((one) => [keyOf(one), one])).values()]
}

export function isAppliedFor(target: string, object: LiveObject): boolean {
  return at(object, 'metadata', 'annotations', targetAnnotation) === target
}

/** An object that names no namespace is the one that the release does not name in full, if there is such a one. */
export function liveOf(
  wanted: JsonObject,
  all: readonly JsonObject[],
  found: readonly LiveObject[],
): LiveObject | undefined {
  const { namespace, name } = liveObjectName(wanted)
  const alike = found.filter(
    (live) => liveObjectName(live).name === name && kindOf(live) === kindOf(wanted),
  )
  // kubectl drops the namespace of a cluster-wide object.
  if (namespace !== '')
    return alike.find((live) => [namespace, ''].includes(liveObjectName(live).namespace))
  return alike.find((live) => !all.some((one) => keyOf(one) === keyOf(live))) ?? alike[0]
}

export function digestOf(value: Json): string {
  return sha256Hex(Buffer.from(canonicalText(value)))
}

export function podSpecsOf(object: LiveObject): readonly string[] {
  return builtInKinds.get(kindOf(object))?.podSpecs ?? []
}

/** True for a hook that runs to its end, and false for the accounts and settings that it uses. */
export function isHookRun(object: LiveObject): boolean {
  return isHook(object) && ['Job.batch', 'Pod'].includes(kindOf(object))
}

export function annotated(object: JsonObject, more: Readonly<Record<string, string>>): JsonObject {
  const metadata = membersOf(object['metadata'])
  const annotations = { ...(membersOf(metadata['annotations']) as JsonObject), ...more }
  return { ...object, metadata: { ...metadata, annotations } }
}

export const definitionKind = 'CustomResourceDefinition.apiextensions.k8s.io'

const firstKinds: ReadonlySet<string> = new Set(['Namespace', definitionKind])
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
    return !startsPods && supportingGroups.has(liveObjectName(object).group) ? 1 : 2
  }
  return [0, 1, 2].map((step) => objects.filter((object) => stepOf(object) === step))
}
