/** The schema of flags that docs/reference/readers.md#flags shows lets through what the provider can read. */
import t from 'tap'
import { parse } from 'yaml'
import {
  decodeDocument,
  validateAgainst,
  workOfEntry,
  type ValueSchema,
} from '../../../../src/core/approval/index.js'
import { evaluateFlag } from '../../../../src/domain/flags/index.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { readRepositoryFile } from '../../../support/repository.js'

const page = ['docs/guides/reading-configuration.md', 'docs/reference/readers.md']
  .map(readRepositoryFile)
  .join('')
const document = parse(/```yaml\n(.*?)```/s.exec(page)?.[1] ?? '') as {
  readonly schema: ValueSchema
}
const example = JSON.parse(/```json\n(.*?)```/s.exec(page)?.[1] ?? '') as Readonly<
  Record<string, Json>
>

await t.test('it is a schema document', (t) => {
  const op = {
    action: 'put',
    path: '/sys/schemas/flags',
    value: document as unknown as Json,
  } as const
  t.match(decodeDocument(op), { kind: 'ok' })
  t.end()
})

await t.test('it judges the form of a flag as the provider does', (t) => {
  const flags: readonly Json[] = [
    true,
    3,
    'green',
    ['a'],
    { dark: true },
    example,

    { ...example, otherwise: 1 },
    { ...example, rules: {} },
    { ...example, rule: [] },

    { variants: { on: true } },
    { ...example, rules: [{ percent: 101, variant: 'on' }] },
    { ...example, rules: [{ percentage: 1, variant: 'on' }] },
  ]
  for (const flag of flags) {
    const { faults } = validateAgainst(document.schema, flag, workOfEntry())
    const { kind } = evaluateFlag('new-checkout', flag, { targetingKey: 'ann' })
    t.equal(faults.length > 0, kind === 'error', JSON.stringify(flag))
  }
  t.end()
})

const matching = (id: Json): Json => ({
  variants: { on: true, off: false },
  otherwise: 'off',
  rules: [{ match: { id }, variant: 'on' }],
})
const faultsOf = (flag: Json) => validateAgainst(document.schema, flag, workOfEntry()).faults

await t.test('a condition that it accepts matches ids and lists of roles', (t) => {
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
    const flag = matching(accepted)
    t.same(faultsOf(flag), [])
    t.has(evaluateFlag('search', flag, { id }), { value }, JSON.stringify([accepted, String(id)]))
  }
  t.end()
})

await t.test('it refuses a condition that no user can meet', (t) => {
  for (const accepted of [[], { in: ['a'] }, [['a']], [{ id: 1 }]] as readonly Json[]) {
    t.not(faultsOf(matching(accepted)).length, 0, JSON.stringify(accepted))
  }
  t.end()
})
