/** Makes the promise that promise.ts checks. */
import { payloadType, type Envelope, type Signer } from '../../signing/envelope.js'
import { signBody } from '../../signing/sign.js'
import type { PromisedPosition } from './promise.js'

export function signPromise(place: PromisedPosition, signer: Signer): Envelope {
  return signBody(payloadType('promise'), { v: 1, keyId: signer.keyId, ...place }, signer)
}
