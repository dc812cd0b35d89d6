/**
 * Reads and writes key files in the command line's format: PKCS#8 in PEM, optionally encrypted with a passphrase. Key
 * bytes are held only until the browser has imported them as a non-extractable key.
 */
import { scryptAsync } from '@noble/hashes/scrypt.js'
import {
  containerHead,
  computeKeyId,
  nonceBytes,
  readContainer,
  saltBytes,
  encodeSpki,
  usualCost,
  writeContainer,
  type SealedKey,
} from '../../core/signing/index.js'

export interface OwnKeyFile {
  readonly keyId: string
  readonly publicKeySpki: Uint8Array
  readonly privateKey: CryptoKey
  /** The text of its key file, encrypted under a passphrase. */
  readonly sealedFile?: string
}

type ReadKey =
  | { readonly kind: 'key'; readonly key: OwnKeyFile }
  | { readonly kind: 'locked' }
  | { readonly kind: 'refused'; readonly why: string }

/** Returns `locked` if the file is encrypted and no passphrase was given. */
export async function readKeyFile(pem: string, passphrase: string): Promise<ReadKey> {
  const container = readContainer(pem)
  if (container.kind === 'sealed') {
    if (passphrase === '') return { kind: 'locked' }
    // Earlier builds treated the byte order mark of a passphrase file as its first character.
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

/**
 * Creates a key. With a passphrase it can be exported: it is encrypted once, here, and the signing key is unwrapped
 * from that ciphertext as non-extractable. The browser does both, so no script ever holds the plain key, and nothing
 * that could reveal it is kept.
 */
export async function makeKey(passphrase: string | null): Promise<OwnKeyFile> {
  const salt = crypto.getRandomValues(new Uint8Array(saltBytes))
  // Run the slow key derivation first, so that the extractable key exists as briefly as possible.
  const lock =
    passphrase === null
      ? null
      : await lockOf(passphrase, { cost: usualCost, salt }, ['wrapKey', 'unwrapKey'])
  const pair = await crypto.subtle.generateKey('Ed25519', lock !== null, ['sign', 'verify'])
  const known = publicHalf(new Uint8Array(await crypto.subtle.exportKey('raw', pair.publicKey)))
  if (lock === null) return { ...known, privateKey: pair.privateKey }
  const head = containerHead(usualCost, salt)
  const nonce = crypto.getRandomValues(new Uint8Array(nonceBytes))
  const how = { name: 'AES-GCM', iv: nonce, additionalData: head } as AesGcmParams
  const wrapped = await crypto.subtle.wrapKey('pkcs8', pair.privateKey, lock, how)
  const privateKey = await crypto.subtle.unwrapKey('pkcs8', wrapped, lock, how, 'Ed25519', false, [
    'sign',
  ])
  return {
    ...known,
    privateKey,
    sealedFile: writeContainer({ head, nonce, ciphertext: new Uint8Array(wrapped) }),
  }
}

async function lockOf(
  passphrase: string,
  { cost: { log2N, r, p }, salt }: Pick<SealedKey, 'cost' | 'salt'>,
  uses: KeyUsage[],
): Promise<CryptoKey> {
  const secret = await scryptAsync(passphrase, salt, { N: 2 ** log2N, r, p, dkLen: 32 })
  try {
    return await crypto.subtle.importKey('raw', secret as BufferSource, 'AES-GCM', false, uses)
  } finally {
    secret.fill(0)
  }
}

async function unsealed(sealed: SealedKey, passphrase: string): Promise<BufferSource | null> {
  const { nonce, head, ciphertext } = sealed
  const key = await lockOf(passphrase, sealed, ['decrypt'])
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

function publicHalf(raw: Uint8Array): Pick<OwnKeyFile, 'keyId' | 'publicKeySpki'> {
  const publicKeySpki = encodeSpki(raw)
  return { publicKeySpki, keyId: computeKeyId(publicKeySpki) }
}

function refused(why: string): ReadKey {
  return { kind: 'refused', why }
}
