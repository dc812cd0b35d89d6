/**
 * Key files as the command line writes them: PKCS#8 in PEM, or the same under a passphrase. What is read
 * lives only until the browser has made a key of it that cannot be taken out again.
 */
import { scryptAsync } from '@noble/hashes/scrypt.js'
import { keyIdOf, readContainer, spkiOf, type SealedKey } from '../../signing/index.js'

export interface OwnKey {
  readonly keyId: string
  readonly publicKeySpki: Uint8Array
  readonly privateKey: CryptoKey
}

export type ReadKey =
  | { readonly kind: 'key'; readonly key: OwnKey }
  | { readonly kind: 'locked' }
  | { readonly kind: 'refused'; readonly why: string }

/** `locked`: it needs a passphrase. */
export async function readKeyFile(pem: string, passphrase: string): Promise<ReadKey> {
  const container = readContainer(pem)
  if (container.kind === 'sealed') {
    if (passphrase === '') return { kind: 'locked' }
    // Earlier builds took the byte order mark of a passphrase file for its first character.
    const der =
      (await unsealed(container.sealed, passphrase)) ??
      (await unsealed(container.sealed, `\ufeff${passphrase}`))
    return der === null ? refused('Wrong passphrase.') : keyIn(der)
  }
  if (container.kind !== 'not sealed') return refused('The encrypted key file is damaged.')
  const [, body] = /-----BEGIN PRIVATE KEY-----([^-]*)-----END/.exec(pem) ?? []
  if (body === undefined) return refused('This file does not contain a Countersign private key.')
  return keyIn(Uint8Array.from(atob(body.replace(/\s/g, '')), (char) => char.charCodeAt(0)))
}

/** The private half never leaves the browser, not even into this page. */
export async function makeKey(): Promise<OwnKey> {
  const pair = await crypto.subtle.generateKey('Ed25519', false, ['sign', 'verify'])
  const raw = new Uint8Array(await crypto.subtle.exportKey('raw', pair.publicKey))
  return { ...publicHalf(raw), privateKey: pair.privateKey }
}

async function unsealed(sealed: SealedKey, passphrase: string): Promise<BufferSource | null> {
  const { cost, salt, nonce, head, ciphertext } = sealed
  const { log2N, r, p } = cost
  const secret = await scryptAsync(passphrase, salt, { N: 2 ** log2N, r, p, dkLen: 32 })
  const key = await crypto.subtle.importKey('raw', secret as BufferSource, 'AES-GCM', false, [
    'decrypt',
  ])
  const how = { name: 'AES-GCM', iv: nonce, additionalData: head } as AesGcmParams
  try {
    return await crypto.subtle.decrypt(how, key, ciphertext as BufferSource)
  } catch {
    return null
  }
}

async function keyIn(der: BufferSource): Promise<ReadKey> {
  try {
    // The browser derives the public key only from an extractable key.
    const open = await crypto.subtle.importKey('pkcs8', der, 'Ed25519', true, ['sign'])
    const { x = '' } = await crypto.subtle.exportKey('jwk', open)
    const base64 = x.replaceAll('-', '+').replaceAll('_', '/')
    const raw = Uint8Array.from(atob(base64), (char) => char.charCodeAt(0))
    const privateKey = await crypto.subtle.importKey('pkcs8', der, 'Ed25519', false, ['sign'])
    return { kind: 'key', key: { ...publicHalf(raw), privateKey } }
  } catch {
    return refused('This is not an Ed25519 key, or this browser does not support Ed25519.')
  }
}

function publicHalf(raw: Uint8Array): Omit<OwnKey, 'privateKey'> {
  const publicKeySpki = spkiOf(raw)
  return { publicKeySpki, keyId: keyIdOf(publicKeySpki) }
}

function refused(why: string): ReadKey {
  return { kind: 'refused', why }
}
