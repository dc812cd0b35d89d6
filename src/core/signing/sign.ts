/** Makes the envelopes and detached parts that envelope.ts opens. */
import { encodeCanonical } from './canonical-json.js'
import {
  detachedDigest,
  isSalt,
  pae,
  partDepthMax,
  withSignatures,
  type Detached,
  type Envelope,
  type JointEnvelope,
  type Signer,
} from './envelope.js'
import type { Json, JsonObject } from './json.js'

/** Encodes the body canonically and signs it under the full payload type. */
export function signBody(type: string, body: JsonObject, signer: Signer): Envelope {
  const bytes = encodeCanonical(body)
  const signature = signer.sign(pae(type, bytes))
  return { type, body: bytes, signature, keyId: signer.keyId }
}

/** Adds a signature, replacing an earlier one by the same key. */
export function signJointly(envelope: JointEnvelope, signer: Signer): JointEnvelope {
  const signature = signer.sign(pae(envelope.type, envelope.body))
  return withSignatures(envelope, [{ keyId: signer.keyId, signature }])
}

/** `salt` must be 16 random bytes in lower-case hex. Throws RangeError for any other format. */
export function encodeDetached(value: Json, salt: string): Detached {
  if (!isSalt(salt)) throw new RangeError('a salt is 16 bytes in lower-case hex')
  const bytes = encodeCanonical({ salt, value }, { depthMax: partDepthMax })
  return { bytes, digest: detachedDigest(bytes), size: bytes.length }
}
