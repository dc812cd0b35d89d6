import fc from 'fast-check'
import t from 'tap'
import { decodeText, jsonBytes, streamLines, decodeLeniently } from '../../src/base/text.js'
import { splitList } from '../../src/base/typed-text.js'
import { savedForms } from '../support/saved-forms.js'
import '../support/property-seed.js'

const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le')

await t.test('a text is what an editor shows, whatever program saved it', (t) => {
  const forms: Readonly<Record<string, Uint8Array>> = {
    'as it is': Buffer.from('naïve\n二\n'),
    'with a byte order mark': Buffer.from('\ufeffnaïve\n二\n'),
    'with Windows line ends': Buffer.from('naïve\r\n二\r\n'),
    'with the line ends of an old Mac': Buffer.from('naïve\r二\r'),
    'in UTF-16': utf16('naïve\r\n二\r\n'),
    'in UTF-16, the other byte first': utf16('naïve\n二\n').swap16(),
  }
  for (const [name, bytes] of Object.entries(forms)) {
    t.same(decodeText(bytes), { kind: 'ok', text: 'naïve\n二\n' }, name)
  }
  t.end()
})

await t.test('what becomes another file keeps its line ends', (t) => {
  const bytes = utf16('a\r\nb\rc\n')
  t.same(decodeText(bytes, { keepsLineEnds: true }), { kind: 'ok', text: 'a\r\nb\rc\n' })
  t.end()
})

await t.test('what is no text is refused with the reason', (t) => {
  t.match(decodeText(Buffer.from('na\xefve', 'latin1')), { why: /not UTF-8 text/ })
  t.match(decodeText(Buffer.from([0xff, 0xfe, 0x61])), { why: /not UTF-16 text/ })
  t.match(decodeText(Buffer.from('a\0b')), { why: /not text/ })
  t.end()
})

await t.test('a replacement character is text, unless invalid bytes gave it', (t) => {
  for (const [name, save] of Object.entries(savedForms))
    t.same(decodeText(save('½ \ufffd ý\n')), { kind: 'ok', text: '½ \ufffd ý\n' }, name)
  const marks = { 'utf-8': [0x61], 'utf-16le': [0xff, 0xfe], 'utf-16be': [0xfe, 0xff] }
  const piece = fc.constantFrom(
    [0xef, 0xbf, 0xbd],
    [0xff, 0xfd],
    [0xfd, 0xff],
    ...[0x61, 0xbc, 0xbd, 0xc2, 0xd8, 0xdc, 0xef, 0xfd].map((byte) => [byte]),
  )
  fc.assert(
    fc.property(
      fc.constantFrom(...Object.entries(marks)),
      fc.array(piece, { maxLength: 4 }),
      ([encoding, start], pieces) => {
        const bytes = Uint8Array.from([start, ...pieces].flat())
        const decoded = decodeText(bytes)
        try {
          const text = new TextDecoder(encoding, { fatal: true }).decode(bytes)
          return decoded.kind === 'ok' && decoded.text === text
        } catch {
          return decoded.kind === 'refused'
        }
      },
    ),
    { numRuns: 5000 },
  )
  t.end()
})

await t.test('what a program wrote is again what it wrote, whatever saved it since', (t) => {
  const document = fc.json().map((json) => `{"a":${json}}`)
  fc.assert(
    fc.property(document, fc.constantFrom(...Object.values(savedForms)), (json, save) => {
      t.equal(Buffer.from(jsonBytes(save(`${json}\n`))).toString(), json)
      t.equal(decodeLeniently(save(`${json}\n`)), `${json}\n`)
    }),
    { numRuns: 100 },
  )
  t.same(jsonBytes(Buffer.from('no JSON \n')), Buffer.from('no JSON \n'))
  t.end()
})

await t.test('lines are the same, wherever the pieces of a file end', async (t) => {
  const line = fc.string({ unit: 'grapheme' }).map((text) => text.replace(/[\r\n\0\ufeff]/g, ''))
  const forms = fc.constantFrom(...Object.values(savedForms))
  await fc.assert(
    fc.asyncProperty(
      fc.array(line),
      forms,
      fc.integer({ min: 2, max: 9 }),
      async (lines, save, size) => {
        const bytes = save(lines.map((each) => `${each}\n`).join(''))
        async function* pieces() {
          for (let at = 0; at < bytes.length; at += size)
            yield await Promise.resolve(bytes.subarray(at, at + size))
        }
        const read: string[] = []
        for await (const each of streamLines(pieces())) read.push(each)
        t.same(read, lines)
      },
    ),
    { numRuns: 100 },
  )
})

await t.test('a list is what stands between its commas', (t) => {
  for (const text of ['a,b', 'a, b', ' a ,b, ', 'a,\u00a0b', 'a，b', 'ａ、b'])
    t.same(splitList(text), ['a', 'b'])
  t.same(splitList(' '), [])
  t.end()
})
