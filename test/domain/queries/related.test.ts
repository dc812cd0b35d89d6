/** What has become of a change or a value, and what waits for it. */
import t from 'tap'
import { promotionLink, replacedComment } from '../../../src/base/stored-marks.js'
import { encodeDetached, type Json } from '../../../src/core/signing/index.js'
import type { RelatedTo } from '../../../src/domain/queries/index.js'
import { plainText } from '../../../src/domain/wording/index.js'
import { relatedLines } from '../../../src/domain/review/index.js'
import { publicReads } from '../../../src/server/api/access/index.js'
import { glass } from '../../support/state-machine/authority-stories.js'
import { hour, json, policy, rule } from '../../support/state-machine/harness.js'
import type { ProposeFields } from '../../support/state-machine/harness.js'
import { undoing } from '../../support/state-machine/required-rollouts.js'
import {
  RoutineScene,
  routineHarness,
  usualRule,
} from '../../support/state-machine/routine-scene.js'

const salt = '00'.repeat(16)

function begin() {
  const harness = routineHarness({ level: 18 })
  const scene = new RoutineScene(harness, 'shop')
  const { reads } = harness.machine
  const related = (to: RelatedTo): readonly (readonly string[])[] =>
    reads.related(to).map(({ relation, changeId, paths }) => [relation, changeId, ...paths])
  return {
    harness,
    scene,
    reads,
    ofChange: (changeId: string) => related({ changeId }),
    ofPath: (path: string) => related({ path }),
    propose: (values: Record<string, Json>, fields: Partial<ProposeFields> = {}): string =>
      harness.propose({ by: 'alice', ...fields, set: scene.under(values) }).changeId,
    approve: (changeId: string): void => {
      for (const person of ['bob', 'carol']) harness.approve(person, changeId)
      harness.tick()
    },
  }
}

function because(reason: string): Pick<ProposeFields, 'rationaleDigest' | 'detached'> {
  const { bytes, digest } = encodeDetached(reason, salt)
  return { rationaleDigest: digest, detached: [bytes] }
}

await t.test('a rolled-back change is brought back while its values are in force', (t) => {
  const { scene, reads, ofChange, propose, approve } = begin()
  const bad = scene.set({ a: 2, b: 1 })
  scene.rollBack(bad)
  t.same(ofChange(bad), [], 'it has left b as it was')
  scene.set({ b: 1 })
  propose({ a: 3 })
  t.same(ofChange(bad), [], 'neither writes what the rollback took away')
  const again = propose({ a: 2 })
  const expected = [['brought-back', again, '/shop/a']]
  t.same(ofChange(bad), expected)
  t.notOk(reads.rollbacks({ limit: 1 })[0]?.broughtBack, 'it only waits')
  approve(again)
  t.same(ofChange(bad), expected)
  t.match(reads.rollbacks({ limit: 1 }), [{ changeId: bad, broughtBack: [{ changeId: again }] }])
  const fix = scene.set({ a: 4 })
  t.same(ofChange(bad), [])
  scene.rollBack(fix)
  t.same(ofChange(bad), expected, 'the rollback of the fix has restored it')
  t.end()
})

await t.test('a temporary change that has ended is not brought back', (t) => {
  const { scene, ofChange } = begin()
  scene.allow()
  scene.use({ a: 2 }, { lasts: '1h' })
  const temporary = scene.last
  t.same(scene.after(2 * hour), [1, 1])
  scene.set({ a: 2 })
  t.same(ofChange(temporary), [])
  t.end()
})

await t.test('a change names what has replaced it, and what waits to', (t) => {
  const { harness, scene, ofChange, ofPath, propose } = begin()
  const first = scene.set({ a: 2, b: 2 })
  const second = scene.set({ a: 3 })
  propose({ a: 4 })
  const edit = propose({ b: 4 })
  const replaced = ['replacement', second, '/shop/a']
  t.same(ofChange(first), [replaced, ['edit', edit]])
  t.same(ofPath('/shop/b'), [['edit', edit]])
  t.same(ofPath('/sho'), [])
  scene.rollBack(second)
  t.same(ofChange(first), [['edit', edit]])
  const rollback = propose({ a: 2 }, undoing(harness, scene.set({ a: 5 }), scene.under({ a: 2 })))
  t.same(ofPath('/shop/a'), [['rollback', rollback]])
  t.end()
})

await t.test('a change that a job has withdrawn names the newer one', (t) => {
  const { harness, ofChange, propose } = begin()
  const older = propose({ a: 2 })
  const newer = propose({ a: 3 })
  const { bytes, digest } = encodeDetached(replacedComment(newer), salt)
  const { envelope } = harness.actionCommand('withdraw', 'alice', older, { commentDigest: digest })
  harness.submit(envelope, [bytes])
  t.same(ofChange(older), [['replacement', newer]])
  t.end()
})

await t.test('a value names the emergency that set it until that is ratified', (t) => {
  const { harness, scene, ofPath } = begin()
  const emergency = scene.emergency({ a: 2 })
  t.same(ofPath('/shop/'), [['unratified', emergency]])
  t.same(ofPath('/shop/b'), [])
  for (const person of ['bob', 'carol']) harness.decide('ratify', person, emergency)
  t.same(ofPath('/shop/a'), [])
  t.end()
})

await t.test('a path names the switch that waits, and a switch its renewal', (t) => {
  const { scene, ofPath, ofChange, approve } = begin()
  scene.allow({}, [])
  const first = scene.last
  t.same([ofPath('/shop/a'), ofPath('/shop/b')], [[['switch', first]], []])
  approve(first)
  t.same(ofPath('/shop/a'), [])
  scene.allow({ choices: [[{ path: '/shop/b', values: [2] }]] }, [])
  t.same(ofPath('/shop/a'), [['switch', scene.last]], 'it would lose its switch')
  t.same(ofPath('/sys/standing/shop'), [['edit', scene.last]])
  t.same(ofChange(first), [['edit', scene.last]])
  t.end()
})

function withEnvironments() {
  const begun = begin()
  const rules = [
    usualRule({ id: 'low-risk', paths: ['/shop/staging/**'] }),
    usualRule({ id: 'prod-default', paths: ['/shop/prod/**'] }),
    rule('rest', ['/shop/*']),
    glass('/shop/**'),
  ]
  begun.scene.document('policies', json(policy(...rules)))
  return { ...begun, source: begun.scene.set({ 'staging/pool': 2 }) }
}

await t.test('a promotion and its source name each other', (t) => {
  const { scene, source, ofChange, ofPath, propose, approve } = withEnvironments()
  const alike = propose({ 'prod/pool': 2 })
  t.same(ofChange(source), [], 'an equal value is no promotion')
  const promotion = propose({ 'prod/pool': 2 }, because(promotionLink(source)))
  t.same(ofChange(source), [['promotion', promotion]])
  t.same(ofPath('/shop/staging/pool'), [['promotion', promotion]])
  approve(promotion)
  t.same([ofChange(source), ofChange(alike)], [[['promotion', promotion]], []])
  t.same(ofPath('/shop/staging/pool'), [], 'nothing waits')
  scene.rollBack(source)
  t.same(ofChange(promotion), [['source', source]])
  t.same(ofPath('/shop/prod/'), [['source', source]])
  const fix = scene.set({ 'prod/pool': 3 })
  t.same(ofChange(promotion), [['replacement', fix, '/shop/prod/pool']])
  t.same(ofPath('/shop/prod/'), [])
  t.end()
})

await t.test('a reader is told nothing of a change that they may not read', (t) => {
  const { scene, reads, source, ofChange, ofPath, propose } = withEnvironments()
  scene.readers('prod/**', 'alice', 'bob', 'carol')
  const promotion = propose({ 'prod/pool': 2 }, because(promotionLink(source)))
  const open = publicReads(reads)
  t.same(
    [ofChange(source), ofPath('/shop/')],
    [[['promotion', promotion]], [['promotion', promotion]]],
  )
  t.same([open.related({ changeId: source }), open.related({ path: '/shop/' })], [[], []])
  for (const to of [{ path: '/shop/prod/pool' }, { changeId: promotion }])
    t.throws(() => open.related(to), { code: 'TOKEN_NEEDED' })
  t.end()
})

await t.test('five of each kind are named, and the warnings first', (t) => {
  const { scene, ofPath, propose } = begin()
  const emergency = scene.emergency({ a: 2 })
  const edits = Array.from({ length: 6 }, (_, at) => propose({ b: at + 2 }))
  const newest = edits.slice(1).toReversed()
  t.same(ofPath('/shop/'), [['unratified', emergency], ...newest.map((id) => ['edit', id])])
  t.end()
})

await t.test('of a large change, the first hundred paths are followed', (t) => {
  const { scene, reads, ofChange } = begin()
  const names = Array.from({ length: 101 }, (_, at) => `p${String(at).padStart(3, '0')}`)
  const all = (value: number) => Object.fromEntries(names.map((name) => [name, value]))
  const large = scene.set(all(1))
  scene.set({ p100: 2 })
  t.same(ofChange(large), [])
  const last = scene.set({ p099: 2 })
  t.same(ofChange(large), [['replacement', last, '/shop/p099']])
  const again = scene.set(all(3), { title: 'All\u202e' })
  t.same(
    relatedLines(reads.related({ changeId: large }), 0).map(({ words }) => plainText(words)),
    [
      `Replaced by ${again.slice(0, 8)} "All\\u{202e}" at /shop/p000, /shop/p001, /shop/p002 and more.`,
    ],
  )
  t.end()
})
