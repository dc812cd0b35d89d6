/** A service, at `/sys/services/<name>`. It restricts nothing, and is input to the risk analysis (docs/reference/risk.md). */
import { canonicalText } from '../../signing/canonical-json.js'
import { compareCodeUnits, type Json } from '../../signing/json.js'
import { features, predates } from '../bodies/features.js'
import { glob, isPath } from '../forms/path.js'
import {
  by,
  id,
  integer,
  invalid,
  itself,
  object,
  optional,
  required,
  uniqueListOf,
  type FormCheck,
  type FieldsOf,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import { recipient } from '../sealing.js'
import type { Service, ServiceCall } from './types.js'
import type { Id } from '../types.js'
import { followsAny, type DocumentKind, type Watch } from './document-kind.js'

/** A number, or the path of a configuration value. With a path, the load model also sees changes to that value. */
const amount =
  (min: number): FormCheck =>
  (value: Json, at: string) =>
    typeof value === 'string'
      ? isPath(value)
        ? null
        : invalid(at, 'must be a number, or the path where the number stands')
      : integer({ min, max: limits.serviceAmountMax })(value, at)

const call = object<ServiceCall>({
  service: required(id),
  timeoutMs: required(amount(1)),
  retries: required(amount(0)),
  milliCalls: required(integer({ min: 1, max: limits.serviceAmountMax })),
  pool: optional(amount(1)),
})

const globs = uniqueListOf(glob, itself, { max: limits.serviceGlobsMax })

const fields: FieldsOf<Omit<Service, 'recipient'>> = {
  name: required(id),
  reads: required(globs),
  oneWay: optional(globs),
  calls: required(uniqueListOf(call, by('service'), { max: limits.serviceCallsMax })),
  capacity: optional(
    object<NonNullable<Service['capacity']>>({
      servers: required(amount(1)),
      microsPerRequest: required(amount(1)),
    }),
  ),
  milliRequestsPerSecond: optional(amount(0)),
  signals: optional(uniqueListOf(id, itself, { max: limits.namesMax })),
}

export const service = object<Service>({ ...fields, recipient: optional(recipient) })
const serviceWithoutRecipient = object<Omit<Service, 'recipient'>>(fields)

export const serviceRow: DocumentKind<Service | 'deleted'> = {
  path: '/sys/services/',
  nameField: 'name',
  change: 'policy',
  level: features.services,
  check: (level) => (predates(level, 'sealing') ? serviceWithoutRecipient : service),
  mayDelete: true,
  mayFollow: followsAny,
  weakens: (written, name, { watch }) => {
    if (watch === undefined) return false
    const after = written === 'deleted' ? undefined : written
    return !isAsVisible(watch.services.get(name), after, watch) || takesMetric(name, after, watch)
  },
}

/**
 * A service's reads and metrics determine which change is blamed, so they must not shrink. One-way paths must not
 * change either: adding one blocks its rollback, and removing one allows a rollback that may destroy data.
 */
function isAsVisible(
  before: Service | undefined,
  after: Service | undefined,
  { watched }: Watch,
): boolean {
  const metrics = (before?.signals ?? []).filter((name) => watched.has(name))
  return (
    metrics.every((name) => after?.signals?.includes(name) === true) &&
    (metrics.length === 0 || (before?.reads ?? []).every((each) => after?.reads.includes(each))) &&
    oneWayText(before) === oneWayText(after)
  )
}

const oneWayText = (one: Service | undefined): string =>
  canonicalText((one?.oneWay ?? []).toSorted(compareCodeUnits))

/** A metric belongs to one service. A second claim would hide its owner, and so the changes that may be to blame. */
function takesMetric(name: Id, after: Service | undefined, { services, watched }: Watch): boolean {
  const owned = services.get(name)?.signals ?? []
  const others = [...services].flatMap(([other, { signals = [] }]) =>
    other === name ? [] : signals,
  )
  return (after?.signals ?? []).some(
    (metric) => watched.has(metric) && !owned.includes(metric) && others.includes(metric),
  )
}
