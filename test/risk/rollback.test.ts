import fc from 'fast-check'
import t from 'tap'
import { previewRollback } from '../../src/risk/index.js'
import type { Edit, PastChange } from '../../src/risk/index.js'
import { planRollback } from '../../src/risk/rollback.js'
import type { Json } from '../../src/signing/index.js'
import '../support/property-seed.js'
import { viewOf } from './view.js'

const past = (
  changeId: string,
  edits: readonly Edit[],
  dependsOn: readonly string[] = [],
): PastChange => ({ changeId, author: 'ana', activatedAt: 1, edits, dependsOn, outcome: 'open' })

const edit = (path: string, before: Json | undefined, after: Json | undefined): Edit => ({
  path,
  before,
  after,
})
const everythingGoesBack = { isOneWay: () => false }

await t.test('what nobody touched since goes back, what somebody wrote stays', (t) => {
  const change = { changeId: '1', edits: [edit('/b', 1, 2), edit('/a', undefined, 1)] }
  const configuration = viewOf({ '/a': 1, '/b': 2 })
  const services = everythingGoesBack
  const clean = planRollback(change, { configuration, later: [], services, pastMs: [] })
  t.same(clean, {
    steps: [
      { path: '/a', value: undefined },
      { path: '/b', value: 1 },
    ],
    stays: [],
    first: [],
    isClean: true,
    expectedMs: undefined,
  })
  const later = [
    past('2', [edit('/b', 2, 3)]),
    past('3', [edit('/b', 3, 2)]),
    past('4', [edit('/c', 0, 1)]),
    past('5', [edit('/d', 0, 1)], ['3']),
  ]
  const partial = planRollback(change, { configuration, later, services, pastMs: [] })
  t.match(partial, {
    steps: [{ path: '/a', value: undefined }],
    stays: [{ path: '/b', why: 'written-since' }],
    first: ['5', '3', '2'],
    isClean: false,
  })
  const moved = planRollback(change, {
    configuration: viewOf({ '/a': 1, '/b': 9 }),
    later: [],
    services,
    pastMs: [],
  })
  t.match(moved, { stays: [{ path: '/b', why: 'written-since' }], isClean: false })
  t.end()
})

await t.test('a value that cannot go back is said before the change is active', (t) => {
  const configuration = viewOf({
    '/prod/api/schema': 4,
    '/prod/api/timeout': 10,
    '/sys/services/api': {
      name: 'api',
      reads: ['/prod/api/**'],
      oneWay: ['/prod/*/schema'],
      calls: [],
    },
  })
  const edits = [edit('/prod/api/schema', 4, 5), edit('/prod/api/timeout', 10, 20)]
  const { plan, findings } = previewRollback({ changeId: '1', edits, configuration })
  t.match(plan, { steps: [{ path: '/prod/api/timeout', value: 10 }], isClean: false })
  t.match(findings, [{ ruleId: 'way-back.one-way', path: '/prod/api/schema' }])
  t.match(previewRollback({ changeId: '1', edits: edits.slice(1), configuration }), {
    plan: { isClean: true },
    findings: [],
  })
  t.end()
})

await t.test('the expected time is that of nine in ten', (t) => {
  const expected = (pastMs: readonly number[]): number | undefined =>
    previewRollback({ changeId: '1', edits: [], configuration: viewOf({}) }, { pastMs }).plan
      .expectedMs
  t.equal(expected([]), undefined)
  t.equal(expected([7]), 7)
  t.equal(expected([10, 1, 2, 3, 4, 5, 6, 7, 8, 9]), 9)
  t.end()
})

await t.test('taking back what builds on it first leaves nothing of it, and all else', (t) => {
  const paths = ['/a', '/b', '/c', '/d']
  const writes = fc.dictionary(fc.constantFrom(...paths), fc.integer({ min: 1, max: 3 }), {
    minKeys: 1,
    maxKeys: 2,
  })
  const history = fc.array(fc.tuple(writes, fc.nat(5)), { minLength: 1, maxLength: 6 })
  fc.assert(
    fc.property(history, (all) => {
      const now: Record<string, Json> = { '/a': 0, '/b': 0, '/c': 0, '/d': 0 }
      const changes = all.map(([written, on], at) => {
        const edits = Object.entries(written).map(([path, after]) => edit(path, now[path], after))
        Object.assign(now, written)
        return past(String(at), edits, on < at ? [String(on)] : [])
      })
      const [change, ...later] = changes as [PastChange, ...PastChange[]]
      const takeBack = (id: string): boolean => {
        const at = changes.findIndex(({ changeId }) => changeId === id)
        const since = changes.slice(at + 1).filter(({ changeId }) => !gone.has(changeId))
        const state = { configuration: viewOf(now), services: everythingGoesBack, pastMs: [] }
        const plan = planRollback(changes[at]!, { ...state, later: since })
        for (const { path, value } of plan.steps) now[path] = value!
        gone.add(id)
        return plan.isClean
      }
      const gone = new Set<string>()
      const { first } = planRollback(change, {
        configuration: viewOf(now),
        later,
        services: everythingGoesBack,
        pastMs: [],
      })
      const allClean = [...first, change.changeId].every(takeBack)
      const expected: Record<string, Json> = { '/a': 0, '/b': 0, '/c': 0, '/d': 0 }
      for (const { changeId, edits } of changes) {
        if (!gone.has(changeId)) for (const { path, after } of edits) expected[path] = after!
      }
      return allClean && JSON.stringify(now) === JSON.stringify(expected)
    }),
    { numRuns: 400 },
  )
  t.end()
})
