import t from 'tap'
import type { MachineEvent } from '../../../../src/core/state-machine/index.js'
import {
  LiveUpdates,
  OtherNodes,
  touchedBy,
} from '../../../../src/server/api/status-port/page/live.js'
import { StateMachineHarness } from '../../../support/state-machine/harness.js'
import { FakeNode, openedAt } from '../../../support/fake-admin-node.js'

interface News {
  readonly parts: Record<string, unknown>
  readonly changes: readonly { readonly changeId: string; readonly state: string }[]
  readonly revision: number
}

await t.test('after the whole only what has changed is told', async (t) => {
  const harness = new StateMachineHarness()
  const node = new FakeNode()
  node.machine = harness.machine
  const ids = Array.from({ length: 40 }, () => harness.propose({ by: 'alice' }).changeId)
  let nowMs = openedAt
  const clock = () => ({ nowMs, tickMs: 10 })
  const teller = new LiveUpdates({ node, signals: undefined, response: undefined, clock })

  const first = await teller.look({ touched: new Set(), needsSnapshot: true })
  const whole = JSON.parse(first.whole ?? '') as { changes: unknown[]; status: object }
  t.equal(whole.changes.length, 30)
  t.match(whole.status, { node: { id: 'node-1' } })

  nowMs += 1000
  const oldest = ids[0] ?? ''
  harness.approve('bob', oldest)
  harness.approve('carol', oldest)
  const { whole: none, news } = await teller.look({
    touched: new Set([oldest, 'gone']),
    needsSnapshot: false,
  })
  t.equal(none, null)
  const told = JSON.parse(news) as News
  t.strictSame(Object.keys(told.parts), ['node'], 'of the status only the time of the node')
  t.match(
    told.changes,
    [{ changeId: oldest, state: 'ACTIVE' }],
    'also one that is not among the 30',
  )
  t.equal(told.changes.length, 1)
})

await t.test('events name the changes that they touch', (t) => {
  const harness = new StateMachineHarness()
  const { changeId, events } = harness.propose({ by: 'alice' })
  t.ok(touchedBy(events).includes(changeId))
  harness.approve('bob', changeId)
  const activated: readonly MachineEvent[] = harness
    .approve('carol', changeId)
    .events.filter(({ kind }) => kind === 'activated')
  t.strictSame(touchedBy(activated), [changeId])
  t.strictSame(touchedBy(harness.tick().events), [])
  t.end()
})

await t.test('other nodes are asked aside, and one that falls silent is left out', async (t) => {
  const answers = new Map([['b:1', { lastIndex: 9, appliedIndex: 8, auditLog: null }]])
  const others = new OtherNodes(async (address) => {
    const word = answers.get(address)
    if (word === undefined) throw new Error('silent')
    return word
  })
  const peers = [
    { id: 'b', clientAddress: 'b:1' },
    { id: 'c', clientAddress: null },
  ]
  const settled = () => new Promise((resolve) => setImmediate(resolve))
  t.strictSame(others.look(peers), [], 'nobody waits')
  await settled()
  t.strictSame(others.look(peers), [{ id: 'b', last: 9, applied: 8, certified: 0 }])
  answers.clear()
  await settled()
  others.look(peers)
  await settled()
  t.strictSame(others.look(peers), [])
})
