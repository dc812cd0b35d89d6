/**
 * Decodes OTLP metrics (opentelemetry.io/docs/specs/otlp) into a flat list of points. One reader handles protobuf and
 * JSON: the JSON has the same field names, and writes 64-bit numbers as strings. Nanosecond times lose their last
 * digits, which do not matter here.
 */
import { CountersignError } from '../base/errors.js'
import { parseRequest } from '../base/parse-request.js'
import { listOf, membersOf } from '../base/unknown-json.js'
import { decodeUtf8 } from '../core/signing/index.js'
import { wordLengthMax } from './limits.js'
import { decodeBytes, malformed, opentelemetry } from './protobuf.js'

export type MetricsFormat = 'protobuf' | 'json'

/** Size limits for the attributes of one point and of all points. An attribute counts as its length plus 16. */
const pointAttributesMax = 16 * 1024
const exportedAttributesMax = 24 * 1024 * 1024

export interface MetricPoint {
  readonly metric: string
  /** The attributes of the resource and of the point. The point's take precedence. */
  readonly attributes: ReadonlyMap<string, string>
  /** `total` is a cumulative counter since `startMs`. `increase` is the delta since `startMs`. */
  readonly kind: 'gauge' | 'total' | 'increase'
  readonly startMs: number
  readonly atMs: number
  readonly value: number
  /** Only a histogram has it, and then `value` is its count. NaN if the exporter has left it out. */
  readonly sum?: number
}

/** Returns the points of the wanted metrics. Throws MALFORMED_REQUEST or TOO_LARGE. */
export function decodeMetrics(
  body: Uint8Array,
  format: MetricsFormat,
  isWanted: (metric: string) => boolean,
): readonly MetricPoint[] {
  const request: unknown =
    format === 'protobuf'
      ? decodeBytes(opentelemetry.ExportMetricsServiceRequest, body, 'The export')
      : parse(body)
  const budget = new AttributeBudget()
  return listIn(request, 'resourceMetrics').flatMap((one) => {
    const common = attributesOf(memberOf(one, 'resource'))
    return listIn(one, 'scopeMetrics')
      .flatMap((scope) => listIn(scope, 'metrics'))
      .map((metric) => (metric instanceof Uint8Array ? decodeWanted(metric, isWanted) : metric))
      .flatMap((metric) => pointsOf(metric, common, isWanted, budget))
  })
}

/**
 * Limits the expanded size of attributes. A resource's attributes are sent once but copied to each of its points, so a
 * small export could expand to gigabytes.
 */
class AttributeBudget {
  #left = exportedAttributesMax

  /** Throws TOO_LARGE. */
  take(attributes: Attributes): void {
    const size = attributes.reduce((sum, [name, value]) => sum + 16 + name.length + value.length, 0)
    this.#left -= size
    if (size <= pointAttributesMax && this.#left >= 0) return
    const whose = size > pointAttributesMax ? 'One point of it has' : 'Its points have'
    throw new CountersignError('TOO_LARGE', `${whose} too many attributes: export fewer.`)
  }
}

/** Decodes only the name of an unwanted metric, because exporters send far more than the signals use. */
function decodeWanted(metric: Uint8Array, isWanted: (metric: string) => boolean): unknown {
  const { name } = decodeBytes(opentelemetry.MetricName, metric, 'A metric')
  return isWanted(name) ? decodeBytes(opentelemetry.Metric, metric, 'A metric') : null
}

function parse(body: Uint8Array): unknown {
  // An exporter has shown its token, and a usual export has more items than another request may.
  const request = parseRequest(decodeUtf8(body) ?? '', Infinity)
  if (request === undefined) throw malformed('The export is not JSON.')
  return request
}

type Attributes = readonly (readonly [string, string])[]

function pointsOf(
  metric: unknown,
  common: Attributes,
  isWanted: (metric: string) => boolean,
  budget: AttributeBudget,
): MetricPoint[] {
  const name = memberOf(metric, 'name')
  if (typeof name !== 'string' || !isWanted(name)) return []
  const sum = memberOf(metric, 'sum')
  const histogram = memberOf(metric, 'histogram') ?? memberOf(metric, 'exponentialHistogram')
  const isHistogram = histogram !== undefined && histogram !== null
  const kind = isHistogram ? counterKindOf(histogram) : kindOf(sum)
  if (kind === null) return []
  return listIn(histogram ?? sum ?? memberOf(metric, 'gauge'), 'dataPoints').flatMap((point) => {
    const value = numberOf(
      isHistogram
        ? memberOf(point, 'count')
        : (memberOf(point, 'asDouble') ?? memberOf(point, 'asInt')),
    )
    const hasNone = (numberOf(memberOf(point, 'flags')) & 1) === 1
    if (hasNone || !Number.isFinite(value)) return []
    const attributes = [...common, ...attributesOf(point)]
    budget.take(attributes)
    return {
      metric: name,
      attributes: new Map(attributes),
      kind,
      startMs: millisecondsOf(memberOf(point, 'startTimeUnixNano')),
      atMs: millisecondsOf(memberOf(point, 'timeUnixNano')),
      value,
      ...(isHistogram && { sum: numberOf(memberOf(point, 'sum')) }),
    }
  })
}

/** Returns null for a non-monotonic delta, whose absolute value cannot be known. */
function kindOf(sum: unknown): MetricPoint['kind'] | null {
  if (sum === undefined || sum === null) return 'gauge'
  const kind = counterKindOf(sum)
  if (memberOf(sum, 'isMonotonic') === true) return kind
  return kind === 'increase' ? null : 'gauge'
}

function counterKindOf(data: unknown): 'total' | 'increase' {
  return memberOf(data, 'aggregationTemporality') === 1 ? 'increase' : 'total'
}

function attributesOf(holder: unknown): Attributes {
  return listIn(holder, 'attributes').flatMap((one) => {
    const key = memberOf(one, 'key')
    const value = memberOf(one, 'value')
    const scalar = ['stringValue', 'intValue', 'boolValue', 'doubleValue']
      .map((name) => memberOf(value, name))
      .find(isScalar)
    if (typeof key !== 'string' || scalar === undefined) return []
    // Drop long values such as command lines. No signal or stage can select them.
    const text = String(scalar)
    return Math.max(key.length, text.length) > wordLengthMax ? [] : [[key, text] as const]
  })
}

function isScalar(value: unknown): value is string | number | boolean {
  return ['string', 'number', 'boolean'].includes(typeof value)
}

function memberOf(holder: unknown, name: string): unknown {
  // An absent field of a decoded message comes from the prototype, as null or empty.
  return membersOf(holder)[name]
}

function listIn(holder: unknown, name: string): readonly unknown[] {
  return listOf(memberOf(holder, name))
}

/** Returns NaN for anything but a number. JSON writes large numbers as strings. */
function numberOf(value: unknown): number {
  if (typeof value === 'number') return value
  return typeof value === 'string' && value.trim() !== '' ? Number(value) : Number.NaN
}

function millisecondsOf(nanoseconds: unknown): number {
  const ms = Math.round(numberOf(nanoseconds) / 1_000_000)
  return Number.isFinite(ms) ? ms : 0
}
