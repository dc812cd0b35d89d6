// @integration
import fc from 'fast-check'
import t from 'tap'
import { changeLines, diffLines } from '../../../src/cli/present/diff.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import { reviewLimits } from '../../../src/domain/review/index.js'
import { sourceFacts } from '../../../src/domain/deployments/words/index.js'
import type { ShownDiff } from '../../../src/domain/differences/index.js'
import { releaseView } from '../../../src/daemons/mcp/release-view.js'
import { canonicalText, type Json, type JsonObject } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'
import {
  approvalOf,
  definition,
  definitionWith,
  imageOf,
  objectOf,
  shopPath,
  shopRelease,
  web,
} from '../../support/shop-release.js'

const value = (value: Json) => ({ kind: 'value', value }) as const
const itemOf = (before: Json | undefined, after: Json, path = shopPath): ShownDiff => ({
  path,
  modRevision: 7,
  ...(before !== undefined && { before: value(before) }),
  after: value(after),
})
const approval = (name: string, target?: string): ShownDiff => {
  const [path, after] = approvalOf(name, target)
  return itemOf(undefined, after, path)
}
const folded = (...diff: readonly ShownDiff[]): string[] =>
  diffLines(diff, plainStyle, { wholeHint: 'To see all: elsewhere' })
const between = (before: readonly JsonObject[], after: readonly JsonObject[]): ShownDiff =>
  itemOf(shopRelease(before), shopRelease(after))
const fieldsOf = (before: JsonObject, after: JsonObject): string[] =>
  diffLines([between([before], [after])], plainStyle)
    .slice(3)
    .map((line) => line.slice(8).replace('spec.template.spec.', ''))

const legacy = objectOf('Service', 'legacy', { spec: { ports: [{ port: 80 }] } })
const kept = objectOf('ServiceAccount', 'web')
const next = web({ spec: { replicas: 12 }, container: { image: imageOf('web:1.4.0') } })
const bump = itemOf(
  shopRelease([web(), legacy, kept], 'e80b6d1'),
  shopRelease([next, kept, objectOf('ConfigMap', 'web', { data: { a: '1' } })], '9b1f3c0'),
)

await t.test('a release is shown object by object, with its commits and images', async (t) => {
  t.same(folded(bump, approval('web:1.4.0')), [
    '~ /deployments/prod/shop/release  (index 7)',
    '  * Release of prod/shop: 1 object removed, 1 changed, 1 added, 1 unchanged.',
    '    - Service/legacy',
    '        ... 2 fields',
    '    ~ Deployment.apps/web',
    '        ~ spec.replicas: 10 -> 12',
    '        ~ spec.template.spec.containers[web].image:',
    `            - "${imageOf('web:1.3.0')}"`,
    `            + "${imageOf('web:1.4.0')}"`,
    '    + ConfigMap/web',
    '        + apiVersion: "v1"',
    '        + data: {"a":"1"}',
    '  ! Some fields are only counted. To see all: elsewhere',
    '  * The proposer names this source. Nothing proves it.',
    '    repository https://git.example/shop',
    '    commit     e80b6d1 -> 9b1f3c0',
    '    commits    https://git.example/shop/compare/e80b6d1...9b1f3c0',
    '  * It also approves 1 image of this release:',
    `    + ${imageOf('web:1.4.0')}`,
  ])
  t.match(releaseView(bump), {
    release: {
      objects: [
        { object: 'Service/legacy', edit: 'removed', notShown: '2 fields' },
        { fields: [{ field: 'spec.replicas', before: '10', after: '12' }] },
      ],
      source: { commits: /compare/, note: /Nothing proves/ },
    },
  })
})

await t.test('a closed change is compared with the release before it', async (t) => {
  const current = [{ ...bump, before: bump.after! }]
  const lines = changeLines(current, plainStyle, 'ACTIVE', 'config', { pastDiff: [bump] })
  t.same(lines.slice(1), diffLines([bump], plainStyle))
})

await t.test('items are matched by name, and their order is shown', async (t) => {
  const env = (...names: readonly string[]): JsonObject =>
    web({ container: { env: names.map((name) => ({ name })) } })
  t.same(fieldsOf(env('A', 'B'), env('A', 'C', 'B')), [
    '+ containers[web].env[C]: {"name":"C"}',
    '+ containers[web].env[C] (position): 2',
  ])
  t.same(fieldsOf(env('A', 'B'), env('B', 'A')), [
    '~ containers[web].env (order): ["A","B"] -> ["B","A"]',
  ])
})

await t.test('a text is compared by lines, and hidden characters are escaped', async (t) => {
  const map = (data: JsonObject): JsonObject => objectOf('ConfigMap', 'web', { data })
  const text = (last: string): string => `${'same\n'.repeat(2000)}${last}\n`
  const lines = fieldsOf(map({ 'a.conf': text('on') }), map({ 'a.conf': text('off') }))
  t.match(lines.join('\n'), /^~ data."a.conf": {2}text\n.* unchanged lines\n.*- on\n +\+ off/s)
  t.same(fieldsOf(map({}), map({ 'a\u202e': '\u001b[2J' })), ['+ data."a\\u{202e}": "\\u001b[2J"'])
})

await t.test('two different releases never look the same', async (t) => {
  const leaf = fc.constantFrom<Json>(null, 1, '1', 'a', 'a\n', 'x'.repeat(80), {}, [])
  const { tree } = fc.letrec<{ tree: Json }>((tie) => ({
    tree: fc.oneof(
      { maxDepth: 2 },
      leaf,
      fc.dictionary(fc.constantFrom('a', 'b', 'a.b'), tie('tree'), { maxKeys: 2 }),
      fc.array(tie('tree'), { maxLength: 2 }),
      fc.array(fc.record({ name: fc.constantFrom('a', 'b', '0'), a: leaf }), { maxLength: 3 }),
    ),
  }))
  const objectWith = (spec: Json | undefined): JsonObject[] => [
    objectOf('Cart.shop.example', 'a', spec === undefined ? {} : { spec }),
  ]
  const specs = fc.array(fc.option(tree, { nil: undefined }), { minLength: 40, maxLength: 40 })
  fc.assert(
    fc.property(tree, specs, (old, others) => {
      const afters = [old, ...others].map(objectWith)
      const sheets = afters.map((after) => diffLines([between(objectWith(old), after)], plainStyle))
      const distinct = (all: readonly Json[]): number =>
        new Set(all.map((one) => canonicalText(one))).size
      return distinct(sheets) === distinct(afters)
    }),
    { numRuns: 40 },
  )
  t.pass('for any old value')
})

await t.test('a long schema is folded, and a long list of variables is not', async (t) => {
  const env = Array.from({ length: 400 }, (_, at) => ({ name: `A${at}` }))
  const item = between([web()], [definition(400), web({ container: { env } }), legacy])
  t.match(folded(item).join('\n'), /A399.*served: true\n +\.\.\. 800 more fields\n +\+ Service/s)
  t.match(diffLines([item], plainStyle).join('\n'), /field399/)
  const loosened = between([definition(400)], [definition(400, 'object')])
  t.notMatch(folded(loosened).join('\n'), /only counted/, 'an edited check is shown')
})

const numbered = (count: number, value: Json): JsonObject =>
  Object.fromEntries(Array.from({ length: count }, (_, at) => [`a${at}`, value]))

await t.test('folding starts above the limit', async (t) => {
  const withFields = (count: number): string => {
    const described = (description: string): JsonObject[] => [
      definitionWith({ openAPIV3Schema: { properties: numbered(count, { description }) } }),
    ]
    return folded(between(described('a'), described('b'))).join('\n')
  }
  t.notMatch(withFields(reviewLimits.releaseLinesMax), /only counted/)
  t.match(withFields(reviewLimits.releaseLinesMax + 1), /301 fields\n.*only counted/)
})

await t.test('no padding pushes a field that may run or grant out of a review', async (t) => {
  const needle = 'NEEDLE'
  type Padded = (name: string, text: string, count: number) => JsonObject
  const inMetadata =
    (field: string): Padded =>
    (name, text, count) => ({
      ...web(),
      metadata: { name: 'web', [field]: { ...numbered(count, 'ok'), [name]: text } },
    })
  const inSchema =
    (schemaOf: (name: string, text: string) => Json): Padded =>
    (name, text, count) => {
      const properties = { ...numbered(count, { description: 'ok' }), [name]: schemaOf(name, text) }
      return definitionWith({ openAPIV3Schema: { properties } })
    }
  const namesOf = (count: number): string[] => Object.keys(numbered(count, 0))
  const hidingPlaces: readonly Padded[] = [
    inMetadata('annotations'),
    inMetadata('labels'),
    inSchema((_name, text) => ({ default: text })),
    inSchema((name, text) => ({ items: { default: { [name]: text } } })),
    (_name, text, count) => web({ container: { args: [...namesOf(count), text] } }),
    (name, value, count) =>
      web({
        container: { env: [...namesOf(count).map((one) => ({ name: one })), { name, value }] },
      }),
    (name, text, count) =>
      objectOf('ConfigMap', 'web', { data: { ...numbered(count, 'ok'), [name]: text } }),
    (_name, text, count) =>
      objectOf('Role.rbac.authorization.k8s.io', 'web', {
        rules: [...namesOf(count), text].map((verb) => ({ verbs: [verb] })),
      }),
    (name, text, count) => ({
      ...inSchema(() => ({ description: text }))(name, text, count),
      kind: 'Script',
    }),
  ]
  const sizes = fc.constantFrom(0, 17, 301, 600)
  const names = fc.constantFrom('z', 'description', 'properties', 'a".description', 'x.io/snippet')
  const starts = fc.constantFrom('', 'x'.repeat(4000), 'echo\n'.repeat(400))
  for (const padded of hidingPlaces) {
    const isShown = (
      name: string,
      start: string,
      fields: number,
      objects: number,
      isNew: boolean,
    ): boolean => {
      const others = namesOf(objects / 2).map((one) => objectOf('ConfigMap', one, { data: {} }))
      const item = between(isNew ? [] : [padded(name, 'old', 0)], [
        ...others,
        padded(name, start + needle, fields),
      ])
      const sheets = [folded(item).join('\n'), JSON.stringify(releaseView(item))]
      return sheets.every((sheet) => sheet.includes(needle))
    }
    fc.assert(fc.property(names, starts, sizes, sizes, fc.boolean(), isShown), { numRuns: 15 })
  }
  t.pass('in the terminal and in MCP')
})

await t.test('no padding pushes a setting or a member out of the terminal', async (t) => {
  const isShown = (count: number, at: number): boolean => {
    const texts = Object.keys(numbered(count, 0)).toSpliced(at, 0, 'needle')
    const group = (members: readonly string[]): Json => ({
      name: 'ops',
      members: members.toSorted(),
    })
    const diffs = [
      texts.map((text, index) => itemOf('old', text, `/prod/app/k${index}`)),
      ...[texts, texts.join(' '), texts.join('\n')].map((after) => [
        itemOf('old', after, '/prod/a'),
      ]),
      [itemOf(group(['bob']), group(texts), '/sys/groups/ops')],
    ]
    const hints = { wholeHint: 'elsewhere', jsonHint: 'elsewhere' }
    return diffs.every((diff) => diffLines(diff, plainStyle, hints).join().includes('needle'))
  }
  fc.assert(fc.property(fc.nat(700), fc.nat(700), isShown), { numRuns: 15 })
  t.pass('among paths, items, words, lines and members')
})

await t.test('a schema that is stored as text is compared inside, whatever it holds', async (t) => {
  const shown = (text: string): string =>
    fieldsOf(definitionWith('{"a":1}'), definitionWith(text)).join('\n')
  t.equal(shown('{"a":2}'), '~ spec.versions[v1].schema.a: 1 -> 2')
  t.match(shown('{"a":9223372036854775807}'), /schema.a: 1 -> "92233720368547/)
  for (const text of ['{"a": 1}', '{"a":"\\ud800"}', '['.repeat(9000) + ']'.repeat(9000)]) {
    t.match(shown(text), /^~ spec.versions\[v1\].schema:/)
  }
})

await t.test('what does not belong to the release stands out, and is shown in full', async (t) => {
  const text = (...diff: readonly ShownDiff[]): string => folded(...diff).join('\n')
  t.match(text(bump, approval('miner:1')), /! This approves an image that the .*"digest"/s)
  t.match(text(bump, approval('web:1.4.0', 'prod/bank')), /another target: prod\/bank.*"digest"/s)
  const [path, bare] = approvalOf('web:1.4.0')
  const sourced = itemOf(undefined, { ...bare, source: { commit: 'abc' } }, path)
  t.match(text(bump, sourced), /"commit": "abc"/)
  const odd = itemOf(shopRelease([]), { ...shopRelease([]), until: 1 })
  t.match(text(odd), /! This is not a release.*"until": 1/s)
  t.match(
    text(itemOf(1, shopRelease([next])), approval('web:1.4.0')),
    /old value is not.*"artifact"/s,
  )
})

await t.test('an old value that is not verified hides nothing', async (t) => {
  const text = folded({ ...bump, unverified: 'no proof' }).join('\n')
  t.match(text, /not verified.*no proof.*3 objects\..*\+ ServiceAccount\/web/s)
  t.notMatch(text, /legacy|e80b6d1/)
})

await t.test('only a plain https repository and commit ids give a link', async (t) => {
  const linkOf = (repository: string, commit = 'bbbbbbb', from = repository): string | undefined =>
    sourceFacts({ repository: from, commit: 'aaaaaaa' }, { repository, commit }).at(-1)?.link
  t.equal(linkOf('https://github.com/a/b.git'), 'https://github.com/a/b/compare/aaaaaaa...bbbbbbb')
  t.equal(linkOf('https://gitlab.com/a/b'), 'https://gitlab.com/a/b/-/compare/aaaaaaa...bbbbbbb')
  t.equal(linkOf('https://x.org/a', 'bbbbbbb', 'https://y.org/a'), 'https://x.org/a/commit/bbbbbbb')
  t.equal(linkOf('https://x.org/a', '../../evil'), undefined)
  const unsafe = ['javascript:alert(1)', 'http://x.org/a', 'https://github.com@x.org/a', 'git@x:a']
  for (const one of [...unsafe, 'https://x.org/a?b', 'https://x.org/a/../b', 'https://х.org/a']) {
    t.equal(linkOf(one), undefined, one)
  }
})
