/**
 * Reads the admission policy of one Kubernetes cluster: each namespace's target, the exceptions, and how to handle a
 * stale copy. A fault in the policy never admits an image. A schema violation invalidates the whole policy. Any other
 * fault (the schema has no patterns) invalidates only its entry, so a mistyped date does not stop a whole cluster.
 */
import { validateAgainst } from '../../approval/index.js'
import { isTarget } from '../../client/deployments/index.js'
import type { Json } from '../../signing/index.js'
import {
  builtInKinds,
  isFieldPath,
  kindName,
  type ImageFields,
} from '../../client/deployments/index.js'
import { policySchema, type FailMode, type PolicyDocument } from './policy-schema.js'

export interface Exception {
  readonly namespaces: readonly string[]
  readonly images: readonly string[]
  readonly reason: string
  /** Infinity if the exception never expires. */
  readonly untilMs: number
}

export interface Policy {
  /** Targets, keyed by a namespace or by a prefix that ends in `*`. */
  readonly targets: ReadonlyMap<string, string>
  readonly staleAfterMs: number
  readonly fail: FailMode
  readonly exceptions: readonly Exception[]
  /** Custom kinds, keyed by {@link kindName}. */
  readonly kinds: ReadonlyMap<string, ImageFields>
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
/** A star must follow a separator, or `registry.example*` would also match `registry.example.evil.test/`. */
const imagePattern = /^(\*|[^*\s]+[/:@]\*|[^*\s]+)$/

export function readPolicy(value: Json): ReadPolicy {
  // No work budget is needed, because the size limit of a value bounds the work.
  const report = validateAgainst(policySchema.schema, value, { left: Infinity }, { faultsMax: 20 })
  const faults = report.faults.map(({ place, why }) => `${place === '' ? 'it' : place} ${why}`)
  if (faults.length > 0) return { policy: null, faults }
  const fault: Fault = (place, why) => faults.push(`${place} ${why}`)
  const document = value as unknown as PolicyDocument
  const { afterMinutes, fail } = document.stale ?? usualStale
  const policy = {
    targets: targetsIn(document, fault),
    staleAfterMs: afterMinutes * 60_000,
    fail,
    exceptions: exceptionsIn(document, fault),
    kinds: kindsIn(document, fault),
  }
  return { policy, faults }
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
  let found: Exception | null = null
  for (const each of policy.exceptions) {
    const covers =
      each.namespaces.some((pattern) => matches(pattern, namespace)) &&
      each.images.some((pattern) => matchesImage(pattern, image))
    if (covers && (found === null || each.untilMs > found.untilMs)) found = each
  }
  return found
}

function matches(pattern: string, name: string): boolean {
  return pattern.endsWith('*') ? name.startsWith(pattern.slice(0, -1)) : pattern === name
}

function matchesImage(pattern: string, image: string): boolean {
  if (!matches(pattern, image)) return false
  // `busybox:*` means its tags, and not the registry `busybox:5000/`.
  return !pattern.endsWith(':*') || !image.includes('/', pattern.length - 1)
}

/** An invalid target is kept. Without it, its namespace would get the target of a wider pattern. */
function targetsIn({ namespaces }: PolicyDocument, fault: Fault): Policy['targets'] {
  for (const [name, target] of Object.entries(namespaces)) {
    const place = `namespaces.${name.slice(0, 64)}`
    if (!namespacePattern.test(name)) fault(place, notNamespace)
    if (!isTarget(target.replaceAll(ownName, 'a'))) {
      fault(place, `must be a target such as prod/shop or prod/${ownName}`)
    }
  }
  return new Map(Object.entries(namespaces))
}

const notNamespace = 'is not a namespace such as shop, or a pattern such as preview-*'

function exceptionsIn({ exceptions = [] }: PolicyDocument, fault: Fault): Policy['exceptions'] {
  return exceptions.flatMap(({ until, ...exception }, at) => {
    const untilMs = until === undefined ? Infinity : momentOf(until)
    const checks = [
      ['namespaces', exception.namespaces.every((one) => namespacePattern.test(one))],
      ['images', exception.images.every((one) => imagePattern.test(one))],
      ['reason', exception.reason.trim() !== ''],
      ['until', !Number.isNaN(untilMs)],
    ] as const
    const wrong = checks.filter(([, holds]) => !holds)
    for (const [field] of wrong) fault(`exceptions[${at}].${field}`, exceptionFaults[field])
    return wrong.length === 0 ? [{ ...exception, untilMs }] : []
  })
}

const exceptionFaults = {
  namespaces: `has an item that ${notNamespace}`,
  images: 'may have * only alone, or at the end after /, : or @',
  reason: 'must not be blank',
  until: 'must be a time in UTC such as 2030-01-31T18:00:00Z',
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

/** A kind with a fault is left out, so its objects are denied as unknown. */
function kindsIn({ kinds = [] }: PolicyDocument, fault: Fault): Policy['kinds'] {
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
