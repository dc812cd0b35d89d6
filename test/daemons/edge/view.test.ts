import t from 'tap'
import { EdgeView } from '../../../src/daemons/edge/view.js'
import type { WatchBatch } from '../../../src/server/node/ports/index.js'
import type { Json } from '../../../src/core/signing/index.js'

function batch(revision: number, set: Readonly<Record<string, Json | undefined>>): WatchBatch {
  const written = Object.entries(set).map(([path, value]) => ({
    path,
    modRevision: revision,
    previousModRevision: 0,
    createRevision: 0,
    content:
      value === undefined ? ({ kind: 'deleted' } as const) : ({ kind: 'value', value } as const),
  }))
  return { revision, at: 0, changeId: String(revision), written }
}

const pathsOf = (view: EdgeView, prefix: string, limit = 100, after?: string) =>
  view.list(prefix, { limit, ...(after !== undefined && { after }) }).map(({ path }) => path)

await t.test('lists', (t) => {
  const view = new EdgeView([['/sys/a', 1]])
  view.apply(batch(2, { '/b/2': 1, '/b': 1, '/a': 1, '/b/1': 1, '/bb': 1, '/b-': 1 }))
  const cases: readonly (readonly [readonly string[], readonly string[]])[] = [
    [pathsOf(view, '/'), ['/a', '/b', '/b-', '/b/1', '/b/2', '/bb', '/sys/a']],
    [pathsOf(view, '/b/'), ['/b/1', '/b/2']],
    [pathsOf(view, '/b'), ['/b', '/b/1', '/b/2']],
    [pathsOf(view, '/b', 2), ['/b', '/b/1']],
    [pathsOf(view, '/b', 2, '/b'), ['/b/1', '/b/2']],
    [pathsOf(view, '/b', 1, '/b/1'), ['/b/2']],
    [pathsOf(view, '/a', 1), ['/a']],
    [pathsOf(view, '/c/'), []],
    [pathsOf(view, '/', 2), ['/a', '/b']],
    [pathsOf(view, '/', 2, '/b'), ['/b-', '/b/1']],
    [pathsOf(view, '/b/', 5, '/b/1'), ['/b/2']],
    [pathsOf(view, '/b/', 5, '/a'), ['/b/1', '/b/2']],
    [pathsOf(view, '/b/', 5, '/c'), []],
  ]
  for (const [found, wanted] of cases) t.same(found, wanted)
  t.end()
})

await t.test('what was kept back undoes nothing that came later', (t) => {
  const view = new EdgeView([])
  view.apply(batch(3, { '/a': 3, '/gone': 3 }))
  view.apply(batch(7, { '/a': 7, '/gone': undefined }))
  const late = view.apply(batch(5, { '/a': 5, '/b': 5, '/gone': 5 }))
  t.same(
    late.written.map(({ path }) => path),
    ['/b'],
  )
  t.same(pathsOf(view, '/'), ['/a', '/b'])
  t.match(view.get('/a'), { content: { value: 7 }, createRevision: 3, modRevision: 7 })
  t.equal(view.revision, 7)
  const since = (revision: number) =>
    [...view.catchUp(revision, '/a')].flat().map((each) => each.revision)
  t.same(since(0), [3, 5, 7], 'others get it in its place')
  t.same(since(5), [7])
  t.end()
})

await t.test('a change that was taken back wrote twice', (t) => {
  const view = new EdgeView([['/sys/a', 1]])
  view.apply({ ...batch(2, { '/a': 1, '/b': 1 }), changeId: 'change' })
  view.apply(batch(3, { '/c': 1 }))
  view.apply({ ...batch(4, { '/a': undefined }), changeId: 'change' })
  t.same(view.pathsOf('change'), ['/a', '/b', '/a'])
  t.same(view.pathsOf('unknown'), [])
  t.end()
})

await t.test('a receipt from before a restore tells more than what stands', (t) => {
  const view = new EdgeView([])
  const told = [['one', ['/closed/a', '/b']]] as const
  const content = { kind: 'value', value: 1 } as const
  const entry = { path: '/b', content, createRevision: 5, modRevision: 5, changeId: 'one' }
  view.restore({ revision: 1_000_000_000, at: 0, entries: [entry], gone: [], told })
  t.same(view.pathsOf('one'), ['/closed/a', '/b'], 'so who may not read all of them gets none')
  t.end()
})

await t.test('a filter is used again only while the view is the same', (t) => {
  const view = new EdgeView([])
  const changes: Readonly<Record<string, () => unknown>> = {
    'an activation': () => view.apply(batch(2, { '/a': 1 })),
    'a notice': () => view.keepNotice(batch(3, { '/a': 2 })),
    'its end': () => view.dropNotice(batch(3, { '/a': 2 })),
    'a restore': () => view.restore({ revision: 1e9, at: 0, entries: [], gone: [], told: [] }),
  }
  for (const [name, change] of Object.entries(changes)) {
    const before = view.filterFor('alice')
    t.equal(view.filterFor('alice'), before)
    t.not(view.filterFor('bob'), before)
    change()
    t.not(view.filterFor('alice'), before, name)
  }
  t.end()
})
