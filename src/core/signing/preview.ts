/** The signature that asks for a preview. It cannot be submitted as a proposal. */
import { pae } from './envelope.js'
import { verifyStrict, type Verify } from './verify.js'

const previewType = 'application/vnd.countersign.preview'

/**
 * Returns what to sign for a preview (a dry run) in place of `message`, which is a PAE. The author has not confirmed
 * yet, so with a real signature a node could submit a message that the author then declines.
 */
export function previewBytes(message: Uint8Array): Uint8Array {
  return pae(previewType, message)
}

/** Verifies a preview. It also accepts a real signature, because some programs sign their previews that way. */
export const verifyPreview: Verify = (publicKey, message, signature) =>
  verifyStrict(publicKey, previewBytes(message), signature) ||
  verifyStrict(publicKey, message, signature)
