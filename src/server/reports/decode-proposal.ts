import { decodeBody, featureLevelMax, type ProposeBody } from '../../approval/index.js'
import type { Envelope } from '../../signing/index.js'

/** Returns null for any other message. */
export function decodeProposal(envelope: Envelope): ProposeBody | null {
  const decoded = decodeBody(envelope, featureLevelMax)
  return decoded.kind === 'ok' && decoded.signed.word === 'propose' ? decoded.signed.body : null
}
