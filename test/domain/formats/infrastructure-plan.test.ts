import t from 'tap'
import { summarizePlan } from '../../../src/domain/formats/index.js'

const secret = 'hunter2'
const configuration = { root_module: { resources: [{ address: 'db.main' }] } }
const planOf = (changes: readonly object[], more: object = {}) => ({
  format_version: '1.2',
  planned_values: {},
  configuration,
  variables: { password: { value: secret } },
  resource_changes: changes,
  ...more,
})
const resource = (actions: readonly string[], change: object = {}, more: object = {}) => ({
  address: 'db.main',
  ...more,
  change: { actions, before: { password: secret }, after: { password: secret }, ...change },
})

await t.test('each action has its line, with names and no value', (t) => {
  const update = {
    before: { size: 1, tags: { [secret]: 'a' }, same: [1], gone: secret },
    after: { size: 2, tags: { [secret]: 'b' }, same: [1] },
    after_unknown: { arn: true, same: [false], rules: [{ id: true }] },
  }
  const forced = { replace_paths: [['zone'], ['tags', secret]] }
  const cases = [
    [resource(['no-op']), {}],
    [resource(['create']), { create: ['db.main'] }],
    [resource(['delete']), { destroy: ['db.main'] }],
    [resource(['delete'], {}, { deposed: 'ab12' }), { destroy: ['db.main deposed ab12'] }],
    [resource(['update'], update), { update: ['db.main (arn, gone, rules, size, tags)'] }],
    [resource(['delete', 'create'], forced), { destroyThenCreate: ['db.main (tags, zone)'] }],
    [resource(['create', 'delete']), { createThenDestroy: ['db.main'] }],
    [resource(['forget']), { forget: ['db.main'] }],
    [resource(['read']), { read: ['db.main'] }],
    [resource(['no-op'], { importing: { id: secret } }), { import: ['db.main'] }],
    [resource(['no-op'], {}, { previous_address: 'db.old' }), { move: ['db.old to db.main'] }],
    [resource(['create', 'forget']), { other: ['db.main (create forget)'] }],
  ] as const
  for (const [change, summary] of cases) t.strictSame(summarizePlan(planOf([change]), 'p'), summary)
  const outputs = { a: { actions: ['update'], after: secret }, b: { actions: ['no-op'] } }
  t.strictSame(summarizePlan(planOf([], { output_changes: outputs }), 'p'), { output: ['a'] })
  t.end()
})

await t.test('provisioners are found through modules and keys', (t) => {
  const provisioners = [{ type: 'local-exec', expressions: { command: secret } }]
  const inner = { resources: [{ address: 'vm.web', provisioners }] }
  const configuration = { root_module: { module_calls: { zone: { module: inner } } } }
  const address = String.raw`module.zone["a\"].b"].vm.web[3]`
  const changes = [
    resource(['create'], {}, { address }),
    resource(['update'], {}, { address: 'module.zone["b"].vm.web[0]' }),
    resource(['create'], {}, { address: 'vm.web' }),
  ]
  const { provision } = summarizePlan(planOf(changes, { configuration }), 'p')
  t.strictSame(provision, [`${address} (local-exec)`])
  t.end()
})

await t.test('a removed resource may run a provisioner, if the sources cannot be read', (t) => {
  const plan = planOf([
    resource(['delete'], {}, { address: 'db.old' }),
    resource(['forget'], {}, { address: 'db.kept' }),
  ])
  for (const file of ['', '{"encrypted_data":"AAAA"}', 'PK\x05\x06'.padEnd(22, '\0')]) {
    t.strictSame(summarizePlan(plan, 'p', Buffer.from(file)).provision, [
      'db.old (if its removed block has any)',
    ])
  }
  t.end()
})

await t.test('an ephemeral resource is listed once, also if it is not among the changes', (t) => {
  const address = 'ephemeral.vault_token.deploy'
  const more = { configuration: { root_module: { resources: [{ address, mode: 'ephemeral' }] } } }
  for (const changes of [[], [resource(['open'], {}, { address })]]) {
    t.strictSame(summarizePlan(planOf(changes, more), 'p'), { other: [`${address} (open)`] })
  }
  t.end()
})

await t.test('many attributes are counted', (t) => {
  const after = Object.fromEntries(Array.from({ length: 20 }, (_, n) => [`a${n + 10}`, n]))
  const { update } = summarizePlan(planOf([resource(['update'], { before: {}, after })]), 'p')
  t.match(update, [/a21 and 8 more\)$/])
  t.end()
})

await t.test('a state, a failed plan and a later format are refused', (t) => {
  t.throws(() => summarizePlan(null, 'p'), /p is not a plan/)
  t.throws(() => summarizePlan({ format_version: '1.0', values: {} }, 'p'), /p is not a plan/)
  t.throws(() => summarizePlan(planOf([], { errored: true }), 'p'), /Planning failed/)
  t.throws(() => summarizePlan(planOf([], { format_version: '2.0' }), 'p'), /cannot read/)
  t.end()
})

await t.test('the sources show an ephemeral block, and that no removed block runs', (t) => {
  // A zip archive whose file tfconfig/m-a.b/main.tf has `ephemeral "token" "t" {}`.
  const file = Buffer.from(
    'UEsDBBQAAAAIANqtnV0RXl/GGQAAABkAAAAWAAAAdGZjb25maWcvbS1hLmIvbWFpbi50ZkstyEjNTS1KzFFQKsnPTs1TAtJKCtW1XABQSwECFAMUAAAACADarZ1dEV5fxhkAAAAZAAAAFgAAAAAAAAAAAAAAgAEAAAAAdGZjb25maWcvbS1hLmIvbWFpbi50ZlBLBQYAAAAAAQABAEQAAABNAAAAAAA=',
    'base64',
  )
  t.strictSame(
    summarizePlan(planOf([resource(['delete'], {}, { address: 'db.old' })]), 'p', file),
    { destroy: ['db.old'], other: ['module.a.module.b.ephemeral.token.t (open)'] },
  )
  t.end()
})
