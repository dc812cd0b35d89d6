/**
 * Signatures of passkeys and security keys (feature level 10). An authenticator does not sign the message itself. It
 * signs its own data plus a digest, which WebAuthn calls an assertion. OpenSSH's `sk-` keys do the same.
 *
 *     kind (1) | core (64) | n (2, big-endian) | authenticator data (n) | client data (the rest)
 *
 * The key determines the kind, and the core signs all other bytes, so a signature has only one valid encoding. This is
 * replicated behaviour and must never change (docs/reference/signing.md#passkeys-and-security-keys).
 */
import { toBase64, toHex, toLatin1 } from './base64.js'
import { readClientData, type ClientData } from './client-data.js'
import { sha256 } from './hash.js'
import { verifyP256 } from './p256.js'
import { malformed, parsed, type Parsed } from './parsed.js'

/** An algorithm's kind byte is its position in this list, counted from 1. */
export const authenticatorAlgorithms = [
  'webauthn-es256',
  'webauthn-ed25519',
  'sk-ssh-ed25519',
  'sk-ssh-es256',
] as const

export type AuthenticatorAlgorithm = (typeof authenticatorAlgorithms)[number]

export const isWebAuthn = (algorithm: string): boolean => algorithm.startsWith('webauthn-')
export const isEs256 = (algorithm: string): boolean => algorithm.endsWith('-es256')

export type KeyAlgorithm = 'ed25519' | AuthenticatorAlgorithm

export interface Authenticator {
  /** The relying party: a domain for a passkey, the application (`ssh:...`) for an ssh key. */
  readonly rpId: string
  /** `yes` if the authenticator states that the key cannot be copied. Each signature must confirm it. */
  readonly deviceBound: 'yes' | 'no'
  /** Passkeys only: the sorted origins of the pages that may use the key. */
  readonly origins?: readonly string[]
  /** Passkeys only: the id by which the browser selects the credential, in base64. */
  readonly credentialId?: string
}

/** The fields of a key document that describe the key itself. */
export interface KeyDescription {
  /** The default is `ed25519`. */
  readonly algorithm?: KeyAlgorithm
  /** SPKI DER in base64. */
  readonly publicKey: string
  /** Required for every algorithm except `ed25519`, where it is forbidden. */
  readonly authenticator?: Authenticator
}

/** A registered key with the constraints on its signatures, as returned by `decodePersonKey`. */
export interface AuthenticatorKey {
  readonly algorithm: AuthenticatorAlgorithm
  /** The raw 32 bytes for Ed25519, the SPKI DER for ES256. */
  readonly key: Uint8Array
  readonly rpId: string
  /** Empty for an SSH key. */
  readonly origins: readonly string[]
  readonly isDeviceBound: boolean
}

export interface Assertion {
  readonly algorithm: AuthenticatorAlgorithm
  /** The Ed25519 signature, or r and s of ES256. */
  readonly core: Uint8Array
  /** SHA-256 of the relying party (32), flags (1), counter (4), extensions. */
  readonly authenticatorData: Uint8Array
  /** `clientDataJSON` as the browser wrote it; empty for an ssh key. */
  readonly clientData: Uint8Array
}

const lengthAt = 65
const dataAt = lengthAt + 2
const flagsAt = 32
const counterAt = flagsAt + 1
const extensionsAt = counterAt + 4
const authenticatorDataBytesMax = 512
const clientDataBytesMax = 1024

export const assertionBytesMin = dataAt + extensionsAt
/** Signature of a passkey or security key. Exceeded: `BAD_SIGNATURE`. See docs/reference/limits.md#keys-and-signatures. Unlisted. */
export const assertionBytesMax = dataAt + authenticatorDataBytesMax + clientDataBytesMax

/** WebAuthn level 3, 6.1. */
const flag = {
  present: 0x01,
  backupEligible: 0x08,
  backedUp: 0x10,
  attested: 0x40,
  extensions: 0x80,
}

export function encodeAssertion(assertion: Assertion): Uint8Array {
  const { algorithm, core, authenticatorData, clientData } = assertion
  const kind = authenticatorAlgorithms.indexOf(algorithm) + 1
  const { length } = authenticatorData
  const head = [kind, ...core, length >> 8, length & 0xff]
  return Uint8Array.from([...head, ...authenticatorData, ...clientData])
}

/** Checks only the format. On failure, `why` is a clause such as "it is too long". */
export function decodeAssertion(bytes: Uint8Array): Parsed<Assertion> {
  const algorithm = authenticatorAlgorithms[(bytes[0] ?? 0) - 1]
  if (algorithm === undefined || bytes.length < assertionBytesMin) {
    return malformed('it is not that of a passkey or security key')
  }
  const length = numberAt(bytes, lengthAt, 2)
  const clientAt = dataAt + length
  if (length < extensionsAt || length > authenticatorDataBytesMax || clientAt > bytes.length) {
    return malformed('its authenticator data has a wrong length')
  }
  const authenticatorData = bytes.subarray(dataAt, clientAt)
  const clientData = bytes.subarray(clientAt)
  const hasExtensions = length > extensionsAt
  const fits = isWebAuthn(algorithm)
    ? clientData.length <= clientDataBytesMax
    : clientData.length === 0 && !hasExtensions
  if (!fits) return malformed('it is too long')
  const has = (bit: number): boolean => hasFlag(authenticatorData, bit)
  if (
    has(flag.attested) ||
    has(flag.extensions) !== hasExtensions ||
    (has(flag.backedUp) && !has(flag.backupEligible))
  ) {
    return malformed('its flags do not fit its data')
  }
  return parsed({ algorithm, core: bytes.subarray(1, lengthAt), authenticatorData, clientData })
}

/** Returns the authenticator's signature counter. It is 0 if the authenticator has none, or for a plain signature. */
export function readCounter(signature: Uint8Array): number {
  const decoded = decodeAssertion(signature)
  return decoded.kind === 'ok' ? numberAt(decoded.value.authenticatorData, counterAt, 4) : 0
}

/** Reports whether the authenticator says that the key may be copied to other devices. */
export function isBackupEligible(authenticatorData: Uint8Array): boolean {
  return hasFlag(authenticatorData, flag.backupEligible)
}

type VerifyEd25519 = (publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array) => boolean

/** `message` is the bytes that a plain key would sign. Deterministic, and never throws. */
export function verifyAssertion(
  key: AuthenticatorKey,
  message: Uint8Array,
  signature: Uint8Array,
  verifyEd25519: VerifyEd25519,
): boolean {
  const decoded = decodeAssertion(signature)
  if (decoded.kind === 'refused' || findMismatch(key, decoded.value) !== null) return false
  const { core, authenticatorData, clientData } = decoded.value
  const digest = sha256(message)
  const isInBrowser = isWebAuthn(key.algorithm)
  if (isInBrowser) {
    const read = parseClientData(key, decoded.value)
    if (read.kind === 'refused' || read.value.challenge !== encodeChallenge(digest)) return false
  }
  const signed = Buffer.concat([authenticatorData, isInBrowser ? sha256(clientData) : digest])
  return (isEs256(key.algorithm) ? verifyP256 : verifyEd25519)(key.key, signed, core)
}

/**
 * Returns a clause that says why the key rejects this signature for any message. Returns null if the result depends on
 * the message, or for a plain key.
 */
export function whyAssertionMisfits(
  key: AuthenticatorKey | Uint8Array,
  signature: Uint8Array,
): string | null {
  if (!('algorithm' in key)) return null
  const decoded = decodeAssertion(signature)
  if (decoded.kind === 'refused') return decoded.why
  const mismatch = findMismatch(key, decoded.value)
  if (mismatch !== null || !isWebAuthn(key.algorithm)) return mismatch
  const read = parseClientData(key, decoded.value)
  return read.kind === 'refused' ? read.why : null
}

/** Reports whether a passkey's client data is valid, but not in the form of the standard. */
export function hasOtherClientData(
  key: AuthenticatorKey | Uint8Array,
  signature: Uint8Array,
): boolean {
  if (!('algorithm' in key) || !isWebAuthn(key.algorithm)) return false
  const decoded = decodeAssertion(signature)
  const read = decoded.kind === 'ok' ? parseClientData(key, decoded.value) : decoded
  return read.kind === 'ok' && !read.value.isStandard
}

function findMismatch(key: AuthenticatorKey, assertion: Assertion): string | null {
  const { algorithm, authenticatorData } = assertion
  if (algorithm !== key.algorithm) {
    return `it is of kind ${algorithm}, and the key is of kind ${key.algorithm}`
  }
  const rpIdHash = sha256(new TextEncoder().encode(key.rpId))
  if (toHex(authenticatorData.subarray(0, flagsAt)) !== toHex(rpIdHash)) {
    return `it was not made for ${key.rpId}`
  }
  if (!hasFlag(authenticatorData, flag.present)) return 'it was made without a touch'
  if (key.isDeviceBound && isBackupEligible(authenticatorData)) {
    return 'the key is registered as device-bound, but its authenticator allows copies'
  }
  return null
}

function parseClientData(key: AuthenticatorKey, { clientData }: Assertion): Parsed<ClientData> {
  return readClientData(toLatin1(clientData), key.origins)
}

function encodeChallenge(digest: Uint8Array): string {
  return toBase64(digest).replace('=', '').replaceAll('+', '-').replaceAll('/', '_')
}

function hasFlag(authenticatorData: Uint8Array, bit: number): boolean {
  return ((authenticatorData[flagsAt] ?? 0) & bit) !== 0
}

/** Reads a big-endian number. */
function numberAt(bytes: Uint8Array, at: number, length: number): number {
  return bytes.subarray(at, at + length).reduce((sum, byte) => sum * 256 + byte, 0)
}
