// @slow
/** A list that is gathered while others write is exactly the one that a single turn would give at its end. */
import fc from 'fast-check'
import t from 'tap'
import { atOnce, type Steps } from '../../../../src/base/steps.js'
import type { ChangeFilter, ConfigReads } from '../../../../src/server/node/ports/index.js'
import { changesPage, entriesPage } from '../../../../src/server/api/reading/index.js'
import type { EntryView, Viewer } from '../../../../src/domain/queries/views.js'
import { restoreMachine } from '../../../../src/domain/queries/machine.js'
import { casesOf } from '../../../support/property-seed.js'
import {
  approvers,
  plan,
  stagedHarness,
  replicas,
} from '../../../support/state-machine/staged-changes.js'
import { minute, StateMachineHarness } from '../../../support/state-machine/harness.js'

const paths = [
  '/prod/k',
  '/prod/k-1',
  ...['a', 'b', 'c', 'd', 'e'].map((name) => `/prod/k/${name}`),
]
const write = fc.record({
  path: fc.constantFrom(...paths),
  how: fc.constantFrom('set', 'delete', 'stage', 'stage a deletion', 'propose'),
})
const move = fc.oneof(
  { weight: 4, arbitrary: write },
  { weight: 1, arbitrary: fc.constantFrom('withdraw', 'wait', 'replace') },
)
type Move = typeof move extends fc.Arbitrary<infer M> ? M : never
/** What happens in each pause of the read. */
const pauses = fc.array(fc.option(move), { minLength: 8, maxLength: 30, size: 'max' })

function setup(script: readonly (Move | null)[]) {
  const harness = stagedHarness()
  harness.carry(
    { by: 'alice', set: Object.fromEntries(paths.slice(0, 5).map((path) => [path, 0])) },
    approvers,
  )
  let reads: ConfigReads = harness.machine.reads
  let latest = 'ee'.repeat(16)
  const play = (one: Move | null | undefined): void => {
    if (one === null || one === undefined) return
    reads = harness.machine.reads
    if (one === 'wait') harness.tick(11 * minute)
    else if (one === 'withdraw') harness.withdraw('alice', latest)
    else if (one === 'replace')
      reads = restoreMachine(harness.genesis, harness.clusterId, harness.records).reads
    else {
      const isDeleted = one.how.includes('delet') && harness.modRevision(one.path) > 0
      const set = { [one.path]: isDeleted ? null : harness.index }
      const stages = one.how.startsWith('stage') && { stages: plan }
      latest = harness.propose({ by: 'alice', set, ...stages }).changeId
      if (one.how !== 'propose') for (const by of approvers) harness.approve(by, latest)
    }
  }
  const run = <T>(steps: Steps<T>): T => {
    for (let pause = 0; ; pause++) {
      const step = steps.next()
      if (step.done === true) return step.value
      play(script[pause])
    }
  }
  return { run, now: () => reads }
}

const whole = (item: EntryView) => ({ item, bytes: 10 })

await t.test('property: a page of values is that of its last revision', (t) => {
  const viewers = fc.constantFrom<Viewer | undefined>(undefined, 'tree', ...replicas.slice(0, 3))
  const sizes = fc.record({
    limit: fc.constantFrom(2, 4, 100),
    bytesMax: fc.constantFrom(30, 1000),
  })
  fc.assert(
    fc.property(pauses, viewers, sizes, (script, viewer, { limit, bytesMax }) => {
      const { run, now } = setup(script)
      const page = run(entriesPage(now, { prefix: '/prod/k', limit, bytesMax, viewer }, whole))
      const all = now().list('/prod/k', { limit: 100 }, viewer)
      const items = all.slice(0, Math.min(limit, bytesMax / 10))
      const isLast = items.length === all.length && all.length < limit
      t.strictSame(page, { items, next: isLast ? null : items.at(-1)?.path })
    }),
    { numRuns: casesOf(30) },
  )
  t.end()
})

await t.test('property: a page of changes is that of its last revision', (t) => {
  const filters = fc.constantFrom<ChangeFilter>(
    { limit: 3 },
    { limit: 100, prefix: '/prod/k' },
    { limit: 2, states: ['ACTIVE'] },
    { limit: 100, states: ['ACTIVE', 'OPEN'], author: 'alice' },
  )
  fc.assert(
    fc.property(pauses, filters, (script, filter) => {
      const { run, now } = setup(script)
      const page = run(changesPage(now, filter, (summary) => summary))
      t.strictSame(page, now().changes(filter))
    }),
    { numRuns: casesOf(30) },
  )
  t.end()
})

await t.test('a writer that never rests does not starve a reader', (t) => {
  const harness = new StateMachineHarness()
  const now = (): ConfigReads => harness.machine.reads
  const rewrite = (): void => {
    harness.carry({ by: 'alice', set: { '/prod/a': harness.index } }, approvers)
  }
  rewrite()
  const wanted = { prefix: '/prod/', limit: 10, bytesMax: 100, viewer: undefined }
  const steps = entriesPage(now, wanted, whole)
  let step = steps.next()
  for (let pause = 0; pause < 50 && step.done !== true; pause++, step = steps.next()) rewrite()
  t.strictSame(step.value, { items: [now().get('/prod/a')], next: null })
  t.end()
})

await t.test('a step reads a few small values, and none behind the end of the page', (t) => {
  const harness = new StateMachineHarness()
  const set = Object.fromEntries(Array.from({ length: 200 }, (_, n) => [`/prod/${n}`, n]))
  harness.carry({ by: 'alice', set }, approvers)
  const { reads } = harness.machine
  let read = 0
  const get: ConfigReads['get'] = (path) => {
    read += 1
    return reads.get(path)
  }
  const page = (bytesMax: number, finish = whole) => {
    read = 0
    const wanted = { prefix: '/prod/', limit: 1000, bytesMax, viewer: undefined }
    return entriesPage(() => ({ ...reads, get }), wanted, finish)
  }
  page(Infinity).next()
  t.equal(read, 16)
  page(Infinity, (entry) => ({ ...whole(entry), bytes: 20_000 })).next()
  t.equal(read, 1, 'a value that turns out long ends the step')
  t.equal(atOnce(page(50)).items.length, 5)
  t.equal(read, 6, 'and the one that did not fit')
  t.end()
})

await t.test('a filter that matches nothing takes steps, and old changes are found', (t) => {
  const harness = new StateMachineHarness()
  const ids = Array.from({ length: 300 }, (_, n) => {
    const changeId = `abcd${String(n).padStart(28, '0')}`
    harness.propose({ by: 'alice', changeId, set: { [`/prod/${n}`]: n } })
    harness.withdraw('alice', changeId)
    return changeId
  })
  const page = (filter: ChangeFilter): Steps<readonly string[]> =>
    changesPage(
      () => harness.machine.reads,
      filter,
      ({ changeId }) => changeId,
    )
  t.strictSame([...page({ limit: 10, states: ['ACTIVE'] })], [0], 'one pause in 300 lines')
  t.strictSame([...page({ limit: 10, author: 'bob' })], [], 'an author has a list of their own')
  t.strictSame(atOnce(page({ limit: 10, prefix: '/prod/0' })), [ids[0]])
  t.strictSame(atOnce(page({ limit: 1000, idPrefix: 'abcd' })), ids.toReversed())
  t.end()
})
