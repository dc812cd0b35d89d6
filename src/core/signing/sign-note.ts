/** Makes the signed notes and the keys that note.ts reads. */
import { toBase64 } from './base64.js'
import type { Signer } from './envelope.js'
import { noteKeyTypes, verifierKey, type NoteSignature, type VerifierKey } from './note.js'
import { rawPublicKey } from './verify.js'

const encoder = new TextEncoder()

/** Returns a signature of type 0x01. Throws RangeError if the text does not end in a newline. */
export function signNote(text: string, name: string, signer: Signer): NoteSignature {
  if (!text.endsWith('\n')) throw new RangeError('the text of a note ends in a newline')
  const { keyId } = makeNoteKey(name, signer)
  return { name, keyId, signature: signer.sign(encoder.encode(text)) }
}

/** Returns a signer's verifier key under this name, for notes or for cosignatures. */
export function makeNoteKey(
  name: string,
  signer: Signer,
  type: typeof noteKeyTypes.ed25519 | typeof noteKeyTypes.cosignature = noteKeyTypes.ed25519,
): VerifierKey {
  const publicKey = rawPublicKey(signer.publicKeySpki)
  if (publicKey === null) throw new RangeError('the key is not an Ed25519 key')
  return verifierKey(name, type, publicKey)
}

/** A "vkey" of C2SP signed-note: `<name>+<key id in hex>+<base64(type || public key)>`. */
export function encodeVerifierKey({ name, keyId, type, publicKey }: VerifierKey): string {
  return `${name}+${keyId}+${toBase64(Uint8Array.from([type, ...publicKey]))}`
}
