/** What a preview tells signers about standing approvals and temporary values. */
import t from 'tap'
import { govern, members } from '../../../support/state-machine/gate-stories.js'
import {
  day,
  hour,
  json,
  keyOf,
  policy,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'
import { undoing } from '../../../support/state-machine/required-rollouts.js'
import {
  RoutineScene,
  routineHarness,
  twoStages,
  usualRule,
} from '../../../support/state-machine/routine-scene.js'

const asUse = { by: 'dev', standing: 'shop' }
const onTuesday = usualRule({ windows: [{ days: ['tue'], from: '0h', to: '12h' }] })

function begin() {
  const harness = routineHarness()
  /** Returns the warnings, or the code of the refusal. */
  const preview = (
    set: NonNullable<ProposeFields['set']>,
    fields: Partial<ProposeFields> = {},
    laterMs = 0,
  ): string => {
    const nowMs = harness.now + laterMs
    const command = harness.proposeCommand({ by: 'alice', set, notAfter: nowMs + hour, ...fields })
    const { result, warnings = [] } = harness.machine.reads.preview(command, nowMs)
    return result.kind === 'refused' ? result.refusal.code : warnings.join('\n')
  }
  return { harness, preview, scene: new RoutineScene(harness, 'shop') }
}

await t.test('a change of keys, groups or rules says what it does to standing approvals', (t) => {
  const { scene, preview } = begin()
  govern(scene, members(scene, 'bob'))
  scene.allow({ groups: ['shop'] })
  const revoking = (id: string) => ({
    [`/sys/keys/${keyOf(id).keyId}`]: json({ ...keyOf(id), status: 'revoked' }),
  })
  const needing = (count: number) => ({
    '/sys/policies/shop': json(
      policy(usualRule({ paths: ['/shop/**'], need: [{ count, group: 'operators' }] })),
    ),
  })
  t.match(preview(revoking('bob')), /It stops these standing approvals.*: shop\./)
  t.equal(preview(revoking('dev')), '')
  t.match(preview(needing(3)), /It stops/)
  t.equal(preview(needing(2)), '')
  t.match(preview(members(scene, 'bob', 'dev')), /It lets dev change values alone.*: shop\./)
  govern(scene, needing(3))
  t.match(preview(needing(2)), /back in force: shop/)
  t.end()
})

await t.test('a write over a temporary value says what becomes of it', (t) => {
  const { scene, preview } = begin()
  scene.set({ a: 2, c: { debug: true } }, { lasts: '1h' })
  t.match(
    preview({ '/shop/a': 2 }),
    /makes permanent.*\/shop\/a\.\n.*alone.*\nIt goes stale unless/,
  )
  t.match(preview({ '/shop/a': 3 }), /will not return/)
  t.match(preview({ '/shop/c': { debug: true, size: 2 } }), /Whatever it keeps/)
  t.match(preview({ '/shop/a': 2 }, { lasts: '2h' }), /^It writes only a part.*\nIt goes stale/)
  t.equal(preview({ '/shop/b': 2 }), '')
  govern(scene, members(scene, 'bob'))
  scene.harness.carry({ by: 'alice', set: members(scene, 'bob', 'dev'), lasts: '1d' }, [
    'bob',
    'carol',
  ])
  t.match(preview(members(scene, 'bob', 'carol', 'dev')), /groups\/shop becomes permanent/)
  scene.allow()
  t.match(preview({ '/shop/a': 2 }, asUse), /^It makes permanent.*\nIt writes only a part.*$/)
  t.end()
})

await t.test('a choice says what it pauses and closes, and a rollback what it suspends', (t) => {
  const { harness, scene, preview } = begin()
  scene.allow()
  t.equal(preview({ '/shop/a': 0 }, asUse), '')
  const back = { '/shop/a': 1 }
  t.match(preview(back, undoing(harness, scene.set({ a: 2 }), back)), /suspends .*: shop\./)
  scene.set({ a: 3 }, { stages: twoStages })
  scene.propose({ a: 4 })
  t.match(preview({ '/shop/a': 0 }, asUse), /pauses its rollout.*\nIt closes these open changes/)
  t.end()
})

await t.test('approvers learn that choices are public, and that windows limit them', (t) => {
  const { harness, scene } = begin()
  scene.readers('**', 'alice', 'bob', 'carol')
  scene.rules(onTuesday)
  scene.allow({}, [])
  t.match(harness.change(scene.last).warnings, [
    /restricted paths: \/shop\/a/,
    /refused outside the time windows of shop\/all/,
  ])
  t.end()
})

await t.test("on an idle cluster, a use is previewed by the node's clock", (t) => {
  const { harness, scene, preview } = begin()
  scene.allow({ perDay: 1, until: harness.now + 5 * day })
  scene.use({ a: 2 })
  scene.rules(onTuesday)
  const before = harness.machine.status()
  t.strictSame(
    [0, 1, 2, 8].map((days) => preview({ '/shop/a': 0 }, asUse, days * day)),
    ['QUOTA_EXCEEDED', '', 'OUTSIDE_WINDOW', 'SUSPENDED'],
  )
  t.strictSame(harness.machine.status(), before)
  t.end()
})

await t.test('a renewal says which suspension it lifts, without a restricted value', (t) => {
  const { harness, scene } = begin()
  const renewal = (): string => {
    scene.allow({}, [])
    return harness.change(scene.last).warnings?.join('\n') ?? ''
  }
  scene.allow()
  const first = scene.last
  t.equal(renewal(), '')
  scene.use({ a: 7 })
  const id = scene.last.slice(0, 8)
  scene.rollBack(scene.last)
  t.match(renewal(), new RegExp(`suspended since .* ${id} was rolled back.* /shop/a to 7\\.`))
  scene.readers('**', 'alice', 'bob', 'carol')
  t.match(renewal(), `${id} was rolled back. This renewal`)
  harness.reject('bob', first)
  t.match(
    renewal(),
    `by bob. This renewal lifts that. See why: countersign show ${first.slice(0, 8)}`,
  )
  t.end()
})

await t.test('a write over a part of a temporary change names what returns alone', (t) => {
  const { harness, scene, preview } = begin()
  scene.set({ a: 2, b: 2 }, { lasts: '1h' })
  const warning = /only a part .* \/shop\/b will return alone/
  t.match(preview({ '/shop/a': 3 }), warning)
  t.match(preview({ '/shop/a': 2 }, { lasts: '2h' }), warning)
  t.notMatch(preview({ '/shop/a': 3, '/shop/b': 3 }), /alone/)
  const { changeId } = harness.propose({ by: 'alice', set: { '/shop/a': 3 } })
  t.match(harness.change(changeId).warnings?.join(), warning)
  scene.set({ b: 5 })
  t.notMatch(preview({ '/shop/a': 3 }), /alone/)
  t.end()
})

await t.test('a freeze and a read restriction say which standing approvals they stop', (t) => {
  const { harness, scene, preview } = begin()
  scene.allow()
  const { last } = scene
  const freezing = (glob: string, stops = ['ordinary']): string => {
    const freeze = {
      paths: [glob],
      from: harness.now + 20 * day,
      until: harness.now + 21 * day,
      stops,
      reason: 'Audit',
    }
    return preview({ '/sys/freezes/audit': freeze }, { kind: 'freeze' })
  }
  t.match(freezing('/shop/**'), /stops these standing approvals.*: shop \(for dev\)/)
  t.strictSame([freezing('/shop/b'), freezing('/shop/**', ['rollback'])], ['', ''])
  const restricting = (...others: string[]): string => {
    const people = ['alice', 'bob', 'carol', ...others]
    const readers = { paths: ['/shop/**'], people, groups: [] }
    return preview({ '/sys/readers/shop': readers }, { kind: 'policy' })
  }
  t.match(restricting(), /no longer read .*: shop \(for dev\)/)
  t.equal(restricting('dev'), '')
  scene.readers('**', 'alice', 'bob', 'carol')
  t.strictSame(harness.change(last).standingApproval?.people, [])
  t.end()
})
