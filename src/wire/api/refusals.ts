/** Codecs for refusals, inside an answer and in the trailers of a failed call. */
import { errorTable, isErrorCode } from '../../base/error-table.js'
import { refusal, type Refusal } from '../../base/errors.js'
import { isObject } from '../../base/unknown-json.js'
import { countersign, decodeBytes, encodeBytes, google, malformed } from '../protobuf.js'

const v1 = countersign.v1
type V1Refusal = countersign.v1.Refusal.$Properties

export function refusalToWire(refused: Refusal): V1Refusal {
  return {
    code: refused.code,
    message: refused.message,
    detailsJson: refused.details === undefined ? '' : JSON.stringify(refused.details),
    retryable: errorTable[refused.code].retryable,
  }
}

/** An unknown code from a newer node becomes INTERNAL, with that code in the details. */
export function refusalFromWire(wire: V1Refusal): Refusal {
  const code = wire.code ?? ''
  const sentence = wire.message ?? ''
  const details = detailsFromJson(wire.detailsJson ?? '')
  if (!isErrorCode(code)) return refusal('INTERNAL', sentence, { ...details, code })
  return details === undefined ? refusal(code, sentence) : refusal(code, sentence, details)
}

function detailsFromJson(json: string): Record<string, unknown> | undefined {
  if (json === '') return undefined
  try {
    const details: unknown = JSON.parse(json)
    if (isObject(details)) {
      return details
    }
  } catch (error) {
    throw malformed('The details of a refusal are not JSON', error)
  }
  throw malformed('The details of a refusal are not an object')
}

/** Encodes the value of {@link refusalTrailer}. */
export function encodeRefusal(refused: Refusal): Uint8Array {
  return encodeBytes(v1.Refusal, refusalToWire(refused))
}

export function decodeRefusal(bytes: Uint8Array): Refusal {
  return refusalFromWire(decodeBytes(v1.Refusal, bytes, 'The refusal'))
}

/** Trailer of a failed call: a `countersign.v1.Refusal`. */
export const refusalTrailer = 'countersign-refusal-bin'

/**
 * The standard error trailer for generic gRPC tools: a `google.rpc.Status` with one `ErrorInfo`
 * (https://google.aip.dev/193). The details go in {@link refusalTrailer} instead, because `ErrorInfo` metadata can hold
 * only strings.
 */
export const statusDetailsTrailer = 'grpc-status-details-bin'

const errorDomain = 'countersign'

/** `grpcCode` and `sentence` are the code and text of the call's status. */
export function encodeStatusDetails(
  grpcCode: number,
  sentence: string,
  { code }: Pick<Refusal, 'code'>,
): Uint8Array {
  const info = google.rpc.ErrorInfo.encode({ reason: code, domain: errorDomain }).finish()
  return google.rpc.Status.encode({
    code: grpcCode,
    message: sentence,
    details: [{ type_url: 'type.googleapis.com/google.rpc.ErrorInfo', value: info }],
  }).finish()
}
