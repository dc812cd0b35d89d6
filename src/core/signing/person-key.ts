/**
 * A person's public key, of any kind. The id of a passkey or security key covers its algorithm and all constraints on
 * its signatures. Each signed body names that id, so a signature cannot count under other constraints.
 */
import { refusal, type Refusal } from '../../base/errors.js'
import {
  authenticatorAlgorithms,
  isEs256,
  isWebAuthn,
  type AuthenticatorAlgorithm,
  type KeyDescription,
} from './assertion.js'
import { fromBase64 } from './base64.js'
import { encodeCanonical } from './canonical-json.js'
import { messageDigest } from './envelope.js'
import { asJson, compareCodeUnits } from './json.js'
import { isP256Key } from './p256.js'
import { decodePublicKey, type PublicKey } from './verify.js'

export type DecodedPersonKey =
  | { readonly kind: 'ok'; readonly publicKey: PublicKey; readonly keyId: string }
  | { readonly kind: 'refused'; readonly refusal: Refusal }

/** Origins of a passkey. Exceeded: `BODY_INVALID`. See docs/reference/limits.md#keys-and-signatures. */
export const originsMax = 16
/** WebAuthn level 3, 4. */
const credentialIdBytesMax = 1023
/** The longest DNS name. */
const rpIdLengthMax = 253

const keyType = 'application/vnd.countersign.key.v1+json'

/** Fails with BODY_INVALID. `algorithm` and `authenticator` may be any JSON, because they are validated here. */
export function decodePersonKey(description: KeyDescription): DecodedPersonKey {
  const { algorithm = 'ed25519', publicKey, authenticator } = description
  if (algorithm === 'ed25519') {
    if (authenticator === undefined) return decodePublicKey(publicKey)
    return refused('authenticator has no place in a key of algorithm ed25519')
  }
  if (!authenticatorAlgorithms.includes(algorithm)) {
    return refused(`algorithm must be one of ed25519, ${authenticatorAlgorithms.join(', ')}`)
  }
  if (authenticator === undefined) return refused('authenticator is missing')
  const fault = authenticatorFault(algorithm, authenticator)
  if (fault !== null) return refused(`authenticator${fault}`)
  const key = isEs256(algorithm) ? decodeP256Key(publicKey) : decodePublicKey(publicKey)
  if (key.kind === 'refused') return key
  const { rpId, origins = [], deviceBound } = authenticator
  const named = encodeCanonical(asJson({ algorithm, authenticator, publicKey }))
  return {
    kind: 'ok',
    keyId: messageDigest(keyType, named),
    publicKey: {
      algorithm,
      key: key.publicKey,
      rpId,
      origins,
      isDeviceBound: deviceBound === 'yes',
    },
  }
}

/** Copies only the fields that describe the key. A plain key has just `publicKey`. */
export function copyKeyDescription({
  algorithm,
  publicKey,
  authenticator,
}: KeyDescription): KeyDescription {
  return algorithm === undefined || authenticator === undefined
    ? { publicKey }
    : { algorithm, publicKey, authenticator }
}

function decodeP256Key(base64: string) {
  const spki = fromBase64(base64)
  return spki !== null && isP256Key(spki)
    ? ({ kind: 'ok', publicKey: spki } as const)
    : refused('publicKey is not the SPKI DER of an uncompressed P-256 point, in strict base64')
}

/** Returns the rest of an error message that starts with "authenticator", or null. */
function authenticatorFault(algorithm: AuthenticatorAlgorithm, json: unknown): string | null {
  const isPasskey = isWebAuthn(algorithm)
  const names = ['rpId', 'deviceBound', ...(isPasskey ? ['origins', 'credentialId'] : [])]
  const found = typeof json === 'object' && json !== null ? Object.keys(json) : []
  if (found.length !== names.length || !names.every((name) => found.includes(name))) {
    return ` must have exactly ${names.join(', ')}`
  }
  const { rpId, deviceBound, origins, credentialId } = json as Record<string, unknown>
  if (deviceBound !== 'yes' && deviceBound !== 'no') return '.deviceBound must be yes or no'
  if (typeof rpId !== 'string' || rpId.length > rpIdLengthMax) {
    return `.rpId must be text of at most ${rpIdLengthMax} characters`
  }
  if (!isPasskey) {
    // A domain cannot contain a colon, so a web page can never request this key.
    const isApplication = rpId.startsWith('ssh:') && consistsOf(rpId, isVisible)
    return isApplication ? null : '.rpId must begin with ssh: and be ASCII without spaces'
  }
  if (!isDomain(rpId)) return '.rpId must be a domain in lower case, not an IP address'
  const idBytes = typeof credentialId === 'string' ? (fromBase64(credentialId)?.length ?? 0) : 0
  if (idBytes === 0 || idBytes > credentialIdBytesMax) {
    return `.credentialId must be 1 to ${credentialIdBytesMax} bytes in strict base64`
  }
  return originsFault(origins, rpId)
}

function originsFault(origins: unknown, rpId: string): string | null {
  if (!Array.isArray(origins) || origins.length === 0 || origins.length > originsMax) {
    return `.origins must hold 1 to ${originsMax} origins`
  }
  let previous = ''
  for (const origin of origins as readonly unknown[]) {
    if (typeof origin !== 'string' || !isOriginUnder(origin, rpId)) {
      return `.origins must be HTTPS origins under ${rpId}, without a path; HTTP only for localhost`
    }
    if (compareCodeUnits(previous, origin) >= 0) return '.origins must be sorted, each once'
    previous = origin
  }
  return null
}

/** Accepts only an origin as browsers serialize it: without a path or a default port. */
export function isOriginUnder(origin: string, rpId: string): boolean {
  const [scheme, authority = '', ...more] = origin.split('://')
  const [host = '', port, ...others] = authority.split(':')
  if (more.length > 0 || others.length > 0 || !isDomain(host) || !isUnder(host, rpId)) return false
  if (scheme !== 'https' && !(scheme === 'http' && isUnder(host, 'localhost'))) return false
  if (port === undefined) return true
  if (!consistsOf(port, isDigit) || port.startsWith('0') || Number(port) > 65_535) return false
  return port !== (scheme === 'https' ? '443' : '80')
}

function isUnder(host: string, domain: string): boolean {
  return host === domain || host.endsWith(`.${domain}`)
}

function isDomain(text: string): boolean {
  const labels = text.split('.')
  const isOfLabel = (char: string): boolean =>
    isDigit(char) || char === '-' || (char >= 'a' && char <= 'z')
  return (
    text.length <= rpIdLengthMax &&
    labels.every((label) => consistsOf(label, isOfLabel)) &&
    !consistsOf(labels.at(-1) ?? '', isDigit)
  )
}

const isDigit = (char: string): boolean => char >= '0' && char <= '9'
const isVisible = (char: string): boolean => char >= '!' && char <= '~'

/** False for the empty string. This replaces a regular expression, which the state machine must not run. */
function consistsOf(text: string, holds: (char: string) => boolean): boolean {
  return text !== '' && text.split('').every(holds)
}

function refused(message: string): Extract<DecodedPersonKey, { kind: 'refused' }> {
  return { kind: 'refused', refusal: refusal('BODY_INVALID', message) }
}
