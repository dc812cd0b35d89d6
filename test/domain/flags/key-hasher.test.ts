import { createHash } from 'node:crypto'
import t from 'tap'
import { evaluatorOf, User } from '../../../src/domain/flags/index.js'
import { keyHasherOf } from '../../../src/domain/flags/key-hasher.js'

await t.test('a key of any length has the hash of the joined texts', async (t) => {
  // A short input follows a long one, whose rest must not be hashed.
  const around = [
    ['a\0', ''],
    [`${'größe/'.repeat(90)}\0`, '\x0012'],
    ['b\0', '\x001'],
    ['c\0', ''],
  ] as const
  for (const piece of ['x', 'é', '€', '😀', '\ud83d', '\ude00']) {
    for (const count of [1, 8191, 8192, 20_000]) {
      const key = piece.repeat(count)
      const hashKey = keyHasherOf(key)
      t.strictSame(
        around.map(([before, after]) => hashKey(before, after)),
        around.map(([before, after]) =>
          createHash('sha256').update(`${before}${key}${after}`).digest('binary'),
        ),
        `${count} of ${JSON.stringify(piece)}`,
      )
    }
  }
})

await t.test('a long key is encoded once for all flags', async (t) => {
  const targetingKey = '€'.repeat(20_000)
  const flag = {
    variants: { on: true, off: false },
    otherwise: 'off',
    rules: [{ percent: 10, variant: 'on' }],
  }
  const calls = t.capture(TextEncoder.prototype, 'encode', (text = '') => Buffer.from(text))
  const user = new User({ targetingKey })
  for (const key of ['a', 'b', 'c']) t.equal(evaluatorOf(key, flag)(user).kind, 'value')
  t.equal(calls().filter(({ args }) => args[0] === targetingKey).length, 1)
})
