/** The forms of what replicas say of themselves, signed and plain (docs/reference/unit-reports.md). */
import type { Refusal } from '../../../base/errors.js'
import type { Json } from '../../signing/json.js'
import {
  every,
  hex16,
  hex32,
  id,
  integer,
  invalid,
  listOf,
  object,
  oneOf,
  optional,
  required,
  text,
  within,
  type FormCheck,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { PlainReport, ReportBody, ReplicaReport } from '../report-types.js'
import type { Label, ReplicaProblem } from '../types.js'
import { place } from './read-mode.js'
import { detailFields } from './report-details.js'

const isNoControl = (c: number): boolean => c >= 0x20 && (c < 0x7f || c > 0x9f)

/** Takes every name that a watch takes. */
function word(min: number): FormCheck {
  const wellFormed = text(4 * limits.readerTextMax, { min })
  const why = `must have at most ${limits.readerTextMax} characters, and no control character`
  return (value, at) =>
    typeof value === 'string' && (value.length > limits.readerTextMax || !every(value, isNoControl))
      ? invalid(at, why)
      : wellFormed(value, at)
}

const label = object<Label>({ name: required(word(1)), value: required(word(0)) })

const problem = object<ReplicaProblem>({
  kind: required(oneOf('refused', 'failing', 'reverted', 'silent', 'died')),
  revision: required(integer()),
  why: optional(text(limits.reportWhyBytesMax)),
  forMs: optional(integer()),
})

const replica = object<ReplicaReport>(
  {
    unit: required(word(1)),
    labels: optional(listOf(label, { max: limits.readerLabelsMax })),
    reads: required(listOf(place, { min: 1, max: limits.reportReadsMax })),
    revision: required(integer()),
    run: optional(word(1)),
    problem: optional(problem),
    presence: optional(oneOf('left', 'unreporting')),
    person: optional(id),
    ...detailFields,
  },
  (value, at) =>
    textBytesOf(value) <= limits.reportedUnitBytesMax
      ? null
      : invalid(at, `must have at most ${limits.reportedUnitBytesMax} bytes of text`),
)

const everyMs = required(integer({ min: limits.reportEveryMsMin, max: limits.reportEveryMsMax }))

export const reportBody = object<ReportBody>(
  {
    v: required(integer({ min: 1, max: 1 })),
    clusterId: required(hex32),
    person: required(id),
    keyId: required(hex32),
    source: required(hex16),
    at: required(integer()),
    everyMs,
    relays: optional(integer()),
    units: required(listOf(replica, { max: limits.reportUnitsMax })),
  },
  (body) => (body.relays === undefined ? relayOnlyField(body.units) : null),
)

const plainReport = object<PlainReport>(
  { everyMs, units: required(listOf(replica, { min: 1, max: limits.reportUnitsMax })) },
  (body) => relayOnlyField(body.units),
)

function relayOnlyField(replicas: readonly ReplicaReport[]): Refusal | null {
  const at = replicas.findIndex((one) => one.person !== undefined || one.presence === 'unreporting')
  if (at < 0) return null
  const field = replicas[at]?.person === undefined ? 'presence' : 'person'
  return invalid(within(`units[${at}]`, field), 'is set only by a node or an edge')
}

/** Checks only the format. Fails with BODY_INVALID. */
export function decodePlainReport(
  value: Json | PlainReport,
):
  | { readonly kind: 'ok'; readonly report: PlainReport }
  | { readonly kind: 'refused'; readonly refusal: Refusal } {
  const refusal = plainReport(value as Json, '')
  return refusal === null
    ? { kind: 'ok', report: value as PlainReport }
    : { kind: 'refused', refusal }
}

/** Returns the size of a replica's name, labels, paths and run. Its other fields have limits of their own. */
export function textBytesOf({ unit, labels = [], reads, run = '' }: ReplicaReport): number {
  let bytes = Buffer.byteLength(unit) + Buffer.byteLength(run)
  for (const { name, value } of labels) bytes += Buffer.byteLength(name) + Buffer.byteLength(value)
  for (const path of reads) bytes += path.length
  return bytes
}

/** Cuts a text, such as an error's message, to what `why` of a problem can hold. */
export function reasonOf(message: string): string {
  const bytes = new Uint8Array(limits.reportWhyBytesMax)
  const { written } = new TextEncoder().encodeInto(message, bytes)
  return new TextDecoder().decode(bytes.subarray(0, written))
}
