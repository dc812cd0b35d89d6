/** Lists what runs in a Kubernetes cluster and would be denied if it were created again, as the webhook decides it. */
import { builtInKinds, kindName } from '../../../domain/kubernetes/index.js'
import { listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import { decide, denyingReasons, imageFieldsOf, type AdmissionDecision } from './decide.js'
import type { KubernetesObject } from './listed-objects.js'
import { exceptionFor, momentText, onlyWarns, targetOf, type Policy } from './policy.js'
import { readReview } from './review.js'
import type { AdmissionState } from './state.js'

/** One thing to fix in one namespace: an image, or what `message` says. */
export interface RunningFinding {
  readonly namespace: string
  readonly target: string | null
  readonly reason: AdmissionDecision['reason']
  readonly image: string | null
  /** The webhook's answer for the first such object. */
  readonly message: string
  /** For a tag: what the pods report that they run. */
  readonly digests: string[]
  /** The end of the exception that admits the image. */
  readonly until: string | null
  readonly warnOnly: boolean
  /** The topmost known owners, such as `Deployment/web`. */
  readonly workloads: string[]
  pods: number
}

export interface RunningReport {
  readonly checked: number
  /** Finished pods and Jobs, and ReplicaSets without pods. */
  readonly idle: number
  /** The counts of the kinds whose images the policy cannot find. */
  readonly unknownKinds: Readonly<Record<string, number>>
  readonly denied: readonly RunningFinding[]
  /** Admitted only by an exception, or as a replacement. */
  readonly tolerated: readonly RunningFinding[]
}

type Problem = Pick<RunningFinding, 'reason' | 'image'> & { readonly place: string }

const denying: ReadonlySet<string> = new Set(denyingReasons)

/** `warnOnly` is not applied, because the list is for those who want to end it. */
export async function checkRunning(
  objects: AsyncIterable<KubernetesObject> | Iterable<KubernetesObject>,
  policy: Policy,
  copy: AdmissionState,
): Promise<RunningReport> {
  // The age of this copy says nothing about that of the webhook's.
  const current: AdmissionState = {
    ...copy,
    ageMs: 0,
    state: { kind: 'active', policy, faults: [] },
  }
  const findings = new Map<string, RunningFinding>()
  const owners = new Owners()
  const unknownKinds = new Map<string, number>()
  const counts = { checked: 0, idle: 0 }
  for await (const object of objects) {
    const kind = kindOf(object)
    const workload = owners.add(object)
    if (imageFieldsOf(kind, current) === undefined) {
      unknownKinds.set(kind, (unknownKinds.get(kind) ?? 0) + 1)
    } else if (isIdle(kind, object)) {
      counts.idle += 1
    } else {
      counts.checked += 1
      const review = readReview(creationOf(object, policy), (one) => imageFieldsOf(one, current))
      const decision = decide(review, current)
      const own = new Set<RunningFinding>()
      for (const problem of problemsIn(decision)) {
        const finding = kept(findingOf(problem, decision, review.namespace, policy), findings)
        const digest = runningDigest(object, problem)
        if (digest !== null && !finding.digests.includes(digest)) finding.digests.push(digest)
        own.add(finding)
      }
      for (const finding of own) {
        finding.workloads.push(workload)
        if (kind === 'Pod') finding.pods += 1
      }
    }
  }
  const all = [...findings]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([, one]) => ({ ...one, workloads: owners.topmost(one.namespace, one.workloads) }))
  return {
    ...counts,
    unknownKinds: Object.fromEntries(unknownKinds),
    denied: all.filter(({ reason }) => denying.has(reason)),
    tolerated: all.filter(({ reason }) => !denying.has(reason)),
  }
}

function groupOf(apiVersion: string): string {
  return apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))
}

/** Takes an object or an owner reference. */
function kindOf({ apiVersion, kind }: Readonly<Record<string, unknown>>): string {
  return kindName({ group: groupOf(textOf(apiVersion)), kind: textOf(kind) })
}

function controllerOf({ metadata }: KubernetesObject): Readonly<Record<string, unknown>> | null {
  const references = listOf(membersOf(metadata)['ownerReferences']).map(membersOf)
  return references.find(({ controller }) => controller === true) ?? null
}

function isIdle(kind: string, { spec, status }: KubernetesObject): boolean {
  const { phase, conditions } = membersOf(status)
  if (kind === 'Pod') return phase === 'Succeeded' || phase === 'Failed'
  if (kind === 'ReplicaSet.apps') return membersOf(spec)['replicas'] === 0
  const hasEnded = ({ type, status: holds }: Readonly<Record<string, unknown>>): boolean =>
    (type === 'Complete' || type === 'Failed') && holds === 'True'
  return kind === 'Job.batch' && listOf(conditions).map(membersOf).some(hasEnded)
}

/** Returns the review that the API server would send if the object's maker created it again. */
function creationOf(object: KubernetesObject, policy: Policy): Buffer {
  const { name, namespace } = membersOf(object['metadata'])
  // A replacement starts without the containers of `kubectl debug`.
  const spec = object.kind === 'Pod' && {
    spec: { ...membersOf(object['spec']), ephemeralContainers: undefined },
  }
  const request = {
    uid: 'check',
    operation: 'CREATE',
    name,
    namespace,
    kind: { group: groupOf(object.apiVersion), kind: object.kind },
    userInfo: { username: makerOf(object, policy) },
    object: { ...object, ...spec, status: undefined },
  }
  const review = { apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', request }
  return Buffer.from(JSON.stringify(review))
}

/** An object does not say who made it. An operator is taken to be one of the policy's controllers. */
function makerOf(object: KubernetesObject, { releases }: Policy): string {
  const controller = controllerOf(object)
  if (controller === null) return ''
  if (builtInKinds.has(kindOf(controller))) return 'system:kube-controller-manager'
  return releases?.controllers?.[0] ?? ''
}

function problemsIn({ allowed, reason, images }: AdmissionDecision): readonly Problem[] {
  const ofImages = images.filter((image) => image.reason !== 'approved')
  const isExplained = ofImages.some((image) => image.reason === reason)
  const isFine = allowed && reason !== 'replacement'
  return isExplained || isFine ? ofImages : [{ reason, image: null, place: '' }, ...ofImages]
}

function findingOf(
  { reason, image }: Problem,
  { message, warnings }: AdmissionDecision,
  namespace: string,
  policy: Policy,
): RunningFinding {
  const exception = reason === 'exception' ? exceptionFor(policy, namespace, image ?? '') : null
  const untilMs = exception?.untilMs ?? Infinity
  return {
    namespace,
    target: targetOf(policy, namespace),
    reason,
    image,
    message: message || warnings.join('\n'),
    digests: [],
    until: untilMs === Infinity ? null : momentText(untilMs),
    warnOnly: onlyWarns(policy, namespace),
    workloads: [],
    pods: 0,
  }
}

/** Returns the equal finding that is already kept, or else keeps this one. */
function kept(finding: RunningFinding, findings: Map<string, RunningFinding>): RunningFinding {
  const { namespace, reason, image, message } = finding
  const key = [namespace, reason, image ?? message].join('\n')
  const known = findings.get(key) ?? finding
  findings.set(key, known)
  return known
}

function runningDigest({ status }: KubernetesObject, { place, image }: Problem): string | null {
  if (image === null || image.includes('@')) return null
  const { containerStatuses, initContainerStatuses } = membersOf(status)
  const all = [...listOf(containerStatuses), ...listOf(initContainerStatuses)].map(membersOf)
  const own = all.find(({ name }) => place.endsWith(`container ${textOf(name)}`))
  // Without a name before it, the id is that of the image's configuration, which no registry serves.
  return /@(sha256:[0-9a-f]{64})$/.exec(textOf(own?.['imageID']))?.[1] ?? null
}

/** Follows owner references, so that a Deployment, its ReplicaSets and their pods are named once. */
class Owners {
  /** Keyed by the namespace and the workload. */
  readonly #above = new Map<string, string>()

  /** Returns the object as `Kind/name`. */
  add(object: KubernetesObject): string {
    const { name, namespace, labels } = membersOf(object['metadata'])
    const link = (from: string, to: string) => this.#above.set(`${textOf(namespace)} ${from}`, to)
    const own = `${object.kind}/${textOf(name)}`
    const controller = controllerOf(object)
    if (controller === null) return own
    const owner = `${textOf(controller['kind'])}/${textOf(controller['name'])}`
    link(own, owner)
    // The list may lack ReplicaSets. That of a Deployment is named after it and this label.
    const hash = `-${textOf(membersOf(labels)['pod-template-hash'])}`
    if (owner.startsWith('ReplicaSet/') && owner.endsWith(hash)) {
      link(owner, `Deployment${owner.slice('ReplicaSet'.length, -hash.length)}`)
    }
    return own
  }

  topmost(namespace: string, workloads: readonly string[]): string[] {
    const topOf = (workload: string): string => {
      const seen = new Set<string>()
      let top = workload
      // Owner references can form a circle.
      while (!seen.has(top)) {
        seen.add(top)
        top = this.#above.get(`${namespace} ${top}`) ?? top
      }
      return top
    }
    return [...new Set(workloads.map(topOf))].sort()
  }
}
