/** The schema of flags that docs/reading-configuration.md#feature-flags shows lets through what the provider can read. */
import t from 'tap'
import { parse } from 'yaml'
import {
  decodeDocument,
  validateAgainst,
  workOfEntry,
  type ValueSchema,
} from '../../../src/approval/index.js'
import { evaluateFlag } from '../../../src/client/openfeature/evaluate-flag.js'
import type { Json } from '../../../src/signing/index.js'
import { readRepositoryFile } from '../../support/repository.js'

const page = readRepositoryFile('docs/reading-configuration.md')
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
    ...[true, 3, 'green', ['a'], { dark: true }, example],
    ...[
      { ...example, otherwise: 1 },
      { ...example, rules: {} },
      { ...example, rule: [] },
    ],
    ...[
      { variants: { on: true } },
      { ...example, rules: [{ percent: 101, variant: 'on' }] },
      { ...example, rules: [{ percentage: 1, variant: 'on' }] },
    ],
  ]
  for (const flag of flags) {
    const { faults } = validateAgainst(document.schema, flag, workOfEntry())
    const { kind } = evaluateFlag('new-checkout', flag, { targetingKey: 'ann' })
    t.equal(faults.length > 0, kind === 'error', JSON.stringify(flag))
  }
  t.end()
})
