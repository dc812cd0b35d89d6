// @integration
/** The files that the clients in other languages are tested with say what this code does. */
import t from 'tap'
import { checkReceiptFile } from '../../../src/core/audit/receipt/index.js'
import {
  canonicalText,
  decodeCanonical,
  messageDigest,
  payloadType,
  signBody,
  toHex,
  type Json,
  type JsonObject,
  type PayloadWord,
} from '../../../src/core/signing/index.js'
import { signerFromSeed } from '../../../src/core/signing/key-file.js'
import { readRepositoryFile } from '../../support/repository.js'
import { provenBy, type ReceiptCase } from './receipt-verdict.js'
import { useCases } from './use-cases.js'

interface Signed {
  readonly word: PayloadWord
  readonly body: string
}

const { values, notCanonical, notUtf8, digests, message } = JSON.parse(
  readRepositoryFile('test/fixtures/signing.json'),
) as {
  readonly values: readonly { readonly json: string; readonly canonical: string | null }[]
  readonly notCanonical: readonly string[]
  readonly notUtf8: readonly string[]
  readonly digests: readonly (Signed & { readonly digest: string })[]
  readonly message: Signed & { readonly seed: string; readonly signature: string }
}

await t.test('canonical JSON', (t) => {
  for (const { json, canonical } of values) {
    const encode = (): string => canonicalText(JSON.parse(json) as Json)
    if (canonical === null) t.throws(encode, { code: 'VALUE_NOT_CANONICAL' }, json)
    else t.equal(encode(), canonical, json)
  }
  const refused = [
    ...notCanonical.map((text) => Buffer.from(text)),
    ...notUtf8.map((hex) => Buffer.from(hex, 'hex')),
  ]
  for (const bytes of refused) t.equal(decodeCanonical(bytes).kind, 'refused', toHex(bytes))
  t.end()
})

await t.test('digests, and the signed message of the manual', (t) => {
  for (const { word, body, digest } of digests) {
    t.equal(messageDigest(payloadType(word), Buffer.from(body)), digest, word)
  }
  const signer = signerFromSeed(Buffer.from(message.seed, 'hex'))
  const body = JSON.parse(message.body) as JsonObject
  t.equal(toHex(signBody(payloadType(message.word), body, signer).signature), message.signature)
  t.match(readRepositoryFile('docs/reference/signing.md'), message.body)
  t.match(readRepositoryFile('docs/reference/signing.md'), message.signature)
  t.end()
})

await t.test('recorded receipts', (t) => {
  const lines = readRepositoryFile('test/fixtures/receipts.ndjson').trimEnd().split('\n')
  for (const line of lines) {
    const { name, receipt, clusterId, proves } = JSON.parse(line) as ReceiptCase
    t.strictSame(provenBy(receipt, clusterId), proves, name)
  }
  t.end()
})

await t.test('a standing approval covers the uses that the cases say, and no others', async (t) => {
  for (const { name, isValid, make } of await useCases()) {
    if (isValid === undefined) continue
    const receipt = make()
    const [, clusterId = ''] = receipt.proof.checkpoint.origin.split('/')
    const { verdict } = checkReceiptFile(
      { kind: 'receipt', receipt },
      { kind: 'genesis', clusterId },
    )
    t.equal(verdict, isValid ? 'valid' : 'invalid', name)
  }
})
