/** The expected values are what `kubectl label --local -o json` prints for the same text. */
import t from 'tap'
import { readManifestDocuments } from '../../../../src/domain/formats/kubernetes/kubectl-yaml.js'

const read = (text: string) => readManifestDocuments(text).map(({ value }) => value)

await t.test('scalars mean what they mean to kubectl', (t) => {
  const cases: readonly (readonly [string, unknown])[] = [
    ...['y', 'Y', 'yes', 'Yes', 'ON', 'True'].map((text) => [text, true] as const),
    ...['n', 'no', 'NO', 'off', 'FALSE'].map((text) => [text, false] as const),
    ...['', '~', 'Null'].map((text) => [text, null] as const),
    ...[
      'yEs',
      '1:30',
      '2024-01-02',
      '2024-01-02T03:04:05Z',
      '1.2.3',
      '500m',
      '0x',
      '1e999',
      '_1',
      '._5',
      '=',
      '.',
    ].map((text) => [text, text] as const),
    ...Object.entries({ '0644': 420, '0o644': 420, '-010': -8, '089': 89, '0x1F': 31, '0b11': 3 }),
    ...Object.entries({
      '1_000': 1000,
      '+5': 5,
      '1e3': 1000,
      '1.10': 1.1,
      '.5': 0.5,
      '1.': 1,
      '-0': 0,
    }),
    ...Object.entries({ '"0644"': '0644', "'yes'": 'yes', '!!str 1': '1', '!!int "1"': 1 }),
    ['|\n  last line', 'last line\n'],
  ]
  for (const [text, value] of cases) t.strictSame(read(`a: ${text}`), [{ a: value }], text)
  t.end()
})

await t.test('so do keys, merges and documents', (t) => {
  const cases: readonly (readonly [string, readonly unknown[]])[] = [
    ['on: 1\n010: 2\n"no": 3', [{ true: 1, 8: 2, no: 3 }]],
    ['a: "x"# note', [{ a: 'x' }]],
    ['a: 1\na: 2', [{ a: 2 }]],
    ['a: &x {p: 1, q: 1}\nb: {p: 2, <<: *x, q: 2}', [{ a: { p: 1, q: 1 }, b: { p: 1, q: 2 } }]],
    ['a: {<<: [{p: 1}, {p: 2, q: 2}]}', [{ a: { p: 1, q: 2 } }]],
    ['__proto__: {a: 1}', [JSON.parse('{"__proto__": {"a": 1}}')]],
    ['---\n# Source: none\n---\na: 1\n...\n--- # next\nb: 2\n---\nnull\n---', [{ a: 1 }, { b: 2 }]],
    ['a: |\n  ---\n  b\n', [{ a: '---\nb\n' }]],
    ['{"a": "}\\""}\n{"b": 1.0}', [{ a: '}"' }, { b: 1 }]],
    ['{a: yes}\n---\n{"b": 1}', [{ a: true }, { b: 1 }]],
  ]
  for (const [text, values] of cases) t.strictSame(read(text), values, JSON.stringify(text))
  t.end()
})

await t.test('what cannot be read is refused with its line, and without its value', (t) => {
  const doubling = Array.from(
    { length: 30 },
    (_, at) => `a${at + 1}: &a${at + 1} [*a${at}, *a${at}]`,
  )
  const cases: readonly (readonly [string, RegExp])[] = [
    ['# hunter2\u2028command: [other]', /invisible line break/],
    ['a: *hunter2', /alias/],
    ['a: !hunter2 x', /tag/],
    ['a: "hunter\\2"', /escape/],
    ['a: |hunter2', /header/],
    ['a: "x" hunter2', /./],
    ['a: .inf', /JSON has no/],
    ['a: {{ .Values.hunter2 }}', /key is not a string/],
    ['--- {a: hunter2}', /only a comment/],
    [`a: ${'['.repeat(150)}${']'.repeat(150)}`, /nested deeper/],
    [`{a0: &a0 x, ${doubling.join(', ')}}`, /aliases expand/],
  ]
  for (const [text, message] of cases) {
    const error = t.throws(
      () => read(`b: 1\n---\n${text}\n`),
      { message, line: 3 },
      text.slice(0, 30),
    )
    t.notMatch((error as Error).message, /hunter|\\2/)
  }
  t.throws(() => read('a: [\n1,\n2]\n'), /further lines are not indented/)
  t.throws(() => read('a: 1\n...\nb: 2\n'), /ignores what follows/)
  t.end()
})
