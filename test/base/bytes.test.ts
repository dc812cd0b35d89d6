import t from 'tap'
import { isSameBytes } from '../../src/base/bytes.js'
import { Buffer as PageBuffer } from '../../src/core/signing/in-browser/buffer.js'

await t.test('a difference in any byte is found, in short and in long views', (t) => {
  const inPage = (a: Uint8Array, b: Uint8Array): boolean => PageBuffer.from(a).equals(b)
  for (const isSame of [isSameBytes, inPage]) {
    for (const length of [1, 128, 129, 500]) {
      const view = Uint8Array.from({ length: length + 2 }, (_, at) => at).subarray(1, -1)
      t.ok(isSame(view, view.slice()))
      t.notOk(isSame(view.subarray(0, -1), view))
      t.notOk(view.some((byte, at) => isSame(view, view.with(at, byte ^ 1))))
    }
  }
  t.end()
})
