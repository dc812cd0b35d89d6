/** Writes and cosigns the checkpoints that checkpoint.ts reads. */
import { toBase64 } from '../../signing/base64.js'
import type { Signer } from '../../signing/envelope.js'
import { makeNoteKey } from '../../signing/sign-note.js'
import { noteKeyTypes, type NoteSignature, type VerifierKey } from '../../signing/note.js'
import { signatureBytes } from '../../signing/verify.js'
import { isHash, isUint64 } from '../merkle/hash.js'
import {
  cosignedText,
  isOrigin,
  secondsMax,
  timeBytes,
  type Checkpoint,
  type Cosigner,
} from './checkpoint.js'

/** Throws RangeError for an invalid origin, size or root. */
export function renderCheckpoint({ origin, size, root }: Checkpoint): string {
  if (!isOrigin(origin)) throw new RangeError('this cannot be the origin of a log')
  if (!isUint64(size) || !isHash(root)) throw new RangeError('a size is uint64, a root 32 bytes')
  return `${origin}\n${size}\n${toBase64(root)}\n`
}

/**
 * Returns the message that a cosigner signs (C2SP tlog-cosignature). It means "at this time, this was the largest
 * consistent tree that I had seen for this log". It does not name the cosigner, so a key must belong to one cosigner
 * and have no other use.
 *
 * `text` is the whole checkpoint, including extension lines and the final newline.
 */
export function cosignatureMessage(text: string, seconds: bigint): Uint8Array {
  return new TextEncoder().encode(cosignedText(text, seconds))
}

/** Returns a cosigner's verifier key (type 0x04). Throws RangeError for a name that is invalid in a note. */
export function makeCosignerKey(name: string, signer: Signer): VerifierKey {
  return makeNoteKey(name, signer, noteKeyTypes.cosignature)
}

/** `seconds` is POSIX time. Throws RangeError outside 0 to 2^63-1. */
export function cosign(text: string, seconds: bigint, { name, signer }: Cosigner): NoteSignature {
  if (seconds < 0n || seconds > secondsMax) throw new RangeError('the time is out of range')
  const payload = new Uint8Array(timeBytes + signatureBytes)
  new DataView(payload.buffer).setBigUint64(0, seconds)
  payload.set(signer.sign(cosignatureMessage(text, seconds)), timeBytes)
  return { name, keyId: makeCosignerKey(name, signer).keyId, signature: payload }
}
