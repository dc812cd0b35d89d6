/** A target's release: the Kubernetes objects that should run there, as one value (docs/guides/releases.md). */
import { isObject, membersOf } from '../../base/unknown-json.js'
import { valueDepthMax, type Json, type JsonObject } from '../../core/signing/index.js'
import { deploymentsPrefix, type Path } from '../../core/approval/index.js'

export interface Release {
  readonly format: 1
  readonly target: string
  /** Where it was built from, as its proposer says. */
  readonly source?: { readonly repository?: string; readonly commit?: string }
  /** The objects of the manifest by {@link objectKeyOf}. A Secret has no data. */
  readonly objects: Readonly<Record<string, JsonObject>>
}

const releaseSuffix = '/release'

/** It lies beside the target's digests, so that the same rules and scopes cover it. */
export function releasePath(target: string): Path {
  return `${deploymentsPrefix}${target}${releaseSuffix}`
}

/** The inverse of {@link releasePath}; null for any other path. */
export function releaseTargetAt(path: Path): string | null {
  if (!path.startsWith(deploymentsPrefix) || !path.endsWith(releaseSuffix)) return null
  return path.slice(deploymentsPrefix.length, -releaseSuffix.length) || null
}

export interface ObjectName {
  /** Empty for the core group. */
  readonly group: string
  readonly kind: string
  /** Empty if the object names none. */
  readonly namespace: string
  readonly name: string
}

/** For example `Deployment.apps/shop/web`, or `Namespace/shop` for an object that names no namespace. */
export function objectKeyOf({ group, kind, namespace, name }: ObjectName): string {
  return [group === '' ? kind : `${kind}.${group}`, namespace, name].filter(Boolean).join('/')
}

/** Returns null unless the object has `apiVersion`, `kind` and a name. */
export function objectNameOf({ apiVersion, kind, metadata }: JsonObject): ObjectName | null {
  if (typeof apiVersion !== 'string' || typeof kind !== 'string' || !isObject(metadata)) return null
  const { name, namespace = '' } = metadata
  if (typeof name !== 'string' || typeof namespace !== 'string') return null
  const group = apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))
  const isAmbiguous = [kind, namespace, name].some((part) => part.includes('/'))
  return kind === '' || name === '' || isAmbiguous ? null : { group, kind, namespace, name }
}

/** An object as it was read from a manifest. */
export interface ManifestObject {
  readonly key: string
  readonly name: ObjectName
  readonly object: JsonObject
  /** Where its document begins. */
  readonly line: number
}

export type ReadRelease =
  | { readonly kind: 'ok'; readonly release: Release }
  | { readonly kind: 'refused'; readonly why: string }

/** An unknown field is refused, since its author may have meant it as a condition. */
export function readRelease(value: Json, target: string): ReadRelease {
  const why = faultOf(value, target)
  return why === null
    ? { kind: 'ok', release: value as unknown as Release }
    : { kind: 'refused', why }
}

function faultOf(value: Json, target: string): string | null {
  if (!isObject(value) || value['format'] !== 1) return 'it is not a release of format 1'
  const { format: _format, target: named, source = {}, objects, ...others } = value
  if (Object.keys(others).length > 0) {
    return 'it has a field other than format, target, source and objects'
  }
  // Rules match on the path and approvers read the value, so the two must agree.
  if (named !== target) return 'it names another target'
  const isSourceField = ([name, text]: [string, unknown]): boolean =>
    (name === 'repository' || name === 'commit') && typeof text === 'string'
  if (!isObject(source) || !Object.entries(source).every(isSourceField)) {
    return 'source must have no field other than the texts repository and commit'
  }
  if (!isObject(objects)) return 'objects must be an object'
  const isMisfiled = ([key, object]: [string, unknown]): boolean => {
    const name = isObject(object) ? objectNameOf(object as JsonObject) : null
    return name === null || objectKeyOf(name) !== key
  }
  return Object.entries(objects).some(isMisfiled)
    ? 'each object must stand under its own kind, namespace and name'
    : null
}

/**
 * Returns the object as a release stores it. The schemas of real CustomResourceDefinitions are nested deeper than a
 * value may be, or have 64-bit bounds. Such a schema is stored as JSON text.
 */
export function storedObject(object: JsonObject): JsonObject {
  return withSchemas(object, (schema) =>
    isObject(schema) && !fits(schema, schemaDepthMax) ? sortedText(schema) : schema,
  )
}

/** The inverse of {@link storedObject}. Text that is not JSON stays, so that Kubernetes refuses it. */
export function expandedObject(object: JsonObject): JsonObject {
  return withSchemas(object, (schema) => {
    try {
      return typeof schema === 'string' ? (JSON.parse(schema) as Json) : schema
    } catch {
      return schema
    }
  })
}

/** Around a schema are the release, `objects`, the object, `spec`, `versions` and the version. */
const schemaDepthMax = valueDepthMax - 6

function withSchemas(object: JsonObject, convert: (schema: Json) => Json): JsonObject {
  const name = objectNameOf(object)
  if (name?.group !== 'apiextensions.k8s.io' || name.kind !== 'CustomResourceDefinition') {
    return object
  }
  const spec = membersOf(object['spec']) as JsonObject
  if (!Array.isArray(spec['versions'])) return object
  const versions = (spec['versions'] as readonly Json[]).map((version) => {
    const { schema } = membersOf(version) as JsonObject
    return schema === undefined ? version : { ...(version as JsonObject), schema: convert(schema) }
  })
  return { ...object, spec: { ...spec, versions } }
}

function fits(value: Json, depth: number): boolean {
  if (typeof value === 'number') return Math.abs(value) <= Number.MAX_SAFE_INTEGER
  if (typeof value !== 'object' || value === null) return true
  return depth > 0 && Object.values(value).every((inner: Json) => fits(inner, depth - 1))
}

/** Sorts the keys, so that the order in which a tool printed them makes no new release. */
function sortedText(schema: Json): string {
  return JSON.stringify(schema, (_, value: unknown) =>
    isObject(value)
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)))
      : value,
  )
}
