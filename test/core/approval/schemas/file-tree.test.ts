/** What a schema sees of a file: the reader's tree, in which a secret can be any value. */
import fc from 'fast-check'
import t from 'tap'
import {
  pathOfName,
  readBareText,
  validateAgainst,
  workOfEntry,
  type ValueSchema,
} from '../../../../src/core/approval/index.js'
import { buildTree } from '../../../../src/core/approval/schemas/file-tree.js'
import { atOnce } from '../../../../src/base/steps.js'
import { jsonOf, treeOf } from '../../../../src/domain/formats/settings/tree.js'
import { canonicalText, type Json } from '../../../../src/core/signing/index.js'
import '../../../support/property-seed.js'

await t.test('nodes and readers put the same tree together', async (t) => {
  const name = fc.constantFrom('a', 'b', 'a/b', 'x y', '', '__proto__', 'n'.repeat(140))
  const names = fc.uniqueArray(name, { maxLength: 3 })
  fc.assert(
    fc.property(fc.array(names, { minLength: 1 }), names, names, (settings, outer, inner) => {
      const values = new Map<string, Json>([
        ...settings.map((steps, n) => [`${steps.reduce(pathOfName, '/p/f')}/v`, n] as const),
        ['/p/~layout', { order: { '/f': outer } }],
        ['/p/f/b/~layout', { order: { '': inner } }],
      ])
      const { tree = null } = atOnce(buildTree({ at: '/p/f/', values }, false, workOfEntry()))
      return canonicalText(tree) === canonicalText(jsonOf(treeOf('/p/f/', values)))
    }),
  )
  t.pass('for all generated files')
})

await t.test('sealing a value never makes a valid file fail', async (t) => {
  const { schema } = fc.letrec<{ schema: ValueSchema }>((tie) => ({
    schema: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom<ValueSchema>(
        { prefixItems: [{ const: 0 }] },
        { prefixItems: [true, { const: 0 }] },
        { const: [0, 1] },
        { uniqueItems: true },
        { contains: { const: 0 }, maxContains: 1 },
      ),
      fc.record({ not: tie('schema') }),
      fc.record({ oneOf: fc.tuple(tie('schema'), tie('schema')) }),
      fc.record({ if: tie('schema'), then: tie('schema'), else: tie('schema') }),
    ),
  }))
  const secret = { '~sealed': '' }
  const passes = (one: ValueSchema, value: Json): boolean =>
    validateAgainst(one, value, workOfEntry(), { hasSecrets: true }).faults.length === 0
  fc.assert(
    fc.property(
      schema,
      fc.nat(1),
      fc.nat(1),
      (one, a, b) =>
        !passes(one, [a, b]) || (passes(one, [secret, b]) && passes(one, [secret, secret])),
    ),
    { numRuns: 2000 },
  )
  t.notOk(passes({ const: [0, 1] }, [secret, 0]), 'what is beside it is still checked')
})

await t.test('texts without quotes', async (t) => {
  const texts = ['no', 'y', 'yEs', '0755', '089', '-0x1', '1_000', '1.10', '1:30', '2020-01-01']
  const read = (isForHelm: boolean): Json => texts.map((text) => readBareText(text, isForHelm))
  t.strictSame(read(true), [false, true, 'yEs', 493, 89, -1, 1000, 1.1, '1:30', '2020-01-01'])
  t.strictSame(read(false), ['no', 'y', 'yEs', 755, 89, -1, 1000, 1.1, '1:30', '2020-01-01'])
})
