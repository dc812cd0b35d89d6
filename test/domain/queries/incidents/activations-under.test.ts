// @slow
/** The timeline of a prefix examines only the activations that wrote under it. */
import { readdirSync } from 'node:fs'
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { featureLevelMax } from '../../../../src/core/approval/index.js'
import { followedPathsMax } from '../../../../src/domain/queries/incidents/activations-under.js'
import type { TimelineQuery } from '../../../../src/domain/queries/incidents/timeline.js'
import { createMachine } from '../../../../src/domain/queries/machine.js'
import { applyTo, recorded } from '../../../server/node/recovery/histories.js'
import { StateMachineHarness } from '../../../support/state-machine/harness.js'

const harness = new StateMachineHarness({ genesis: { featureLevel: featureLevelMax } })
const { reads } = harness.machine
const approvers = ['bob', 'carol']

function write(...paths: readonly string[]): string {
  const set = Object.fromEntries(paths.toSorted().map((path) => [path, harness.index]))
  return harness.carry({ by: 'alice', set }, approvers).changeId
}

function page(
  prefix: string,
  more: Partial<TimelineQuery> = {},
): { readonly ids: readonly string[]; readonly next: number | undefined } {
  const query = { from: 0, to: Infinity, limit: 10, examinedMax: 5, before: harness.index + 1 }
  const { events, next } = atOnce(reads.timeline({ ...query, prefix, ...more }))
  return { ids: events.map(({ changeId }) => changeId), next }
}

function writeElsewhere(): void {
  for (let n = 0; n < 8; n += 1) write(`/prod/shop-admin/key${n}`)
}

const shop = [['a'], ['b/c', 'b0'], ['a', 'd'], ['b0']]
  .map((names) => {
    writeElsewhere()
    return write(...names.map((name) => `/prod/shop/${name}`))
  })
  .reverse()

await t.test('one page has all of a folder, however much happened elsewhere', async (t) => {
  t.strictSame(page('/prod/shop/'), { ids: shop, next: 0 })
  t.strictSame(page('/prod/shop/a'), { ids: [shop[1], shop[3]], next: 0 })
  t.strictSame(page('/prod/none/'), { ids: [], next: 0 })
})

await t.test('the next page goes on where one has ended', async (t) => {
  const { ids, next = 0 } = page('/prod/shop/', { limit: 1 })
  t.strictSame([ids, page('/prod/shop/', { before: next }).ids], [shop.slice(0, 2), shop.slice(2)])
})

await t.test('a folder with very many paths is found among all activations', async (t) => {
  const paths = Array.from({ length: followedPathsMax }, (_, n) => `/prod/wide/key${n}`)
  const written = write(...paths)
  writeElsewhere()
  t.strictSame(page('/prod/wide/').ids, [])
  t.strictSame(page('/prod/wide/', { examinedMax: 100 }), { ids: [written], next: 0 })
})

await t.test('writes at restricted paths do not end a page', async (t) => {
  for (let n = 0; n < 8; n += 1) write('/prod/shop/bank/key')
  const readers = { paths: ['/prod/shop/bank/**'], people: ['alice', ...approvers], groups: [] }
  harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/readers/bank': readers } }, approvers)
  t.strictSame(page('/prod/shop/', { access: reads.filterFor(null) }), { ids: shop, next: 0 })
})

await t.test(
  'in recorded logs, a path has the events of its changes, with their stages',
  async (t) => {
    let stages = 0
    for (const name of readdirSync('test/fixtures/logs').filter((one) => one.endsWith('.ndjson'))) {
      const { genesis, clusterId, log } = recorded(name)
      const machine = createMachine(genesis, clusterId)
      for (const [at, command] of log.entries()) applyTo(machine, at + 1, command)
      const query = { from: 0, to: Infinity, limit: Infinity, examinedMax: Infinity }
      const all = atOnce(machine.reads.timeline(query)).events
      const staged = all.filter(({ kind }) => kind === 'stage')
      for (const prefix of new Set(staged.map(({ path }) => path))) {
        const isOwn = ({ changeId }: (typeof all)[number]): boolean =>
          machine.reads.pathsOf(changeId).includes(prefix)
        const expected = staged.filter(isOwn)
        // The limit leaves no room for the activations or stages of other paths.
        const examinedMax = all.filter(isOwn).length
        const { events, isComplete } = atOnce(
          machine.reads.timeline({ ...query, prefix, examinedMax }),
        )
        t.strictSame(
          [events.filter(({ kind }) => kind === 'stage'), isComplete],
          [expected, true],
          `${name} ${prefix}`,
        )
        stages += expected.length
      }
    }
    t.ok(stages > 5, 'the logs have stages')
  },
)
