/** Reads the Kubernetes objects of a rendered manifest. */
import {
  objectKeyOf,
  objectNameOf,
  type ManifestObject,
  type ObjectName,
} from '../../kubernetes/index.js'
import { badInput } from '../../../base/failures.js'
import { findPasteFault } from '../../../base/pasted-text.js'
import { isObject, listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { Json, JsonObject } from '../../../core/signing/index.js'
import { ParseError } from '../settings/raw-value.js'
import { readManifestDocuments, type ManifestDocument } from './kubectl-yaml.js'

/** Returns the objects in their order. With `namespace`, those that need one and name none get it. */
export function readManifest(
  { file, text }: { readonly file: string; readonly text: string },
  namespace?: string,
): readonly ManifestObject[] {
  try {
    return objectsIn(file, text, namespace)
  } catch (error) {
    const fault = findPasteFault(text, (other) => objectsIn(file, other, namespace))
    throw fault === undefined ? error : badInput(`${file}, line ${fault.line}: ${fault.why}.`)
  }
}

function objectsIn(file: string, text: string, namespace?: string): readonly ManifestObject[] {
  const items = documentsOf(file, text).flatMap(itemsOf)
  if (items.length === 0) {
    throw badInput(
      `${file} has no Kubernetes object.`,
      'Check that the step which renders it succeeded.',
    )
  }
  const isClusterWide = clusterWideKinds(items)
  const objects = new Map<string, ManifestObject>()
  const faults: string[] = []
  for (const { value, line } of items) {
    const object = isObject(value) ? withoutServerFields(value) : null
    const own = object && objectNameOf(object)
    if (object === null || own === null || object['apiVersion'] === '') {
      faults.push(`line ${line}: ${whyNameless(value)}`)
      continue
    }
    const isFilled = namespace !== undefined && own.namespace === '' && !isClusterWide(own)
    const name = isFilled ? { ...own, namespace } : own
    const key = objectKeyOf(name)
    const first = objects.get(key)
    if (first !== undefined) faults.push(`line ${line}: ${key} is also at line ${first.line}`)
    const metadata = { ...(object['metadata'] as JsonObject), ...(isFilled && { namespace }) }
    objects.set(key, first ?? { key, name, line, object: { ...object, metadata } })
  }
  if (faults.length === 0) return [...objects.values()]
  throw badInput(
    [`${file} is not a valid manifest:`, ...faults].join('\n  '),
    'Give the output of `helm template` or `kustomize build`, with each object once and under a fixed name.',
  )
}

function documentsOf(file: string, text: string): readonly ManifestDocument[] {
  try {
    return readManifestDocuments(text)
  } catch (error) {
    if (!(error instanceof ParseError)) throw error
    throw badInput(
      `${file}, line ${error.line ?? 1}: ${error.message}.`,
      'Give the rendered manifest, not a template: the output of `helm template` or `kustomize build`.',
    )
  }
}

/** kubectl takes any object with `items` for a list. The items of a `PodList` need not repeat their kind. */
function itemsOf({ value, line }: ManifestDocument): ManifestDocument[] {
  const { apiVersion = null, kind, items } = membersOf(value) as JsonObject
  const isList = Array.isArray(items) || (items == null && kind === 'List')
  if (!isList) return [{ value, line }]
  const implied = { apiVersion, kind: textOf(kind).replace(/List$/, '') }
  return (listOf(items) as readonly Json[]).flatMap((item) => {
    const isBare = isObject(item) && item['kind'] === undefined && item['apiVersion'] === undefined
    return itemsOf({ value: isBare ? { ...implied, ...item } : item, line })
  })
}

function whyNameless(value: Json): string {
  if (!isObject(value)) return 'this is not a Kubernetes object'
  const missing = ['apiVersion', 'kind'].filter((field) => textOf(value[field]) === '')
  if (missing.length > 0) return `an object has no ${missing.join(' and no ')}`
  const { name, generateName } = membersOf(value['metadata'])
  const what = `an object of kind ${textOf(value['kind'])}`
  if (name != null && name !== '') {
    return `${what} needs strings without a slash as its kind, name and namespace. Quote a number`
  }
  return `${what} has no metadata.name${generateName === undefined ? '' : ', only generateName'}`
}

/** `kubectl get` prints these. They describe one stored copy, and would make applying it to another fail. */
const serverFields: ReadonlySet<string> = new Set([
  'creationTimestamp',
  'generation',
  'managedFields',
  'resourceVersion',
  'selfLink',
  'uid',
])

/** It repeats the whole object, with the data of a Secret. kubectl writes it again. */
const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration'

function withoutServerFields(object: JsonObject): JsonObject {
  const kept = Object.entries(membersOf(object['metadata'])).flatMap(([field, value]) => {
    const isUnset = field === 'namespace' && (value === null || value === '')
    if (isUnset || serverFields.has(field)) return []
    if (field !== 'annotations' || !Object.hasOwn(membersOf(value), lastApplied))
      return [[field, value]]
    const others = Object.entries(membersOf(value)).filter(([name]) => name !== lastApplied)
    return others.length === 0 ? [] : [[field, Object.fromEntries(others)]]
  })
  return { ...object, metadata: Object.fromEntries(kept) as JsonObject }
}

const builtInClusterWide: Readonly<Record<string, string>> = {
  '': 'ComponentStatus Namespace Node PersistentVolume',
  'admissionregistration.k8s.io':
    'MutatingAdmissionPolicy MutatingAdmissionPolicyBinding MutatingWebhookConfiguration ValidatingAdmissionPolicy ValidatingAdmissionPolicyBinding ValidatingWebhookConfiguration',
  'apiextensions.k8s.io': 'CustomResourceDefinition',
  'apiregistration.k8s.io': 'APIService',
  'certificates.k8s.io': 'CertificateSigningRequest ClusterTrustBundle',
  'flowcontrol.apiserver.k8s.io': 'FlowSchema PriorityLevelConfiguration',
  'networking.k8s.io': 'IngressClass IPAddress ServiceCIDR',
  'node.k8s.io': 'RuntimeClass',
  'rbac.authorization.k8s.io': 'ClusterRole ClusterRoleBinding',
  'resource.k8s.io': 'DeviceClass ResourceSlice',
  'scheduling.k8s.io': 'PriorityClass',
  'storage.k8s.io': 'CSIDriver CSINode StorageClass VolumeAttachment VolumeAttributesClass',
}

/** An unknown kind counts as namespaced. That does no harm: kubectl drops the namespace of a cluster-wide object. */
function clusterWideKinds(items: readonly ManifestDocument[]): (name: ObjectName) => boolean {
  const kinds = new Set(
    Object.entries(builtInClusterWide).flatMap(([group, names]) =>
      names.split(' ').map((kind) => `${kind}.${group}`),
    ),
  )
  for (const { kind, spec } of items.map(({ value }) => membersOf(value))) {
    const { scope, group, names } = membersOf(spec)
    if (kind !== 'CustomResourceDefinition' || scope !== 'Cluster') continue
    kinds.add(`${textOf(membersOf(names)['kind'])}.${textOf(group)}`)
  }
  return ({ kind, group }) => kinds.has(`${kind}.${group}`)
}
