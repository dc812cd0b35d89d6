// @integration
/** Signatures of passkeys and security keys: one encoding each, and the same answer from every library. */
import { createPublicKey, generateKeyPairSync, sign, verify } from 'node:crypto'
import fc from 'fast-check'
import sodium from 'sodium-native'
import t from 'tap'
import { SoftAuthenticator } from '../../../cluster/soft-authenticator.js'
import { authenticatorAlgorithms, readCounter } from '../../../src/core/signing/assertion.js'
import byNode from '../../../src/core/signing/ed25519-without-sodium.js'
import { verify as p256ByPage } from '../../../src/core/signing/in-browser/p256.js'
import byPage from '../../../src/core/signing/in-browser/sodium.js'
import {
  decodePersonKey,
  envelopeFromJson,
  envelopeToJson,
  p256SignatureFromDer,
  payloadType,
  previewBytes,
  sha256,
  signBody,
  verifyPreview,
  verifyStrict,
  type KeyDescription,
  type PublicKey,
} from '../../../src/core/signing/index.js'
import { verifyP256 } from '../../../src/core/signing/p256.js'
import { strictVerifier } from '../../../src/core/signing/verify.js'
import { readRepositoryFile } from '../../support/repository.js'
import { casesOf } from '../../support/property-seed.js'
import { vectors } from './authenticator-vectors.js'

const message = new TextEncoder().encode('exactly these bytes')

function publicKeyOf(description: KeyDescription): PublicKey {
  const decoded = decodePersonKey(description)
  if (decoded.kind === 'refused') throw new Error(decoded.refusal.message)
  return decoded.publicKey
}

await t.test('clients in other languages find the same cases in a file', (t) => {
  t.strictSame(JSON.parse(readRepositoryFile('test/fixtures/authenticators.json')), vectors)
  t.end()
})

await t.test('a key has its id, or is refused', (t) => {
  for (const { name, key, keyId } of vectors.keys) {
    const decoded = decodePersonKey(key)
    t.equal(decoded.kind === 'ok' ? decoded.keyId : null, keyId, name)
  }
  const ids = vectors.keys.flatMap(({ keyId }) => keyId ?? [])
  t.equal(new Set(ids).size, ids.length, 'one secret has another id for each kind and page')
  t.end()
})

await t.test('every case has its answer, with each library of Ed25519', (t) => {
  for (const [library, calls] of Object.entries({ sodium, byNode, byPage })) {
    const isSigned = strictVerifier(calls)
    const wrong = vectors.signatures.filter(
      ({ key, message, signature, isValid }) =>
        isSigned(publicKeyOf(key), Buffer.from(message, 'hex'), Buffer.from(signature, 'hex')) !==
        isValid,
    )
    t.strictSame(wrong, [], library)
  }
  t.end()
})

await t.test('no bit of a signature can be changed', (t) => {
  for (const algorithm of authenticatorAlgorithms) {
    const key = new SoftAuthenticator(algorithm, 'bits')
    const publicKey = publicKeyOf(key.description)
    const signature = key.sign(message)
    t.ok(verifyStrict(publicKey, message, signature), algorithm)
    const kept = [...signature.keys()].filter((at) =>
      verifyStrict(publicKey, message, signature.with(at, signature[at]! ^ (1 << (at % 8)))),
    )
    t.strictSame(kept, [], algorithm)
  }
  t.end()
})

await t.test('what OpenSSL signs in DER gets the one encoding, for nodes and for the page', (t) => {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const spki = createPublicKey(privateKey).export({ type: 'spki', format: 'der' })
  // Half of them have a high s, and three of four a zero in front of r or s.
  for (let at = 0; at < 24; at++) {
    const der = sign('sha256', message, privateKey)
    const signature = p256SignatureFromDer(der)!
    t.ok(
      verifyP256(spki, message, signature) &&
        p256ByPage('sha256', message, { key: spki }, signature),
    )
    const other = signature.with(at, signature[at]! ^ 1)
    t.notOk(verifyP256(spki, message, other) || p256ByPage('sha256', message, { key: spki }, other))
    t.equal(p256SignatureFromDer(Buffer.concat([der, Uint8Array.of(0)])), null)
  }
  const short = p256SignatureFromDer(Buffer.from('3006020101020102', 'hex'))
  t.equal(Buffer.from(short!).toString('hex'), `${'1'.padStart(64, '0')}${'2'.padStart(64, '0')}`)
  t.end()
})

await t.test('the high s that is refused here is one that OpenSSL takes', (t) => {
  const { key, signature } = vectors.signatures.find(
    ({ name }) => name === 'sk-ssh-es256: with a high s',
  )!
  const bytes = Buffer.from(signature, 'hex')
  const digest = sha256(Buffer.from(vectors.signatures[0]!.message, 'hex'))
  const spki = Buffer.from(key.publicKey, 'base64')
  const input = { key: spki, format: 'der', type: 'spki', dsaEncoding: 'ieee-p1363' } as const
  const signed = Buffer.concat([bytes.subarray(67), digest])
  t.ok(verify('sha256', signed, input, bytes.subarray(1, 65)))
  t.end()
})

await t.test('a preview is signed like a message, and is none', (t) => {
  const key = new SoftAuthenticator('webauthn-es256', 'preview')
  const publicKey = publicKeyOf(key.description)
  const signature = key.sign(previewBytes(message))
  t.ok(verifyPreview(publicKey, message, signature))
  t.notOk(verifyStrict(publicKey, message, signature))
  t.end()
})

await t.test('an envelope holds an assertion, unless only plain signatures are read', (t) => {
  const envelope = signBody(payloadType('ack'), {}, new SoftAuthenticator('sk-ssh-ed25519', 'json'))
  t.strictSame(envelopeFromJson(envelopeToJson(envelope)), { kind: 'ok', envelope })
  t.match(envelopeFromJson(envelopeToJson(envelope), 'plain'), {
    refusal: { message: 'DSSE envelope: sig is strict base64 of 64 bytes' },
  })
  const ofLength = (length: number): string =>
    envelopeFromJson(envelopeToJson({ ...envelope, signature: new Uint8Array(length) })).kind
  t.strictSame([103, 104, 1603, 1604].map(ofLength), ['refused', 'ok', 'ok', 'refused'])
  t.end()
})

await t.test('the counter is read as it was signed', (t) => {
  const key = new SoftAuthenticator('sk-ssh-ed25519', 'counter')
  const counters = fc.integer({ min: 0, max: 2 ** 32 - 1 })
  fc.assert(
    fc.property(counters, (counter) => readCounter(key.sign(message, { counter })) === counter),
    { numRuns: casesOf(30) },
  )
  t.equal(readCounter(new Uint8Array(64).fill(3)), 0, 'a plain signature has none')
  t.end()
})
