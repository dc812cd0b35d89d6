/**
 * The admission policy of one Kubernetes cluster: the target of each namespace, the exceptions, and what a stale
 * copy means. No fault admits anything. What the schema finds voids the policy; what it cannot find (it has no
 * patterns) voids only that entry, so that a mistyped date does not stop a whole cluster.
 */
import { validateAgainst } from '../../approval/index.js'
import { isTarget } from '../../client/deployments/index.js'
import type { Json } from '../../signing/index.js'
import { builtInKinds, isFieldPath, kindName, type ImageFields } from './images.js'
import { policySchema, type FailMode, type PolicyDocument } from './policy-schema.js'

export interface Exception {
  readonly namespaces: readonly string[]
  readonly images: readonly string[]
  readonly reason: string
  /** Infinite without an end. */
  readonly untilMs: number
}

export interface Policy {
  /** By the name of a namespace, or by its beginning and `*`. */
  readonly targets: ReadonlyMap<string, string>
  readonly staleAfterMs: number
  readonly fail: FailMode
  readonly exceptions: readonly Exception[]
  /** By {@link kindName}. */
  readonly kinds: ReadonlyMap<string, ImageFields>
}

export interface ReadPolicy {
  /** Null when it is not valid as a whole. */
  readonly policy: Policy | null
  /** Each a sentence without its end. */
  readonly faults: readonly string[]
}

type Fault = (place: string, why: string) => void

const usualStale = { afterMinutes: 10, fail: 'static' } as const
const ownName = '{namespace}'
const namespacePattern = /^(\*|[a-z0-9][a-z0-9-]{0,62}\*?)$/
/** A star follows a separator: `registry.example*` would also match `registry.example.evil.test/`. */
const imagePattern = /^(\*|[^*\s]+[/:@]\*|[^*\s]+)$/

export function readPolicy(value: Json): ReadPolicy {
  // The size of a value bounds the work.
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

/** The exact name counts, else the longest pattern. Null: it has none. */
export function targetOf({ targets }: Policy, namespace: string): string | null {
  let found = targets.get(namespace)
  for (let length = namespace.length; found === undefined && length >= 0; length--) {
    found = targets.get(`${namespace.slice(0, length)}*`)
  }
  const target = found?.replaceAll(ownName, () => namespace)
  return target !== undefined && isTarget(target) ? target : null
}

/** Of those that cover the image there, the one that lasts longest. It may have expired. */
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

/** A wrong target stays in, or its namespace would get that of a wider pattern. */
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

/** NaN for any other form, and for a day that does not exist. */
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
