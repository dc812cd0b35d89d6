import fc from 'fast-check'
import t from 'tap'
import { findConflicts } from '../../../src/domain/risk/index.js'
import type { OpenRiskChange } from '../../../src/domain/risk/index.js'
import { afterChanges, type ConfigurationView } from '../../../src/domain/risk/subject.js'
import type { Json } from '../../../src/core/signing/index.js'
import '../../support/property-seed.js'
import { viewOf } from './view.js'

const change = (
  changeId: string,
  values: Readonly<Record<string, Json>>,
  dependsOn: readonly string[] = [],
): OpenRiskChange => ({
  changeId,
  title: `change ${changeId}`,
  edits: Object.entries(values).map(([path, after]) => ({ path, before: 0, after })),
  dependsOn,
})

const zeros = viewOf({ '/a': 0, '/b': 0, '/c': 0, '/d': 0, '/d/e': 0 })

const rulesOf = (own: OpenRiskChange, open: readonly OpenRiskChange[]): string[] =>
  findConflicts({ ...own, configuration: zeros, open }).map(
    ({ ruleId, path }) => `${ruleId.replace('conflict.', '')} ${path ?? '-'}`,
  )

await t.test('paths that meet', (t) => {
  t.same(rulesOf(change('1', { '/a': 1 }), [change('2', { '/b': 1 })]), [])
  t.same(rulesOf(change('1', { '/a': 1 }), [change('1', { '/a': 2 })]), [], 'not with itself')
  t.same(rulesOf(change('1', { '/a': 1 }), [change('2', { '/a': 1 })]), ['same-path /a'])
  t.same(rulesOf(change('1', { '/d': 1 }), [change('2', { '/d/e': 1 })]), ['nested-path /d'])
  t.same(rulesOf(change('1', { '/d/e': 1 }), [change('2', { '/d': 1 })]), ['nested-path /d/e'])
  t.same(rulesOf(change('1', { '/d': 1 }), [change('2', { '/da': 1 })]), [])
  const waiting = findConflicts({
    ...change('1', { '/a': 1 }, ['2']),
    configuration: zeros,
    open: [change('2', { '/a': 2 })],
  })
  t.match(waiting, [{ severity: 'high', message: /will make it stale/ }])
  t.end()
})

await t.test('a base that has moved since the change was written', (t) => {
  const configuration = viewOf({ '/a': 7 })
  const own = { ...change('1', { '/a': 1 }), configuration, open: [] }
  t.match(findConflicts(own), [{ ruleId: 'conflict.stale-base', path: '/a' }])
  t.end()
})

/** Tries every order, as the state machine would judge it. */
class EveryOrder {
  /** Sets of changes that can be active together, by their ids. */
  readonly reachable = new Map<string, readonly OpenRiskChange[]>()

  constructor(changes: readonly OpenRiskChange[]) {
    const known = new Set(changes.map(({ changeId }) => changeId))
    const activate = (active: readonly OpenRiskChange[]): void => {
      const name = keyOf(active)
      if (this.reachable.has(name)) return
      this.reachable.set(name, active)
      const written = new Set(active.flatMap(({ edits }) => edits.map(({ path }) => path)))
      const ids = new Set(active.map(({ changeId }) => changeId))
      for (const next of changes) {
        const isReady = next.dependsOn.every((id) => ids.has(id) || !known.has(id))
        const isFresh = next.edits.every(({ path }) => !written.has(path))
        if (!ids.has(next.changeId) && isReady && isFresh) activate([...active, next])
      }
    }
    activate([])
  }
}

const keyOf = (active: readonly OpenRiskChange[]): string =>
  active
    .map(({ changeId }) => changeId)
    .sort()
    .join()

await t.test('exactly what trying every order finds', (t) => {
  const paths = ['/a', '/b', '/c', '/d']
  const ids = ['1', '2', '3', '4', '5']
  const values = fc.dictionary(fc.constantFrom(...paths), fc.integer({ min: 1, max: 3 }), {
    minKeys: 1,
    maxKeys: 2,
  })
  const dependsOn = fc.oneof(
    { weight: 2, arbitrary: fc.constant([]) },
    { weight: 1, arbitrary: fc.subarray(ids, { maxLength: 1 }) },
  )
  const changes = fc
    .array(fc.tuple(values, dependsOn), { minLength: 2, maxLength: 5 })
    .map((all) => all.map(([written, waits], at) => change(ids[at]!, written, waits)))
  let cycles = 0

  fc.assert(
    fc.property(changes, ([own, ...open]) => {
      const found = rulesOf(own!, open)
      const meets = open.filter((other) => {
        const { reachable: both } = new EveryOrder(
          [own!, other].map((one) => ({ ...one, dependsOn: [] })),
        )
        return !both.has(keyOf([own!, other]))
      })
      const unwritten = (all: readonly OpenRiskChange[]): OpenRiskChange[] =>
        all.map((one) => ({ ...one, edits: [] }))
      const ever = new EveryOrder(unwritten([own!, ...open])).reachable
      const isStuck = ![...ever.keys()].some((key) => key.split(',').includes(own!.changeId))
      if (isStuck) cycles += 1
      return (
        found.filter((rule) => rule.startsWith('same-path')).length === meets.length &&
        found.includes('dependency-cycle -') === isStuck
      )
    }),
    { numRuns: 600 },
  )
  t.ok(cycles > 10, `cycles are met: ${cycles}`)
  t.end()
})

await t.test('what is still watched beside this change', (t) => {
  const baking = [
    { changeId: '2', title: 'two', paths: ['/a', '/b'], until: Date.UTC(2026, 0, 5, 14, 30) },
    { changeId: '3', title: 'three', paths: ['/d'] },
  ]
  const found = (values: Readonly<Record<string, Json>>) =>
    findConflicts({ ...change('1', values), configuration: zeros, open: [], baking })
      .filter(({ ruleId }) => ruleId === 'conflict.bake')
      .map(({ path, message }) => `${path ?? ''} ${message}`)
  const watched = 'and is baking until 2026-01-05 14:30 UTC'
  t.same(found({ '/a': 1 }), [`/a 2 (two) wrote this path ${watched}`])
  t.match(found({ '/d/e': 1 }), [/^.d.e 3 .three. wrote a parent or child of this path/])
  t.same(found({ '/e': 1 }), [])

  const paths = fc.uniqueArray(fc.constantFrom<string>('/a', '/b', '/c', '/d', '/d/e'), {
    minLength: 1,
    maxLength: 3,
  })
  fc.assert(
    fc.property(paths, fc.array(paths, { maxLength: 4 }), (own, others) => {
      const watched = others.map((written, i) => ({
        changeId: String(i),
        title: 't',
        paths: written,
      }))
      const subject = change('own', Object.fromEntries(own.map((path) => [path, 1])))
      const findings = findConflicts({
        ...subject,
        configuration: zeros,
        open: [],
        baking: watched,
      })
      const meets = (a: string, b: string): boolean =>
        a === b || a.startsWith(`${b}/`) || b.startsWith(`${a}/`)
      const expected = watched.filter((one) => one.paths.some((a) => own.some((b) => meets(a, b))))
      const said = findings
        .filter(({ ruleId }) => ruleId === 'conflict.bake')
        .map(({ message }) => message.split(' ')[0])
      return said.join() === expected.map(({ changeId }) => changeId).join()
    }),
  )
  t.end()
})

await t.test('the configuration after changes keeps its order', (t) => {
  const view: ConfigurationView = afterChanges(viewOf({ '/p/b': 1, '/p/d': 2, '/q': 3 }), [
    change('1', { '/p/a': 4, '/p/d': 5, '/p/e': 6 }),
    { ...change('2', {}), edits: [{ path: '/p/b', before: 1, after: undefined }] },
  ])
  t.same(
    [...view.under('/p/')],
    [
      ['/p/a', 4],
      ['/p/d', 5],
      ['/p/e', 6],
    ],
  )
  t.equal(view.valueAt('/p/b'), undefined)
  t.equal(view.valueAt('/q'), 3)
  t.end()
})
