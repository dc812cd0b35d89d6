/** Only a type: what waits for a key stands outside the pure folders. */
import type { KeyDescription } from './assertion.js'
import type { Signer } from './envelope.js'

/** A {@link Signer}, or a key in another process, whose signature has to be waited for. */
export interface AsyncSigner extends Omit<Signer, 'sign'> {
  /** Each signature may cost its owner a touch or a click, so none is asked for that is not needed. */
  readonly mayAskOwner?: boolean
  /** Of a security key. Its id covers this, and its signatures are assertions. */
  readonly description?: Required<KeyDescription>
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
}
