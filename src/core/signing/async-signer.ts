import type { KeyDescription } from './assertion.js'
import type { Signer } from './envelope.js'

/** A {@link Signer}, or a key in another process that signs asynchronously. Deterministic code never calls one. */
export interface AsyncSigner extends Omit<Signer, 'sign'> {
  /** A signature may need a touch or a click from the owner, so callers should avoid unnecessary ones. */
  readonly mayAskOwner?: boolean
  /** Set for a security key. The key id covers this description, and the signatures are assertions. */
  readonly description?: Required<KeyDescription>
  sign(message: Uint8Array): Uint8Array | Promise<Uint8Array>
}
