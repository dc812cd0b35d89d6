/**
 * The cases of test/fixtures/authenticators.json, each with the result that the protocol requires. To write the file:
 *
 *   npm run build && node dist/test/core/signing/authenticator-vectors.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { p256 } from '@noble/curves/nist.js'
import {
  SoftAuthenticator,
  softOrigin,
  type Deviation,
} from '../../../cluster/soft-authenticator.js'
import { authenticatorAlgorithms } from '../../../src/core/signing/assertion.js'
import {
  isEs256,
  isWebAuthn,
  pae,
  payloadType,
  previewBytes,
  encodeSpki,
  toBase64,
  toHex,
  type AuthenticatorAlgorithm,
  type KeyDescription,
} from '../../../src/core/signing/index.js'
import { encodeP256Spki } from '../../../src/core/signing/p256.js'
import { otherClientData, refusedClientData, writtenAs } from './client-data-forms.js'
import { littleEndian, order as edOrder } from './edge-signatures.js'

export interface KeyCase {
  readonly name: string
  readonly key: KeyDescription
  /** Null if the key must be refused. */
  readonly keyId: string | null
}

export interface SignatureCase {
  readonly name: string
  readonly key: KeyDescription
  /** The message and the signature are in hex. */
  readonly message: string
  readonly signature: string
  readonly isValid: boolean
}

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)
const body = utf8('{"v":1}')
const message = pae(payloadType('approve'), body)
const { n: order, p: prime } = p256.Point.CURVE()

const bigEndian = (value: bigint): Uint8Array => littleEndian(value).reverse()
const numberOf = (bytes: Uint8Array): bigint => BigInt(`0x${toHex(bytes)}`)

function replaced(bytes: Uint8Array, at: number, part: ArrayLike<number>): Uint8Array {
  const copy = Uint8Array.from(bytes)
  copy.set(part, at)
  return copy
}

type Rows = Readonly<Record<string, Uint8Array>>

function signatureCases(algorithm: AuthenticatorAlgorithm): readonly SignatureCase[] {
  const key = new SoftAuthenticator(algorithm, 'vector')
  const by = (deviation: Deviation): Uint8Array => key.sign(message, { counter: 7, ...deviation })
  const usual = by({})
  const r = 1
  const s = 33
  const valid: Rows = {
    'as usual': usual,
    'without a counter': by({ counter: 0 }),
    'with the highest counter': by({ counter: 2 ** 32 - 1 }),
    'with a verified user and reserved flags': by({ flags: 0x27 }),
  }
  const invalid: Rows = {
    'of another message': key.sign(pae(payloadType('reject'), body)),
    'of a preview': key.sign(previewBytes(message)),
    'by another key': new SoftAuthenticator(algorithm, 'other').sign(message),
    'for another relying party': by({ rpId: isWebAuthn(algorithm) ? 'example.org' : 'ssh:other' }),
    'without a touch': by({ flags: 0x04 }),
    'eligible for backups, by a device-bound key': by({ flags: 0x09 }),
    'with attested data announced': by({ flags: 0x41 }),
    'with extensions announced, and none there': by({ flags: 0x81 }),
    'with extensions that are not announced': by({ extensions: Uint8Array.of(0xa0) }),
    'with the counter raised afterwards': replaced(usual, 103, [8]),
    'with a byte behind it': Buffer.concat([usual, Uint8Array.of(0x20)]),
    'without its last byte': usual.subarray(0, -1),
    'with a length beyond its end': replaced(usual, 65, [1, 0xff]),
    'with 36 bytes of authenticator data': replaced(usual, 65, [0, 36]),
    'the core alone': usual.subarray(1, 65),
    empty: new Uint8Array(),
    ...Object.fromEntries(
      [0, 1, 2, 3, 4, 5]
        .filter((kind) => kind !== usual[0])
        .map((kind) => [`with the kind byte ${kind}`, replaced(usual, 0, [kind])]),
    ),
    ...(isEs256(algorithm)
      ? {
          'with a high s': replaced(usual, s, bigEndian(order - numberOf(usual.subarray(s, 65)))),
          'with r = 0': replaced(usual, r, bigEndian(0n)),
          'with s = 0': replaced(usual, s, bigEndian(0n)),
          'with r = s = 0': replaced(usual, r, new Uint8Array(64)),
          'with r = n': replaced(usual, r, bigEndian(order)),
        }
      : {
          'with S + L': replaced(
            usual,
            s,
            littleEndian(numberOf(usual.slice(s, 65).reverse()) + edOrder),
          ),
          'a plain signature by the same secret': key.asPlainKey().sign(message),
        }),
  }
  const more = isWebAuthn(algorithm)
    ? browserRows(by)
    : { valid: {}, invalid: { 'with extensions': by(extended(1)) } }
  return [
    ...casesOf(key.description, { ...valid, ...more.valid }, true),
    ...casesOf(key.description, { ...invalid, ...more.invalid }, false),
  ]
}

const extended = (bytes: number): Deviation => ({ flags: 0x81, extensions: new Uint8Array(bytes) })

function browserRows(by: (deviation: Deviation) => Uint8Array): { valid: Rows; invalid: Rows } {
  const edited = (from: string | RegExp, to: string): Uint8Array =>
    by({ clientData: (usual) => usual.replace(from, to) })
  const ofLength = (length: number): Uint8Array =>
    by({ clientData: (usual) => `${`${usual.slice(0, -1)},"more":"`.padEnd(length - 2, 'x')}"}` })
  const written = (forms: Readonly<Record<string, string>>): Rows =>
    Object.fromEntries(Object.entries(forms).map(([name, form]) => [name, by(writtenAs(form))]))
  return {
    valid: {
      'without crossOrigin': edited(',"crossOrigin":false', ''),
      ...written(otherClientData),
      'with 1024 bytes of client data': ofLength(1024),
      'with 512 bytes of authenticator data': by(extended(475)),
    },
    invalid: {
      'on another origin': by({ origin: 'https://wiki.example.com' }),
      'on an origin that begins alike': by({ origin: `${softOrigin}.example.org` }),
      'on another port': by({ origin: `${softOrigin}:8443` }),
      'over http': by({ origin: softOrigin.replace('https', 'http') }),
      'of a registration': edited('webauthn.get', 'webauthn.create'),
      'in a frame of another site': edited('false', 'true,"topOrigin":"https://example.org"'),
      'with a number before crossOrigin': edited(',"cross', ',"a":1,"cross'),
      'with padding after the challenge': edited('","origin', '=","origin'),
      ...written(refusedClientData),
      'with no client data': edited(/.*/, ''),
      'with 1025 bytes of client data': ofLength(1025),
      'with 513 bytes of authenticator data': by(extended(476)),
    },
  }
}

function syncedCases(): readonly SignatureCase[] {
  const origins = ['https://example.com:8443', softOrigin]
  const key = new SoftAuthenticator('webauthn-es256', 'synced', { deviceBound: 'no', origins })
  const valid = {
    synced: key.sign(message),
    'synced, on its second origin': key.sign(message, { origin: softOrigin }),
    'registered as synced, and not eligible for backups': key.sign(message, { flags: 0x01 }),
  }
  const invalid = { 'backed up, and not eligible for it': key.sign(message, { flags: 0x11 }) }
  return [...casesOf(key.description, valid, true), ...casesOf(key.description, invalid, false)]
}

function plainKeyCases(): readonly SignatureCase[] {
  const key = new SoftAuthenticator('sk-ssh-ed25519', 'vector')
  const plain = { algorithm: 'ed25519', publicKey: key.description.publicKey } as const
  const assertion = key.sign(message)
  const invalid = { 'an assertion': assertion, 'the core of one': assertion.subarray(1, 65) }
  return [
    ...casesOf(plain, { 'as usual': key.asPlainKey().sign(message) }, true),
    ...casesOf(plain, invalid, false),
  ]
}

function casesOf(key: KeyDescription, rows: Rows, isValid: boolean): readonly SignatureCase[] {
  return Object.entries(rows).map(([name, signature]) => ({
    name: `${key.algorithm ?? ''}: ${name}`,
    key,
    message: toHex(message),
    signature: toHex(signature),
    isValid,
  }))
}

function keyCases(): readonly KeyCase[] {
  const local = { rpId: 'localhost', origins: ['http://localhost:7301', 'http://localhost:7302'] }
  const good = {
    ...Object.fromEntries(
      authenticatorAlgorithms.map((each) => [each, new SoftAuthenticator(each, 'vector')]),
    ),
    synced: new SoftAuthenticator('webauthn-es256', 'vector', { deviceBound: 'no' }),
    'on localhost': new SoftAuthenticator('webauthn-es256', 'vector', local),
    'another application': new SoftAuthenticator('sk-ssh-ed25519', 'vector', { rpId: 'ssh:work' }),
  }
  const { description: passkey, publicKeySpki } = new SoftAuthenticator('webauthn-es256', 'vector')
  const { description: ssh } = new SoftAuthenticator('sk-ssh-ed25519', 'vector')
  const saying = (fields: object, key: KeyDescription = passkey) => ({
    ...key,
    authenticator: { ...key.authenticator, ...fields },
  })
  const on = (...origins: readonly string[]) => saying({ origins })
  const point = publicKeySpki.subarray(-65)
  const withPoint = (bytes: Uint8Array) => ({
    ...passkey,
    publicKey: toBase64(encodeP256Spki(bytes)),
  })
  const atZero = p256.Point.fromBytes(Uint8Array.of(2, ...bigEndian(0n))).toBytes(false)
  const bad = {
    'a point off the curve': withPoint(replaced(point, 64, [(point[64] ?? 0) ^ 1])),
    'a point with x + p': withPoint(replaced(atZero, 1, bigEndian(prime))),
    'a point of zeros': withPoint(replaced(point, 1, new Uint8Array(64))),
    'a compressed point': withPoint(p256.Point.fromBytes(point).toBytes(true)),
    'a hybrid point': withPoint(replaced(point, 0, [6 + ((point[64] ?? 0) & 1)])),
    'a byte behind the point': withPoint(Uint8Array.of(...point, 0)),
    'an Ed25519 key for ES256': { ...passkey, publicKey: ssh.publicKey },
    'a P-256 key for Ed25519': { ...ssh, publicKey: passkey.publicKey },
    'an Ed25519 key of small order': { ...ssh, publicKey: toBase64(encodeSpki(littleEndian(1n))) },
    'an unknown algorithm': { ...passkey, algorithm: 'webauthn-rs256' },
    'no authenticator': { algorithm: ssh.algorithm, publicKey: ssh.publicKey },
    'a plain key with an authenticator': { ...ssh, algorithm: 'ed25519' },
    'an unknown member': saying({ note: 'mine' }),
    'deviceBound as a boolean': saying({ deviceBound: true }),
    'an empty credential id': saying({ credentialId: '' }),
    'an IP address': saying({ rpId: '127.0.0.1', origins: ['https://127.0.0.1'] }),
    'a relying party in upper case': saying({ rpId: 'Example.com' }),
    'no origin': on(),
    'origins out of order': on(softOrigin, 'https://example.com'),
    'an origin twice': on(softOrigin, softOrigin),
    '17 origins': on(...Array.from({ length: 17 }, (_, at) => `${softOrigin}:${7310 + at}`)),
    'an origin over http': on('http://ops.example.com'),
    'an origin of another domain': on('https://badexample.com'),
    'an origin with a path': on(`${softOrigin}/`),
    'an origin with the usual port': on(`${softOrigin}:443`),
    'an origin with a quote': on('https://a".example.com'),
    'an ssh key for a domain': saying({ rpId: 'example.com' }, ssh),
    'an ssh key with origins': saying({ origins: [softOrigin] }, ssh),
  }
  return [
    ...Object.entries(good).map(([name, { description: key, keyId }]) => ({ name, key, keyId })),
    ...Object.entries(bad).map(([name, key]) => ({
      name,
      key: key as KeyDescription,
      keyId: null,
    })),
  ]
}

export const vectors = {
  keys: keyCases(),
  signatures: [
    ...authenticatorAlgorithms.flatMap(signatureCases),
    ...syncedCases(),
    ...plainKeyCases(),
  ],
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) {
  const linesOf = (cases: readonly object[]): string =>
    `[\n${cases.map((each) => JSON.stringify(each)).join(',\n')}\n]`
  const text = `{"keys":${linesOf(vectors.keys)},"signatures":${linesOf(vectors.signatures)}}\n`
  writeFileSync('test/fixtures/authenticators.json', text)
}
