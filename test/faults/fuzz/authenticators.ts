/** Fuzz targets for the keys and signatures of passkeys and security keys. */
import assert from 'node:assert/strict'
import { SoftAuthenticator } from '../../../cluster/soft-authenticator.js'
import { authenticatorAlgorithms, decodeAssertion } from '../../../src/core/signing/assertion.js'
import {
  decodeCanonical,
  decodePersonKey,
  encodeAssertion,
  encodeCanonical,
  p256SignatureFromDer,
  verifyStrict,
  type Json,
  type KeyDescription,
} from '../../../src/core/signing/index.js'
import { utf8, type Target } from './target.js'

const message = utf8('the message')

const signed = authenticatorAlgorithms.map((algorithm) => {
  const key = new SoftAuthenticator(algorithm, 'fuzz')
  const decoded = decodePersonKey(key.description)
  assert.ok(decoded.kind === 'ok')
  return { ...decoded, description: key.description, signature: key.sign(message) }
})

export const authenticators: Target = [
  {
    name: 'assertion',
    seeds: signed.map(({ signature }) => signature),
    run(input) {
      const bytes = Uint8Array.from(input)
      for (const { publicKey, signature } of signed) {
        if (verifyStrict(publicKey, message, bytes)) assert.deepEqual(bytes, signature)
      }
      const decoded = decodeAssertion(bytes)
      if (decoded.kind === 'refused') return false
      assert.deepEqual(encodeAssertion(decoded.value), bytes)
      return true
    },
  },
  {
    name: 'key',
    seeds: signed.map(({ description }) => encodeCanonical(description as unknown as Json)),
    run(input) {
      const json = decodeCanonical(input)
      const given = (json.kind === 'ok' ? json.value : null) as KeyDescription | null
      if (typeof given?.publicKey !== 'string') return false
      const decoded = decodePersonKey(given)
      if (decoded.kind === 'refused') return false
      for (const { keyId, publicKey, signature } of signed) {
        verifyStrict(decoded.publicKey, message, signature)
        if (decoded.keyId === keyId) assert.deepEqual(decoded.publicKey, publicKey)
      }
      return true
    },
  },
  {
    name: 'ECDSA signature in DER',
    seeds: [Buffer.from(`3045022100${'81'.repeat(32)}0220${'7f'.repeat(32)}`, 'hex')],
    run(input) {
      const signature = p256SignatureFromDer(input)
      if (signature === null) return false
      assert.equal(signature.length, 64)
      assert.ok((signature[32] ?? 0) < 0x80)
      return true
    },
  },
]
