/**
 * A passkey or security key in software, for tests and attacks. It signs as an authenticator does, and can deviate on
 * request. Keys and signatures are derived from the seed, including ES256 signatures (RFC 6979).
 */
import { p256 } from '@noble/curves/nist.js'
import {
  decodePersonKey,
  encodeAssertion,
  isEs256,
  isWebAuthn,
  encodeP256Spki,
  sha256,
  toBase64,
  type Authenticator,
  type AuthenticatorAlgorithm,
  type KeyDescription,
  type Signer,
} from '../src/core/signing/index.js'
import { signerFromSeed } from '../src/core/signing/key-file.js'

export const softOrigin = 'https://ops.example.com'

/** Overrides for the fields of one signature. */
export interface Deviation {
  readonly counter?: number
  readonly flags?: number
  readonly rpId?: string
  readonly origin?: string
  readonly extensions?: Uint8Array
  /** Rewrites the client data before it is signed. */
  readonly clientData?: (usual: string) => string
}

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)

export class SoftAuthenticator implements Signer {
  readonly keyId: string
  readonly publicKeySpki: Uint8Array
  readonly description: Required<KeyDescription> & { readonly algorithm: AuthenticatorAlgorithm }
  /** The counter of the last signature. A key that is not device-bound always signs with 0. */
  counter = 0
  readonly #secret: Uint8Array

  constructor(algorithm: AuthenticatorAlgorithm, seed: string, given: Partial<Authenticator> = {}) {
    this.#secret = sha256(utf8(`countersign soft authenticator ${seed}`))
    this.publicKeySpki = isEs256(algorithm)
      ? encodeP256Spki(p256.getPublicKey(this.#secret, false))
      : signerFromSeed(this.#secret).publicKeySpki
    const usual = isWebAuthn(algorithm)
      ? { rpId: 'example.com', origins: [softOrigin], credentialId: toBase64(utf8(seed)) }
      : { rpId: 'ssh:' }
    const authenticator = { ...usual, deviceBound: 'yes' as const, ...given }
    this.description = { algorithm, publicKey: toBase64(this.publicKeySpki), authenticator }
    const decoded = decodePersonKey(this.description)
    if (decoded.kind === 'refused') throw new Error(decoded.refusal.message)
    this.keyId = decoded.keyId
  }

  sign(message: Uint8Array, deviation: Deviation = {}): Uint8Array {
    const { algorithm, authenticator } = this.description
    const isBound = authenticator.deviceBound === 'yes'
    const { rpId = authenticator.rpId, origin = authenticator.origins?.[0] ?? '' } = deviation
    // 0x01 is "user present". 0x1d adds "user verified", "backup eligible" and "backed up".
    const { flags = isBound ? 0x01 : 0x1d, extensions = new Uint8Array() } = deviation
    const counter = Buffer.alloc(4)
    counter.writeUInt32BE(deviation.counter ?? (isBound ? ++this.counter : 0))
    const head = [sha256(utf8(rpId)), Uint8Array.of(flags), counter]
    const authenticatorData = Buffer.concat([...head, extensions])
    const challenge = Buffer.from(sha256(message)).toString('base64url')
    const usual = JSON.stringify({ type: 'webauthn.get', challenge, origin, crossOrigin: false })
    const isPasskey = isWebAuthn(algorithm)
    const clientData = utf8(isPasskey ? (deviation.clientData?.(usual) ?? usual) : '')
    const signed = Buffer.concat([authenticatorData, sha256(isPasskey ? clientData : message)])
    const core = isEs256(algorithm)
      ? p256.sign(signed, this.#secret)
      : signerFromSeed(this.#secret).sign(signed)
    return encodeAssertion({ algorithm, core, authenticatorData, clientData })
  }

  /** Returns a signer for the same key that always applies this deviation. */
  with(deviation: Deviation): Signer {
    const { keyId, publicKeySpki } = this
    return { keyId, publicKeySpki, sign: (message) => this.sign(message, deviation) }
  }

  /** Returns a signer that uses the same secret as a plain Ed25519 key, under this key's id. */
  asPlainKey(): Signer {
    return { ...signerFromSeed(this.#secret), keyId: this.keyId }
  }
}
