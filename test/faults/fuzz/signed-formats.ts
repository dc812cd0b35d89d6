/** Fuzz targets for signed or hashed formats: canonical JSON, envelopes and their bodies, signed notes and receipts. */
import assert from 'node:assert/strict'
import canonicalize from 'canonicalize'
import {
  decodeBody,
  decodeDocument,
  decodeGenesis,
  genesisDocuments,
  featureLevelMax,
} from '../../../src/core/approval/index.js'
import {
  checkProof,
  parseCheckpoint,
  parseProofFile,
  parseSubmission,
  parseTrustPolicy,
  renderProofFile,
  renderTrustPolicy,
} from '../../../src/core/audit/index.js'
import { checkReceiptFile, decodeReceiptFile } from '../../../src/core/audit/receipt/index.js'
import {
  decodeCanonical,
  decodeDetached,
  decodeVerifierKey,
  ed25519NoteVerifier,
  encodeCanonical,
  encodeVerifierKey,
  envelopeFromJson,
  envelopeToJson,
  jointFromJson,
  parseNote,
  payloadType,
  payloadWord,
  renderNote,
  verifyNote,
  type Json,
  type JsonObject,
} from '../../../src/core/signing/index.js'
import { exampleCosigner, ExampleLog, vkeyOf } from '../../support/example-log.js'
import { NaiveTree } from '../../support/naive-tree.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { minute } from '../../support/state-machine/harness.js'
import { geneses, oneOfEach, submitted } from './recorded.js'
import { refusedWith, utf8, type Parser, type Target } from './target.js'

const textOf = (bytes: Uint8Array): string => Buffer.from(bytes).toString()

/**
 * Canonicalizes the input if it is JSON. Few mutations stay canonical, so they would otherwise never reach the later
 * checks.
 */
function inOrder(input: Uint8Array): Uint8Array {
  try {
    return encodeCanonical(JSON.parse(textOf(input)) as Json)
  } catch (thrown) {
    if (!(thrown instanceof SyntaxError)) refusedWith(thrown, 'VALUE_NOT_CANONICAL')
    return input
  }
}

function jsonIn(input: Uint8Array): Json {
  const decoded = decodeCanonical(inOrder(input))
  return decoded.kind === 'ok' ? decoded.value : null
}

/** Splits the input into its first line and the rest. */
function headed(input: Uint8Array): readonly [string, Uint8Array] {
  const end = input.indexOf(10)
  return [textOf(input.subarray(0, Math.max(end, 0))), input.subarray(end + 1)]
}

const json = ['{"":[null,true,-0.5,1e-7],"a":{"b":"\\n\\u001f€😀"}}', '9007199254740991', '[[[]]]']

export const canonicalJson: Target = [
  {
    name: 'decode',
    seeds: json.map(utf8),
    run(input) {
      const decoded = decodeCanonical(input)
      if (decoded.kind === 'refused') return false
      assert.deepEqual(utf8(canonicalize(decoded.value) ?? ''), new Uint8Array(input))
      return true
    },
  },
  {
    name: 'encode',
    seeds: [...json, '{"b":1.0, "10":-0, "9":"\\ud83d\\ude00", "__proto__":{"a,b":1E2}}'].map(utf8),
    run(input) {
      const encoded = inOrder(input)
      if (encoded === input) return false
      assert.equal(textOf(encoded), canonicalize(JSON.parse(textOf(input))))
      assert.equal(decodeCanonical(encoded).kind, 'ok')
      return true
    },
  },
]

const bodies = submitted
  .filter(({ envelope }) => decodeBody(envelope, featureLevelMax).kind === 'ok')
  .map(({ envelope }) => ({ envelope, body: jsonIn(envelope.body) as JsonObject }))

const namesIn = (value: Json): string => String(textOf(encodeCanonical(value)).match(/"\w+":/g))

/** Returns true if the lowest or the highest feature level accepts the input. */
const atSomeLevel = (decode: (level: number) => { readonly kind: string }): boolean =>
  [1, featureLevelMax].map(decode).some(({ kind }) => kind === 'ok')

const systemWrites = bodies
  .flatMap(({ body }) => (body['ops'] ?? []) as readonly { path: string; value?: Json }[])
  .concat(geneses.flatMap(documentsOf))
  .flatMap(({ path, value }) => (path.startsWith('/sys/') && value ? [{ path, value }] : []))

export const envelopes: Target = [
  {
    name: 'envelope',
    seeds: bodies.slice(0, 2).map(({ envelope }) => encodeCanonical(envelopeToJson(envelope))),
    run(input) {
      const given = jsonIn(input)
      jointFromJson(given)
      const decoded = envelopeFromJson(given)
      if (decoded.kind === 'refused') return false
      assert.deepEqual(envelopeToJson(decoded.envelope), given)
      return true
    },
  },
  {
    name: 'body',
    seeds: oneOfEach(bodies, ({ envelope, body }) => envelope.type + namesIn(body)).map(
      ({ envelope }) => utf8(`${payloadWord(envelope.type) ?? ''}\n${textOf(envelope.body)}`),
    ),
    run(input) {
      const [word, rest] = headed(input)
      const body = inOrder(rest)
      const keyId = /"keyId":"(\w+)"/.exec(textOf(body))?.[1] ?? ''
      const type = payloadType('propose').replace('propose', () => word)
      return atSomeLevel((level) => decodeBody({ type, body, keyId }, level))
    },
  },
  {
    name: 'document under /sys/',
    seeds: oneOfEach(systemWrites, ({ value }) => namesIn(value))
      .filter((write) => decodeDocument({ action: 'put', ...write }).kind === 'ok')
      .map(({ path, value }) => utf8(`${path}\n${JSON.stringify(value)}`)),
    run(input) {
      const [path, rest] = headed(input)
      const value = jsonIn(rest)
      return atSomeLevel((level) => decodeDocument({ action: 'put', path, value }, level))
    },
  },
  {
    name: 'detached part',
    seeds: submitted
      .flatMap(({ detached }) => detached)
      .filter((part) => decodeDetached(part).kind === 'ok')
      .slice(0, 3),
    run: (input) => decodeDetached(inOrder(input)).kind === 'ok',
  },
  {
    name: 'genesis',
    seeds: geneses.slice(-1),
    run: (input) => decodeGenesis(inOrder(input)).kind === 'ok',
  },
]

function documentsOf(bytes: Uint8Array): readonly { path: string; value: Json }[] {
  const decoded = decodeGenesis(bytes)
  return decoded.kind === 'ok'
    ? genesisDocuments(decoded.genesis).map(([path, value]) => ({ path, value }))
    : []
}

const log = new ExampleLog(1)
const witness = exampleCosigner(2)
const tree = NaiveTree.ofSize(13)
const note = log.note(tree, 13, [witness])
const policyText = `log ${log.vkey}\nwitness w ${vkeyOf(witness)} https://w.example\ngroup g any w\nquorum g\n`
const policy = parseTrustPolicy(utf8(policyText))
assert.ok(policy.kind === 'ok')

export const notes: Target = [
  {
    name: 'signed note',
    seeds: [utf8(renderNote(note))],
    run(input) {
      const read = parseNote(input)
      if (read.kind === 'refused') return false
      assert.equal(renderNote(read.value), textOf(input))
      parseCheckpoint(read.value.text)
      const isSigned = verifyNote(read.value, [ed25519NoteVerifier(log.key)]).kind === 'ok'
      if (isSigned) assert.equal(read.value.text, note.text)
      return true
    },
  },
  {
    name: 'proof file',
    seeds: [utf8(log.proofFile(tree, 5, 13, [witness]))],
    run(input) {
      const read = parseProofFile(input)
      if (read.kind === 'refused') return false
      assert.equal(renderProofFile(read.value), textOf(input))
      const { verdict } = checkProof(read.value, policy.value, tree.leaf(5))
      if (verdict === 'valid') assert.equal(read.value.index, 5n)
      return true
    },
  },
  {
    name: 'trust policy',
    seeds: [utf8(policyText)],
    run(input) {
      const read = parseTrustPolicy(input)
      if (read.kind === 'refused') return false
      assert.equal(parseTrustPolicy(utf8(renderTrustPolicy(read.value))).kind, 'ok')
      return true
    },
  },
  {
    name: 'submission to a witness',
    seeds: [utf8(log.submission(tree, 4, 13))],
    run: (input) => parseSubmission(input).kind === 'ok',
  },
  {
    name: 'verifier key',
    seeds: [log.vkey, vkeyOf(witness)].map(utf8),
    run(input) {
      const read = decodeVerifierKey(textOf(input))
      if (read.kind === 'refused') return false
      assert.deepEqual(decodeVerifierKey(encodeVerifierKey(read.value)), read)
      return true
    },
  },
]

/** Checks that a mutated receipt which still verifies reports the same change. */
async function receiptOf(
  name: string,
  story: (harness: ReceiptHarness) => string,
): Promise<Parser> {
  const harness = new ReceiptHarness()
  harness.tick(minute)
  const seed = await harness.receiptBytes(story(harness))
  const reportOn = (input: Uint8Array) => {
    const read = decodeReceiptFile(inOrder(input))
    return read.kind === 'ok' ? checkReceiptFile(read.value, harness.trust) : undefined
  }
  const truth = reportOn(seed)?.change
  return {
    name,
    seeds: [seed],
    run(input) {
      const report = reportOn(input)
      if (report?.verdict === 'valid') assert.deepEqual(report.change, truth)
      return report !== undefined
    },
  }
}

export const receipts: Target = [
  await receiptOf('receipt', (harness) => harness.activated({ '/prod/limit': 25 })),
  await receiptOf('receipt after a restore', (harness) => {
    harness.activated({ '/prod/limit': 25 })
    harness.restore()
    return harness.activated({ '/prod/limit': 26 })
  }),
]
