// @integration
/** Surveys of two clusters in memory: what they ask of the nodes, and what a running courier keeps between them. */
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import type { ChangesQuery, HistoryQuery } from '../../../src/client/api/types.js'
import {
  CourierMemory,
  readFollowed,
  survey,
  withoutOldHistory,
  type FederationRoute,
  type Surveyed,
} from '../../../src/tasks/federation/index.js'
import { newestMax } from '../../../src/tasks/federation/memory.js'
import {
  bringFields,
  documentOf,
  follow,
  proofOf,
  usHarness,
  usQuorum,
} from '../../support/state-machine/federation.js'
import { minute, type StateMachineHarness } from '../../support/state-machine/harness.js'
import { recipient, sealedOp } from '../../support/state-machine/move-stories.js'
import { twoStages } from '../../support/state-machine/routine-scene.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'

const withRollback = {
  bake: { for: '3h' },
  rollback: { plan: 'inverse', by: [{ count: 1, group: 'operators' }] },
} as const

function setup() {
  const eu = new ReceiptHarness({}, 19)
  const us = usHarness(withRollback, 19)
  eu.tick(minute)
  follow(us, documentOf(eu))
  /** Each call counts one, and so does each change in a list. */
  let cost = 0
  function clientOf({ machine: { reads } }: StateMachineHarness) {
    function answer<Value>(value: Value | undefined, code?: 'UNKNOWN_CHANGE' | 'UNKNOWN_PATH') {
      cost += Array.isArray(value) ? 1 + value.length : 1
      return code !== undefined && value === undefined
        ? Promise.reject(new CountersignError(code, 'There is none.'))
        : Promise.resolve({ value })
    }
    return {
      listChanges: (query: ChangesQuery) => answer(reads.changes({ limit: 100_000, ...query })),
      history: (path: string, query?: HistoryQuery) =>
        answer(reads.history(path, { limit: 100, ...query })),
      getChange: (changeId: string) => answer(reads.change(changeId), 'UNKNOWN_CHANGE'),
      get: (path: string) => answer(reads.get(path), 'UNKNOWN_PATH'),
      adoption: () => answer([]),
    }
  }
  const ids = { name: 'eu', clusterId: us.clusterId, sourceId: eu.clusterId }
  const route = { ...ids, here: clientOf(us), there: clientOf(eu) } as unknown as FederationRoute
  const memory = new CourierMemory()
  async function look(): Promise<{ readonly all: readonly Surveyed[]; readonly cost: number }> {
    cost = 0
    const followed = await readFollowed(route)
    await memory.check(route, followed)
    return { all: await survey(route, followed, memory), cost }
  }
  return {
    eu,
    us,

    look,
    lookAt: async (changeId: string) =>
      (await look()).all.find(({ there }) => there.changeId === changeId),
    /** Makes changes there, of which each replaces the one before. */
    fill: (count: number): void => {
      for (let n = 0; n < count; n++)
        eu.carry({ by: 'alice', set: { '/prod/busy': n } }, ['bob', 'carol'])
    },
    /** Proposes a change here as a courier does, and returns the local id. */
    bring: async ({ there, here }: Surveyed): Promise<string> => {
      eu.certify()
      const proof = await proofOf(eu, there.changeId)
      return us.propose(bringFields({ eu, us }, proof, { changeId: here.nextId })).changeId
    },
  }
}

await t.test('a look costs the same, however long the history is', async (t) => {
  const { fill, look } = setup()
  const costs: number[] = []
  for (const more of [newestMax + 10, 100]) {
    fill(more)
    await look()
    costs.push((await look()).cost)
  }
  t.equal(costs[1], costs[0])
  t.ok((costs[0] ?? 0) < newestMax + 30, 'little more than the list of the newest')
})

await t.test('a change that waits is not lost behind many later ones', async (t) => {
  const { eu, fill, look, lookAt } = setup()
  const before = eu.activated({ '/prod/a': 1 })
  await look()
  const during = eu.activated({ '/prod/b': 1 })
  fill(newestMax + 1)
  for (const changeId of [during, before, during])
    t.match(await lookAt(changeId), { next: 'propose' })
  const shown = withoutOldHistory((await look()).all).map(({ there }) => there.changeId)
  t.same([shown.slice(0, 2), shown.length], [[before, during], 52])
})

await t.test('a finished change is examined again after a rollback there', async (t) => {
  const { eu, us, bring, lookAt } = setup()
  const rollBack = (changeId: string, set: Record<string, number | null>): void => {
    const target = { changeId, contentDigest: eu.change(changeId).contentDigest }
    eu.activated(set, { kind: 'rollback', target })
  }
  const first = eu.activated({ '/prod/a': 1 })
  const second = eu.activated({ '/prod/a': 2 })
  t.match(await lookAt(first), { next: 'none', isReplaced: true })
  const local = await bring((await lookAt(second))!)
  t.match(await lookAt(second), { here: { state: 'OPEN' } })
  for (const by of usQuorum) us.approve(by, local)
  t.match(await lookAt(second), { next: 'none', here: { state: 'ACTIVE' } })
  rollBack(second, { '/prod/a': 1 })
  t.match(await lookAt(second), { next: 'take-back' })
  t.match(await lookAt(first), { next: 'propose' })
})

await t.test('a change with nothing to write says so, and is not tried again', async (t) => {
  const { eu, lookAt } = setup()
  eu.activated({ '/prod/a': 1 })
  t.match(await lookAt(eu.activated({ '/prod/a': null })), {
    next: 'none',
    note: 'it only deletes what does not exist here',
  })
})

await t.test('people are asked for a lone secret only once what it needs is here', async (t) => {
  const { eu, us, bring, lookAt } = setup()
  const mail = { name: 'mail', reads: [], calls: [], recipient }
  eu.activated({ '/sys/services/mail': mail }, { kind: 'policy' })
  const host = eu.activated({ '/prod/mail/host': 'new' })
  const ops = [sealedOp('/prod/mail/password', 'mail')]
  const secret = eu.activated(undefined, { ops, dependsOn: [host] })
  t.match(await lookAt(secret), { note: /has not come here/, stuck: undefined })
  const local = await bring((await lookAt(host))!)
  t.match(await lookAt(secret), { note: /wait for \w+ here/, stuck: undefined })
  for (const by of usQuorum) us.approve(by, local)
  t.match(await lookAt(secret), { note: /Seal your own/, stuck: 'SECRET_MISSING' })
})

await t.test('a change waits for the stages of what people have set for it', async (t) => {
  const { eu, us, lookAt } = setup()
  const mail = { '/sys/services/mail': { name: 'mail', reads: [], calls: [], recipient } }
  eu.activated(mail, { kind: 'policy' })
  us.carry({ by: 'uma', set: mail, kind: 'policy' }, usQuorum)
  const ops = [sealedOp('/prod/mail/password', 'mail')]
  const secret = eu.activated(undefined, { ops })
  const user = eu.activated({ '/prod/mail/user': 'new' }, { dependsOn: [secret] })
  t.match(await lookAt(user), { next: 'none', note: /people set \/prod\/mail\/password/ })
  us.tick(minute)
  const own = [sealedOp('/prod/mail/password', 'mail')]
  const { changeId } = us.carry({ by: 'uma', ops: own, stages: twoStages }, usQuorum)
  t.match(await lookAt(secret), { next: 'none', stuck: undefined })
  t.match(await lookAt(user), { next: 'propose', dependsOn: [changeId] })
})
