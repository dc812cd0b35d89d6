/**
 * Lets the author of a sealed value, and nobody else, test whether a secret is the one inside it. A pipeline needs
 * this, because it keeps nothing between its jobs but its key.
 *
 * The tag is the nonce of the age file (https://c2sp.org/age): an HMAC of the header and the secret. Each header is
 * random, so without the author's key the nonce is as good as random, and every reader opens the file as usual.
 */
import { createCipheriv, createHmac, hkdfSync } from 'node:crypto'
import { invariant } from '../../../base/invariant.js'
import { pae, type AsyncSigner } from '../../../core/signing/index.js'
import { ageNonceBytes, ageTagBytes, splitAgeFile } from '../../../domain/secrets/index.js'

/** The start of a tag does not depend on the secret. It tells "another secret" from "another author". */
const authorBytes = 4

/**
 * An Ed25519 signature is deterministic, and this one is never sent. A key in an ssh-agent gives none: it may need a
 * touch, and any machine that the agent is forwarded to could ask for the same.
 */
export async function deriveTagKey(
  signer: AsyncSigner,
  clusterId: string,
): Promise<Uint8Array | undefined> {
  if (signer.mayAskOwner === true) return undefined
  return signer.sign(pae('application/vnd.countersign.tag-key', Buffer.from(clusterId)))
}

/** Encrypts the payload again, under the tag as its nonce. */
export function withTag(
  { ciphertext, fileKey }: { readonly ciphertext: string; readonly fileKey: Uint8Array },
  secret: string,
  tagKey: Uint8Array,
): string {
  const file = splitAgeFile(ciphertext)
  invariant(file !== undefined, 'A secret of one chunk was just sealed.')
  const nonce = tagOf(file.header, secret, tagKey)
  const key = new Uint8Array(hkdfSync('sha256', fileKey, nonce, 'payload', 32))
  // The number of the chunk is 0, and the last byte marks it as the last one.
  const counter = Buffer.alloc(12).fill(1, 11)
  const cipher = createCipheriv('chacha20-poly1305', key, counter, {
    authTagLength: ageTagBytes,
  })
  const payload = [cipher.update(secret, 'utf8'), cipher.final(), cipher.getAuthTag()]
  return Buffer.concat([file.header, nonce, ...payload]).toString('base64')
}

/** Returns undefined unless the value was tagged with this key. */
export function matchesTag(
  ciphertext: string,
  secret: string,
  tagKey: Uint8Array,
): boolean | undefined {
  const file = splitAgeFile(ciphertext)
  if (file === undefined) return undefined
  const tag = tagOf(file.header, secret, tagKey)
  const isOwn = tag.subarray(0, authorBytes).equals(file.nonce.subarray(0, authorBytes))
  return isOwn ? tag.equals(file.nonce) : undefined
}

function tagOf(header: Buffer, secret: string, tagKey: Uint8Array): Buffer {
  const author = createHmac('sha256', tagKey).update('author').update(header).digest()
  const value = createHmac('sha256', tagKey).update('secret').update(header).update(secret).digest()
  return Buffer.concat([author.subarray(0, authorBytes), value], ageNonceBytes)
}
