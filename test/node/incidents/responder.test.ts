/** What each detector signs, and what comes of it. */
import t from 'tap'
import { decodeDetached } from '../../../src/signing/index.js'
import { hour } from '../../support/state-machine/harness.js'
import { errors, nodes, quorum, Scene } from './incident-harness.js'

await t.test('a bad change goes back as soon as two nodes have seen enough', (t) => {
  const scene = new Scene()
  const changeId = scene.change(2)
  scene.pass(5, 0)
  t.same(scene.said(changeId), [])
  scene.pass(2, 9)
  t.equal(scene.world.state(changeId), 'ROLLED_BACK')
  t.same(scene.said(changeId), ['detector-1 rollback', 'detector-2 rollback'])
  const part = decodeDetached(scene.passed[0]?.detached[0] ?? new Uint8Array())
  t.match(part.kind === 'ok' && part.value, {
    ...{ node: 'node-1', signal: 'errors', blamed: 'no other change explains it' },
    why: 'prom: the value is 9 1/s, the threshold is 0.5 1/s; 2 recent samples are bad',
    sources: [{ id: 'prom', picture: /█.*0 to 9\n *▲$/ }],
    ranking: [{ changeId, votes: [/^it went live/] }],
  })
  t.end()
})

await t.test('what was bad before is not the fault of the change', (t) => {
  const scene = new Scene()
  scene.pass(4, 9)
  const changeId = scene.change(2)
  scene.pass(20, 9)
  t.equal(scene.world.state(changeId), 'ACTIVE')
  t.same(
    scene.lines,
    nodes.map(
      (node) =>
        `${node}: -: a watched signal is bad and this node cannot act on it; investigate with \`countersign signal show\``,
    ),
  )
  t.end()
})

await t.test('whoever describes a service lately does not make a bad change look innocent', (t) => {
  const shop = { name: 'shop', reads: ['/prod/shop/**'], calls: [], signals: ['errors'] }
  const decoy = { name: 'decoy', reads: ['/prod/**'], calls: [] }
  const stateAfter = (hours: number): string => {
    const scene = new Scene({ governance: { weakeningDelay: '24h' } })
    const { world } = scene
    world.carry({ by: 'alice', kind: 'policy', set: { '/sys/services/shop': shop } }, quorum)
    world.tick(25 * hour)
    world.carry({ by: 'alice', kind: 'policy', set: { '/sys/services/decoy': decoy } }, quorum)
    world.tick(hours * hour)
    const changeId = scene.change(2)
    scene.pass(5, 0)
    scene.pass(20, 9)
    return world.state(changeId)
  }
  t.equal(stateAfter(1), 'ROLLED_BACK')
  t.equal(stateAfter(25), 'ACTIVE', 'people had a day to notice')
  t.end()
})

await t.test('one node says it once in a window, and again when its word is out of date', (t) => {
  const scene = new Scene({ running: ['node-2'] })
  const changeId = scene.change(2)
  scene.pass(50, 9)
  t.same(scene.said(changeId), ['detector-2 rollback'])
  scene.pass(40, 9)
  t.same(scene.said(changeId), ['detector-2 rollback', 'detector-2 rollback'])
  t.equal(scene.world.state(changeId), 'ACTIVE')
  t.end()
})

await t.test('a word that gets lost is repeated until it is in the log', (t) => {
  const scene = new Scene({ running: ['node-2'] })
  const changeId = scene.change(2)
  scene.isLost = true
  scene.pass(5, 9)
  t.same(scene.said(changeId), [])
  scene.isLost = false
  scene.pass(5, 9)
  t.same(scene.said(changeId), ['detector-2 rollback'])
  t.equal(new Set(scene.passed.map(({ envelope }) => envelope)).size, 1, 'as the same bytes')
  t.end()
})

await t.test('what cannot go back is frozen', (t) => {
  const scene = new Scene()
  scene.isClosed = true
  const changeId = scene.change(2)
  scene.pass(4, 9)
  t.equal(scene.world.state(changeId), 'ACTIVE')
  t.same(scene.said(changeId).slice(0, 2), ['detector-1 freeze', 'detector-2 freeze'])
  t.match(scene.world.value(`/sys/freezes/detected-${changeId}`), { paths: ['/prod/**'] })
  t.end()
})

await t.test('silence of a critical signal is as bad', (t) => {
  const scene = new Scene()
  const changeId = scene.change(2)
  scene.pass(3, 0)
  scene.pass(3, null)
  t.equal(scene.world.state(changeId), 'ACTIVE')
  scene.pass(2, null)
  t.equal(scene.world.state(changeId), 'ROLLED_BACK')
  t.end()
})

await t.test('after one went back, the signal has time to recover', (t) => {
  const scene = new Scene()
  const first = scene.change(2)
  scene.pass(3, 9)
  t.equal(scene.world.state(first), 'ROLLED_BACK')
  const second = scene.change(1, '/prod/b')
  scene.pass(30, 9)
  t.equal(scene.world.state(second), 'ACTIVE')
  t.end()
})

await t.test('who has not spoken when one goes back blames no other for it', (t) => {
  const scene = new Scene()
  const older = scene.change(2)
  scene.pass(30, 0)
  const latest = scene.change(1, '/prod/b')
  scene.pass(3, 9)
  t.equal(scene.world.state(latest), 'ROLLED_BACK')
  t.same(scene.said(latest), ['detector-1 rollback', 'detector-2 rollback'])
  scene.pass(30, 9)
  t.same(scene.said(older), [])
  t.end()
})

await t.test('when several may have done it, what covers the latest is frozen', (t) => {
  const scene = new Scene()
  const changes = [scene.change(2), scene.change(1, '/prod/b')]
  scene.pass(3, 9)
  t.same(
    changes.flatMap((id) => scene.said(id)),
    [],
    'a second look may tell',
  )
  scene.pass(6, 9)
  t.same(
    changes.map((id) => scene.world.state(id)),
    ['ACTIVE', 'ACTIVE'],
  )
  t.same(scene.said(changes[1] ?? '').slice(0, 2), ['detector-1 freeze', 'detector-2 freeze'])
  t.match(scene.world.value(`/sys/freezes/detected-${changes[1] ?? ''}`), { paths: ['/prod/**'] })
  t.same(scene.world.machine.reads.blameRecord(), { right: 0, wrong: 0 })
  t.end()
})

await t.test('told to watch, they sign nothing', (t) => {
  const scene = new Scene({ mode: 'watch' })
  const changeId = scene.change(2)
  scene.pass(5, 9)
  t.same([scene.said(changeId), scene.passed], [[], []])
  t.match(
    scene.lines,
    nodes.map((node) => `${node}: rollback: would blame a change, but response.mode is watch`),
  )
  t.end()
})

await t.test('without a threshold a new cluster freezes only', (t) => {
  const { threshold: _threshold, ...signal } = errors
  const scene = new Scene({ signal })
  for (let n = 0; n < 300; n++) scene.pass(1, 50 + (n % 7))
  const changeId = scene.change(2)
  scene.pass(5, 90)
  t.equal(scene.world.state(changeId), 'ACTIVE')
  t.same(scene.said(changeId).slice(0, 2), ['detector-1 freeze', 'detector-2 freeze'])
  t.match(scene.world.value(`/sys/freezes/detected-${changeId}`), { paths: ['/prod/**'] })
  t.end()
})
