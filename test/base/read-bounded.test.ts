import { Readable } from 'node:stream'
import t from 'tap'
import { readBounded } from '../../src/base/read-bounded.js'

const streamOf = (parts: readonly string[]): Readable =>
  Readable.from(parts.map((part) => Buffer.from(part)))

await t.test('a stream is read up to the limit, counted in bytes', async (t) => {
  const cases: readonly (readonly [readonly string[], string | undefined])[] = [
    [[], ''],
    [['ab', 'cd'], 'abcd'],
    [['ab', 'cde'], undefined],
    [['abcde'], undefined],
    [['abcä'], undefined],
  ]
  for (const [parts, expected] of cases) {
    t.equal((await readBounded(streamOf(parts), 4))?.toString(), expected, parts.join('|'))
  }
})

await t.test('a stream that is too long is closed', async (t) => {
  const stream = streamOf(['abc', 'def', 'ghi'])
  t.equal(await readBounded(stream, 4), null)
  t.ok(stream.destroyed)
})

await t.test('an HTTP answer is read, also one without a body', async (t) => {
  t.equal((await readBounded(new Response('yes').body, 4))?.toString(), 'yes')
  t.equal((await readBounded(new Response(null).body, 4))?.length, 0)
})
