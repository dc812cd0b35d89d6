import t from 'tap'
import { quietMs, SecretInput } from '../../../src/cli/sealing/secret-input.js'

/** Each chunk comes after a pause. */
function after(...chunks: readonly string[]): readonly [string | null, number | undefined] {
  const input = new SecretInput(100)
  for (const chunk of chunks) input.add(chunk, true)
  return [input.secret, input.completeAfterMs]
}

await t.test('one line ends with Enter, and can be corrected', async (t) => {
  t.same(after('wrong\u0015', 'a😀\u007f', '\u001b[D', 'b', '\r'), ['ab', quietMs.afterKey])
  t.same(after('ab\r'), ['ab\n', quietMs.afterPaste])
})

await t.test('a paste is whole however it is cut, and waits for the user', async (t) => {
  for (const text of ['a\n\n\tb\nc', 'a\n\n\tb\nc\n']) {
    for (const lineBreak of ['\r', '\n', '\r\n']) {
      const plain = text.replaceAll('\n', lineBreak)
      for (const sent of [plain, `\u001b[200~${plain}\u001b[201~`]) {
        const cuts = Array.from(sent, (_, at) => [sent.slice(0, at), sent.slice(at)])
        const results = [...cuts, Array.from(sent)].flatMap((chunks) =>
          ['\r', '\u0004'].map((key) => {
            const input = new SecretInput(100)
            for (const chunk of chunks) input.add(chunk, false)
            const earlier = input.completeAfterMs
            input.add(key, true)
            return earlier === undefined && input.completeAfterMs !== undefined && input.secret
          }),
        )
        t.same([...new Set(results)], [text], JSON.stringify(sent))
      }
    }
  }
})

await t.test('no pause ends a key that has begun', async (t) => {
  t.equal(after('-----BEGIN KEY-----\r')[1], undefined)
  t.equal(after('-----BEGIN KEY-----', '\r', '\r')[1], undefined)
  t.equal(after('{\r')[1], undefined)
  t.equal(after('\u001b[200~a', '\r')[1], undefined)
})

await t.test('the rest is swallowed after Ctrl-C, and beyond the limit', async (t) => {
  t.same(after('a\r\u0003b\r'), [null, quietMs.afterKey])
  t.same(after('x'.repeat(5000), '\r'), ['x'.repeat(102), quietMs.afterKey])
})
