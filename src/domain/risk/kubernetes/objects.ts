/** Reports objects that leave a release, and changes to an object that take capacity or traffic from it. */
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'
import { contentOf } from '../changes/differences.js'
import { shownNames } from '../changes/wording.js'
import { podsOf, type ReleaseMembers } from './changed-releases.js'
import type { PlacedPod } from './pods.js'

/** Deleting one of these deletes data, which no rollback restores. */
const holdsData = new Set([
  'Namespace',
  'PersistentVolume',
  'PersistentVolumeClaim',
  'StatefulSet.apps',
  'CustomResourceDefinition.apiextensions.k8s.io',
])
const isNeeded = new Set([
  'Service',
  'Ingress.networking.k8s.io',
  'NetworkPolicy.networking.k8s.io',
  'PodDisruptionBudget.policy',
])
/** These run once, and often have the version in their name. */
export const runsOnce = new Set(['Job.batch', 'Pod'])

/** `kind` has the group, as in the key of the object. */
export function* checkRemoved(kind: string, old: ReleaseMembers): Generator<PlacedPod> {
  const removed = { ruleId: 'release.removed', at: '', what: 'is no longer in the release' }
  if (holdsData.has(kind)) {
    const advice = 'Deleting it can delete data, which a rollback does not restore. Back it up.'
    yield { ...removed, severity: 'high', advice }
  } else if (isNeeded.has(kind) || (podsOf(old).length > 0 && !runsOnce.has(kind))) {
    yield { ...removed, severity: 'medium', advice: 'Check that nothing needs it any more.' }
  }
}

export function* checkKept(
  kind: string,
  old: ReleaseMembers,
  object: ReleaseMembers,
): Generator<PlacedPod> {
  const was = membersOf(old['spec'])
  const is = membersOf(object['spec'])
  const from = was['replicas']
  const to = is['replicas']
  if (typeof from === 'number' && typeof to === 'number' && from > 0 && to * 2 < from) {
    yield {
      ruleId: 'release.replicas',
      severity: 'medium',
      at: 'spec.replicas',
      what: `${from} -> ${to} ${to === 0 ? 'stops every pod' : 'leaves less than half of the pods'}`,
      advice: 'Check that the rest can take the load. If it is meant, get there in steps.',
    }
  }
  const [before, after] = [was, is].map(({ selector }) => contentOf(selector as Json | undefined))
  if (before !== after && (kind === 'Service' || kind.endsWith('.apps'))) {
    yield { ruleId: 'release.selector', at: 'spec.selector', ...selectorWording(kind) }
  }
  if (kind !== 'CustomResourceDefinition.apiextensions.k8s.io') return
  const served = new Set(servedVersions(is))
  const ended = servedVersions(was).filter((name) => !served.has(name))
  if (ended.length === 0) return
  yield {
    ruleId: 'release.removed',
    severity: 'medium',
    at: 'spec.versions',
    what: `no longer serves ${shownNames(ended)}`,
    advice: 'Check that no client and no stored object uses that version.',
  }
}

function selectorWording(kind: string): Omit<PlacedPod, 'ruleId' | 'at'> {
  return kind === 'Service'
    ? {
        severity: 'medium',
        what: 'sends the traffic to other pods',
        advice: 'Check that ready pods have these labels when it is applied.',
      }
    : {
        severity: 'high',
        what: 'changes, which Kubernetes refuses for an existing workload',
        advice: 'Keep the selector, or add a workload with another name.',
      }
}

function servedVersions({ versions }: ReleaseMembers): readonly string[] {
  return listOf(versions)
    .map(membersOf)
    .flatMap(({ name, served }) => (served === true ? textOf(name) : []))
}
