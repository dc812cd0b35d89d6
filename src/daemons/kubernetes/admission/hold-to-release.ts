/**
 * Decides whether an object agrees with the release of its namespace's target. The webhook cannot look up an owner, so
 * it trusts an ownerReference only from a controller, and checks each way in which somebody else can change an owner.
 */
import {
  builtInKinds,
  releasePath,
  type ImageFields,
  type Release,
} from '../../../domain/kubernetes/index.js'
import { listOf, textOf } from '../../../base/unknown-json.js'
import { copyAge, nameReader } from './check-image.js'
import {
  childDifference,
  dataDifference,
  isNamedIn,
  itemName,
  own,
  runsImagesOf,
  workloadDifference,
  type Workload,
} from '../../../domain/kubernetes/comparison/index.js'
import { admissionLimits } from './limits.js'
import type { ReleasePolicy } from './policy-schema.js'
import { targetOf, type Policy } from './policy.js'
import type { Releases } from './release-history.js'
import { editsData, scalingOf, wholeObject } from './review-parts.js'
import { tooManyValues, type AdmissionReview } from './review.js'
import { policyIfStale, type AdmissionState } from './state.js'

export type ReleaseVerdict = Passed | Denied

export interface Passed {
  readonly allowed: true
  /** Set if the object matches the current release. */
  readonly changeId?: string
  /** Set if it passes although it does not. */
  readonly despite?: { readonly reason: 'replacement' | 'fail-open'; readonly why: string }
  /** It replaces something that ran, so a revoked image does not stop it. */
  readonly isReplacement?: boolean
  /** It starts pods where there were none, so its images are checked although they are unchanged. */
  readonly isRevived?: boolean
}

interface Denied {
  readonly allowed: false
  readonly reason: 'not-released' | 'restricted' | 'invalid-object'
  readonly why: string
}

interface Case extends Releases {
  readonly review: AdmissionReview
  readonly target: string
  readonly policy: Policy
  readonly rules: ReleasePolicy
}

const passed: Passed = { allowed: true }

/** The controller manager has one user, or with --use-service-account-credentials one for each controller. */
const ownControllers: ReadonlySet<string> = new Set([
  'system:kube-controller-manager',
  ...['deployment', 'replicaset', 'replication', 'statefulset', 'daemon-set', 'job', 'cronjob'].map(
    (name) => `system:serviceaccount:kube-system:${name}-controller`,
  ),
])

/** Not Deployments: for an annotation that anybody can set, their controller writes an old template back into them. */
const madeByControllers: ReadonlySet<string> = new Set(['Pod', 'ReplicaSet.apps', 'Job.batch'])

/** `isEdited`: the request creates the object, edits its pod template, or gives a pod a new image. */
export function holdToRelease(
  review: AdmissionReview,
  isEdited: boolean,
  current: AdmissionState,
): ReleaseVerdict {
  if (current.state.kind !== 'active') return passed
  const { policy } = current.state
  const { releases: rules } = policy
  if (rules === null || !isNamedIn(rules.namespaces, review.namespace)) return passed
  const target = targetOf(policy, review.namespace)
  if (target === null) return passed
  const releases = current.releasesOf(target)
  const known = releases === 'restricted' ? unreadable : releases
  const verdict = decideCase({ ...known, review, target, policy, rules }, isEdited)
  if (verdict.allowed || verdict.reason !== 'not-released') return verdict
  if (releases === 'restricted') {
    const why = `The webhook may not read ${releasePath(target)}. ${nameReader}`
    return { allowed: false, reason: 'restricted', why }
  }
  const stale = policyIfStale(current)
  if (stale === null) return verdict
  if (stale.fail !== 'open' || !current.isCutOff) {
    return { ...verdict, why: `${copyAge(current)}. A newer release is not known. ${verdict.why}` }
  }
  const why = `Admitted although it differs from the release. ${copyAge(current)}, and the policy fails open.`
  return { allowed: true, despite: { reason: 'fail-open', why }, isRevived: true }
}

const unreadable: Releases = { current: { objects: {}, changeId: '', fault: '' }, earlier: [] }

function decideCase(at: Case, isEdited: boolean): ReleaseVerdict {
  const { kind, operation, user } = at.review
  if (kind === 'ConfigMap') return configMap(at)
  const isOwn = ownControllers.has(user) && madeByControllers.has(kind)
  const isController = isOwn || at.rules.controllers?.includes(user) === true
  if (kind === 'Scale.autoscaling') return isController ? passed : scale(at)
  if (podSpecsOf(kind, at).length === 0) return passed
  if (isEdited) {
    if (!isController || (isOwn && operation !== 'CREATE')) return sent(at)
    const verdict = made(at, [at.current, ...at.earlier])
    if (!verdict.allowed || operation !== 'CREATE' || !madeByControllers.has(kind)) return verdict
    // Another controller may take its images from an object that nobody checked.
    const isReleased = verdict.changeId !== undefined || verdict.despite !== undefined
    return { ...verdict, isReplacement: isOwn || isReleased }
  }
  if (kind !== 'ReplicaSet.apps') return passed
  // A Deployment keeps its old ReplicaSets, and each of them could bring an old release back.
  const { from, to } = scalingOf(at.review)
  if (to <= from || (isController && from > 0)) return passed
  const verdict = isController ? made(at, [at.current]) : sent(at)
  return verdict.allowed ? { ...verdict, isRevived: true } : verdict
}

/** What a person or a pipeline sends must be in the current release, under its name. */
function sent(at: Case): ReleaseVerdict {
  const { current, review } = at
  if (current === null) return passed
  const given = givenIn(at)
  if (given === null) return tooLarge
  const named = find(current, review.kind, review.name, at)
  // `kubectl create job --from cronjob/NAME` makes a Job that no release names.
  const released = named ?? (review.kind === 'Job.batch' ? cronJobOf(given, current, at) : null)
  if (released === null) return absent(at)
  const field = workloadDifference(released, given)
  return field === null ? { allowed: true, changeId: current.changeId } : differs(field, at)
}

/** What a controller makes must match its workload in one of the `allowed` releases. */
function made(at: Case, allowed: readonly (Pick<Release, 'objects'> | null)[]): ReleaseVerdict {
  const { current, earlier, review, rules, target } = at
  if (current === null) return passed
  const given = givenIn(at)
  if (given === null) return tooLarge
  // A ReplicaSet's name counts too, because anybody who may edit it can give it another owner.
  const names = [
    ...withParents(review.kind, review.name, at.policy),
    ...ownersOf(given.object, at.policy),
  ]
  const versions = [current, ...earlier].flatMap((release) => {
    const [owner] = names.flatMap(([kind, name]) => find(release, kind, name, at) ?? [])
    return owner === undefined ? [] : [{ release, owner }]
  })
  const [latest] = versions
  // No release has this workload. It is older than the first one, or a controller of the policy made it.
  if (latest === undefined) return passed
  const differenceFrom = (owner: Workload): string | null =>
    childDifference(owner, given, rules.injected ?? {})
  const match = versions.find(
    ({ release, owner }) => allowed.includes(release) && differenceFrom(owner) === null,
  )
  if (match?.release === current) return { allowed: true, changeId: current.changeId }
  const related = versions.find(({ owner }) => runsImagesOf(owner, given))
  // Before its first release, a workload ran other images. It must keep its pods until that release is applied.
  const isOlder = related === undefined && review.operation === 'CREATE' && isOwnController(review)
  if (match !== undefined || isOlder) {
    const why = `This is not the current release of ${target}. It is admitted as a replacement until that is applied.`
    return { allowed: true, despite: { reason: 'replacement', why } }
  }
  const nearest = related !== undefined && allowed.includes(related.release) ? related : latest
  const field = differenceFrom(nearest.owner)
  if (field === null) return absent(at)
  return differs(field, at, review.kind === 'Pod' ? ifInjected : '')
}

const ifInjected =
  'If a webhook adds it, name it under `releases.injected` in the admission policy. '

function isOwnController({ user }: AdmissionReview): boolean {
  return ownControllers.has(user)
}

/** A Scale has no template. So it may enlarge only a ReplicaSet that the release itself has. */
function scale(at: Case): ReleaseVerdict {
  const { resource, from, to } = scalingOf(at.review)
  if (resource !== 'replicasets' || to <= from) return passed
  if (at.current !== null && find(at.current, 'ReplicaSet.apps', at.review.name, at)) return passed
  const why = `No release of ${at.target} has this ReplicaSet. Scale its Deployment, or edit its spec.replicas.`
  return { allowed: false, reason: 'not-released', why }
}

/** A ConfigMap that only the previous release has is held too, since its pods may still run, or run again. */
function configMap(at: Case): ReleaseVerdict {
  const { current, earlier, review } = at
  if (current === null || (review.operation === 'UPDATE' && !editsData(review))) return passed
  if (current.fault !== undefined) return absent(at)
  const [released] = [current, ...earlier.slice(0, 1)].flatMap(
    (release) => objectIn(release, review.kind, review.name, at) ?? [],
  )
  if (released === undefined) return passed
  const object = wholeObject(review)
  if (object === tooManyValues) return tooLarge
  const field = dataDifference(released, object)
  return field === null ? { allowed: true, changeId: current.changeId } : differs(field, at)
}

type KindAndName = readonly [kind: string, name: string]

function ownersOf(object: unknown, policy: Policy): readonly KindAndName[] {
  const references = listOf(own(own(object, 'metadata'), 'ownerReferences'))
  const owner = references.find((one) => own(one, 'controller') === true)
  if (owner === undefined) return []
  const [group = '', version] = textOf(own(owner, 'apiVersion')).split('/', 2)
  const kind = `${textOf(own(owner, 'kind'))}${version === undefined ? '' : `.${group}`}`
  return withParents(kind, itemName(owner), policy)
}

/** Adds the workloads that an object can come from. A ReplicaSet and a Job are named after theirs. */
function withParents(kind: string, name: string, policy: Policy): readonly KindAndName[] {
  const stem = name.slice(0, Math.max(0, name.lastIndexOf('-')))
  const above = kind === 'ReplicaSet.apps' ? ['Deployment.apps', ...policy.kinds.keys()] : []
  if (kind === 'Job.batch' && /^\d+$/.test(name.slice(stem.length + 1))) above.push('CronJob.batch')
  return [[kind, name], ...above.map((each) => [each, stem] as const)]
}

function cronJobOf(job: Workload, release: Pick<Release, 'objects'>, at: Case): Workload | null {
  const owner = ownersOf(job.object, at.policy).find(([kind]) => kind === 'CronJob.batch')
  return owner === undefined ? null : find(release, ...owner, at)
}

function objectIn({ objects }: Pick<Release, 'objects'>, kind: string, name: string, at: Case) {
  return own(objects, `${kind}/${at.review.namespace}/${name}`) ?? own(objects, `${kind}/${name}`)
}

function find(release: Pick<Release, 'objects'>, kind: string, name: string, at: Case) {
  // A name with a slash would find an object of another namespace.
  const object = name.includes('/') ? undefined : objectIn(release, kind, name, at)
  const podSpecs = podSpecsOf(kind, at)
  return object === undefined || podSpecs.length === 0 ? null : { kind, object, podSpecs }
}

function podSpecsOf(kind: string, { policy }: Case): ImageFields['podSpecs'] {
  return (builtInKinds.get(kind) ?? policy.kinds.get(kind))?.podSpecs ?? []
}

function givenIn(at: Case): Workload | null {
  const { kind } = at.review
  const object = wholeObject(at.review)
  return object === tooManyValues ? null : { kind, object, podSpecs: podSpecsOf(kind, at) }
}

const tooLarge: Denied = {
  allowed: false,
  reason: 'invalid-object',
  why: `The object has more than ${admissionLimits.valuesComparedMax} values, so it cannot be compared with a release. Split it.`,
}

function absent(at: Case): Denied {
  const { current, review, target } = at
  const why =
    current?.fault === undefined
      ? `The release of ${target} has no ${review.kind} ${review.name}.`
      : `The value at ${releasePath(target)} is not a release: ${current.fault}.`
  return { allowed: false, reason: 'not-released', why: `${why} ${gate(at)}` }
}

function differs(field: string, at: Case, hint = ''): Denied {
  const why = `${field.slice(0, 400)} differs from the release of ${at.target}. ${hint}${gate(at)}`
  return { allowed: false, reason: 'not-released', why }
}

function gate({ target }: Case): string {
  return `To get a new release approved, run: countersign gate FILE --manifest --for ${target}`
}
