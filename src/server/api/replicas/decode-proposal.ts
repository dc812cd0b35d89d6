import { decodeBody, featureLevelMax, type ProposeBody } from '../../../core/approval/index.js'
import type { Envelope } from '../../../core/signing/index.js'

/** Returns null for any other message. */
export function decodeProposal(envelope: Envelope): ProposeBody | null {
  const decoded = decodeBody(envelope, featureLevelMax)
  return decoded.kind === 'ok' && decoded.signed.word === 'propose' ? decoded.signed.body : null
}
