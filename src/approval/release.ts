/** A target's release: the Kubernetes objects that should run there, as one value (docs/releases.md). */
import { isObject } from '../base/unknown-json.js'
import type { Json, JsonObject } from '../signing/index.js'
import { deploymentsPrefix } from './deployment-path.js'
import type { Path } from './types.js'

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
