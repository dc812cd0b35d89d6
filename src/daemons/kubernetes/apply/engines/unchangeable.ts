/** One object that Kubernetes cannot change makes Flux apply nothing, so it explains why all the others differ. */
import { amountOf } from '../../../../domain/kubernetes/index.js'
import { membersOf } from '../../../../base/unknown-json.js'
import type { JsonObject } from '../../../../core/signing/index.js'
import type { LiveObject } from '../kubectl.js'
import { admissionDifference } from '../live-difference.js'
import { annotationOf, at, isHookRun, kindOf } from '../objects.js'
import { otherDifference } from '../other-fields.js'
import { fluxForce } from './for-engine.js'

const fixedFields: ReadonlyMap<string, readonly string[]> = new Map([
  ['Deployment.apps', ['spec.selector']],
  ['DaemonSet.apps', ['spec.selector']],
  ['StatefulSet.apps', ['spec.selector', 'spec.serviceName', 'spec.podManagementPolicy']],
  ['Service', ['spec.clusterIP']],
  ['PersistentVolumeClaim', ['spec.storageClassName', 'spec.accessModes']],
  ['RoleBinding.rbac.authorization.k8s.io', ['roleRef']],
  ['ClusterRoleBinding.rbac.authorization.k8s.io', ['roleRef']],
])

/** Returns a sentence about an object that differs from the release, if no engine can remove the difference. */
export function whyUnchangeable(wanted: LiveObject, live: LiveObject): string | null {
  if (hasGrown(wanted, live))
    return 'A claim cannot shrink, so approve a release with its present size'
  const field = fixedDifference(wanted, live)
  if (field === undefined) return null
  return `Kubernetes cannot change its ${field}, so approve a release that keeps that, or gives the object another name`
}

function fixedDifference(wanted: LiveObject, live: LiveObject): string | undefined {
  const kind = kindOf(wanted)
  const field = admissionDifference(wanted, live)
  if (field !== null) {
    const isReplaced = isHookRun(wanted) || annotationOf(wanted, fluxForce) !== ''
    if (kind === 'Job.batch' && !isReplaced) return 'spec.template'
    if (kind === 'ConfigMap' && live['immutable'] === true) return 'data'
    if (field.startsWith('spec.volumeClaimTemplates')) return 'spec.volumeClaimTemplates'
  }
  return fixedFields.get(kind)?.find((path) => {
    const partOf = (object: LiveObject): LiveObject => ({ part: at(object, path.split('.')) })
    return otherDifference(partOf(wanted), partOf(live), []) !== null
  })
}

const requestsOf = (claim: LiveObject): LiveObject =>
  membersOf(at(claim, 'spec', 'resources', 'requests'))

function hasGrown(wanted: LiveObject, live: LiveObject): boolean {
  const sizeOf = (claim: LiveObject): number => Number(amountOf(requestsOf(claim)['storage']))
  return kindOf(wanted) === 'PersistentVolumeClaim' && sizeOf(live) > sizeOf(wanted)
}

/** A claim that cannot shrink must not keep the workloads of a rollback from being applied. */
export function withPresentSize(wanted: JsonObject, live: LiveObject | undefined): JsonObject {
  if (live === undefined || !hasGrown(wanted, live)) return wanted
  const copy = structuredClone(wanted)
  Object.assign(requestsOf(copy), { storage: requestsOf(live)['storage'] })
  return copy
}
