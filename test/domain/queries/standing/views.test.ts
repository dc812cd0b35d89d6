/** What readers are told about standing approvals, their uses, and temporary changes. */
import t from 'tap'
import { atOnce } from '../../../../src/base/steps.js'
import { isRolledBack, shownCounts, shownState } from '../../../../src/domain/changes/index.js'
import { restoredBase } from '../../../../src/domain/rollbacks/index.js'
import type { StandingList } from '../../../../src/domain/queries/index.js'
import { publicReads } from '../../../../src/server/api/access/index.js'
import { listStanding } from '../../../../src/server/api/reading/index.js'
import { openRevision } from '../../../../src/client/api/index.js'
import { changesMethods } from '../../../../src/wire/index.js'
import { day, hour } from '../../../support/state-machine/harness.js'
import {
  asPipeline,
  RoutineScene,
  routineHarness,
  twoStages,
  usualRule,
} from '../../../support/state-machine/routine-scene.js'

function begin() {
  const harness = routineHarness()
  const { reads } = harness.machine
  const list = (laterMs = 0): StandingList =>
    atOnce(listStanding(() => reads, harness.now + laterMs))
  return { harness, reads, list, scene: new RoutineScene(harness, 'shop') }
}

await t.test("the state of a standing approval follows the node's clock", (t) => {
  const { harness, scene, list } = begin()
  scene.allow({ perDay: 1 })
  const changeId = scene.last
  t.hasStrict(list().approvals, [
    { name: 'shop', changeId, state: 'in-force', usesLeft: 1, approvers: ['bob', 'carol'] },
  ])
  t.strictSame(list().approvals[0]?.people, ['dev'], 'a group does not admit its pipeline')
  scene.use({ a: 2 }, { lasts: '1h' })
  t.strictSame(
    [0, day, 31 * day].map((ms) => list(ms).approvals[0]?.state),
    ['used-up', 'in-force', 'expired'],
  )
  scene.rules(
    usualRule({
      need: [{ count: 3, group: 'operators' }],
    }),
  )
  t.equal(list().approvals[0]?.state, 'quorum-lost')
  harness.reject(list().approvals[0]?.maySuspend[0] ?? '', changeId)
  t.hasStrict(harness.change(changeId).standingApproval, {
    state: 'suspended',
    suspended: { by: 'alice' },
  })
  const { response } = changesMethods.listStanding
  const answer = { ...list(), ends: [], revision: 1 }
  t.same(response.decode(response.encode(answer)), answer)
  t.end()
})

await t.test('an end is no rollback and no incident', (t) => {
  const { harness, scene, list, reads } = begin()
  scene.allow()
  scene.use({ a: 2 }, { lasts: '1h' })
  const changeId = scene.last
  t.hasStrict(list().temporary, [
    { changeId, standing: 'shop', holds: ['/shop/a'], end: { state: 'running' } },
  ])
  t.strictSame(harness.change(changeId).mayEnd, ['alice', 'bob', 'carol', 'dave', 'dev'])
  t.strictSame(harness.change(changeId).explanation.seats, [], 'no approval is missing')
  harness.withdraw('dev', changeId)
  t.equal(shownState(harness.change(changeId)), 'ENDED')
  t.strictSame(
    [list().temporary, reads.incidents({ limit: 9 }), reads.rollbacks({ limit: 9, changeId })],
    [[], [], []],
  )
  t.match(reads.history('/shop/a', { limit: 2 }), [
    { isEnd: true, title: /^Ended: /, approvers: ['dev'] },
    { standing: 'shop', author: 'dev' },
  ])
  const { events } = atOnce(reads.timeline({ from: 0, to: harness.now, limit: 1, examinedMax: 9 }))
  t.hasStrict(events, [{ isEnd: true, by: ['dev'], standing: 'shop' }])
  scene.use({ a: 3 }, { lasts: '1h' })
  scene.rollBack(scene.last)
  t.ok(isRolledBack(harness.change(scene.last)))
  t.hasStrict(shownCounts(reads.status()), { ENDED: 1, ROLLED_BACK: 1 })
  t.end()
})

await t.test('a blamed change that reaches its end was not rolled back', (t) => {
  const { harness, scene, reads } = begin()
  scene.rules(
    usualRule({
      rollback: {
        plan: 'inverse',
        by: [
          { count: 1, group: 'operators' },
          { count: 2, group: 'detectors' },
        ],
      },
    }),
  )
  const changeId = scene.set({ a: 2 }, { lasts: '1h' })
  harness.detect('detector-1', changeId, { trigger: 'errors' })
  scene.after(hour)
  t.equal(reads.incident(changeId)?.state, 'watched')
  t.strictSame(
    reads.incident(changeId)?.timeline.map(({ what }) => what),
    ['activated', 'blamed'],
  )
  t.end()
})

await t.test('values that an end had to keep are listed until somebody writes them', (t) => {
  const { scene, list } = begin()
  scene.set({ a: 2, b: 2 }, { lasts: '1h' })
  scene.document('schemas', { paths: ['/shop/b'], schema: { minimum: 2 } }, { kind: 'schema' })
  scene.after(hour)
  t.hasStrict(list().temporary, [
    { holds: ['/shop/b'], end: { state: 'ended', kept: { paths: ['/shop/b'] } } },
  ])
  scene.set({ b: 3 })
  t.strictSame(list().temporary, [])
  t.end()
})

await t.test('a rollback shows what really returns, and what it overwrites and suspends', (t) => {
  const { harness, scene } = begin()
  const lasting = harness.modRevision('/shop/a')
  scene.allow()
  scene.set({ a: 2, c: 2 }, { lasts: '1h' })
  const changeId = scene.set({ a: 3, c: 3 })
  scene.after(hour)
  scene.use({ a: 4 })
  const change = harness.change(changeId)
  t.hasStrict(change.wayBack, {
    state: 'open',
    suspends: ['shop'],
    overwrites: [scene.last],
    steps: [{ does: 'restores' }, { does: 'deletes' }],
  })
  t.strictSame(change.wayBack?.first, [])
  const { body } = openRevision(change, { clusterId: harness.clusterId })
  t.strictSame(
    restoredBase({ change, body }).map(({ modRevision }) => modRevision),
    [lasting, 0],
  )
  scene.rollBack(changeId)
  t.strictSame([scene.value('a'), scene.value('c')], [1, null])
  t.end()
})

await t.test('a use of a form waits for any one approver', (t) => {
  const { harness, scene, reads } = begin()
  scene.allowImages()
  scene.use({ 'staging/image': 'shop/web:2' }, asPipeline)
  t.match(harness.change(scene.last).explanation.blocked, [{ message: /\b(?:1|one)\b/ }])
  t.strictSame(reads.waiting({ limit: 9 }).changes[0]?.from, ['bob', 'carol', 'dave'])
  t.end()
})

await t.test('an outsider is not told of a choice at a restricted path', (t) => {
  const { harness, scene, reads } = begin()
  scene.readers('**', 'alice', 'bob', 'carol', 'dev')
  scene.allow({ perDay: 1 })
  const approval = scene.last
  const seen = () => [
    atOnce(listStanding(() => publicReads(reads), harness.now)),
    atOnce(publicReads(reads).pendingEnds(() => true)),
    publicReads(reads).change(approval),
  ]
  const before = seen()
  t.equal(scene.use({ a: 5 }, { lasts: '1h' }), 'ACTIVE')
  t.strictSame(seen(), before)
  t.end()
})

await t.test('a use that has become restricted in part does not name its approval', (t) => {
  const { scene, reads } = begin()
  scene.allow({ choices: [['/shop/b', '/shop/vault'].map((path) => ({ path, values: [5] }))] })
  const staged = scene.set({ b: 2 }, { stages: twoStages })
  scene.use({ b: 5, vault: 5 })
  scene.rollBack(staged)
  scene.after(day)
  scene.set({ b: 6 })
  scene.after(day)
  scene.readers('vault', 'alice', 'bob', 'carol')
  const namesIn = (one: ReturnType<typeof publicReads>) => [
    one.history('/shop/b', { limit: 9 }).find(({ author }) => author === 'dev')?.standing,
    one.change(staged)?.rollout?.paused?.standing,
  ]
  t.strictSame(namesIn(reads), ['shop', 'shop'])
  t.strictSame(namesIn(publicReads(reads)), [undefined, undefined])
  t.end()
})

await t.test('an extension is listed in place of its change, with the value that returns', (t) => {
  const { harness, scene, list } = begin()
  const ids = ['1h', '2h', '3h'].map((lasts) => scene.set({ a: 2 }, { lasts }))
  t.strictSame(
    ids.map((id) => shownState(harness.change(id))),
    ['EXTENDED', 'EXTENDED', 'ACTIVE'],
  )
  t.strictSame(
    list().temporary.map(({ difference }) => difference),
    ['a 1 -> 2'],
  )
  t.end()
})
