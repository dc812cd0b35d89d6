/** Signed notes and verifier keys: examples of others (test/fixtures), and each rule of the format. */
import fc from 'fast-check'
import t from 'tap'
import {
  decodeVerifierKey,
  ed25519NoteVerifier,
  encodeVerifierKey,
  fromBase64,
  noteKeyTypes,
  parseNote,
  renderNote,
  renderSignatureLine,
  signNote,
  toBase64,
  verifierKey,
  verifyNote,
  type Note,
  type VerifierKey,
} from '../../../src/core/signing/index.js'
import { makeNoteKey } from '../../../src/core/signing/sign-note.js'
import { parseSignatureLines } from '../../../src/core/signing/note.js'
import { signerFromSeed } from '../../../src/core/signing/key-file.js'
import { readRepositoryFile } from '../../support/repository.js'
import '../../support/property-seed.js'

const utf8 = (text: string): Uint8Array => new TextEncoder().encode(text)
const fixture = (name: string): string => readRepositoryFile(`test/fixtures/${name}`)

function keyOf(vkey: string): VerifierKey {
  const decoded = decodeVerifierKey(vkey)
  if (decoded.kind === 'refused') throw new Error(decoded.why)
  return decoded.value
}
function noteOf(text: string): Note {
  const note = parseNote(utf8(text))
  if (note.kind === 'refused') throw new Error(note.why)
  return note.value
}
/** The names whose signatures are good; null when the note is refused. */
function signersOf(bytes: Uint8Array, keys: readonly VerifierKey[]): string[] | null {
  const note = parseNote(bytes)
  if (note.kind === 'refused') return null
  const verified = verifyNote(note.value, keys.map(ed25519NoteVerifier))
  return verified.kind === 'ok' ? verified.verified.map(({ name }) => name) : null
}

const signer = signerFromSeed(new Uint8Array(32).fill(7))
const other = signerFromSeed(new Uint8Array(32).fill(8))
const key = makeNoteKey('example.com/a', signer)
const text = 'one\n\ntwo: ü\n'
const good = renderNote({ text, signatures: [signNote(text, key.name, signer)] })
const line = good.slice(text.length + 1)

await t.test("Go's notes are accepted and refused as Go does", (t) => {
  const notes = JSON.parse(fixture('signed-notes/signed-note.json')) as {
    readonly peterVkey: string
    readonly enochVkey: string
    readonly text: string
    readonly accept: readonly { msg: string; known: string[]; verified: string[] }[]
    readonly reject: readonly {
      why: string
      msg: string
      known: string[]
      signatureLineTimes?: number
    }[]
  }
  const keys: Readonly<Record<string, VerifierKey>> = {
    peter: keyOf(notes.peterVkey),
    enoch: keyOf(notes.enochVkey),
  }
  t.equal(encodeVerifierKey(keys['peter']!), notes.peterVkey)
  t.equal(encodeVerifierKey(keys['enoch']!), notes.enochVkey)
  for (const { msg, known, verified } of notes.accept) {
    t.same(
      signersOf(
        utf8(msg),
        known.map((name) => keys[name]!),
      ),
      verified,
    )
    t.equal(noteOf(msg).text, notes.text)
    t.equal(renderNote(noteOf(msg)), msg)
  }
  t.equal(notes.reject.length, 8)
  for (const { why, msg, known, signatureLineTimes = 1 } of notes.reject) {
    const [body = '', signature = ''] = msg.split('\n\n')
    const whole =
      signatureLineTimes === 1 ? msg : `${body}\n\n${signature.repeat(signatureLineTimes)}`
    t.equal(
      signersOf(
        utf8(whole),
        known.map((name) => keys[name]!),
      ),
      null,
      why,
    )
    if (signatureLineTimes === 101) {
      const hundred = `${body}\n\n${signature.repeat(100)}`
      t.same(signersOf(utf8(hundred), [keys['peter']!]), ['PeterNeumann'], 'one key counts once')
    }
  }
  t.end()
})

await t.test("C2SP's notes", (t) => {
  const vkey = fixture('c2sp/signed-note-example.vkey').trim()
  t.same(signersOf(utf8(fixture('c2sp/signed-note-example.txt')), [keyOf(vkey)]), [
    'example.com/foo',
  ])
  const ungaretti = noteOf(fixture('c2sp/signed-note-ungaretti.txt'))
  t.ok(ungaretti.text.endsWith('sole:\n\ned è subito sera.\n'), 'a text with an empty line')
  t.equal(ungaretti.signatures[0]?.name, 'quasimodo.example/salvatore')
  const checkpoint = noteOf(fixture('c2sp/checkpoint-example.txt'))
  t.match(checkpoint.signatures, [{ name: 'example.com/behind-the-sofa', keyId: '033de0ae' }])
  const response = parseSignatureLines(fixture('c2sp/witness-add-checkpoint-response-example.txt'))
  t.match(response, {
    kind: 'ok',
    value: [
      { name: 'witness.example/w1', keyId: '08ca7ee8' },
      { name: 'witness.example/w1', keyId: '23bac4a6' },
      { name: 'witness.example/w2', keyId: '016ba2f1' },
    ],
  })
  t.end()
})

await t.test('what one signs is what one reads', (t) => {
  t.same(signersOf(utf8(good), [key]), ['example.com/a'])
  t.equal(noteOf(good).text, text)
  t.throws(() => signNote('no newline', 'a', signer), RangeError)
  t.throws(() => signNote('text\n', 'with space', signer), RangeError)
  t.end()
})

await t.test('each rule of the form refuses', (t) => {
  const bytes = (...parts: (string | readonly number[])[]): Uint8Array =>
    Buffer.concat(parts.map((part) => (typeof part === 'string' ? utf8(part) : Buffer.from(part))))
  const payload = line.split(' ')[2]!.trimEnd()
  for (const [why, whole] of [
    ['nothing', bytes('')],
    ['no empty line', bytes(`text\n${line}`)],
    ['no signature', bytes('text\n\n')],
    ['only text', bytes('text\n')],
    ['no newline at the end', bytes(good.slice(0, -1))],
    ['an empty line at the end', bytes(good, '\n')],
    ['not UTF-8', bytes([0xff], good)],
    ['UTF-8 of a surrogate', bytes([0xed, 0xa0, 0x80], good)],
    ['overlong UTF-8', bytes([0xc0, 0x80], good)],
    ['a NUL', bytes('\0', good)],
    ['a tab', bytes('\t', good)],
    ['a carriage return', bytes(good.replace('one\n', 'one\r\n'))],
    ['a control character among signatures', bytes(good.slice(0, -1), '\u001f\n')],
    ['a hyphen for the dash', bytes(good.replace('\u2014 ', '- '))],
    ['an en dash', bytes(good.replace('\u2014 ', '\u2013 '))],
    ['two spaces', bytes(good.replace('\u2014 ', '\u2014  '))],
    ['a space at the end of the line', bytes(good.slice(0, -1), ' \n')],
    ['a name with "+"', bytes(good.replace('example.com/a', 'example.com+a'))],
    ['a name with U+00A0', bytes(good.replace('example.com/a', 'example\u00a0com'))],
    ['a name with U+0085', bytes(good.replace('example.com/a', 'example\u0085com'))],
    ['a name with U+3000', bytes(good.replace('example.com/a', 'example\u3000com'))],
    ['no name', bytes(good.replace('example.com/a ', ''))],
    [
      'base64 without padding',
      bytes(`text\n\n\u2014 a ${toBase64(utf8('12345')).replace('=', '')}\n`),
    ],
    ['base64 of the URL alphabet', bytes(`text\n\n\u2014 a -_-_-_-_\n`)],
    ['base64 with loose last bits', bytes(`text\n\n\u2014 a MTIzNDV=\n`)],
    [
      'base64 with a newline in it',
      bytes(good.replace(payload, `${payload.slice(0, 8)}\n${payload.slice(8)}`)),
    ],
    ['a key id alone', bytes(`text\n\n\u2014 a ${toBase64(utf8('1234'))}\n`)],
    ['101 signatures', bytes(text, '\n', line.repeat(101))],
    ['more than 1 MiB', bytes('x'.repeat(1024 * 1024), good)],
  ] as const) {
    t.equal(parseNote(whole).kind, 'refused', why)
  }
  t.end()
})

await t.test('what is legal though it looks odd', (t) => {
  const signed = (odd: string): string =>
    renderNote({ text: odd, signatures: [signNote(odd, key.name, signer)] })
  for (const odd of [
    '\n',
    '\n\n',
    'text\n\n\n',
    '\u2014 a AAAAAAA=\n',
    'DEL \u007f\n',
    '\u200b\n',
  ]) {
    t.same(signersOf(utf8(signed(odd)), [key]), [key.name], JSON.stringify(odd))
    t.equal(noteOf(signed(odd)).text, odd)
  }
  const withMark = signed('\ufefftext\n')
  t.equal(noteOf(withMark).text, '\ufefftext\n', 'a byte order mark is part of the text')
  t.same(signersOf(utf8(withMark), [key]), [key.name])
  t.equal(signersOf(utf8(withMark.slice(1)), [key]), null, 'and the signature covers it')
  t.same(signersOf(utf8(text + '\n' + line.repeat(16)), [key]), [key.name])
  t.end()
})

await t.test('a key is known by name and id together', (t) => {
  const theirs = signNote(text, key.name, other)
  const both = renderNote({ text, signatures: [theirs, signNote(text, key.name, signer)] })
  t.same(signersOf(utf8(both), [key]), [key.name], 'the same name under another id is a stranger')
  const second = makeNoteKey(key.name, other)
  t.same(signersOf(utf8(both), [key, second]), [key.name, key.name])
  t.equal(signersOf(utf8(both), []), null)
  const posing = { ...theirs, keyId: key.keyId }
  const refused = verifyNote({ text, signatures: [...noteOf(good).signatures, posing] }, [
    ed25519NoteVerifier(key),
  ])
  t.match(refused, { kind: 'refused', by: { name: key.name } }, 'one bad line spoils good ones')
  t.match(verifyNote({ text, signatures: [theirs] }, [ed25519NoteVerifier(key)]), {
    kind: 'refused',
    by: null,
  })
  const short = { ...noteOf(good).signatures[0]!, signature: new Uint8Array(63) }
  t.match(verifyNote({ text, signatures: [short] }, [ed25519NoteVerifier(key)]), {
    kind: 'refused',
  })
  t.end()
})

await t.test('verifier keys: one spelling, a fitting id, a sound key', (t) => {
  const vkey = encodeVerifierKey(key)
  t.same(keyOf(vkey), key)
  const [, name = '', id = '', base64 = ''] = /^([^+]+)\+([^+]+)\+(.*)$/.exec(vkey)!
  const mlDsa = encodeVerifierKey(verifierKey('m', noteKeyTypes.mlDsa44, new Uint8Array(1312)))
  t.equal(keyOf(mlDsa).type, noteKeyTypes.mlDsa44)
  const raw = fromBase64(base64)!
  for (const bad of [
    '',
    name,
    `${name}+${id}`,
    `+${id}+${base64}`,
    `a b+${id}+${base64}`,
    `${name}+${id.toUpperCase()}+${base64}`,
    `${name}+0${id}+${base64}`,
    `${name}+00000000+${base64}`,
    `other+${id}+${base64}`,
    `${vkey}+`,
    `${vkey} `,
    `${name}+${id}+${base64}=`,
    `${name}+${id}+`,
    `${name}+${id}+${toBase64(raw.slice(0, 32))}`,
    `${name}+${id}+${toBase64(Uint8Array.of(2, ...raw.slice(1)))}`,
    encodeVerifierKey({ ...key, type: noteKeyTypes.cosignature }),
    encodeVerifierKey(verifierKey('m', noteKeyTypes.mlDsa44, new Uint8Array(1311))),
    // The point of order one.
    encodeVerifierKey(
      verifierKey('m', noteKeyTypes.ed25519, Uint8Array.of(1, ...Array<number>(31).fill(0))),
    ),
  ]) {
    t.equal(decodeVerifierKey(bad).kind, 'refused', bad.slice(0, 100))
  }
  t.throws(() => verifierKey('a+b', noteKeyTypes.ed25519, key.publicKey), RangeError)
  t.end()
})

await t.test('property: what is rendered is parsed to the same', (t) => {
  const texts = fc
    .string({ unit: 'grapheme', maxLength: 60 })
    .map((any) => `${any.replace(/[\0-\u001f]/g, '\n')}\n`)
  const names = fc
    .string({ unit: 'grapheme', minLength: 1, maxLength: 10 })
    .map((any) => any.replace(/[\0-\u001f\p{White_Space}+]/gu, '_'))
  const signature = fc.record({
    name: names,
    keyId: fc
      .uint8Array({ minLength: 4, maxLength: 4 })
      .map((id) => Buffer.from(id).toString('hex')),
    signature: fc.uint8Array({ minLength: 1, maxLength: 80 }),
  })
  fc.assert(
    fc.property(texts, fc.array(signature, { minLength: 1, maxLength: 5 }), (any, signatures) => {
      const note = { text: any, signatures }
      t.same(noteOf(renderNote(note)), note)
      t.same(parseSignatureLines(signatures.map(renderSignatureLine).join('')), {
        kind: 'ok',
        value: signatures,
      })
    }),
  )
  t.end()
})

await t.test('property: one changed bit of a signed note is refused', (t) => {
  const bytes = utf8(good)
  fc.assert(
    fc.property(fc.nat(bytes.length * 8 - 1), (bit) => {
      const changed = Uint8Array.from(bytes)
      changed[bit >> 3]! ^= 1 << (bit & 7)
      t.equal(signersOf(changed, [key]), null)
    }),
    { numRuns: 1000 },
  )
  t.end()
})
