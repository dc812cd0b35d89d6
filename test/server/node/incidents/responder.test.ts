// @integration
/** What each detector signs, and what comes of it. */
import t from 'tap'
import { decodeDetached } from '../../../../src/core/signing/index.js'
import { hour } from '../../../support/state-machine/harness.js'
import { errors, nodes, prod, quorum, IncidentHarness } from './incident-harness.js'

await t.test('a bad change goes back as soon as two nodes have seen enough', (t) => {
  const setup = new IncidentHarness()
  const changeId = setup.change(2)
  setup.pass(5, 0)
  t.same(setup.said(changeId), [])
  setup.pass(2, 9)
  t.equal(setup.harness.state(changeId), 'ROLLED_BACK')
  t.same(setup.said(changeId), ['detector-1 rollback', 'detector-2 rollback'])
  const part = decodeDetached(setup.passed[0]?.detached[0] ?? new Uint8Array())
  t.match(part.kind === 'ok' && part.value, {
    node: 'node-1',
    signal: 'errors',
    blamed: 'no other change explains it',
    why: 'prom: the value is 9 1/s, the threshold is 0.5 1/s; 2 recent samples are bad',
    sources: [{ id: 'prom', picture: /█.*0 to 9\n *▲$/ }],
    ranking: [{ changeId, votes: [/^it went live/] }],
  })
  t.end()
})

await t.test('of two changes that bake together, the bad one goes back', (t) => {
  const overlapping = { ...prod, bake: { ...prod.bake, overlap: 'allow' } } as const
  function statesAfter(path: string, harmAfterSeconds: number): readonly string[] {
    const setup = new IncidentHarness({ prod: overlapping, genesis: { featureLevel: 13 } })
    const harmless = setup.change(1)
    setup.pass(30, 0)
    const bad = setup.change(2, path)
    setup.pass(harmAfterSeconds, 0)
    setup.pass(3, 9)
    return [harmless, bad].map((changeId) => setup.harness.state(changeId))
  }
  t.same(statesAfter('/prod/b', 2), ['ACTIVE', 'ROLLED_BACK'])
  t.same(statesAfter('/prod/a', 2), ['ACTIVE', 'ROLLED_BACK'])
  t.same(statesAfter('/prod/a', 30), ['ACTIVE', 'ROLLED_BACK'], 'the earlier value is gone')
  t.same(statesAfter('/prod/b', 30), ['ACTIVE', 'ACTIVE'], 'either may be the cause of late harm')
  t.end()
})

await t.test('what was bad before is not the fault of the change', (t) => {
  const setup = new IncidentHarness()
  setup.pass(4, 9)
  const changeId = setup.change(2)
  setup.pass(20, 9)
  t.equal(setup.harness.state(changeId), 'ACTIVE')
  t.same(
    setup.lines,
    nodes.map(
      (node) =>
        `${node}: -: a watched metric is bad and this node cannot act on it; investigate with \`countersign signal show\``,
    ),
  )
  t.end()
})

await t.test('whoever describes a service lately does not make a bad change look innocent', (t) => {
  const shop = { name: 'shop', reads: ['/prod/shop/**'], calls: [], signals: ['errors'] }
  const decoy = { name: 'decoy', reads: ['/prod/**'], calls: [] }
  const stateAfter = (hours: number): string => {
    const setup = new IncidentHarness({ governance: { weakeningDelay: '24h' } })
    const { harness } = setup
    harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/services/shop': shop } }, quorum)
    harness.tick(25 * hour)
    harness.carry({ by: 'alice', kind: 'policy', set: { '/sys/services/decoy': decoy } }, quorum)
    harness.tick(hours * hour)
    const changeId = setup.change(2)
    setup.pass(5, 0)
    setup.pass(20, 9)
    return harness.state(changeId)
  }
  t.equal(stateAfter(1), 'ROLLED_BACK')
  t.equal(stateAfter(25), 'ACTIVE', 'people had a day to notice')
  t.end()
})

await t.test('one node says it once in a window, and again when its word is out of date', (t) => {
  const setup = new IncidentHarness({ running: ['node-2'] })
  const changeId = setup.change(2)
  setup.pass(50, 9)
  t.same(setup.said(changeId), ['detector-2 rollback'])
  setup.pass(40, 9)
  t.same(setup.said(changeId), ['detector-2 rollback', 'detector-2 rollback'])
  t.equal(setup.harness.state(changeId), 'ACTIVE')
  t.end()
})

await t.test('a word that gets lost is repeated until it is in the log', (t) => {
  const setup = new IncidentHarness({ running: ['node-2'] })
  const changeId = setup.change(2)
  setup.isLost = true
  setup.pass(5, 9)
  t.same(setup.said(changeId), [])
  setup.isLost = false
  setup.pass(5, 9)
  t.same(setup.said(changeId), ['detector-2 rollback'])
  t.equal(new Set(setup.passed.map(({ envelope }) => envelope)).size, 1, 'as the same bytes')
  t.end()
})

await t.test('what cannot go back is frozen', (t) => {
  const setup = new IncidentHarness()
  setup.isClosed = true
  const changeId = setup.change(2)
  setup.pass(4, 9)
  t.equal(setup.harness.state(changeId), 'ACTIVE')
  t.same(setup.said(changeId).slice(0, 2), ['detector-1 freeze', 'detector-2 freeze'])
  t.match(setup.harness.value(`/sys/freezes/detected-${changeId}`), { paths: ['/prod/**'] })
  t.end()
})

await t.test('silence of a critical signal is as bad', (t) => {
  const setup = new IncidentHarness()
  const changeId = setup.change(2)
  setup.pass(3, 0)
  setup.pass(3, null)
  t.equal(setup.harness.state(changeId), 'ACTIVE')
  setup.pass(2, null)
  t.equal(setup.harness.state(changeId), 'ROLLED_BACK')
  t.end()
})

await t.test('after one went back, the signal has time to recover', (t) => {
  const setup = new IncidentHarness()
  const first = setup.change(2)
  setup.pass(3, 9)
  t.equal(setup.harness.state(first), 'ROLLED_BACK')
  const second = setup.change(1, '/prod/b')
  setup.pass(30, 9)
  t.equal(setup.harness.state(second), 'ACTIVE')
  t.end()
})

await t.test('who has not spoken when one goes back blames no other for it', (t) => {
  const setup = new IncidentHarness()
  const older = setup.change(2)
  setup.pass(30, 0)
  const latest = setup.change(1, '/prod/b')
  setup.pass(3, 9)
  t.equal(setup.harness.state(latest), 'ROLLED_BACK')
  t.same(setup.said(latest), ['detector-1 rollback', 'detector-2 rollback'])
  setup.pass(30, 9)
  t.same(setup.said(older), [])
  t.end()
})

await t.test('when several may have done it, what covers the latest is frozen', (t) => {
  const setup = new IncidentHarness()
  const changes = [setup.change(2), setup.change(1, '/prod/b')]
  setup.pass(3, 9)
  t.same(
    changes.flatMap((id) => setup.said(id)),
    [],
    'a second look may tell',
  )
  setup.pass(6, 9)
  t.same(
    changes.map((id) => setup.harness.state(id)),
    ['ACTIVE', 'ACTIVE'],
  )
  t.same(setup.said(changes[1] ?? '').slice(0, 2), ['detector-1 freeze', 'detector-2 freeze'])
  t.match(setup.harness.value(`/sys/freezes/detected-${changes[1] ?? ''}`), { paths: ['/prod/**'] })
  t.same(setup.harness.machine.reads.blameRecord(), { right: 0, wrong: 0 })
  t.end()
})

await t.test('told to watch, they sign nothing', (t) => {
  const setup = new IncidentHarness({ mode: 'watch' })
  const changeId = setup.change(2)
  setup.pass(5, 9)
  t.same([setup.said(changeId), setup.passed], [[], []])
  t.match(
    setup.lines,
    nodes.map((node) => `${node}: rollback: would blame a change, but response.mode is watch`),
  )
  t.end()
})

await t.test('without a threshold a new cluster freezes only', (t) => {
  const { threshold: _threshold, ...signal } = errors
  const setup = new IncidentHarness({ signal })
  for (let n = 0; n < 300; n++) setup.pass(1, 50 + (n % 7))
  const changeId = setup.change(2)
  setup.pass(5, 90)
  t.equal(setup.harness.state(changeId), 'ACTIVE')
  t.same(setup.said(changeId).slice(0, 2), ['detector-1 freeze', 'detector-2 freeze'])
  t.match(setup.harness.value(`/sys/freezes/detected-${changeId}`), { paths: ['/prod/**'] })
  t.end()
})

await t.test('an end neither delays a rollback, nor gets an older change blamed', (t) => {
  function stateAfter(secondsBeforeEnd: number): string {
    const setup = new IncidentHarness({ genesis: { featureLevel: 16 } })
    const { harness } = setup
    const { changeId: temporary } = harness.propose({
      by: 'alice',
      set: { '/prod/b': 1 },
      lasts: '1h',
    })
    for (const by of quorum) harness.approve(by, temporary)
    const changeId = setup.change(2)
    setup.pass(secondsBeforeEnd, 0)
    harness.withdraw('bob', temporary)
    t.equal(harness.machine.reads.get('/prod/b'), undefined)
    setup.pass(2, 0)
    setup.pass(5, 9)
    return harness.state(changeId)
  }
  t.same([stateAfter(2), stateAfter(60)], ['ROLLED_BACK', 'ACTIVE'])
  t.end()
})
