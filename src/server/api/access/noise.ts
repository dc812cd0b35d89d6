import type { ErrorCode } from '../../../base/error-table.js'

/**
 * Noise is a message without an authenticated sender: it fails checks 1 to 6 of docs/reference/approval-model.md, or
 * cannot be parsed at all.
 */
const noiseCodes: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'NON_CANONICAL',
  'BAD_TYPE',
  'VALUE_NOT_CANONICAL',
  'TOO_LARGE',
  'BODY_INVALID',
  'KIND_MISMATCH',
  'WRONG_CLUSTER',
  'FEATURE_LEVEL',
  'UNKNOWN_KEY',
  'BAD_SIGNATURE',
  'MALFORMED_REQUEST',
  'INPUT_INVALID',
  // An attacker can replay an old message from the audit log, so it must not count against its signer.
  'EXPIRED',
  'REPORT_REPLAYED',
])

/** A server that forwards messages is charged for the noise in them, so it must recognise noise as the node does. */
export function isNoise(code: ErrorCode): boolean {
  return noiseCodes.has(code)
}
