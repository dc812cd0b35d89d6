import t from 'tap'
import type { Rule } from '../../../src/core/approval/index.js'
import { missingDefaults } from '../../../src/tasks/provisioning/missing-defaults.js'

type Fields = Partial<Rule>

const by = (count: number): Fields => ({
  rollback: { plan: 'inverse', by: [{ count, group: 'operators' }] },
})
const none: Fields = { rollback: { plan: 'none' } }
const baked: Fields = { bake: { for: '15m' } }
const sealed: Fields = { secrets: 'sealed' }
const safe: Fields = { ...sealed, ...baked, ...by(1) }

const adding = (glob: string, fields: Fields): Rule => ({ id: 'a', paths: [glob], ...fields })
const opening = (glob: string, fields: Fields = {}): Rule =>
  adding(glob, { propose: { groups: ['operators'] }, ...fields })

const secret = (globs: string): string => `under ${globs}, a secret in plain text is accepted`
const rollback = (globs: string): string => `under ${globs}, one person cannot roll`

const cases: readonly (readonly [name: string, rules: readonly Rule[], warnings: string[]])[] = [
  ['a bare rule', [opening('/shop/**')], [secret('/shop/**'), rollback('/shop/**')]],
  ['a safe rule, and governance', [opening('/shop/**', safe), opening('/sys/**')], []],
  [
    'only the second folder is bare',
    [opening('/shop/**', safe), opening('/mail/**', { ...safe, ...none }), opening('/till/**')],
    [secret('/till/**'), rollback('/till/**')],
  ],
  ['a wider rule adds them', [opening('/shop/eu/**'), adding('/shop/**', safe)], []],
  [
    'a narrower rule does not',
    [opening('/shop/**'), adding('/shop/eu/**', safe)],
    [secret('/shop/**'), rollback('/shop/**')],
  ],
  ['no bake time', [opening('/shop/**', { ...sealed, ...by(1) })], [rollback('/shop/**')]],
  ['two must ask', [opening('/shop/**', { ...safe, ...by(2) })], [rollback('/shop/**')]],
  ['no rollback, on purpose', [opening('/shop/**', { ...sealed, ...none })], []],
  [
    'emergencies have their own rules',
    [opening('/shop/**', safe), opening('/shop/**', { kind: 'emergency' })],
    ['under /shop/**, an emergency may write a secret'],
  ],
  [
    'the rollback reaches people and keys',
    [opening('/**', safe), adding('/admission/**', none)],
    ['under /sys/**, a rollback without new approvals'],
  ],
]

for (const [name, rules, warnings] of cases) {
  await t.test(name, async (t) => {
    const policies = [{ name: 'all', document: { format: 1, rules } }] as const
    const found = missingDefaults({ policies })
    t.strictSame(
      found.map((text, at) => text.slice(0, warnings[at]?.length)),
      warnings,
    )
  })
}
