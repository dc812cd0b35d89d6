/** Signed messages that never go through the log: read tokens, samples of signals, and reports of replicas. */
import { refusal, type Refusal } from '../../../base/errors.js'
import { measureJson, requestDepthMax } from '../../../base/parse-request.js'
import { decodeCanonical } from '../../signing/canonical-json.js'
import { payloadType, type Envelope } from '../../signing/envelope.js'
import {
  hex32,
  id,
  integer,
  invalid,
  listOf,
  object,
  optional,
  required,
  text,
  type FormCheck,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { ReportBody } from '../report-types.js'
import type { ReadTokenBody, SamplesBody } from '../types.js'
import { reportBody } from './report.js'

/**
 * A read token proves a reader's identity to the servers that it names, for a short time
 * (docs/operating/read-access.md).
 */
export const tokenBody = object<ReadTokenBody>({
  v: required(integer({ min: 1, max: 1 })),
  clusterId: required(hex32),
  person: required(id),
  keyId: required(hex32),
  notAfter: required(integer()),
  audience: required(text(limits.addressBytesMax, { min: 1 })),
})

const number: FormCheck = (value, at) =>
  typeof value === 'number' ? null : invalid(at, 'must be a number')

const postedSample = object<SamplesBody['samples'][number]>({
  signal: required(id),
  source: required(id),
  unit: optional(text(limits.unitBytesMax, { min: 1 })),
  at: required(integer()),
  value: required(number),
})

/** Samples that a service posts to each node. Their timestamps prevent the replay of an old message. */
const samplesBody = object<SamplesBody>({
  v: required(integer({ min: 1, max: 1 })),
  clusterId: required(hex32),
  person: required(id),
  keyId: required(hex32),
  samples: required(listOf(postedSample, { min: 1, max: limits.postedSamplesMax })),
})

type Decoded<Body> =
  | { readonly kind: 'ok'; readonly body: Body }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

type Signed = Pick<Envelope, 'type' | 'body' | 'keyId'>

/** Checks only the format. Fails with BAD_TYPE, NON_CANONICAL or BODY_INVALID. */
export function decodeReadToken(envelope: Signed): Decoded<ReadTokenBody> {
  if (envelope.type !== payloadType('read')) {
    return refused(refusal('BAD_TYPE', 'A token is signed under the type `read`.'))
  }
  return decodeAs<ReadTokenBody>(envelope, tokenBody)
}

/** Checks only the format. Fails with BAD_TYPE, TOO_LARGE, NON_CANONICAL or BODY_INVALID. */
export function decodeSamples(envelope: Signed): Decoded<SamplesBody> {
  if (envelope.type !== payloadType('samples')) {
    return refused(refusal('BAD_TYPE', 'Samples are signed under the type `samples`.'))
  }
  if (envelope.body.length > limits.bodyBytesMax) {
    return refused(refusal('TOO_LARGE', `a signed body has at most ${limits.bodyBytesMax} bytes`))
  }
  return decodeAs<SamplesBody>(envelope, samplesBody)
}

/** Checks only the format. Fails with BAD_TYPE, TOO_LARGE, NON_CANONICAL or BODY_INVALID. */
export function decodeReport(envelope: Signed): Decoded<ReportBody> {
  if (envelope.type !== payloadType('report')) {
    return refused(refusal('BAD_TYPE', 'A report of units is signed under the type `report`.'))
  }
  if (envelope.body.length > limits.reportBytesMax) {
    return refused(refusal('TOO_LARGE', `a report has at most ${limits.reportBytesMax} bytes`))
  }
  return decodeAs<ReportBody>(envelope, reportBody)
}

function decodeAs<Body extends { readonly keyId: string }>(
  { body: bytes, keyId }: Signed,
  check: FormCheck,
): Decoded<Body> {
  // The signature is verified later, so anybody may have sent these bytes.
  if (measureJson(new TextDecoder().decode(bytes)).depth > requestDepthMax) {
    return refused(refusal('VALUE_NOT_CANONICAL', 'arrays and objects are nested too deep'))
  }
  const decoded = decodeCanonical(bytes)
  if (decoded.kind === 'refused') return decoded
  const fault = check(decoded.value, '')
  if (fault !== null) return refused(fault)
  const body = decoded.value as unknown as Body
  if (body.keyId === keyId) return { kind: 'ok', body }
  return refused(invalid('keyId', 'differs from the key id of the envelope'))
}

function refused(fault: Refusal): { readonly kind: 'refused'; readonly refusal: Refusal } {
  return { kind: 'refused', refusal: fault }
}
