/** Reports what Kubernetes would refuse, and what does something else than it seems to when it is applied. */
import {
  amountOf,
  hookEventsOf,
  isDeployed,
  isDueAt,
  isHook,
  withoutOverridden,
} from '../../kubernetes/index.js'
import { isObject, listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import type { Json } from '../../../core/signing/index.js'
import { contentOf } from '../changes/differences.js'
import { shownNames } from '../changes/wording.js'
import { containersOf, podsOf, valueAt, type ReleaseMembers } from './changed-releases.js'
import { runsOnce } from './objects.js'
import type { PlacedPod } from './pods.js'

/** `old` is undefined for a new object. */
export function* checkApplying(
  kind: string,
  old: ReleaseMembers | undefined,
  object: ReleaseMembers,
): Generator<PlacedPod> {
  yield* checkHook(kind, old, object)
  if (!isDeployed(object)) return
  yield* checkDuplicates(kind, old, object)
  yield* checkStrategy(kind, old, object)
  // A hook is deleted and created again.
  if (old === undefined || (isHook(object) && runsOnce.has(kind))) return
  yield* checkImmutable(kind, old, object)
  const count = valueAt(old, 'spec.replicas')
  if (typeof count !== 'number' || count < 2 || valueAt(object, 'spec.replicas') != null) return
  yield {
    ruleId: 'release.replicas',
    severity: 'medium',
    at: 'spec.replicas',
    what: `is left out. The file agent keeps the count, but Helm, kubectl or another engine can cut ${count} pods to 1`,
    advice: 'With those, leave it out only after the autoscaler has taken the field over.',
  }
}

function* checkHook(
  kind: string,
  old: ReleaseMembers | undefined,
  object: ReleaseMembers,
): Generator<PlacedPod> {
  const events = hookEventsOf(object)
  if (events.length === 0 || events.join() === hookEventsOf(old).join()) return
  const hook = (severity: PlacedPod['severity'], effect: string, advice: string): PlacedPod => {
    const what = `is a hook for ${shownNames(events)}, ${effect}`
    return { ruleId: 'release.hook', severity, at: '', what, advice }
  }
  if (!isDeployed(object)) {
    const isTest = old === undefined && events.every((event) => event.startsWith('test'))
    const advice = 'Never apply the rendered file itself, because that runs the hook at once.'
    yield hook(isTest ? 'low' : 'medium', 'so the file agent and --out leave it out', advice)
  } else if (runsOnce.has(kind)) {
    const when = isDueAt('upgrade', object)
      ? 'in each release and rollback'
      : 'only in a first installation'
    const advice = 'If the order matters, let Helm or Argo CD apply the release.'
    yield hook(
      'medium',
      `and the file agent starts it together with the workloads, ${when}`,
      advice,
    )
  }
}

const nameIn = (item: ReleaseMembers): string => textOf(item['name'])
const portIn = ({ port, containerPort, protocol }: ReleaseMembers): string =>
  `${Number(port ?? containerPort)}/${textOf(protocol) || 'TCP'}`

/** Server-side apply tells the items of these lists apart by a key. */
const keyedLists: Readonly<Record<string, (item: ReleaseMembers) => string>> = {
  env: nameIn,
  ports: portIn,
  volumeMounts: ({ mountPath }) => textOf(mountPath),
  volumes: nameIn,
  imagePullSecrets: nameIn,
  hostAliases: ({ ip }) => textOf(ip),
}

function* checkDuplicates(
  kind: string,
  old: ReleaseMembers | undefined,
  object: ReleaseMembers,
): Generator<PlacedPod> {
  const known = new Set([...duplicatesIn(kind, old ?? {})].map(({ at, what }) => at + what))
  for (const found of duplicatesIn(kind, object)) {
    if (found.severity === 'high' || !known.has(found.at + found.what)) yield found
  }
}

function* duplicatesIn(kind: string, object: ReleaseMembers): Generator<PlacedPod> {
  const parts = podsOf(object).flatMap((pod) => [pod, ...containersOf(pod).map(([, one]) => one)])
  if (kind === 'Service') parts.push({ at: 'spec', members: membersOf(object['spec']) })
  for (const { at, members } of parts) {
    for (const [list, keyOf] of Object.entries(keyedLists)) {
      const items = listOf(members[list])
      const twice = repeated(items, keyOf)
      if (twice.length === 0) continue
      const isFixedByAgent =
        list === 'env' && repeated(withoutOverridden(items), keyOf).length === 0
      yield {
        ruleId: 'release.duplicate',
        severity: isFixedByAgent ? 'medium' : 'high',
        at: `${at}.${list}`,
        what: `has ${shownNames(twice)} twice, which server-side apply refuses${isFixedByAgent ? '. The file agent keeps the last' : ''}`,
        advice: 'Keep one of each.',
      }
    }
  }
}

function repeated(
  items: readonly unknown[],
  keyOf: (item: ReleaseMembers) => string,
): readonly string[] {
  const seen = new Set<string>()
  const twice = new Set<string>()
  for (const key of items.filter(isObject).map(keyOf)) (seen.has(key) ? twice : seen).add(key)
  return [...twice]
}

function* checkStrategy(
  kind: string,
  old: ReleaseMembers | undefined,
  object: ReleaseMembers,
): Generator<PlacedPod> {
  if (kind !== 'Deployment.apps' && kind !== 'StatefulSet.apps') return
  const at = kind === 'Deployment.apps' ? 'spec.strategy' : 'spec.updateStrategy'
  const { type, rollingUpdate } = membersOf(valueAt(object, at))
  if (type !== 'Recreate' && type !== 'OnDelete') return
  const ruleId = 'release.strategy'
  if (rollingUpdate != null) {
    const what = `has rollingUpdate beside ${type}, which Kubernetes refuses`
    yield { ruleId, severity: 'high', at, what, advice: 'Remove rollingUpdate.' }
  } else if (old !== undefined && valueAt(old, `${at}.type`) !== type) {
    const effect =
      type === 'Recreate' ? 'all pods stop before new ones start' : 'no pod is replaced'
    const what = `becomes ${type}, so ${effect}. The file agent can apply this, but plain server-side apply is refused`
    const advice = 'With another engine, first set the strategy with kubectl patch.'
    yield { ruleId, severity: 'medium', at, what, advice }
  }
}

const inSpec = (names: string): readonly string[] => names.split(' ').map((name) => `spec.${name}`)

/** The selector of a workload has a rule of its own. */
const immutableFields: ReadonlyMap<string, readonly string[]> = new Map([
  [
    'Job.batch',
    inSpec(
      'template selector completions completionMode podFailurePolicy successPolicy backoffLimitPerIndex',
    ),
  ],
  ['StatefulSet.apps', inSpec('serviceName podManagementPolicy volumeClaimTemplates')],
  ['Service', inSpec('clusterIP')],
  [
    'PersistentVolumeClaim',
    inSpec('accessModes storageClassName volumeMode volumeName selector dataSource'),
  ],
  ['PersistentVolume', inSpec('volumeMode csi nfs hostPath local')],
  ['RoleBinding.rbac.authorization.k8s.io', ['roleRef.kind', 'roleRef.name']],
  ['ClusterRoleBinding.rbac.authorization.k8s.io', ['roleRef.name']],
  [
    'StorageClass.storage.k8s.io',
    ['provisioner', 'parameters', 'reclaimPolicy', 'volumeBindingMode'],
  ],
  ['PriorityClass.scheduling.k8s.io', ['value', 'preemptionPolicy']],
  ['IngressClass.networking.k8s.io', inSpec('controller')],
  ['RuntimeClass.node.k8s.io', ['handler']],
  ['CustomResourceDefinition.apiextensions.k8s.io', inSpec('scope names.kind')],
])

/** Writing out one of these defaults changes nothing. */
const unsaid: ReadonlySet<unknown> = new Set([
  '',
  'NonIndexed',
  'OrderedReady',
  'Filesystem',
  'Delete',
  'Immediate',
  'PreemptLowerPriority',
])

function* checkImmutable(
  kind: string,
  old: ReleaseMembers,
  object: ReleaseMembers,
): Generator<PlacedPod> {
  const isSealed = kind === 'ConfigMap' && old['immutable'] === true
  const fields = isSealed ? ['data', 'binaryData', 'immutable'] : immutableFields.get(kind)
  const meaning = (value: unknown): string =>
    contentOf((unsaid.has(value) ? null : (value ?? null)) as Json)
  const changed = (fields ?? []).filter(
    (at) => meaning(valueAt(old, at)) !== meaning(valueAt(object, at)),
  )
  if (kind === 'Pod' && meaning(fixedInPod(old)) !== meaning(fixedInPod(object)))
    changed.push('spec')
  const size = 'spec.resources.requests.storage'
  const bytesOf = (claim: ReleaseMembers): number => Number(amountOf(valueAt(claim, size)))
  if (kind === 'PersistentVolumeClaim' && bytesOf(object) < bytesOf(old)) changed.push(size)
  for (const at of changed) {
    yield {
      ruleId: 'release.immutable',
      severity: 'high',
      at,
      what: `${at === size ? 'shrinks' : 'changes'}, which Kubernetes refuses while the object exists`,
      advice: 'Keep the field, or give the object another name.',
    }
  }
}

function fixedInPod(pod: ReleaseMembers): ReleaseMembers {
  const spec = membersOf(pod['spec'])
  const withoutImages = (list: string): readonly ReleaseMembers[] =>
    listOf(spec[list]).map((container) => ({ ...membersOf(container), image: null }))
  return {
    ...spec,
    tolerations: null,
    activeDeadlineSeconds: null,
    schedulingGates: null,
    containers: withoutImages('containers'),
    initContainers: withoutImages('initContainers'),
  }
}
