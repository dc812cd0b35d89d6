/** Encodes and decodes the container of a passphrase-protected key. docs/reference/signing.md has the format. */

export const sealedLabel = 'COUNTERSIGN SEALED KEY'

/** The container's first bytes, which give its format and version. */
export const magic = Uint8Array.from('CSK1', (char) => char.charCodeAt(0))
export const saltBytes = 16
export const nonceBytes = 12
export const tagBytes = 16

export interface ScryptCost {
  readonly log2N: number
  readonly r: number
  readonly p: number
}

/** OWASP's first recommendation. It takes about half a second. */
export const usualCost: ScryptCost = { log2N: 17, r: 8, p: 1 }

/** The cost is bounded, so that a crafted file cannot exhaust memory or time. */
export const costMin: ScryptCost = { log2N: 14, r: 8, p: 1 }
const costMax: ScryptCost = { log2N: 20, r: 8, p: 4 }

export interface SealedKey {
  readonly cost: ScryptCost
  readonly salt: Uint8Array
  readonly nonce: Uint8Array
  /** The header, authenticated as associated data. */
  readonly head: Uint8Array
  /** The ciphertext, followed by the tag. */
  readonly ciphertext: Uint8Array
}

export type ReadContainer =
  | { readonly kind: 'sealed'; readonly sealed: SealedKey }
  | { readonly kind: 'not sealed' | 'damaged' | 'cost' }

export function containerHead({ log2N, r, p }: ScryptCost, salt: Uint8Array): Uint8Array {
  return Uint8Array.from([...magic, log2N, r, p, ...salt])
}

/** Returns the container as PEM. */
export function writeContainer({
  head,
  nonce,
  ciphertext,
}: Omit<SealedKey, 'cost' | 'salt'>): string {
  const container = Buffer.concat([head, nonce, ciphertext])
  const lines = container.toString('base64').match(/.{1,64}/g) ?? []
  return [`-----BEGIN ${sealedLabel}-----`, ...lines, `-----END ${sealedLabel}-----`, ''].join('\n')
}

export function readContainer(pem: string): ReadContainer {
  const [, body] = new RegExp(`-----BEGIN ${sealedLabel}-----([^-]*)-----END`).exec(pem) ?? []
  if (body === undefined) return { kind: 'not sealed' }
  const container = new Uint8Array(Buffer.from(body.replace(/\s/g, ''), 'base64'))
  const saltAt = magic.length + 3
  const nonceAt = saltAt + saltBytes
  const ciphertextAt = nonceAt + nonceBytes
  const isLongEnough = container.length > ciphertextAt + tagBytes
  if (!isLongEnough || magic.some((byte, i) => container[i] !== byte)) return { kind: 'damaged' }
  const [log2N = 0, r = 0, p = 0] = container.subarray(magic.length, saltAt)
  const cost = { log2N, r, p }
  if (!isWithinBounds(cost)) return { kind: 'cost' }
  return {
    kind: 'sealed',
    sealed: {
      cost,
      salt: container.slice(saltAt, nonceAt),
      nonce: container.slice(nonceAt, ciphertextAt),
      head: container.slice(0, nonceAt),
      ciphertext: container.slice(ciphertextAt),
    },
  }
}

function isWithinBounds(cost: ScryptCost): boolean {
  return (['log2N', 'r', 'p'] as const).every(
    (name) => cost[name] >= costMin[name] && cost[name] <= costMax[name],
  )
}
