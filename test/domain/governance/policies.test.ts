// @integration
import t from 'tap'
import type { PolicyDocument } from '../../../src/core/approval/index.js'
import { describeDocuments } from '../../../src/domain/governance/describe.js'
import { tightensPolicy } from '../../../src/core/approval/rules/weakening.js'
import type { Json } from '../../../src/core/signing/index.js'
import {
  context,
  describe,
  edited,
  editsOf,
  emergency,
  fieldAt,
  line,
  lines,
  ordinary,
} from './examples.js'

const path = '/sys/policies/prod'
const policy = (...rules: readonly object[]) => ({ format: 1, rules }) as unknown as Json
const said = (before: readonly object[], after: readonly object[]) =>
  lines(describe(path, policy(...before), policy(...after)))
const weakenings = (...sides: Parameters<typeof said>) =>
  said(...sides).filter((one) => one.startsWith('['))

const wide = {
  id: 'prod',
  paths: ['/prod/**'],
  propose: { groups: ['devs'] },
  need: [line(2, 'ops')],
}
const plain = { id: 'checkout', paths: ['/prod/checkout/**'], need: [line(3, 'ops')] }
const rollback = { plan: 'inverse', by: [line(2, 'detectors'), line(1, 'oncall')] }
const guarded = { ...plain, veto: [line(1, 'sre')], bake: { for: '15m' }, rollback }

await t.test('a dropped veto and a dropped automatic rollback are each a sentence', async (t) => {
  const { veto: _veto, ...rest } = guarded
  t.same(said([guarded], [{ ...rest, rollback: { ...rollback, by: [line(1, 'oncall')] } }]), [
    '[veto] Rule checkout: sre can no longer veto.',
    '[rollback] Rule checkout: detectors can no longer roll back.',
  ])
  t.same(said([guarded], [{ ...guarded, bake: { for: '0s' } }]), [
    '[rollback] Rule checkout: changes are no longer watched for 15m, which leaves no time to roll back.',
  ])
})

await t.test('an absent field counts as its default', async (t) => {
  const window = (from: string, to: string) => ({ days: ['mon'], from, to })
  const cases: readonly (readonly [object, object, boolean])[] = [
    [{}, { distinct: 'rule', kind: 'ordinary', weakeningDelay: '0h' }, false],
    [{}, { open: '1h' }, false],
    [{}, { open: '4d' }, true],
    [{ use: '1h' }, {}, true],
    [{ use: '2d' }, {}, false],
    [{ weakeningDelay: '24h' }, { weakeningDelay: '1d' }, false],
    [{}, { windows: [window('8h', '9h')] }, false],
    [{ windows: [window('8h', '9h')] }, {}, true],
    [
      { windows: [window('8h', '9h'), window('9h', '10h')] },
      { windows: [window('8h', '10h')] },
      false,
    ],
    [{ risk: { high: { need: [line(3, 'ops')] } } }, {}, false],
    [{ risk: { high: { need: [line(4, 'ops')] } } }, {}, true],
    [{}, { origins: [{ from: 'eu', stood: '1h', need: [line(1, 'ops')] }] }, true],
    [{}, { rollback: { plan: 'none' } }, true],
    [{}, { checks: [{ name: 'nginx', by: ['runner'] }] }, false],
    [{ checks: [{ name: 'nginx', by: ['runner'] }] }, {}, true],
  ]
  for (const [before, after, weakens] of cases) {
    const found = weakenings([{ ...plain, ...before }], [{ ...plain, ...after }])
    t.equal(found.length > 0, weakens, JSON.stringify([before, after]))
  }
  const edit = { path, before: policy(plain), after: policy({ ...plain, open: '1h' }) }
  t.match(
    describeDocuments([edit], { timeText: String }).get(path),
    [{ weakens: 'safeguard' }],
    'without genesis',
  )
})

await t.test('renaming, reordering, splitting and moving a rule weaken nothing', async (t) => {
  t.same(said([wide, guarded], [guarded, wide]), [
    'Policy prod: its rules are in another order, which has no effect.',
  ])
  t.same(said([guarded], [{ ...guarded, id: 'shop' }]), ['Rule shop: is renamed from checkout.'])
  t.same(
    weakenings(
      [wide, guarded],
      [
        { ...wide, id: 'checkout' },
        { ...guarded, id: 'prod' },
      ],
    ),
    [],
  )
  const veto = { id: 'veto', paths: ['/prod/**'], veto: guarded.veto }
  t.same(weakenings([{ ...plain, veto: guarded.veto }], [plain, veto]), [])
  const moved = describeDocuments(
    [
      { path, before: policy(wide, guarded), after: policy(wide) },
      { path: '/sys/policies/shop', before: undefined, after: policy(guarded) },
    ],
    context,
  )
  t.same(lines([...moved.values()].flat()), [
    'Rule checkout: moves to the policy shop.',
    'Policy shop: is new, with 1 rule.',
    'Rule checkout: comes from the policy prod.',
  ])
})

await t.test('a new name or other paths do not hide a weakening', async (t) => {
  t.same(said([plain], [{ ...plain, id: 'shop', need: [line(1, 'ops')] }]), [
    'Rule shop: is renamed from checkout.',
    '[approvals] Rule shop: needs 1 approval from ops instead of 3.',
  ])
  t.same(weakenings([wide, guarded], [wide]), [
    '[approvals] Rule checkout: under the rule prod, needs 2 approvals from ops instead of 3.',
    '[veto] Rule checkout: sre can no longer veto.',
    '[rollback] Rule checkout: changes are no longer watched for 15m, which leaves no time to roll back.',
    '[rollback] Rule checkout: detectors can no longer roll back.',
    '[rollback] Rule checkout: oncall can no longer roll back.',
  ])
  t.same(weakenings([plain], [{ ...plain, paths: ['/prod/checkout/a'] }]), [
    '[approvals] Rule checkout: on the rest of /prod/checkout/**, no longer needs 3 approvals from ops.',
  ])
  t.same(weakenings([plain], [{ id: 'all', paths: ['/prod/**'], need: [line(2, 'ops')] }]), [
    '[approvals] Rule checkout: under the rule all, needs 2 approvals from ops instead of 3.',
  ])
  t.same(weakenings([wide], [{ ...wide, paths: ['/prod/**', '/sys/**'] }]), [
    '[access] Rule prod: on /sys/**, devs can propose.',
  ])
  t.match(weakenings([plain], [{ ...plain, kind: 'rollback' }]), [
    /^\[approvals] Rule checkout: no longer needs/,
    /^\[bypass]/,
  ])
  const twice = [
    { ...plain, distinct: 'global' },
    { ...plain, id: 'again', distinct: 'global' },
  ]
  t.match(weakenings(twice, twice.slice(0, 1)), [/^\[approvals]/], 'approvals that add up')
})

await t.test('a new rule weakens only by what it grants or replaces', async (t) => {
  t.same(said([wide], [wide, { ...plain, need: [line(1, 'ops')] }]), [
    'Rule checkout: is new, and applies in addition to prod.',
    'Rule checkout: applies to /prod/checkout/**.',
    'Rule checkout: needs 1 approval from ops.',
  ])
  t.same(weakenings([wide], [wide, { ...plain, propose: { groups: ['shop'] } }]), [])
  t.same(
    weakenings([wide], [wide, { ...wide, id: 'back', kind: 'rollback', need: [line(1, 'ops')] }]),
    [
      '[bypass] Rollback rule back: replaces the ordinary rules for proposed rollbacks.',
      '[access] Rollback rule back: devs can propose.',
      '[approvals] Rollback rule back: compared with the rule prod, needs 1 approval from ops instead of 2.',
    ],
  )
  const humans = { ...plain, id: 'humans', rollback: { ...rollback, by: [line(1, 'oncall')] } }
  t.match(
    weakenings([guarded], [guarded, humans]).at(-1),
    /^\[rollback].*detectors can no longer roll back/,
  )
  t.match(
    weakenings([guarded], [guarded, { ...humans, rollback: { plan: 'none' } }])[0],
    /^\[rollback]/,
  )
})

await t.test(
  'for an edit of one field, the marks agree with the delay of a weakening',
  async (t) => {
    const whole = policy(ordinary, emergency)
    const differing = new Set<string>()
    for (const edit of editsOf(path, whole)) {
      const other = edited(whole, edit)
      for (const [before, after] of [
        [whole, other],
        [other, whole],
      ]) {
        const isMarked = describe(path, before, after).some(({ weakens }) => weakens !== undefined)
        const sides = [before, after] as unknown as [PolicyDocument, PolicyDocument]
        const isDelayed = !tightensPolicy(...sides, context.defaults!)
        if (isMarked !== isDelayed)
          differing.add(`${isMarked ? 'marked' : 'delayed'} ${fieldAt(edit.steps.slice(2, 3))}`)
      }
    }
    // The delay counts any edit of these fields, also a rename or one that only tightens.
    t.same([...differing].sort(), ['delayed .id', 'delayed .origins', 'delayed .rollback'])
  },
)

await t.test('policies that are built to be slow to compare are still described', async (t) => {
  const rules = (end: string) =>
    Array.from({ length: 64 }, (_, i) => ({
      id: `${end}${i}`,
      paths: Array.from({ length: 8 }, (_, j) => `/**${'/*'.repeat(28)}/**/${end}${i}-${j}`),
      need: [line(2, 'ops')],
    }))
  t.equal(weakenings(rules('a'), rules('b')).length, 64)
})
