/** Checkpoints and cosignatures: C2SP tlog-checkpoint and tlog-cosignature. */
import fc from 'fast-check'
import t from 'tap'
import {
  cosign,
  cosignatureVerifier,
  cosignedAt,
  makeCosignerKey,
  parseCheckpoint,
  renderCheckpoint,
} from '../../../../src/core/audit/index.js'
import { cosignatureMessage } from '../../../../src/core/audit/checkpoint/cosign.js'
import { parseNote, verifyNote } from '../../../../src/core/signing/index.js'
import { makeNoteKey } from '../../../../src/core/signing/sign-note.js'
import { readRepositoryFile } from '../../../support/repository.js'
import '../../../support/property-seed.js'
import { exampleCosigner, utf8 } from '../../../support/example-log.js'

const fixture = (name: string): string => readRepositoryFile(`test/fixtures/${name}`)
const root = 'CsUYapGGPo4dkMgIAUqom/Xajj7h2fB2MPA3j2jxq2I='
const good = `example.com/log\n5\n${root}\n`

await t.test("C2SP's example, and Go's trees", (t) => {
  const note = parseNote(utf8(fixture('c2sp/checkpoint-example.txt')))
  if (note.kind === 'refused') throw new Error(note.why)
  const checkpoint = parseCheckpoint(note.value.text)
  t.match(checkpoint, {
    kind: 'ok',
    value: { origin: 'example.com/behind-the-sofa', size: 20852163n, extensions: [] },
  })
  const go = JSON.parse(fixture('signed-notes/tlog.json')) as {
    readonly recordHash: { readonly text: string; readonly base64: string }
    readonly formatTree: string
    readonly badTrees: readonly string[]
  }
  const tree = parseCheckpoint(go.formatTree)
  t.match(tree, { kind: 'ok', value: { origin: 'go.sum database tree', size: 123456789012n } })
  if (tree.kind === 'ok') {
    t.equal(Buffer.from(tree.value.root).toString('base64'), go.recordHash.base64)
    t.equal(renderCheckpoint(tree.value), go.formatTree)
  }
  for (const bad of go.badTrees) t.equal(parseCheckpoint(bad).kind, 'refused', bad)
  t.end()
})

await t.test('refused checkpoints', (t) => {
  t.equal(parseCheckpoint(good).kind, 'ok')
  for (const [why, bad] of [
    ['no root line', 'example.com/log\n5\n'],
    ['no size line', 'example.com/log\n'],
    ['nothing', '\n'],
    ['empty origin', good.slice('example.com/log'.length)],
    ['missing final newline', good.slice(0, -1)],
    ['size is a word', good.replace('\n5\n', '\nfive\n')],
    ['size is empty', good.replace('\n5\n', '\n\n')],
    ['size is negative', good.replace('\n5\n', '\n-5\n')],
    ['size has a sign', good.replace('\n5\n', '\n+5\n')],
    ['size has a space', good.replace('\n5\n', '\n 5\n')],
    ['size is above 2^64-1', good.replace('\n5\n', '\n18446744073709551616\n')],
    ['size is hexadecimal', good.replace('\n5\n', '\n0x5\n')],
    ['size is a fraction', good.replace('\n5\n', '\n5.0\n')],
    ['size has a leading zero', good.replace('\n5\n', '\n05\n')],
    ['size in other digits', good.replace('\n5\n', '\n\u0665\n')],
    ['root is not base64', good.replace('CsU', 'C!U')],
    ['root is not padded', good.replace('=\n', '\n')],
    ['root has 31 bytes', `example.com/log\n5\n${Buffer.alloc(31).toString('base64')}\n`],
    ['root has 33 bytes', `example.com/log\n5\n${Buffer.alloc(33).toString('base64')}\n`],
    ['an empty extension line', `${good}\n`],
    ['an empty line among extensions', `${good}more\n\n`],
    ['an origin that opens a cosigned message', good.replace('example.com/log', 'cosignature/v1')],
  ] as const) {
    t.equal(parseCheckpoint(bad).kind, 'refused', why)
  }
  t.match(parseCheckpoint(good.replace('\n5\n', '\n18446744073709551615\n')), {
    kind: 'ok',
    value: { size: 2n ** 64n - 1n },
  })
  t.match(parseCheckpoint(`${good}one\ntwo\n`), { value: { extensions: ['one', 'two'] } })
  const checkpoint = { origin: 'a', size: 0n, root: new Uint8Array(32) }
  for (const bad of [
    { ...checkpoint, origin: '' },
    { ...checkpoint, origin: 'a\nb' },
    { ...checkpoint, origin: 'cosignature/v1' },
    { ...checkpoint, size: -1n },
    { ...checkpoint, size: 2n ** 64n },
    { ...checkpoint, root: new Uint8Array(31) },
  ]) {
    t.throws(() => renderCheckpoint(bad), RangeError)
  }
  t.end()
})

await t.test("the message that C2SP's example of a cosignature signs", (t) => {
  const note = parseNote(utf8(fixture('c2sp/cosignature-example.txt')))
  if (note.kind === 'refused') throw new Error(note.why)
  const { text, signatures } = note.value
  const seconds = cosignedAt(signatures[1]!.signature)
  t.equal(seconds, 1679315147n)
  t.equal(signatures[1]!.keyId, '8d66cf3f')
  const message = fixture('c2sp/cosignature-v1-signed-message-example.txt')
  t.equal(Buffer.from(cosignatureMessage(text, seconds ?? 0n)).toString(), message)
  t.equal(cosignedAt(signatures[0]!.signature), null, 'the signature of a log has no time')
  const response = fixture('c2sp/witness-add-checkpoint-response-example.txt')
  for (const line of response.trimEnd().split('\n')) {
    const payload = Buffer.from(line.split(' ')[2]!, 'base64').subarray(4)
    t.equal(payload.length, 72)
  }
  t.end()
})

await t.test('a cosignature binds time, text and key', (t) => {
  const cosigner = exampleCosigner(3)
  const key = makeCosignerKey(cosigner.name, cosigner.signer)
  const withExtension = `${good}extension\n`
  const signed = cosign(withExtension, 1_700_000_000n, cosigner)
  const verify = (text: string, payload = signed.signature, verifierKey = key): boolean =>
    cosignatureVerifier(verifierKey).verify(text, payload)
  t.equal(signed.signature.length, 72)
  t.equal(signed.keyId, key.keyId)
  t.not(key.keyId, makeNoteKey(cosigner.name, cosigner.signer).keyId, 'another id than as a log')
  t.ok(verify(withExtension))
  t.notOk(verify(good), 'extension lines are signed')
  for (let byte = 0; byte < signed.signature.length; byte++) {
    const payload = Uint8Array.from(signed.signature)
    payload[byte]! ^= 1
    if (verify(withExtension, payload)) t.fail(`byte ${byte}`)
  }
  const elsewhere = exampleCosigner(4, cosigner.name)
  t.notOk(
    verify(withExtension, signed.signature, makeCosignerKey(elsewhere.name, elsewhere.signer)),
  )
  t.notOk(verify(withExtension, signed.signature.slice(1)))
  t.notOk(verify(withExtension, Uint8Array.of(...signed.signature, 0)))
  t.equal(cosignedAt(new Uint8Array(72).fill(0x80, 0, 1)), null, 'a time is at most 2^63-1')
  t.throws(() => cosign(good, 2n ** 63n, cosigner), RangeError)
  t.throws(() => cosign(good, -1n, cosigner), RangeError)
  const latest = cosign(good, 2n ** 63n - 1n, cosigner)
  t.match(verifyNote({ text: good, signatures: [latest] }, [cosignatureVerifier(key)]), {
    kind: 'ok',
  })
  t.end()
})

await t.test('property: what is rendered is parsed to the same', (t) => {
  const origins = fc
    .string({ unit: 'grapheme', minLength: 1, maxLength: 20 })
    .map((any) => any.replace(/[\0-\u001f]/g, '_'))
  const sizes = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n })
  const roots = fc.uint8Array({ minLength: 32, maxLength: 32 })
  fc.assert(
    fc.property(origins, sizes, roots, (origin, size, any) => {
      const checkpoint = { origin, size, root: Uint8Array.from(any) }
      t.same(parseCheckpoint(renderCheckpoint(checkpoint)), {
        kind: 'ok',
        value: { ...checkpoint, extensions: [] },
      })
    }),
  )
  t.end()
})
