/**
 * Encrypts a private key with a passphrase, in our own container (docs/reference/signing.md). Node's encrypted PKCS#8
 * uses PBKDF2 with 2,048 rounds, so a GPU can try millions of passphrases per second. With scrypt, each try needs 128
 * MiB of memory.
 */
import { createCipheriv, createDecipheriv, randomBytes, scrypt } from 'node:crypto'
import {
  containerHead,
  nonceBytes,
  readContainer,
  saltBytes,
  tagBytes,
  usualCost,
  writeContainer,
  type ScryptCost,
} from './sealed-container.js'

export type OpenedKey =
  | { readonly kind: 'opened'; readonly key: Buffer }
  | { readonly kind: 'not sealed' | 'damaged' | 'cost' | 'passphrase' }

/** Returns the encrypted key as PEM. */
export async function sealKey(
  key: Uint8Array,
  passphrase: string,
  cost: ScryptCost = usualCost,
): Promise<string> {
  const salt = randomBytes(saltBytes)
  const nonce = randomBytes(nonceBytes)
  const cipher = createCipheriv('aes-256-gcm', await derived(passphrase, salt, cost), nonce)
  const head = containerHead(cost, salt)
  cipher.setAAD(head)
  const ciphertext = Buffer.concat([cipher.update(key), cipher.final(), cipher.getAuthTag()])
  return writeContainer({ head, nonce, ciphertext })
}

export async function openKey(pem: string, passphrase: string): Promise<OpenedKey> {
  const read = readContainer(pem)
  if (read.kind !== 'sealed') return read
  const { cost, salt, nonce, head, ciphertext } = read.sealed
  const secret = await derived(passphrase, salt, cost)
  const decipher = createDecipheriv('aes-256-gcm', secret, nonce, { authTagLength: tagBytes })
  decipher.setAAD(head)
  decipher.setAuthTag(ciphertext.subarray(-tagBytes))
  const start = decipher.update(ciphertext.subarray(0, -tagBytes))
  try {
    return { kind: 'opened', key: Buffer.concat([start, decipher.final()]) }
  } catch {
    return { kind: 'passphrase' }
  }
}

function derived(passphrase: string, salt: Uint8Array, { log2N, r, p }: ScryptCost) {
  const N = 2 ** log2N
  // scrypt needs slightly more than 128 * N * r bytes.
  const maxmem = 128 * r * (N + p + 2)
  return new Promise<Buffer>((resolve, reject) => {
    scrypt(passphrase, salt, 32, { N, r, p, maxmem }, (error, key) => {
      if (error === null) resolve(key)
      else reject(error)
    })
  })
}
