// @integration
/** The page, the verifier of one file and some machines lack libsodium: what they have instead must answer the same. */
import { createHash } from 'node:crypto'
import { ed25519, ED25519_TORSION_SUBGROUP } from '@noble/curves/ed25519.js'
import sodium from 'sodium-native'
import t from 'tap'
import node from '../../../src/core/signing/ed25519-without-sodium.js'
import { Buffer as PageBuffer } from '../../../src/core/signing/in-browser/buffer.js'
import { hash } from '../../../src/core/signing/in-browser/crypto.js'
import page from '../../../src/core/signing/in-browser/sodium.js'
import { fromHex, sha256 } from '../../../src/core/signing/index.js'
import { signerFromSeed } from '../../../src/core/signing/key-file.js'
import { strictVerifier } from '../../../src/core/signing/verify.js'

const bytesOf = (text: string): Uint8Array => sha256(new TextEncoder().encode(text))
const hex = (text: string): Uint8Array => fromHex(text) ?? new Uint8Array()

await t.test('a point is sound for both or for neither', (t) => {
  const some = Array.from({ length: 400 }, (_, at) => bytesOf(`point ${at}`))
  const edges = [
    `01${'00'.repeat(31)}`,
    `01${'00'.repeat(30)}80`,
    '00'.repeat(32),
    `${'00'.repeat(31)}80`,
    `ec${'ff'.repeat(30)}7f`,
    `ed${'ff'.repeat(30)}7f`,
    `ee${'ff'.repeat(30)}7f`,
    'ff'.repeat(32),
    '26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05',
    'c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a',
  ].map(hex)
  let sound = 0
  for (const point of [...some, ...edges]) {
    const expected = sodium.crypto_core_ed25519_is_valid_point(Buffer.from(point))
    if (expected) sound += 1
    if (node.crypto_core_ed25519_is_valid_point(point) !== expected) {
      t.fail(Buffer.from(point).toString('hex'))
    }
  }
  t.ok(sound > 10 && sound < 100, `${sound} of them are sound`)
  t.end()
})

await t.test('a signature verifies for both or for neither', (t) => {
  for (let at = 0; at < 20; at += 1) {
    const signer = signerFromSeed(bytesOf(`key ${at}`))
    const message = bytesOf(`message ${at}`)
    const signature = signer.sign(message)
    const key = signer.publicKeySpki.slice(-32)
    t.ok(node.crypto_sign_verify_detached(signature, message, key))
    t.ok(page.crypto_sign_verify_detached(signature, message, key))
    for (const bit of [0, 255, 256, 500]) {
      const other = signature.slice()
      other[bit >> 3] = (other[bit >> 3] ?? 0) ^ (1 << (bit & 7))
      const expected = sodium.crypto_sign_verify_detached(
        Buffer.from(other),
        Buffer.from(message),
        Buffer.from(key),
      )
      t.equal(node.crypto_sign_verify_detached(other, message, key), expected)
      t.equal(page.crypto_sign_verify_detached(other, message, key), expected)
    }
  }
  t.end()
})

await t.test('a key with any of the seven torsion parts is unsound for both', (t) => {
  const { Point } = ed25519
  for (const torsion of ED25519_TORSION_SUBGROUP.map((point) => Point.fromHex(point))) {
    for (const scalar of [1n, 2n, 0x1234567890abcdefn]) {
      const key = Point.BASE.multiplyUnsafe(scalar).add(torsion).toBytes()
      t.equal(sodium.crypto_core_ed25519_is_valid_point(key), torsion.is0())
      t.equal(node.crypto_core_ed25519_is_valid_point(key), torsion.is0())
    }
  }
  t.end()
})

await t.test('any 32 bytes as key or as R, on the curve or not, are refused by both', (t) => {
  const signer = signerFromSeed(bytesOf('key'))
  const message = new Uint8Array()
  const key = signer.publicKeySpki.slice(-32)
  const signature = signer.sign(message)
  for (const isValid of [strictVerifier(sodium), strictVerifier(node)]) {
    t.ok(isValid(key, message, signature))
    const accepted = Array.from({ length: 100 }, (_, at) => bytesOf(`point ${at}`)).filter(
      (point) =>
        isValid(point, message, signature) ||
        isValid(key, message, Buffer.concat([point, signature.subarray(32)])),
    )
    t.same(accepted, [])
  }
  t.end()
})

await t.test('hashes of the page are those of Node, at every length of a block', (t) => {
  for (let length = 0; length < 300; length += 1) {
    const message = Uint8Array.from({ length }, (_, at) => (at * 7 + length) % 256)
    const expected = createHash('sha256').update(message).digest('hex')
    const binary = Buffer.from(hash('sha256', message, 'binary'), 'latin1').toString('hex')
    if (hash('sha256', message, 'hex') !== expected || binary !== expected)
      t.fail(`SHA-256 of ${length}`)
  }
  t.pass('all of them')
  t.end()
})

await t.test('hex and base64 of the page are those of Node, and so is what is none', (t) => {
  const texts = [
    '',
    'ab',
    'AB',
    'a',
    'abc',
    'zz',
    'ab zz',
    'YQ==',
    'YQ',
    'YR==',
    'Y Q==',
    'YWI=',
    '_-8=',
  ]
  for (const encoding of ['hex', 'base64'] as const) {
    for (const text of texts) {
      const own = PageBuffer.from(text, encoding)
      const node = Buffer.from(text, encoding)
      const isText = node.toString(encoding) === text
      t.equal(own.toString(encoding) === text, isText, `${encoding} ${text}`)
      if (isText) t.same([...own], [...node])
    }
  }
  const whole = PageBuffer.concat([PageBuffer.from([1, 2]), PageBuffer.from('03', 'hex')])
  t.same([...whole], [1, 2, 3])
  t.equal(PageBuffer.byteLength('ü'), 2)
  t.equal(PageBuffer.from([65, 252]).toString('latin1'), 'Aü')
  t.equal(PageBuffer.from('A\u00c3\u00bc', 'latin1').toString('utf8'), 'Aü')
  t.end()
})
