// @slow
/** Finding changes: by what, in which order, and that a search in steps misses none. */
import { readdirSync } from 'node:fs'
import t from 'tap'
import { createMachine } from '../../../src/domain/queries/machine.js'
import type { ChangeSearch } from '../../../src/domain/queries/changes/search.js'
import type { MachineReads } from '../../../src/domain/queries/reads.js'
import { applyTo, recorded } from '../../server/node/recovery/histories.js'
import { day, hour, monday, StateMachineHarness } from '../../support/state-machine/harness.js'

/** Of all steps together, and how many there were. */
function everything(reads: MachineReads, query: ChangeSearch) {
  const ids: string[] = []
  let steps = 0
  let searched = 0
  for (let behind: ChangeSearch['behind'] | null; behind !== null; steps++) {
    const found = reads.search({ ...query, ...(behind && { behind }) })
    ids.push(...found.changeIds)
    searched += found.searched
    behind = found.next
  }
  return { ids, steps, searched }
}

await t.test('words find titles, paths, people and ids; days find what happened then', (t) => {
  const harness = new StateMachineHarness({
    humans: ['alice', 'bob', 'carol', 'dave'],
    prod: { windows: [{ days: ['mon', 'wed'], from: '0h', to: '24h' }] },
  })
  const add = (by: string, title: string, paths: readonly string[], changeId?: string) => {
    const set = Object.fromEntries(paths.map((path) => [`/prod/${path}`, 1]))
    return harness.propose({ by, title, set, ...(changeId && { changeId }) }).changeId
  }
  const many = Array.from({ length: 60 }, (_, n) => `regions/region-${n}/weight`)
  harness.tick(hour)
  const pool = add('alice', 'Raise the Pool in Zürich', ['payments/pool'], 'b634'.padEnd(32, 'a'))
  harness.approve('bob', pool)
  harness.approve('carol', pool)
  const wide = add('bob', 'Weights for Friday', many)
  const revised = add('alice', 'First try', ['old'])
  harness.revise(revised, { by: 'carol', title: 'Second try', set: { '/prod/new': 1 } })
  harness.tickTo(monday + day + hour)
  const late = add('carol', 'Waits for its window', ['a/one', 'b/two'])
  harness.approve('alice', late)
  harness.approve('bob', late)
  harness.reject('dave', wide)
  harness.tick()
  harness.tickTo(monday + 2 * day + hour)
  t.equal(harness.state(late), 'ACTIVE')

  const on = (days: number) => ({ from: monday + days * day, to: monday + (days + 1) * day })
  const rows: readonly [Omit<ChangeSearch, 'limit'>, readonly string[]][] = [
    [{}, [late, revised, wide, pool]],
    [{ words: ['POOL', 'zurich'] }, [pool]],
    [{ words: ['pool', 'weights'] }, []],
    [{ words: ['/prod/b/two'] }, [late]],
    [{ words: ['region-59'] }, [wide]],
    [{ words: ['second'] }, [revised]],
    [{ words: ['first'] }, []],
    [{ words: ['b634'] }, [pool]],
    [{ words: ['b63'] }, []],
    [{ words: ['dave'] }, [wide]],
    [{ words: ['bob', 'pool'] }, [pool]],
    [{ words: ['alice'] }, [late, revised, pool]],
    [{ author: 'alice' }, [pool]],
    [{ prefix: '/prod/a' }, [late]],
    [{ states: ['OPEN'] }, [revised, wide]],
    [{ during: on(0) }, [revised, wide, pool]],
    [{ during: on(1) }, [late]],
    [{ during: on(2) }, [late]],
    [{ during: { ...on(4), text: 'friday' } }, [wide]],
    [{ order: 'decided' }, [late, pool]],
  ]
  for (const [query, expected] of rows) {
    for (const limit of [1, 10]) {
      const { ids } = everything(harness.machine.reads, { ...query, limit })
      t.strictSame(ids, expected, `${JSON.stringify(query)} by ${limit}`)
    }
  }
  t.equal(harness.machine.reads.search({ limit: 4 }).next, null, 'a full last page says so')
  t.end()
})

for (const name of readdirSync('test/fixtures/logs').filter((file) =>
  /^level-\d+\.nd/.test(file),
)) {
  await t.test(`${name}: decided changes are listed by their decision, each once`, (t) => {
    const { genesis, clusterId, log } = recorded(name)
    const machine = createMachine(genesis, clusterId)
    log.forEach((command, at) => applyTo(machine, at + 1, command))
    const { reads } = machine
    const decided = reads
      .changes({ limit: 1000 })
      .flatMap(({ changeId, state }) => {
        const { closed, activation } = reads.change(changeId) ?? {}
        const index = (closed ?? activation)?.index
        return index === undefined ? [] : { changeId, state, index }
      })
      .sort((a, b) => b.index - a.index)
    const idsOf = (some: typeof decided) => some.map(({ changeId }) => changeId)
    t.ok(decided.length > 0)
    t.strictSame(everything(reads, { order: 'decided', limit: 2 }).ids, idsOf(decided))
    // A temporary change that has ended has the same state, but nobody has rolled it back.
    const undone = idsOf(decided.filter(({ state }) => state === 'ROLLED_BACK')).filter(
      (changeId) => reads.change(changeId)?.end?.state !== 'ended',
    )
    const states = ['ROLLED_BACK'] as const
    t.strictSame(everything(reads, { order: 'decided', states, limit: 2 }).ids, undone)
    t.strictSame(
      reads.rollbacks({ limit: 100 }).map(({ changeId }) => changeId),
      undone,
    )
    t.end()
  })
}

await t.test('with ten thousand changes', async (t) => {
  const authors = Array.from({ length: 10 }, (_, n) => `author-${n}`)
  const harness = new StateMachineHarness({
    humans: ['alice', 'bob', ...authors],
    genesis: { limits: { openChanges: 10_000, openChangesPerPerson: 1000, revisionsPerChange: 2 } },
  })
  const [oldest = '', ...others] = Array.from({ length: 10_000 }, (_, n) => {
    const title = n === 0 ? 'The needle' : `Hay ${n}`
    const set = { [`/prod/key-${n}`]: n }
    return harness.propose({ by: authors[n % 10] ?? '', title, set }).changeId
  })
  const newest = others.at(-1) ?? ''
  harness.approve('bob', newest)
  harness.reject('alice', oldest)
  harness.withdraw('author-9', newest)
  harness.approve('author-1', oldest)
  harness.approve('author-2', oldest)
  const { reads } = harness.machine

  await t.test('the oldest, decided last, is the first of the decided', (t) => {
    t.strictSame(reads.search({ order: 'decided', limit: 12 }).changeIds, [oldest, newest])
    t.end()
  })
  await t.test('a call stops early, and the next ones reach the oldest', (t) => {
    for (const word of ['needle', 'alice']) {
      const { ids, steps, searched } = everything(reads, { words: [word], limit: 10 })
      t.strictSame([ids, searched], [[oldest], 10_000], word)
      t.ok(steps > 1, word)
    }
    t.end()
  })
  await t.test('where a call stops does not tell what closed changes say', (t) => {
    const sees = (path: string) => path === '/prod/key-0'
    const access = { sees, seesChange: (id: string) => reads.pathsOf(id).every(sees) }
    const [hit, miss] = ['hay', 'straw'].map((word) =>
      reads.search({ words: [word], limit: 1, access }),
    )
    t.strictSame(hit, miss)
    t.strictSame(everything(reads, { limit: 10, access }).ids, [oldest])
    t.end()
  })
})
