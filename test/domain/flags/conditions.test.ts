/** Whom the conditions of a rule match. */
import t from 'tap'
import { evaluateFlag } from '../../../src/domain/flags/index.js'
import type { Json } from '../../../src/core/signing/index.js'

const matching = (id: Json): Json => ({
  variants: { on: true, off: false },
  otherwise: 'off',
  rules: [{ match: { id }, variant: 'on' }],
})

await t.test('a condition matches ids and lists of roles', (t) => {
  const rows: readonly (readonly [accepted: Json, attribute: unknown, isOn: boolean])[] = [
    [[4711, 4712], '4711', true],
    ['4711', 4711, true],
    [true, 'true', true],
    [null, null, true],
    ['9007199254740993', 9007199254740993n, true],
    ['admin', ['staff', 'admin'], true],
    [['admin', 7], ['7'], true],
    [[4711], '04711', false],
    [0, '', false],
    [null, 'null', false],
    [null, undefined, false],
    ['9007199254740992', 2 ** 53, false],
    ['admin', ['staff'], false],
    ['admin', [], false],
  ]
  for (const [accepted, id, value] of rows) {
    const found = evaluateFlag('search', matching(accepted), { id })
    t.has(found, { value }, JSON.stringify([accepted, String(id)]))
  }
  t.end()
})
