import t from 'tap'
import { differencesOf } from '../../../../src/domain/risk/changes/compare.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { viewOf } from '../view.js'

const compared = (before: Json, after: Json) =>
  differencesOf({ edits: [{ path: '/prod/app/a', before, after }] })

const leavesOf = (before: Json, after: Json): readonly string[] =>
  compared(before, after).leaves.map(
    (leaf) => `${leaf.inside} ${String(leaf.before)} ${String(leaf.after)}`,
  )

void t.test('items are matched by their identity, wherever they are', (t) => {
  const a = { host: 'a', size: 1 }
  const b = { host: 'b', size: 2 }
  const { leaves, lists } = compared([a, b], [{ ...b, size: 3 }, a])
  t.match(leaves, [{ inside: '[0].size', item: 'b', before: 2, after: 3, record: { before: b } }])
  t.equal(leaves.length, 1)
  t.match(lists, [{ edited: [{ identity: 'b' }], isReordered: true }])
  t.end()
})

void t.test('items without an identity are matched by their similarity', (t) => {
  t.same(leavesOf(['limit to 5 a day'], ['other', 'limit to 6 a day']), [
    '[1] limit to 5 a day limit to 6 a day',
    '[0] undefined other',
  ])
  t.end()
})

void t.test('a value is compared inside the text or list that spells it out', (t) => {
  const spellings: readonly (readonly [inside: string, write: (size: number) => Json])[] = [
    ['pool.size', (size) => `{"pool": {"size": ${size}}}`],
    ['pool.size', (size) => `# note\npool:\n  size: ${size}\n`],
    ['pool.size', (size) => `[pool]\nsize = ${size} # note\n`],
    ['pool.size', (size) => `pool {\n  size ${size};\n}\n`],
    ['pool.size', (size) => `pool {\n  size = ${size}\n}\n`],
    ['pool.size', (size) => `pool\n  size ${size}\n`],
    ['SIZE', (size) => `A=b\nexport SIZE="${size}"\n`],
    ['SIZE', (size) => [{ name: 'SIZE', value: size }]],
    ['SIZE', (size) => ['A=b', `SIZE=${size}`]],
    ['size', (size) => `serve --size ${size} --quiet`],
    ['size', (size) => ['serve', `--size=${size}`]],
    ['Size', (size) => `Server=db;Size=${size}`],
    ['[1]', (size) => `a,${size}`],
  ]
  for (const [inside, write] of spellings) t.same(leavesOf(write(1), write(2)), [`${inside} 1 2`])
  t.end()
})

void t.test('words that only begin like options stay a list', (t) => {
  const { lists } = compared(['--depth 1', '--mode=a'], ['--depth 2', '--mode=a'])
  t.match(lists, [{ before: ['--depth 1'], after: ['--depth 2'] }])
  t.end()
})

void t.test('another layout of a document is no difference', (t) => {
  t.same(leavesOf('{"a": 1, "b": [2]}', '# as YAML\nb:\n  - 2\na: 1\n'), [])
  t.end()
})

void t.test('a document that is circular, explosive or too deep is not opened as one', (t) => {
  const levels = Array.from({ length: 30 }, (_, at) => `l${at + 1}: &l${at + 1} [*l${at}, *l${at}]`)
  const texts = [
    'a: &a\n  b: *a\n',
    ['l0: &l0 [1]', ...levels].join('\n'),
    `${'['.repeat(5000)}${']'.repeat(5000)}`,
  ]
  for (const text of texts)
    t.notMatch(compared('a: 1\n', text).texts[0]?.format.after ?? '', /json|yaml/)
  t.end()
})

void t.test('names that objects inherit are ordinary names', (t) => {
  t.same(leavesOf('{}', '{"__proto__": 1, "constructor": 2}'), [
    '__proto__ undefined 1',
    'constructor undefined 2',
  ])
  t.end()
})

void t.test('the record of a path has its unchanged siblings, and is computed once', (t) => {
  const configuration = viewOf({ '/prod/app/min': 1, '/prod/app/max': 5, '/prod/web/max': 7 })
  const subject = { edits: [{ path: '/prod/app/max', before: 5, after: 9 }], configuration }
  t.same({ ...differencesOf(subject).leaves[0]?.record.after }, { min: 1, max: 9 })
  t.equal(differencesOf(subject), differencesOf({ ...subject }))
  t.end()
})
