/** Everything here is pure and synchronous. key-file.ts and ssh/ do I/O and are imported directly. */
export type { AsyncSigner } from './async-signer.js'
export { malformed, parsed, type Parsed } from './parsed.js'
export {
  decodeDetached,
  detachedDigest,
  envelopeFromJson,
  envelopeToJson,
  isSignatureLength,
  jointFromJson,
  jointToJson,
  messageDigest,
  pae,
  payloadType,
  payloadWord,
  verifyEnvelope,
  withSignatures,
  type Detached,
  type Envelope,
  type JointEnvelope,
  type PayloadWord,
  type Signer,
} from './envelope.js'
export { encodeDetached, signBody } from './sign.js'
export { previewBytes, verifyPreview } from './preview.js'
export {
  decodePublicKey,
  computeKeyId,
  rawPublicKey,
  encodeSpki,
  verifyStrict,
  whyVerifierIsSlow,
  type PublicKey,
  type Verify,
} from './verify.js'
export {
  encodeAssertion,
  isBackupEligible,
  isEs256,
  isWebAuthn,
  whyAssertionMisfits,
  type Authenticator,
  type AuthenticatorAlgorithm,
  type KeyDescription,
} from './assertion.js'
export { p256SignatureFromDer, encodeP256Spki } from './p256.js'
export { decodePersonKey, copyKeyDescription, isOriginUnder, originsMax } from './person-key.js'
export {
  canonicalText,
  decodeCanonical,
  measureDepth,
  encodeCanonical,
  valueDepthMax,
} from './canonical-json.js'
export { asJson, compareCodeUnits, isWellFormed, type Json, type JsonObject } from './json.js'
export { sha256, sha256Hex, sha256Latin1, sha256OfText } from './hash.js'
export { shortCode } from './short-code.js'
export {
  decodeVerifierKey,
  ed25519NoteVerifier,
  noteBytesMax,
  noteKeyTypes,
  parseNote,
  renderNote,
  renderSignatureLine,
  verifierKey,
  verifyNote,
  type Note,
  type NoteKeyType,
  type NoteSignature,
  type NoteVerifier,
  type VerifierKey,
} from './note.js'
export { encodeVerifierKey, signNote } from './sign-note.js'
export {
  containerHead,
  nonceBytes,
  readContainer,
  saltBytes,
  usualCost,
  writeContainer,
  type SealedKey,
} from './sealed-container.js'
export { fromBase64, fromHex, toBase64, toHex, decodeUtf8 } from './base64.js'
