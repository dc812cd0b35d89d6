/** Converts OpenSSH's FIDO keys and signatures (`PROTOCOL.u2f` in its source) to the formats of assertion.ts. */
import {
  encodeAssertion,
  isEs256,
  type AuthenticatorAlgorithm,
  type KeyDescription,
} from '../assertion.js'
import { toBase64 } from '../base64.js'
import { sha256 } from '../hash.js'
import { encodeP256Signature, encodeP256Spki } from '../p256.js'
import { encodeSpki } from '../verify.js'
import { decodeSsh } from './encoding.js'
import type { SshKey } from './public-key.js'

const algorithms = new Map<string, AuthenticatorAlgorithm>([
  ['sk-ssh-ed25519@openssh.com', 'sk-ssh-ed25519'],
  ['sk-ecdsa-sha2-nistp256@openssh.com', 'sk-ssh-es256'],
])

export const isSecurityKey = ({ type }: SshKey): boolean => algorithms.has(type)

export interface SecurityKey extends Required<KeyDescription> {
  readonly algorithm: AuthenticatorAlgorithm
}

/** Returns the description under which a cluster registers a security key, or null for any other key. */
export function securityKeyOf({ type, blob }: SshKey): SecurityKey | null {
  const algorithm = algorithms.get(type)
  if (algorithm === undefined) return null
  return decodeSsh(blob, (reader) => {
    reader.string()
    if (isEs256(algorithm) && reader.text() !== 'nistp256') return null
    const spki = (isEs256(algorithm) ? encodeP256Spki : encodeSpki)(reader.string())
    const authenticator = { rpId: reader.text(), deviceBound: 'yes' } as const
    return reader.rest().length === 0
      ? { algorithm, publicKey: toBase64(spki), authenticator }
      : null
  })
}

/** `afterType` is an agent's signature without its leading type. Returns null if it is malformed. */
export function assertionOf(key: SecurityKey, afterType: Uint8Array): Uint8Array | null {
  const { algorithm, authenticator } = key
  return decodeSsh(afterType, (reader) => {
    const signature = reader.string()
    const core = isEs256(algorithm)
      ? decodeSsh(signature, (numbers) => encodeP256Signature(numbers.string(), numbers.string()))
      : signature
    const flagsAndCounter = reader.bytes(5)
    if (core?.length !== 64) return null
    const application = sha256(Buffer.from(authenticator.rpId))
    const authenticatorData = Buffer.concat([application, flagsAndCounter])
    return encodeAssertion({ algorithm, core, authenticatorData, clientData: new Uint8Array() })
  })
}
