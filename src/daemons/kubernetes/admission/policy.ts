/**
 * Reads the admission policy of one Kubernetes cluster: each namespace's target, the exceptions, and how to handle a
 * stale copy. A fault in the policy never admits an image. A schema violation invalidates the whole policy. Any other
 * fault (the schema has no patterns) invalidates only its entry, so a mistyped date does not stop a whole cluster.
 */
import { validateAgainst, type SchemaFault } from '../../../core/approval/index.js'
import { minOf } from '../../../base/lists.js'
import {
  builtInKinds,
  fullImage,
  fullPattern,
  isFieldPath,
  isImagePattern,
  kindName,
  matchesImage,
  type ImageFields,
} from '../../../domain/kubernetes/index.js'
import type { Json } from '../../../core/signing/index.js'
import { isTarget } from '../../../domain/deployments/index.js'
import { isNamedIn } from '../../../domain/kubernetes/comparison/index.js'
import {
  policySchema,
  type FailMode,
  type AdmissionPolicyDocument,
  type ReleasePolicy,
} from './policy-schema.js'

export interface Exception {
  readonly namespaces: readonly string[]
  /** Written in full, such as `docker.io/library/redis:*`. */
  readonly images: readonly string[]
  readonly reason: string
  /** Infinity if the exception never expires. */
  readonly untilMs: number
}

export interface Policy {
  /** Targets, keyed by a namespace or by a prefix that ends in `*`. */
  readonly targets: ReadonlyMap<string, string>
  /** The namespaces, or patterns of them, in which a denial becomes a warning. */
  readonly warnOnly: readonly string[]
  /** Their approvals count for every target. */
  readonly sharedTargets: readonly string[]
  readonly staleAfterMs: number
  readonly fail: FailMode
  readonly exceptions: readonly Exception[]
  /** Custom kinds, keyed by {@link kindName}. */
  readonly kinds: ReadonlyMap<string, ImageFields>
  readonly releases: ReleasePolicy | null
}

export interface ReadPolicy {
  /** Null if the whole policy is invalid. */
  readonly policy: Policy | null
  /** One sentence per fault, without a full stop. */
  readonly faults: readonly string[]
}

type Fault = (place: string, why: string) => void

const usualStale = { afterMinutes: 10, fail: 'static' } as const
const ownName = '{namespace}'
const namespacePattern = /^(\*|[a-z0-9][a-z0-9-]{0,62}\*?)$/

/** What to write at each place, with `[]` for an item of a list. */
const forms = {
  it: 'a policy such as {format: 1, namespaces: {shop: prod/shop}}',
  namespaces: 'namespaces with their targets, such as {shop: prod/shop}',
  'namespaces.*': `a target such as prod/shop or prod/${ownName}`,
  warnOnly: "a list of namespaces such as [shop, preview-*], or ['*'] for all",
  'warnOnly[]': 'a namespace such as shop, or a pattern such as preview-*',
  sharedTargets: 'a list of targets such as [platform]',
  'sharedTargets[]': 'a target such as platform',
  stale: 'a setting such as {afterMinutes: 10, fail: static}',
  'stale.afterMinutes': 'a number of minutes such as 10',
  exceptions: 'a list such as [{namespaces: [tools], images: [redis:7], reason: WHY}]',
  'exceptions[]': 'an entry such as {namespaces: [tools], images: [redis:7], reason: WHY}',
  'exceptions[].namespaces': "a list of namespaces such as [shop, preview-*], or ['*'] for all",
  'exceptions[].images': "a list of images such as [redis:7, registry.k8s.io/*], or ['*'] for all",
  'exceptions[].until': 'a time in UTC such as 2030-01-31T18:00:00Z',
  kinds: 'a list such as [{group: argoproj.io, kind: Rollout, podSpecs: [spec.template.spec]}]',
  'kinds[].group': "an API group such as argoproj.io, or '' for the core group",
  'kinds[].podSpecs': 'a list of fields such as [spec.template.spec]',
  'kinds[].images': "a list of fields such as ['spec.steps[].image']",
  releases: "a setting such as {namespaces: [shop]}, or {namespaces: ['*']} for all",
  'releases.namespaces': "a list of namespaces such as [shop, preview-*], or ['*'] for all",
} as const

export function readPolicy(value: Json): ReadPolicy {
  // No work budget is needed, because the size limit of a value bounds the work.
  const report = validateAgainst(policySchema.schema, value, { left: Infinity }, { faultsMax: 20 })
  const faults = report.faults.map(withForm)
  if (faults.length > 0) return { policy: null, faults }
  const fault: Fault = (place, why) => faults.push(`${place} ${why}`)
  const document = value as unknown as AdmissionPolicyDocument
  const { afterMinutes, fail } = document.stale ?? usualStale
  const policy = {
    targets: targetsIn(document, fault),
    warnOnly: validItems('warnOnly', document, fault),
    sharedTargets: validItems('sharedTargets', document, fault),
    staleAfterMs: afterMinutes * 60_000,
    fail,
    exceptions: exceptionsIn(document, fault),
    kinds: kindsIn(document, fault),
    releases: releasesIn(document, fault),
  }
  return { policy, faults }
}

/** The schema speaks of types and lengths, which does not tell an author what to write. */
function withForm(fault: SchemaFault): string {
  const place = fault.place || 'it'
  const { why } = fault
  const key = fault.barePlace.replaceAll(/\[[^\]]*\]/g, '[]') || 'it'
  if (!Object.hasOwn(forms, key)) return `${place} ${why}`
  const form = forms[key as keyof typeof forms]
  const isOfForm = fault.code === 'type' || key.endsWith('.until')
  return isOfForm ? `${place} must be ${form}` : `${place} ${why} (write ${form})`
}

/** Returns the target of the exact namespace, else that of the longest matching pattern, else null. */
export function targetOf({ targets }: Policy, namespace: string): string | null {
  let found = targets.get(namespace)
  for (let length = namespace.length; found === undefined && length >= 0; length--) {
    found = targets.get(`${namespace.slice(0, length)}*`)
  }
  const target = found?.replaceAll(ownName, () => namespace)
  return target !== undefined && isTarget(target) ? target : null
}

/** Returns the longest-lasting exception that covers the image in this namespace. It may have expired. */
export function exceptionFor(policy: Policy, namespace: string, image: string): Exception | null {
  const full = fullImage(image)
  let found: Exception | null = null
  for (const each of policy.exceptions) {
    const covers =
      isNamedIn(each.namespaces, namespace) &&
      each.images.some((pattern) => matchesImage(pattern, full))
    if (covers && (found === null || each.untilMs > found.untilMs)) found = each
  }
  return found
}

/** Returns the time at which the next exception ends, or Infinity. */
export function nextExceptionEndMs({ exceptions }: Policy, nowMs: number): number {
  return minOf(exceptions.map(({ untilMs }) => untilMs).filter((ms) => ms > nowMs))
}

export function onlyWarns({ warnOnly }: Policy, namespace: string): boolean {
  return isNamedIn(warnOnly, namespace)
}

/** Reports whether the target is shared, or is that of some namespace. */
export function usesTarget(policy: Policy, target: string): boolean {
  if (policy.sharedTargets.includes(target)) return true
  return [...policy.targets.values()].some((written) => {
    const [before = '', ...after] = written.split(ownName)
    if (after.length === 0) return written === target
    const length = (target.length - before.length - after.join('').length) / after.length
    const namespace = target.slice(before.length, before.length + length)
    return namespacePattern.test(namespace) && targetOf(policy, namespace) === target
  })
}

/** Leaves out the items that have a fault. */
function validItems(
  field: 'warnOnly' | 'sharedTargets',
  document: AdmissionPolicyDocument,
  fault: Fault,
): readonly string[] {
  const isValid = field === 'warnOnly' ? (text: string) => namespacePattern.test(text) : isTarget
  return (document[field] ?? []).filter((item, at) => {
    if (!isValid(item)) fault(`${field}[${at}]`, `must be ${forms[`${field}[]`]}`)
    return isValid(item)
  })
}

/** An invalid target is kept. Without it, its namespace would get the target of a wider pattern. */
function targetsIn({ namespaces }: AdmissionPolicyDocument, fault: Fault): Policy['targets'] {
  for (const [name, target] of Object.entries(namespaces)) {
    const place = `namespaces.${name.slice(0, 64)}`
    if (!namespacePattern.test(name)) fault(place, notNamespace)
    if (!isTarget(target.replaceAll(ownName, 'a'))) {
      fault(place, `must be ${forms['namespaces.*']}`)
    }
  }
  return new Map(Object.entries(namespaces))
}

const notNamespace = `is not ${forms['warnOnly[]']}`

function exceptionsIn(
  { exceptions = [] }: AdmissionPolicyDocument,
  fault: Fault,
): Policy['exceptions'] {
  return exceptions.flatMap(({ until, ...exception }, at) => {
    const untilMs = until === undefined ? Infinity : momentOf(until)
    const checks = [
      ['namespaces', exception.namespaces.every((one) => namespacePattern.test(one))],
      ['images', exception.images.every(isImagePattern)],
      ['reason', exception.reason.trim() !== ''],
      ['until', !Number.isNaN(untilMs)],
    ] as const
    const wrong = checks.filter(([, holds]) => !holds)
    for (const [field] of wrong) fault(`exceptions[${at}].${field}`, exceptionFaults[field])
    return wrong.length === 0
      ? [{ ...exception, images: exception.images.map(fullPattern), untilMs }]
      : []
  })
}

const exceptionFaults = {
  namespaces: `has an item that ${notNamespace}`,
  images: 'may have * only alone, or at the end after /, : or @',
  reason: 'must not be blank',
  until: `must be ${forms['exceptions[].until']}`,
}

/** Parses a UTC time. Returns NaN for any other format and for a date that does not exist. */
function momentOf(text: string): number {
  const moment = new Date(text)
  const isExact = !Number.isNaN(moment.getTime()) && momentText(moment.getTime()) === text
  return isExact ? moment.getTime() : NaN
}

export function momentText(ms: number): string {
  return new Date(ms).toISOString().replace('.000Z', 'Z')
}

/** A mistyped namespace would be held to nothing, so with such a fault all of them are held. */
function releasesIn({ releases }: AdmissionPolicyDocument, fault: Fault): Policy['releases'] {
  if (releases === undefined) return null
  if (releases.namespaces.every((one) => namespacePattern.test(one))) return releases
  fault('releases.namespaces', exceptionFaults.namespaces)
  return { ...releases, namespaces: ['*'] }
}

/** A kind with a fault is left out, so its objects are denied as unknown. */
function kindsIn({ kinds = [] }: AdmissionPolicyDocument, fault: Fault): Policy['kinds'] {
  const names = kinds.map(kindName)
  const valid = new Map<string, ImageFields>()
  for (const [at, entry] of kinds.entries()) {
    const { podSpecs = [], images = [], optional = false } = entry
    const name = kindName(entry)
    if (builtInKinds.has(name)) {
      fault(`kinds[${at}]`, 'names a kind that is built in')
    } else if (names.indexOf(name) !== names.lastIndexOf(name)) {
      fault(`kinds[${at}]`, 'names the same kind as another entry')
    } else if (![...podSpecs, ...images].every(isFieldPath)) {
      fault(`kinds[${at}]`, 'must name fields such as spec.template.spec or spec.steps[].image')
    } else {
      valid.set(name, { podSpecs, images, optional })
    }
  }
  return valid
}
