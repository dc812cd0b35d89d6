/** The public half of an SSH key, as agents list it and `.pub` files hold it. */
import { fromBase64, toBase64 } from '../base64.js'
import { sha256 } from '../hash.js'
import { publicKeyBytes, spkiOf } from '../verify.js'
import { decodeSsh } from './encoding.js'

export const ed25519Type = 'ssh-ed25519'

export interface SshKey {
  /** Such as `ssh-ed25519` or `ssh-rsa`. */
  readonly type: string
  /** The wire format, by which an agent identifies the key. */
  readonly blob: Uint8Array
  /** Untrusted text. */
  readonly comment: string
}

export function sshKeyOf(blob: Uint8Array, comment: string): SshKey {
  return { type: decodeSsh(blob, (reader) => reader.text()) ?? '', blob, comment }
}

/** Parses `TYPE BASE64 COMMENT`, or returns null. */
export function readPublicKeyLine(text: string): SshKey | null {
  const [type, base64 = '', ...comment] = text.trim().split(/\s+/)
  const blob = fromBase64(base64)
  if (blob === null) return null
  const key = sshKeyOf(blob, comment.join(' '))
  return key.type !== '' && key.type === type ? key : null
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
    return raw.length === publicKeyBytes && reader.rest().length === 0 ? spkiOf(raw) : null
  })
}
