// @integration
/** Plans layouts for several copies of one file, against a map that stands for the cluster. */
import assert from 'node:assert/strict'
import fc from 'fast-check'
import t from 'tap'
import { isLayoutPath, pathOfName, Readership } from '../../../src/core/approval/index.js'
import { planLayouts, type Setting } from '../../../src/tasks/file-sync/index.js'
import { mergeOrder } from '../../../src/client/api/proposals/merge-order.js'
import type { Comparing } from '../../../src/tasks/file-sync/layouts/plan-layouts.js'
import { knownValueOf, layoutsIn } from '../../../src/domain/layouts/index.js'
import { PlainValue, treeOf, valueAt, writeSettings } from '../../../src/domain/formats/index.js'
import type { DiffView, EntryView } from '../../../src/domain/queries/index.js'

type Cluster = ReadonlyMap<string, EntryView>

/** A word is a dotted name, which has the value 1, or else `=no` or `="no"`. */
function settingsOf(file: string): readonly Setting[] {
  return file.split(' ').map((word) => {
    const [dotted = '', text] = word.split('=')
    const names = dotted.split('.')
    const path = names.reduce(pathOfName, '/app')
    const written = text === '"no"' ? 'no' : new PlainValue(text ?? '1', text ?? 1)
    const spellings = names.map((name) =>
      name === 'on' ? { isBareName: true as const } : undefined,
    )
    const value = valueAt(path, written)
    return {
      path,
      names,
      written,
      value,
      spellings,
      file: 'app.yaml',
      prefix: '/app/',
      isTyped: true,
    }
  })
}

function plan(cluster: Cluster, file: string, more: Partial<Comparing> = {}) {
  const settings = settingsOf(file)
  const entries = [...cluster.values()]
  const values = settings
    .filter(({ path }) => !cluster.has(path))
    .map(({ path, value }): DiffView => ({ path, modRevision: 0, after: { kind: 'value', value } }))
  const { differences, remarks } = planLayouts({
    settings,
    entries,
    differences: values,
    keepOrder: undefined,
    governed: { policies: () => [] },
    readership: new Readership([], []),
    ...more,
  })
  return { writes: [...values, ...differences], remarks }
}

function applied(cluster: Cluster, writes: readonly DiffView[]): Cluster {
  const next = new Map(cluster)
  for (const { path, after } of writes) {
    if (after === undefined) next.delete(path)
    else next.set(path, { path, content: after, modRevision: 1 } as EntryView)
  }
  return next
}

const imported = (...files: readonly string[]): Cluster =>
  files.reduce<Cluster>((cluster, file) => applied(cluster, plan(cluster, file).writes), new Map())

/** Returns the delivered file, or only the settings of `part`. */
function delivered(cluster: Cluster, part?: string): string {
  const paths = part === undefined ? undefined : settingsOf(part).map(({ path }) => path)
  const values = [...cluster]
    .filter(([path]) => isLayoutPath(path) || paths?.includes(path) !== false)
    .map(([path, { content }]) => [path, knownValueOf(content)] as const)
  return writeSettings(treeOf('/app/', values), 'yaml')
}

function baseOf(base: string, file: string): Comparing['base'] {
  const order = settingsOf(base).map(({ path }) => path)
  const words = base.split(' ')
  return {
    order,
    unedited: new Set(order.filter((_, at) => file.split(' ').includes(words[at] ?? ''))),
  }
}

await t.test('an order is merged three ways', async (t) => {
  for (const row of [
    'abc abc cba cba',
    'abc cab abc cab',
    'abc axbc cab caxb',
    'abc bca abzc bzca',
    'abc bac acb bac',
    'ab xab ayb xayb',
  ]) {
    const [base = [], file = [], cluster = [], merged] = row.split(' ').map((one) => one.split(''))
    t.strictSame(mergeOrder(base, file, cluster), merged, row)
  }
})

await t.test("only the author's own order and spelling are proposed", async (t) => {
  for (const [base, theirs, file, merged, warnings] of [
    ['c b a', 'a c b', 'c b a', 'a c b', 0],
    ['c b a', 'a b c', 'c b x a', 'a b x c', 0],
    ['c b=no a', 'c b="no" a', 'a c b=no', 'a c b="no"', 0],
    ['c b="no" a', 'c b=no a', 'a c b="no"', 'a c b=no', 0],
    ['c b=no a', 'a c b=no', 'c b="no" a', 'a c b="no"', 0],
    ['s.b s.a r.b r.a', 's.a s.b r.b r.a', 's.b s.a r.a r.b', 's.a s.b r.a r.b', 0],
    ['d c b a', 'd on=no c b a', 'd c a b', 'd on=no c a b', 0],
    ['c b a', 'b c a', 'c a b', 'c a b', 1],
    ['c b a', 'b c a', 'b c a', 'b c a', 0],
  ] as const) {
    const cluster = imported(base, theirs)
    const { writes, remarks } = plan(cluster, file, { base: baseOf(base, file) })
    t.equal(
      delivered(applied(cluster, writes)),
      delivered(imported(merged)),
      `${theirs} and ${file}`,
    )
    t.equal(writes.length === 0, merged === theirs)
    t.equal(remarks.filter((line) => line.startsWith('warning:')).length, warnings)
  }
})

await t.test(
  'a setting whose value the cluster keeps has its marks, and can be followed',
  async (t) => {
    const cluster = imported('d c a', 'd c b=no a')
    for (const [file, merged] of [
      ['d c b x a', 'd c b=no x a'],
      ['c d b x a', 'c d b=no x a'],
    ] as const) {
      const { writes } = plan(cluster, file.replace(' b', ''), { allSettings: settingsOf(file) })
      t.equal(delivered(applied(cluster, writes)), delivered(imported(merged)))
    }
  },
)

await t.test(
  'a reordering folds positions in, and a waiting name keeps its neighbour',
  async (t) => {
    const cluster = imported('d c b a', 'd x=no c b a')
    const waiting = plan(cluster, 'd x=no y c b a').writes
    const folded = applied(cluster, plan(cluster, 'd x=no c a b').writes)
    t.strictSame([...folded.keys()].filter(isLayoutPath), ['/app/~layout'])
    t.equal(delivered(applied(folded, waiting)), delivered(imported('d x=no y c a b')))
  },
)

await t.test("the file's layout is written instead of more than 100 small ones", async (t) => {
  for (const [count, layouts] of [
    [100, 100],
    [101, 1],
  ] as const) {
    const added = Array.from({ length: count }, (_, index) => `n${100 + index}=no`)
    const { writes } = plan(imported('b a'), ['b a', ...added].join(' '))
    t.equal(writes.length, count + layouts)
  }
})

await t.test('a promoted file takes the layouts of its source', async (t) => {
  const source = imported('b a', 'b y a', 'b x=no y a')
  const promoted = layoutsIn(
    new Map([...source].map(([path, { content }]) => [path, knownValueOf(content)])),
  )
  for (const cluster of [imported(), imported('b a')]) {
    const result = applied(cluster, plan(cluster, 'b x=no y a', { promoted }).writes)
    t.strictSame(Object.fromEntries(result), Object.fromEntries(source))
  }
})

await t.test('added settings share no path, and hold in any subset of the changes', async (t) => {
  const addition = fc.record({
    at: fc.nat(40),
    section: fc.constantFrom('', '', 's.', 's.t.', 'on.', 'new#.', 'new#.deep.'),
    name: fc.constantFrom('a', 'm', 'z', 'k8s/x', 'two-$'),
    value: fc.constantFrom('', '=no', '="no"'),
  })
  const copy = fc.record({
    additions: fc.array(addition, { minLength: 1, maxLength: 4 }),
    isActive: fc.boolean(),
  })
  const rounds = fc.array(fc.array(copy, { minLength: 1, maxLength: 5 }), { maxLength: 4 })
  const first = fc.constantFrom('b s.c s.t.d on.e y', 'y s.t.d=no s.c on.e b', 'b c y')
  const property = fc.property(first, rounds, (start, all) => {
    let cluster = imported(start)
    let words = start.split(' ')
    let serial = 0
    for (const copies of all) {
      const plans = copies.map(({ additions, isActive }) => {
        const own = [...words]
        const person = String(serial)
        for (const { at, section, name, value } of additions) {
          const isKnown = section.includes('#') || start.includes(section)
          const folder = isKnown ? section.replace('#', person) : ''
          const word = `${folder}${name}${serial++}${value}`
          const tried = own.toSpliced(at % (own.length + 1), 0, word)
          // A word in front of its section would move that section.
          const keepsOrder =
            delivered(imported(tried.join(' ')), own.join(' ')) ===
            delivered(imported(own.join(' ')))
          own.splice(keepsOrder ? tried.indexOf(word) : own.length, 0, word)
        }
        return { own, isActive, writes: plan(cluster, own.join(' ')).writes }
      })
      const paths = [
        ...cluster.keys(),
        ...plans.flatMap(({ writes }) => writes.map(({ path }) => path)),
      ]
      assert.equal(new Set(paths).size, paths.length)
      const active = plans.filter(({ isActive }) => isActive)
      cluster = applied(
        cluster,
        active.flatMap(({ writes }) => writes),
      )
      for (const { own, isActive, writes } of plans) {
        const file = own.join(' ')
        assert.equal(delivered(applied(cluster, writes), file), delivered(imported(file)))
        assert.deepEqual(plan(cluster, file).writes, isActive ? [] : writes)
      }
      words = active[0]?.own ?? words
    }
  })
  t.doesNotThrow(() => {
    fc.assert(property, { seed: 1, numRuns: 60 })
  })
})
