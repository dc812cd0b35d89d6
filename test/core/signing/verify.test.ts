// @slow
/** The rule by which signatures count (docs/reference/signing.md), and that no library decides it. */
import { generateKeyPairSync, sign, verify } from 'node:crypto'
import { ed25519 } from '@noble/curves/ed25519.js'
import fc from 'fast-check'
import sodium from 'sodium-native'
import t from 'tap'
import byNode from '../../../src/core/signing/ed25519-without-sodium.js'
import byPage from '../../../src/core/signing/in-browser/sodium.js'
import {
  decodePublicKey,
  encodeSpki,
  toBase64,
  verifyStrict,
} from '../../../src/core/signing/index.js'
import { strictVerifier } from '../../../src/core/signing/verify.js'
import { readRepositoryFile } from '../../support/repository.js'
import '../../support/property-seed.js'
import {
  add,
  base,
  challenge,
  edges,
  encode,
  littleEndian,
  message,
  mod,
  nonce,
  order,
  p,
  secret,
  times,
  torsion,
} from './edge-signatures.js'

/** As libsodium would be if it verified with the cofactor, which RFC 8032 allows: 8*S*B = 8*R + 8*h*A. */
const withCofactor = {
  ...byPage,
  crypto_sign_verify_detached(signature: Uint8Array, text: Uint8Array, key: Uint8Array): boolean {
    return ed25519.verify(signature, text, key)
  },
}

const cases = edges()
const isKey = (A: Uint8Array): boolean => decodePublicKey(toBase64(encodeSpki(A))).kind === 'ok'
const signatureOf = ({ R, S }: { readonly R: Uint8Array; readonly S: bigint }): Uint8Array =>
  Buffer.concat([R, littleEndian(S)])

await t.test('nodes, the verifier of one file and the page agree on every edge case', (t) => {
  for (const [library, calls] of Object.entries({ sodium, byNode, byPage })) {
    const isValid = strictVerifier(calls)
    for (const edge of cases) {
      t.equal(isValid(edge.A, message, signatureOf(edge)), edge.valid, `${library}: ${edge.name}`)
    }
  }
  t.end()
})

await t.test('a library that begins to verify with the cofactor changes no answer', (t) => {
  const isValid = strictVerifier(withCofactor)
  let others = 0
  for (const edge of cases.filter(({ A }) => isKey(A))) {
    const signature = signatureOf(edge)
    t.equal(isValid(edge.A, message, signature), edge.valid, edge.name)
    if (withCofactor.crypto_sign_verify_detached(signature, message, edge.A) !== edge.valid)
      others++
  }
  t.ok(others >= 7, 'by itself it answers otherwise')
  t.end()
})

await t.test('clients in other languages find the same cases in a file', (t) => {
  const file = JSON.parse(readRepositoryFile('test/fixtures/ed25519.json')) as unknown
  const published = cases.map((edge) => ({
    name: edge.name,
    publicKey: Buffer.from(edge.A).toString('hex'),
    message: Buffer.from(message).toString('hex'),
    signature: Buffer.from(signatureOf(edge)).toString('hex'),
    isKey: isKey(edge.A),
    isValid: edge.valid,
  }))
  if (!t.strictSame(file, published)) t.comment(JSON.stringify(published, null, 2))
  t.end()
})

await t.test(
  'every encoding of the eight points of small order is refused as key and as R',
  (t) => {
    const points = Array.from({ length: 8 }, (_, k) => times(BigInt(k), torsion))
    const encodings = points.flatMap((point) => {
      const [x, y] = point
      const canonical = encode(point)
      // y < 19 has a second encoding, y + p; x = 0 has one with the sign bit set.
      const shifted = y < 19n ? [littleEndian((y + p) | ((x & 1n) << 255n))] : []
      const signed = x === 0n ? [littleEndian(y | (1n << 255n))] : []
      return [canonical, ...shifted, ...signed]
    })
    t.equal(new Set(encodings.map((bytes) => toBase64(bytes))).size, 8 + 2 + 1 + 2 - 0)
    const R = encode(times(nonce, base))
    const A = encode(times(secret, base))
    for (const point of encodings) {
      const name = Buffer.from(point).toString('hex')
      t.match(decodePublicKey(toBase64(encodeSpki(point))), { kind: 'refused' }, `key ${name}`)
      for (const S of [0n, nonce]) {
        const asKey = Buffer.concat([R, littleEndian(S)])
        t.notOk(verifyStrict(point, message, asKey), `A ${name}`)
        const forged = mod(challenge(point, A) * secret, order)
        t.notOk(verifyStrict(A, message, Buffer.concat([point, littleEndian(forged)])), `R ${name}`)
      }
    }
    t.end()
  },
)

await t.test('a key with torsion cannot be registered', (t) => {
  const mixed = encode(add(times(secret, base), torsion))
  const sound = encode(times(secret, base))
  t.match(decodePublicKey(toBase64(encodeSpki(sound))), { kind: 'ok' })
  t.match(decodePublicKey(toBase64(encodeSpki(mixed))), { refusal: { code: 'BODY_INVALID' } })
  t.end()
})

await t.test('wrong lengths are false, never an exception', (t) => {
  const A = encode(times(secret, base))
  for (const length of [0, 31, 33, 64]) {
    t.notOk(verifyStrict(new Uint8Array(length), message, new Uint8Array(64)), `key ${length}`)
  }
  for (const length of [0, 32, 63, 65, 128]) {
    t.notOk(verifyStrict(A, message, new Uint8Array(length)), `signature ${length}`)
  }
  t.end()
})

await t.test('property: agrees with node:crypto on honest and on damaged signatures', (t) => {
  const pair = generateKeyPairSync('ed25519')
  const publicKey = pair.publicKey.export({ format: 'der', type: 'spki' }).subarray(12)
  let refused = 0
  fc.assert(
    fc.property(
      fc.uint8Array({ maxLength: 200 }),
      fc.option(fc.tuple(fc.nat(63), fc.nat(7)), { nil: undefined }),
      (text, flip) => {
        const signature = sign(null, text, pair.privateKey)
        if (flip !== undefined) {
          const [at, bit] = flip
          signature[at] = (signature[at] as number) ^ (1 << bit)
        }
        const ours = verifyStrict(publicKey, text, signature)
        t.equal(ours, flip === undefined)
        t.equal(ours, verify(null, text, pair.publicKey, signature))
        if (!ours) refused++
      },
    ),
    { numRuns: 300 },
  )
  t.ok(refused > 20, 'the property was not idle')
  t.end()
})

await t.test('property: random bytes never verify, in either library', (t) => {
  const A = encode(times(secret, base))
  fc.assert(
    fc.property(
      fc.uint8Array({ minLength: 64, maxLength: 64 }),
      fc.uint8Array({ maxLength: 50 }),
      (signature, text) => {
        t.notOk(verifyStrict(A, text, signature))
      },
    ),
    { numRuns: 50 },
  )
  t.end()
})
