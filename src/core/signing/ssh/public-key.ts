/** The public half of an SSH key, as agents list it and `.pub` files hold it. */
import { fromBase64, toBase64 } from '../base64.js'
import { sha256 } from '../hash.js'
import { publicKeyBytes, rawPublicKey, encodeSpki } from '../verify.js'
import { decodeSsh, sshString } from './encoding.js'

export const ed25519Type = 'ssh-ed25519'

export interface SshKey {
  /** Such as `ssh-ed25519` or `ssh-rsa`. */
  readonly type: string
  /** The wire format of the key itself, also if it came in a certificate. */
  readonly blob: Uint8Array
  /** The certificate that the key came in. An agent then identifies the key by this instead of `blob`. */
  readonly certificate?: Uint8Array
  /** Untrusted text. */
  readonly comment: string
}

/** For each type of certificate, the type of its key and how many fields that has (`PROTOCOL.certkeys` in OpenSSH). */
const certifiedKeys = new Map([
  ['ssh-ed25519-cert-v01@openssh.com', { type: ed25519Type, fields: 1 }],
  ['sk-ssh-ed25519-cert-v01@openssh.com', { type: 'sk-ssh-ed25519@openssh.com', fields: 2 }],
  [
    'sk-ecdsa-sha2-nistp256-cert-v01@openssh.com',
    { type: 'sk-ecdsa-sha2-nistp256@openssh.com', fields: 3 },
  ],
])

/** Takes the key out of a certificate. Its issuer, principals and validity play no part. */
export function sshKeyOf(blob: Uint8Array, comment: string): SshKey {
  const key = decodeSsh(blob, (reader): SshKey => {
    const type = reader.text()
    const inner = certifiedKeys.get(type)
    if (inner === undefined) return { type, blob, comment }
    const [, ...fields] = Array.from({ length: 1 + inner.fields }, () => reader.string())
    const plain = Buffer.concat([Buffer.from(inner.type), ...fields].map(sshString))
    return { type: inner.type, blob: plain, certificate: blob, comment }
  })
  return key ?? { type: '', blob, comment }
}

/**
 * Reads a public key as people paste it: `TYPE BASE64 COMMENT`, a line of `authorized_keys`, the base64 alone, the
 * format of PuTTY (RFC 4716), or Ed25519 in PEM, also in quotes or wrapped over lines. Of several keys it returns the
 * first that is not commented out. Returns null for anything else.
 */
export function readPublicKeyLine(text: string): SshKey | null {
  if (text.includes('PRIVATE KEY')) return null
  const active = text.replace(/^[ \t]*#.*/gm, '')
  const [, pem] = /-----BEGIN PUBLIC KEY-----([^-]*)-----END/.exec(active) ?? []
  if (pem !== undefined) return sshKeyInPem(pem)
  const words = active.trim().split(/[\s"'`]+/)
  // A key begins with the length of its type, whose first three bytes are zero.
  const start = words.findIndex((word) => word.startsWith('AAAA'))
  if (start < 0) return null
  let base64 = ''
  for (const [at, word] of words.slice(start).entries()) {
    base64 += word
    const blob = fromBase64(base64)
    if (blob === null) continue
    const key = sshKeyOf(blob, words.slice(start + at + 1).join(' '))
    if (/^(?:ssh|sk|ecdsa)-/.test(key.type) && isWhole(key)) return key
  }
  return null
}

/** Reads a list with one key in each line, such as `authorized_keys`, or one key in any form of `readPublicKeyLine`. */
export function readPublicKeys(text: string): readonly SshKey[] {
  const first = readPublicKeyLine(text)
  if (first === null) return []
  const listed = text.split('\n').flatMap((line) => readPublicKeyLine(line) ?? [])
  const isListed = listed.some((key) => fingerprintOf(key) === fingerprintOf(first))
  return isListed ? listed : [first, ...listed]
}

function sshKeyInPem(body: string): SshKey | null {
  const spki = fromBase64(body.replace(/\s/g, ''))
  const raw = spki === null ? null : rawPublicKey(spki)
  if (raw === null) return null
  return sshKeyOf(Buffer.concat([Buffer.from(ed25519Type), raw].map(sshString)), '')
}

/** Reports whether the key has fields after its type, and the last one is not cut off. */
function isWhole({ type, blob }: SshKey): boolean {
  // This is the certificate of a type that cannot sign here. It is read only to name that type.
  if (type.includes('-cert-')) return true
  const fields = type.startsWith('sk-ecdsa-') ? 3 : type === ed25519Type ? 1 : 2
  return (
    decodeSsh(blob, (reader) => Array.from({ length: 1 + fields }, () => reader.string())) !== null
  )
}

/** Returns the fingerprint that `ssh-add -l` shows. */
export function fingerprintOf({ blob }: SshKey): string {
  return `SHA256:${toBase64(sha256(blob)).replace(/=+$/, '')}`
}

/** Returns the SPKI DER of a plain Ed25519 key, or null for any other type. */
export function spkiOfSshKey({ blob }: SshKey): Uint8Array | null {
  return decodeSsh(blob, (reader) => {
    if (reader.text() !== ed25519Type) return null
    const raw = reader.string()
    return raw.length === publicKeyBytes && reader.rest().length === 0 ? encodeSpki(raw) : null
  })
}
