import { decodeBody } from '../../approval/bodies/decode-body.js'
import { featureLevelMax } from '../../approval/bodies/features.js'
import { messageDigest, type Envelope } from '../../signing/envelope.js'
import { LastCheck } from './last-check.js'

const decoded = new LastCheck<Envelope, ReturnType<typeof decodeBody>>()

/** Several steps of a receipt's check read the same message, which is decoded only once. */
export function decodeMessage(envelope: Envelope): ReturnType<typeof decodeBody> {
  const { type, body, keyId } = envelope
  const name = `${messageDigest(type, body)} ${keyId}`
  return decoded.of(envelope, name, () => decodeBody(envelope, featureLevelMax))
}
