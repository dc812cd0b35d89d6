/**
 * Signatures that no signer makes, and on which libraries disagree: with torsion in R or A, in other encodings, with
 * S + L. They are made by plain arithmetic on the curve, after the kinds that K. Chalkias, F. Garillot and
 * V. Nikolaenko name in "Taming the many EdDSAs" (2020, section 5).
 */
import { createHash } from 'node:crypto'

export type Point = readonly [bigint, bigint]

export const p = 2n ** 255n - 19n
export const order = 2n ** 252n + 27742317777372353535851937790883648493n
export const mod = (a: bigint, m = p): bigint => ((a % m) + m) % m
function power(base: bigint, exponent: bigint): bigint {
  let result = 1n
  for (let e = exponent, b = mod(base); e > 0n; e >>= 1n, b = mod(b * b)) {
    if (e & 1n) result = mod(result * b)
  }
  return result
}
const inverse = (a: bigint): bigint => power(a, p - 2n)
const d = mod(-121665n * inverse(121666n))

export function add([x1, y1]: Point, [x2, y2]: Point): Point {
  const k = mod(d * mod(x1 * x2) * mod(y1 * y2))
  return [mod((x1 * y2 + y1 * x2) * inverse(1n + k)), mod((y1 * y2 + x1 * x2) * inverse(1n - k))]
}
export function times(scalar: bigint, point: Point): Point {
  let sum: Point = [0n, 1n]
  for (let k = scalar, q = point; k > 0n; k >>= 1n, q = add(q, q)) if (k & 1n) sum = add(sum, q)
  return sum
}
export function littleEndian(value: bigint): Uint8Array {
  const bytes = new Uint8Array(32)
  for (let i = 0, rest = value; i < 32; i++, rest >>= 8n) bytes[i] = Number(rest & 255n)
  return bytes
}
function integerOf(bytes: Uint8Array): bigint {
  return bytes.reduceRight((sum, byte) => sum * 256n + BigInt(byte), 0n)
}
export const encode = ([x, y]: Point): Uint8Array => littleEndian(y | ((x & 1n) << 255n))
function decode(hex: string): Point {
  const number = integerOf(Buffer.from(hex, 'hex'))
  const y = number & ((1n << 255n) - 1n)
  const x2 = mod((y * y - 1n) * inverse(d * y * y + 1n))
  let x = power(x2, (p + 3n) / 8n)
  if (mod(x * x - x2) !== 0n) x = mod(x * power(2n, (p - 1n) / 4n))
  return [(x & 1n) === number >> 255n ? x : mod(-x), y]
}

export const base = decode('5866666666666666666666666666666666666666666666666666666666666666')
export const torsion = decode('c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a')
export const message = new TextEncoder().encode('edge')
export const secret = 0x1234567890abcdef1234567890abcdefn
export const nonce = 0xfedcba0987654321fedcba0987654321n

export const challenge = (R: Uint8Array, A: Uint8Array): bigint =>
  mod(integerOf(createHash('sha512').update(R).update(A).update(message).digest()), order)

export interface Edge {
  readonly name: string
  readonly A: Uint8Array
  readonly R: Uint8Array
  readonly S: bigint
  /** The result that every node must give, with any library and in any version. */
  readonly valid: boolean
}

export function edges(): readonly Edge[] {
  const honestA = encode(times(secret, base))
  const honestR = encode(times(nonce, base))
  const signed = (A: Uint8Array, R: Uint8Array, k = nonce, x = secret): bigint =>
    mod(k + challenge(R, A) * x, order)
  const S = signed(honestA, honestR)
  const mixedA = encode(add(times(secret, base), torsion))
  const small = encode(torsion)
  const identity = encode([0n, 1n])
  const unreduced = littleEndian(p + 1n)
  const withSign = identity.map((byte, i) => (i === 31 ? byte | 0x80 : byte))
  /**
   * Finds the first nonce whose challenge cancels the torsion in A, or does not. R is moved by `turns` of the torsion.
   */
  const nonceWhose = (turns: bigint, cancels: boolean) => {
    for (let k = nonce; ; k++) {
      const R = encode(add(times(k, base), times(turns, torsion)))
      if (((turns + challenge(R, mixedA)) % 8n === 0n) === cancels) return { R, k }
    }
  }
  const ofMixed = (name: string, turns: bigint, cancels: boolean): Edge => {
    const { R, k } = nonceWhose(turns, cancels)
    return { name, A: mixedA, R, S: signed(mixedA, R, k), valid: cancels }
  }
  const honest = { A: honestA, R: honestR }
  const refused = (name: string, A: Uint8Array, R: Uint8Array, S: bigint): Edge => ({
    name,
    A,
    R,
    S,
    valid: false,
  })
  return [
    { name: 'honest', ...honest, S, valid: true },
    refused('S + L', honestA, honestR, S + order),
    refused('S + 2L', honestA, honestR, S + 2n * order),
    refused('S + 15L, in the highest bits', honestA, honestR, S + 15n * order),
    refused('S = L', honestA, honestR, order),
    refused('S = 0', honestA, honestR, 0n),
    refused('S off by one', honestA, honestR, S + 1n),
    ...[1n, 2n, 3n, 4n, 5n, 6n, 7n].map((turns) => {
      const R = encode(add(times(nonce, base), times(turns, torsion)))
      const name = `torsion in R, ${turns} of 8: right only with the cofactor`
      return refused(name, honestA, R, signed(honestA, R))
    }),
    ofMixed('torsion in A: right only with the cofactor', 0n, false),
    ofMixed('torsion in A and R: right only with the cofactor', 3n, false),
    // These are valid under every verification rule, but decodePublicKey never lets such a key be registered.
    ofMixed('torsion in A that the challenge cancels', 0n, true),
    ofMixed('torsion in A that R cancels', 3n, true),
    refused('A and R of small order, S = 0', small, small, 0n),
    refused('A of small order, R with torsion', small, nonceWhose(1n, false).R, nonce),
    refused('torsion in A, R of small order', mixedA, small, signed(mixedA, small, 0n)),
    refused('R is the identity', honestA, identity, signed(honestA, identity, 0n)),
    refused('R is the identity as y = p + 1', honestA, unreduced, signed(honestA, unreduced, 0n)),
    refused(
      'R is the identity as y = p + 1, hashed as y = 1',
      honestA,
      unreduced,
      signed(honestA, identity, 0n),
    ),
    refused('R is the identity with a sign bit', honestA, withSign, signed(honestA, withSign, 0n)),
    refused('A is the identity', identity, honestR, nonce),
    refused('A is the identity as y = p + 1', unreduced, honestR, nonce),
    refused('A is the identity with a sign bit', withSign, honestR, nonce),
  ]
}
