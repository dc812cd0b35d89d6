/** Private key files of OpenSSH (`PROTOCOL.key` in its source), plain or under a passphrase. */
import { createDecipheriv, type DecipherGCM } from 'node:crypto'
import { fromBase64 } from '../base64.js'
import { decodeSsh, SshReader } from './encoding.js'
import { ed25519Type, sshKeyOf, type SshKey } from './public-key.js'
import { isSecurityKey } from './security-key.js'

export const openSshHeader = '-----BEGIN OPENSSH PRIVATE KEY-----'
const footer = '-----END OPENSSH PRIVATE KEY-----'
const magic = 'openssh-key-v1\0'

/** ssh-keygen uses 16 or 24 rounds, and guides recommend 100. One round takes about 15 ms. */
const roundsMax = 2000

const ciphers = new Map([
  ['aes128-ctr', { name: 'aes-128-ctr', keyBytes: 16, ivBytes: 16 }],
  ['aes192-ctr', { name: 'aes-192-ctr', keyBytes: 24, ivBytes: 16 }],
  ['aes256-ctr', { name: 'aes-256-ctr', keyBytes: 32, ivBytes: 16 }],
  ['aes256-cbc', { name: 'aes-256-cbc', keyBytes: 32, ivBytes: 16 }],
  ['aes128-gcm@openssh.com', { name: 'aes-128-gcm', keyBytes: 16, ivBytes: 12 }],
  ['aes256-gcm@openssh.com', { name: 'aes-256-gcm', keyBytes: 32, ivBytes: 12 }],
])

export interface OpenSshKey {
  /** The public key is not encrypted, even if the file has a passphrase. */
  readonly publicKey: SshKey
  readonly needsPassphrase: boolean
  readonly cipher: string
  readonly kdfOptions: Uint8Array
  readonly secret: Uint8Array
  readonly tag: Uint8Array
}

export type OpenedSshKey =
  | { readonly kind: 'opened'; readonly seed: Uint8Array }
  | { readonly kind: 'passphrase' }
  | { readonly kind: 'unusable'; readonly why: string }

const damaged: OpenedSshKey = { kind: 'unusable', why: 'the OpenSSH key is damaged' }

/** Returns null if the text is not an OpenSSH key file, or is damaged. */
export function readOpenSshKey(text: string): OpenSshKey | null {
  const begin = text.indexOf(openSshHeader)
  const end = text.indexOf(footer)
  if (begin < 0 || end < begin) return null
  const bytes = fromBase64(text.slice(begin + openSshHeader.length, end).replace(/\s/g, ''))
  if (bytes === null) return null
  return decodeSsh(bytes, (reader) => {
    if (reader.bytes(magic.length).toString('latin1') !== magic) return null
    const cipher = reader.text()
    const kdf = reader.text()
    const kdfOptions = reader.string()
    const needsPassphrase = cipher !== 'none'
    if (kdf !== (needsPassphrase ? 'bcrypt' : 'none') || reader.uint32() !== 1) return null
    const publicKey = sshKeyOf(reader.string(), '')
    const secret = reader.string()
    const tag = reader.rest()
    return { publicKey, needsPassphrase, cipher, kdfOptions, secret, tag }
  })
}

/** Extracts the 32-byte seed of an Ed25519 key, decrypting it if needed. */
export async function openOpenSshKey(key: OpenSshKey, passphrase = ''): Promise<OpenedSshKey> {
  const { type } = key.publicKey
  if (isSecurityKey(key.publicKey)) {
    const why = 'it stands for a security key; load it with `ssh-add`, and run the command again'
    return { kind: 'unusable', why }
  }
  if (type !== ed25519Type) {
    return { kind: 'unusable', why: `it holds a key of type ${JSON.stringify(type)}, not Ed25519` }
  }
  const plain = key.needsPassphrase ? await decrypted(key, passphrase) : key.secret
  if (!(plain instanceof Uint8Array)) return plain
  const opened = decodeSsh(plain, (reader): OpenedSshKey => {
    // The same random number is stored twice. A mismatch is the only sign of a wrong passphrase.
    if (reader.uint32() !== reader.uint32()) {
      return key.needsPassphrase ? { kind: 'passphrase' } : damaged
    }
    const [inner, , seedAndPublic] = [reader.text(), reader.string(), reader.string()]
    if (inner !== type || seedAndPublic.length !== 64) return damaged
    return { kind: 'opened', seed: seedAndPublic.subarray(0, 32) }
  })
  return opened ?? damaged
}

async function decrypted(key: OpenSshKey, passphrase: string): Promise<Uint8Array | OpenedSshKey> {
  const cipher = ciphers.get(key.cipher)
  const kdf = decodeSsh(key.kdfOptions, (reader) => [reader.string(), reader.uint32()] as const)
  if (kdf === null) return damaged
  const [salt, rounds] = kdf
  if (cipher === undefined || rounds > roundsMax) {
    const what = cipher ? `${rounds} rounds` : `the cipher ${JSON.stringify(key.cipher)}`
    const why = `it is encrypted with ${what}; load it with \`ssh-add\`, and run the command again`
    return { kind: 'unusable', why }
  }
  const password = Buffer.from(passphrase)
  if (password.length === 0) return { kind: 'passphrase' }
  const { default: bcrypt } = await import('bcrypt-pbkdf')
  const { name, keyBytes, ivBytes } = cipher
  const derived = new Uint8Array(keyBytes + ivBytes)
  const input = [password, password.length, salt, salt.length] as const
  if (bcrypt.pbkdf(...input, derived, derived.length, rounds) !== 0) return damaged
  const material = new SshReader(derived)
  const decipher = createDecipheriv(name, material.bytes(keyBytes), material.bytes(ivBytes))
  try {
    if (name.endsWith('gcm')) (decipher as DecipherGCM).setAuthTag(key.tag)
    return Buffer.concat([decipher.setAutoPadding(false).update(key.secret), decipher.final()])
  } catch {
    return { kind: 'passphrase' }
  }
}
