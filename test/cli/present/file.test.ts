// @integration
/** A change of settings is shown as the file that readers get, and the file hides nothing. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import '../../support/property-seed.js'
import { CountersignError } from '../../../src/base/errors.js'
import { changeLines, diffLines } from '../../../src/cli/present/diff.js'
import { plainJson } from '../../../src/cli/present/plain-json.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import { withDelivery } from '../../../src/client/api/delivery.js'
import { maskSecrets } from '../../../src/tasks/file-sync/index.js'
import { foldFile, splitIntoFiles } from '../../../src/domain/review/index.js'
import type { ShownDiff } from '../../../src/domain/differences/index.js'
import { treeOf, writeSettings } from '../../../src/domain/formats/index.js'
import type { EntryView } from '../../../src/domain/queries/index.js'
import type { Json } from '../../../src/core/signing/index.js'

/** Values by their paths under /a/. Undefined deletes one, and the text SEALED stands for a sealed value. */
type Values = Readonly<Record<string, Json | undefined>>

const stored = (value: Json): EntryView['content'] =>
  value === 'SEALED'
    ? { kind: 'sealed', keyReference: 'k', ciphertext: 'AA==' }
    : { kind: 'value', value }

const pairs = (values: Values) =>
  Object.entries(values).flatMap(([name, value]) =>
    value === undefined ? [] : [[`/a/${name}`, value] as const],
  )

function review(active: Values, written: Values, forged?: string): Promise<readonly ShownDiff[]> {
  const entries = pairs(active).map(([path, value]) => ({
    path,
    content: stored(value),
    createRevision: 1,
    modRevision: 1,
    changeId: '',
  }))
  const diff = Object.entries(written).map(([name, after]) => {
    const before = active[name]
    return {
      path: `/a/${name}`,
      modRevision: 1,
      ...(before !== undefined && { before: stored(before) }),
      ...(after !== undefined && { after: stored(after) }),
    }
  })
  return withDelivery(diff, {
    async get(path) {
      const value = entries.find((entry) => entry.path === path)
      if (value === undefined) throw new CountersignError('UNKNOWN_PATH', path)
      return { value, revision: 1 }
    },
    first: async (prefix) => entries.filter(({ path }) => path.startsWith(prefix)),
    verify: async (claimed) =>
      claimed.diff.map((item) => (item.path === forged ? { ...item, unverified: 'forged' } : item)),
    readsFiles: true,
  })
}

const printed = (diff: readonly ShownDiff[]): string =>
  diffLines(diff, plainStyle)
    .filter((line) => !line.startsWith('    : '))
    .join('\n')

const shown = async (...given: Parameters<typeof review>) => printed(await review(...given))

const layout = (syntax: string, order: readonly string[], more: Values = {}): Values => ({
  '~layout': { order: { '': order }, bareNames: [`/=${syntax}`], ...more },
})

const chart = {
  replicas: 2,
  'image/name': 'shop',
  'image/pull': 'Always',
  'image/registry': 'ghcr.io',
  'image/tag': 'v1',
  hosts: [{ name: 'a', port: 80 }],
  debug: false,
  ...layout('yaml', ['replicas', 'image', 'hosts', 'debug']),
}

await t.test('unchanged parts are folded, and a fold names the section after it', async (t) => {
  t.same((await shown(chart, { 'image/tag': 'v2' })).split('\n'), [
    '~ /a/  (yaml: 1 changed)',
    '    ... 3 unchanged lines, then in image',
    '        pull: Always',
    '        registry: ghcr.io',
    '    -   tag: v1',
    '    +   tag: v2',
    '      hosts:',
    '        - name: a',
    '    ... 2 unchanged lines',
  ])
})

await t.test('the new line of a setting follows its old one', async (t) => {
  t.match(
    await shown(chart, { 'image/name': 'till', 'image/pull': 'Never' }),
    /- +name: shop\n.*name: till\n.*- +pull: Always\n/,
  )
})

await t.test('a new file takes its own lines and a heading, in each syntax', async (t) => {
  for (const syntax of ['yaml', 'json', 'toml', 'env', 'properties', 'ini'] as const) {
    const values = { zone: 'west', port: 80, ...layout(syntax, ['zone', 'port']) }
    const file = writeSettings(treeOf('/a/', pairs(values)), syntax).trimEnd()
    t.equal(await shown({}, values), `+ /a/  (${syntax}: 2 new)\n${file.replace(/^/gm, '    + ')}`)
  }
  t.match(await shown({}, { A: 1, B: 2, C: 3, D: 4, E: 5 }), /^\+ \/a\/ .*(\n {4}\+ \w=\d){5}$/)
  t.equal(await shown({}, { conf: 'a;\nb;' }), '+ /a/conf  text\n    + a;\n    + b;')
  const closed = changeLines(await review({}, chart), plainStyle, 'ACTIVE')
  t.same(closed.slice(1, 4), ['/a/', '    replicas: 2', '    image:'])
})

await t.test('a syntax that would hide something gives way to YAML', async (t) => {
  const cases: readonly (readonly [string, Values])[] = [
    ['env', { 'db/port': 1 }],
    ['env', { 'db.port': 1 }],
    ['env', { db: [1] }],
    ['properties', { db: '1' }],
    ['properties', { db: '(sealed for shop) #00' }],
    ['ini', { 'db/a/b': 1 }],
    ['ini', { 'db/a': 1, later: 1 }],
    ['toml', { db: null }],
  ]
  for (const [syntax, written] of cases) {
    t.match(
      await shown({ zone: 1, ...layout(syntax, ['zone']) }, written),
      '(yaml: ',
      JSON.stringify(written),
    )
  }
})

await t.test('what lines cannot show is said, or keeps its row', async (t) => {
  const env = { Z: 1, ...layout('env', ['Z'], { bare: ['/V'] }) }
  t.match(await shown(env, { V: '2.10' }), 'Files get these strings without quotes')
  t.match(await shown(env, { V: 'a\nADMIN=1' }), '    + V=(shown below)\n+ /a/V  text')
  t.match(await shown(env, { V: 'SEALED' }), /\+ V=\(sealed for .*\) #\w{16}$/)
  t.match(await shown(env, { V: 2, Z: 1, X: undefined }), /= \/a\/Z .*unchanged\n- \/a\/X /)
  t.match(await shown(chart, { db: { port: 1 } }), 'stored as one value')
  t.match(await shown(chart, { image: 1 }), /^\+ \/a\/image\n/)
  t.match(await shown(chart, layout('yaml', ['image/tag'])), 'This moves or renames settings')
  t.match(await shown(chart, layout('yaml', ['later', 'debug'])), 'settings that come later')
})

await t.test('an annotation needs no sentence', async (t) => {
  const values = { 'k8s.io/tls': true, ...layout('yaml', ['k8s.io/tls']) }
  t.equal(await shown({}, values), '+ /a/  (yaml: 1 new)\n    + k8s.io/tls: true')
})

await t.test('a file within a file has a line in it', async (t) => {
  const inner = { 'db/z': 1, 'db/a': 2, 'db/~layout': { order: { '': ['z', 'a'] } } }
  t.match(
    await shown({}, { Z: 1, A: 2, ...layout('env', ['Z', 'A']), ...inner }),
    '    + A=2\n    + db=(a file of its own)\n+ /a/db/  (yaml: 2 new)\n    + z: 1',
  )
})

await t.test('neighbours are verified and masked, and are not in the JSON', async (t) => {
  t.match(await shown(chart, { replicas: 3 }, '/a/image/name'), 'name: (not verified)')
  const diff = await review({ ...chart, password: 'hunter2hunter2' }, { debug: true })
  t.match(printed(maskSecrets(diff)), 'password: "(secret)"')
  t.match(printed(diff), 'password: (has a secret)', 'also where the writes are not masked')
  t.notMatch(JSON.stringify(plainJson(diff)), 'hunter2')
})

await t.test('a long name is not repeated for each line under it', async (t) => {
  const value = { ['n'.repeat(2000)]: Array.from({ length: 100 }, () => ({ a: 1 })) }
  const toml = { z: 1, ...layout('toml', ['z']) }
  t.equal((await shown(toml, { value })).match(/n{2000}/g)?.length, 1)
  t.match(await shown({ ...toml, value }, { z: 2 }), 'value = (a long value)')
})

await t.test('a finding stands at the member that it names', async (t) => {
  const { files } = splitIntoFiles(await review(chart, { hosts: [{ name: 'b', port: 80 }] }))
  const findings = ['[0].port is open', 'A host is new'].map(
    (message) => ({ ruleId: 'x', severity: 'low', path: '/a/hosts', message, advice: '' }) as const,
  )
  const placed = files
    .flatMap((file) => foldFile(file, { findings, contextLines: 0 }).rows)
    .flatMap((row) =>
      'folded' in row
        ? []
        : row.findings.map(({ message }) => `${row.mark}${row.member}: ${message}`),
    )
  t.same(placed, ['+0.name: A host is new', ' 0.port: [0].port is open'])
})

const anyValue = fc.constantFrom<Json>(
  1,
  '1',
  '1.10',
  'no',
  true,
  'true',
  null,
  '',
  'a b',
  [1],
  '[1]',
  { b: 1 },
  [{ z: 1, a: 2 }],
)
const anySettings = fc.dictionary(
  fc.constantFrom('A', 'B', 'c/x', 'c/y', 'c.x', 'd/e/f'),
  anyValue,
  { minKeys: 1 },
)
const anyLayout = fc
  .tuple(
    fc.constantFrom('yaml', 'json', 'toml', 'env', 'properties', 'ini'),
    fc.shuffledSubarray(['A', 'B', 'c', 'c/x', 'd']),
    fc.subarray(['/A', '/c/x']),
  )
  .map(([syntax, order, bare]) => layout(syntax, order, { bare }))

await t.test('both sides of a file are what its reader gets', async (t) => {
  let compared = 0
  await fc.assert(
    fc.asyncProperty(
      anySettings,
      anyLayout,
      anySettings,
      anyLayout,
      async (old, oldLayout, set, newLayout) => {
        const active = { ...old, ...oldLayout }
        const written = { ...set, ...newLayout }
        for (const { lines, syntax } of splitIntoFiles(await review(active, written)).files) {
          for (const [other, values] of [
            ['+', active],
            ['-', { ...active, ...written }],
          ] as const) {
            const side = lines
              .filter(({ mark }) => mark !== other)
              .map(({ parts }) => `${parts.map(({ text }) => text).join('')}\n`)
            const file = writeSettings(treeOf('/a/', pairs(values)), syntax)
            assert.equal(side.join('').replace(/,$/gm, ''), file.replace(/,$/gm, ''))
          }
          compared += 1
        }
      },
    ),
    { numRuns: 300 },
  )
  t.ok(compared > 250)
})

await t.test('two different writes never read the same', async (t) => {
  const values: readonly Json[] = [
    1,
    '1',
    true,
    'true',
    null,
    'null',
    '',
    ' ',
    [1],
    '[1]',
    {},
    '{}',
    { b: 1 },
    'a\tb',
    'a\\tb',
    'a\n\tb',
    'a\n\\tb',
    'a\\nb',
    'a\nb',
    'a\nb\n',
  ]
  const writes = values.flatMap((value) =>
    ['V', 'V/b', 'V.b', 'V_b'].map((name) => ({ [name]: value })),
  )
  for (const syntax of ['yaml', 'json', 'toml', 'env', 'properties', 'ini']) {
    const sheets = await Promise.all(
      writes.map((one) => shown({ Z: 1, ...layout(syntax, ['Z']) }, one)),
    )
    t.equal(new Set(sheets).size, writes.length, syntax)
  }
})
