// @integration
/** The configuration for people: folders, search and history, each within what its reader may see. */
import fc from 'fast-check'
import t, { type Test } from 'tap'
import { composeReadToken } from '../../../../src/client/api/index.js'
import type {
  FlagsAnswer,
  HistoryAnswer,
  ValuesAnswer,
} from '../../../../src/server/api/status-port/index.js'
import { folderCountMax, valuesSearchedMax } from '../../../../src/server/api/status-port/limits.js'
import {
  createStatusServer,
  type StatusOptions,
} from '../../../../src/server/api/status-port/server.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { json, signerOf, StateMachineHarness } from '../../../support/state-machine/harness.js'
import { FakeNode } from '../../../support/fake-admin-node.js'
import '../../../support/property-seed.js'

function setup(t: Test, harness: StateMachineHarness, more: Partial<StatusOptions> = {}) {
  const node = Object.assign(new FakeNode(), { machine: harness.machine })
  const present = { clusterId: () => harness.clusterId, ...harness.machine.reads }
  Object.defineProperty(node, 'present', { value: present })
  const server = createStatusServer({ node, listen: '127.0.0.1:0', ...more })
  t.teardown(() => server.close())
  const get = async <T = ValuesAnswer>(url: string, headers = {}): Promise<T> =>
    (await server.inject({ url, headers })).json<T>()
  const write = (set: Record<string, Json>) => harness.carry({ by: 'alice', set }, ['bob', 'carol'])
  return { node, get, write }
}

const placesIn = ({ folders, values }: ValuesAnswer): string[] => [
  ...folders.map(({ prefix }) => prefix),
  ...values.map(({ path }) => path),
]

const numbered = (prefix: string, count: number): Record<string, Json> =>
  Object.fromEntries(Array.from({ length: count }, (_, n) => [`${prefix}${n}`, n]))

await t.test('a few values are listed whole, many by their folders', async (t) => {
  const { get, write } = setup(t, new StateMachineHarness())
  const { changeId } = write({ '/prod/shop/pool': 10, '/prod/shop/db/host': 'db-3' })
  const few = await get('/values')
  t.strictSame(placesIn(few), ['/sys/', '/prod/shop/db/host', '/prod/shop/pool'])
  t.match(few.values[1], { excerpt: '10', author: 'alice', changeId, isSealed: false })
  write(numbered('/prod/flags/f', 150))
  t.strictSame((await get('/values?prefix=/prod')).folders, [
    { prefix: '/prod/flags/', count: folderCountMax, hasMore: true },
    { prefix: '/prod/shop/', count: 2, hasMore: false },
  ])
})

await t.test('pages of any length show each value once, in a folder or in a search', async (t) => {
  const { get, write } = setup(t, new StateMachineHarness())
  // Names that sort around the "/" that ends a folder.
  const names = ['a', 'a-', 'a.b', 'a0', 'a~', 'b']
  const paths = names.flatMap((one) => [
    `/prod/${one}`,
    ...names.map((two) => `/prod/${one}/${two}`),
  ])
  write(Object.fromEntries(paths.map((path) => [path, 1])))
  const all = async (query: string): Promise<string[]> => {
    const found: string[] = []
    for (let after: string | null = ''; after !== null;) {
      const page: ValuesAnswer = await get(`/values?${query}${after && `&after=${after}`}`)
      found.push(...page.values.map(({ path }) => path))
      for (const { prefix } of page.folders) found.push(...(await all(`prefix=${prefix}&limit=4`)))
      after = page.next
    }
    return found.sort()
  }
  await fc.assert(
    fc.asyncProperty(fc.integer({ min: 1, max: 50 }), async (limit) => {
      const expected = paths.toSorted().join()
      const query = `prefix=/prod/&limit=${limit}`
      return (
        (await all(query)).join() === expected && (await all(`${query}&q=prod`)).join() === expected
      )
    }),
    { numRuns: 15 },
  )
  t.pass()
})

await t.test('a search wants every word, in the path or also in the value', async (t) => {
  const { get, write } = setup(t, new StateMachineHarness())
  write({
    '/prod/shop/Pool': 10,
    '/prod/mail/pool': { padding: 'x'.repeat(500), url: 'smtp://DB-3' },
    '/prod/shop/host': 'db-3\u202e',
  })
  t.strictSame(placesIn(await get('/values?q=POOL+shop')), ['/prod/shop/Pool'])
  t.strictSame(placesIn(await get('/values?q=db-3')), [])
  const { values } = await get('/values?q=db-3&in=values')
  t.match(values, [{ excerpt: /^…x+","url":"smtp:\/\/DB-3"\}$/ }, { excerpt: '"db-3\\u{202e}"' }])
  t.strictSame(placesIn(await get('/values?q=db-3+shop&in=values')), ['/prod/shop/host'])
})

await t.test('one search reads a bounded number of values, and says where to go on', async (t) => {
  const harness = new StateMachineHarness()
  const { node, get } = setup(t, harness)
  let read = 0
  const nameOf = (n: number): string => `/prod/${String(n).padStart(9, '0')}`
  const reads: typeof harness.machine.reads = {
    ...harness.machine.reads,
    paths: (_prefix, { limit, after = nameOf(0) }) => {
      const paths = Array.from({ length: limit }, (_, n) => nameOf(Number(after.slice(-9)) + n + 1))
      return { paths, next: paths.at(-1) ?? null }
    },
    get: () => {
      read += 1
      return undefined
    },
  }
  Object.assign(node, { machine: { reads, logTime: 0 } })
  t.match(await get('/values?q=nothing&in=values'), { next: nameOf(valuesSearchedMax) })
  t.equal(read, valuesSearchedMax)
})

await t.test(
  'a history names who approved each write, and is cut by number and size',
  async (t) => {
    const { get, write } = setup(t, new StateMachineHarness())
    const ids = [1, 2, 3].map((value) => write({ '/prod/a': value }).changeId)
    const first = await get<HistoryAnswer>('/values/history?path=/prod/a&limit=2')
    t.match(first.writes, [
      { changeId: ids[2], author: 'alice', approvers: ['bob', 'carol'], content: { value: 3 } },
      { changeId: ids[1] },
    ])
    const rest = await get<HistoryAnswer>(
      `/values/history?path=/prod/a&before=${String(first.next)}`,
    )
    t.match(rest, { writes: [{ changeId: ids[0] }], next: null })
    t.match(await get('/values/current?path=/prod/a'), { entry: { content: { value: 3 } } })
    t.match(await get('/values/entries?prefix=/prod/&limit=1'), {
      items: [{ path: '/prod/a', content: { value: 3 } }],
    })
    t.match(await get('/values/current?path=/prod/b'), { entry: null })

    for (let n = 0; n < 70; n++) write({ '/prod/large': `${n}${'x'.repeat(32_000)}` })
    const cut = await get<HistoryAnswer>('/values/history?path=/prod/large&limit=100')
    t.equal(cut.writes.length, 66)
    t.equal(cut.next, cut.writes.at(-1)?.modRevision)
  },
)

await t.test('what is restricted is shown to its readers only', async (t) => {
  const harness = new AuditHarness({}, 8)
  const { get, write } = setup(t, harness)
  write({ '/prod/secret/limit': 'hidden', '/prod/open': 'shown', '/prod/z': 1 })
  const closed = { paths: ['/prod/secret/**'], people: ['alice'], groups: [] }
  const set = { '/sys/readers/secret': json(closed) }
  harness.carry({ by: 'alice', set, kind: 'policy' }, ['bob', 'carol'])
  const as = (person: string, nowMs = Date.now()) => {
    const reader = { clusterId: harness.clusterId, person, signer: signerOf(person) }
    return { 'countersign-token': composeReadToken(reader, nowMs) }
  }
  const lists = ['', '&limit=2', '&q=limit', '&q=hidden&in=values', '&q=prod&limit=2']
  const named = [
    '?prefix=/prod/secret/',
    ...['current', 'history'].map((route) => `/${route}?path=/prod/secret/limit`),
  ]
  for (const [who, headers, code] of [
    ['nobody', {}, 'TOKEN_NEEDED'],
    ['another person', as('bob'), 'NOT_A_READER'],
    ['a reader with an old token', as('alice', 0), 'TOKEN_NEEDED'],
  ] as const) {
    for (const query of lists) {
      const answer = await get(`/values?prefix=/prod/${query}`, headers)
      t.ok(answer.values, `${who} gets a list`)
      t.notMatch(JSON.stringify(answer), /secret|hidden/, `${who}: ${query}`)
    }
    for (const rest of named)
      t.match(await get(`/values${rest}`, headers), { error: { code } }, who)
  }
  for (const rest of named)
    t.match(JSON.stringify(await get(`/values${rest}`, as('alice'))), 'hidden')
})

await t.test('callers and input are checked', async (t) => {
  const { get } = setup(t, new StateMachineHarness())
  for (const url of [
    '/values',
    '/values/entries',
    '/values/current?path=/a',
    '/values/history?path=/a',
  ]) {
    t.match(await get(url, { host: 'ops.example' }), { error: { code: 'CALLER_REFUSED' } }, url)
  }
  for (const rest of [
    '?prefix=prod',
    '?limit=201',
    `?q=${'a'.repeat(201)}`,
    '/current',
    '/history?path=/a//b',
    '/history?path=/a&limit=101',
  ]) {
    t.match(await get(`/values${rest}`), { error: { code: 'INPUT_INVALID' } }, rest.slice(0, 30))
  }
})

await t.test('the flags leave out what is restricted, and values that are large', async (t) => {
  const harness = new AuditHarness({}, 8)
  const { get, write } = setup(t, harness)
  write({
    '/prod/secret/flags/merger': true,
    '/prod/shop/flags/checkout': true,
    '/prod/shop/flags/large': 'x'.repeat(20_000),
  })
  harness.propose({ by: 'alice', set: { '/prod/secret/flags/layoffs': true } })
  const states = async (): Promise<string[]> =>
    (await get<FlagsAnswer>('/flags?page=9')).rows.map(
      ({ key, cells }) => `${key} ${cells[0]?.state ?? ''}`,
    )
  t.strictSame(await states(), ['layoffs unset', 'merger set', 'checkout set', 'large large'])
  const closed = { paths: ['/prod/secret/**'], people: ['alice', 'bob', 'carol'], groups: [] }
  const set = { '/sys/readers/secret': json(closed) }
  harness.carry({ by: 'alice', set, kind: 'policy' }, ['bob', 'carol'])
  t.strictSame(await states(), ['checkout set', 'large large'])
  t.notMatch(JSON.stringify(await get('/flags')), /secret|xxx/)
})
