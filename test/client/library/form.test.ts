import t from 'tap'
import { hasFormOf } from '../../../src/client/library/config.js'
import type { Json } from '../../../src/core/signing/index.js'

const cases: readonly (readonly [value: Json, form: unknown, fits: boolean])[] = [
  [3, 5, true],
  ['3', 5, false],
  [null, 5, false],
  [{ a: 1 }, null, true],
  [['a', 'b'], ['x'], true],
  [['a', 1], ['x'], false],
  [[], ['x'], true],
  [[1], [], true],
  [{ rate: 1, more: true }, { rate: 5 }, true],
  [{ more: true }, { rate: 5 }, false],
  [[1], { 0: 5 }, false],
  [{ by: { a: 'x' } }, { by: { a: 'y' } }, true],
  // What every object inherits is not in the value.
  [{}, { toString: 'x' }, false],
]

for (const [value, form, fits] of cases) {
  t.equal(hasFormOf(value, form), fits, `${JSON.stringify(value)} like ${JSON.stringify(form)}`)
}
