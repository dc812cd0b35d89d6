/** The parts of a sealed value (https://c2sp.org/age), which take no key to tell apart. */

export const ageNonceBytes = 16
export const ageTagBytes = 16
const chunkBytes = 64 * 1024

/** Anybody can see how long a secret is. */
export const sealedBytes = (ciphertext: string): number | undefined =>
  splitAgeFile(ciphertext)?.secretBytes

/** Returns undefined for anything but an age file of one chunk. */
export function splitAgeFile(
  ciphertext: string,
): { readonly header: Buffer; readonly nonce: Buffer; readonly secretBytes: number } | undefined {
  const file = Buffer.from(ciphertext, 'base64')
  const end = /^age-encryption[^]*?\n--- \S+\n/.exec(file.toString('latin1'))?.[0].length
  if (end === undefined) return undefined
  const secretBytes = file.length - end - ageNonceBytes - ageTagBytes
  if (secretBytes > chunkBytes) return undefined
  return {
    header: file.subarray(0, end),
    nonce: file.subarray(end, end + ageNonceBytes),
    secretBytes,
  }
}
