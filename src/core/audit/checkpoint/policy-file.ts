import { textBytes } from '../../../base/text.js'
import type { Parsed } from '../../signing/parsed.js'
import { decodeTrustPolicy, type TrustPolicy } from './trust-policy.js'

/** Reads a trust policy however an editor saved it. This is apart from trust-policy.ts, which may load no package. */
export function parseTrustPolicy(file: Uint8Array): Parsed<TrustPolicy> {
  return decodeTrustPolicy(textBytes(file))
}
