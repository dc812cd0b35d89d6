// @integration
/** A schema for a folder sees the file that its reader gets after a change. */
import t from 'tap'
import type { Op } from '../../../src/core/approval/index.js'
import { paced } from '../../../src/base/pacing.js'
import { verifyStrict } from '../../../src/core/signing/index.js'
import type { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { emergency } from '../../support/state-machine/emergencies.js'
import {
  answerTo,
  inShop,
  schemaAt,
  shopSchema,
  withShop,
  type Values,
} from '../../support/state-machine/file-stories.js'
import { day, minute, opsOf, outcome } from '../../support/state-machine/harness.js'
import {
  approved,
  approvers,
  stages,
  undoing,
} from '../../support/state-machine/required-rollouts.js'
import { storedCopyOf } from './stored-copy.js'

function checkedShop(values: Values = { port: 443 }, level = 16): AuditHarness {
  const harness = withShop(values, level)
  approved(harness, { set: schemaAt('/prod/shop') })
  return harness
}

const raise = { set: { '/sys/cluster/featureLevel': 16 } }
const sealedAt = (path: string): Op => ({
  action: 'put',
  path,
  sealed: { ciphertext: 'AAAA', keyReference: 'vault' },
})

function restrict(harness: AuditHarness, glob: string, people: readonly string[]): void {
  const set = { '/sys/readers/some': { paths: [glob], people, groups: [] } }
  harness.carry({ by: 'alice', kind: 'policy', set }, approvers)
}

await t.test('every way of writing is checked', async (t) => {
  const harness = checkedShop({ port: 443, version: '1.10' })
  const say = (values: Values): string => answerTo(harness, inShop(values))
  t.equal(say({ workers: 16, 'a.io~2Fb~20c': 1 }), 'ok')
  t.equal(say({ workers: 17 }), '/prod/shop: workers must be at most 16 (schema shop).')
  t.match(say({ wokers: 1 }), 'wokers is not a known name')
  t.match(say({ port: null }), 'port is missing')
  t.match(say({ 'port/inner': 1 }), 'port.inner has no place')
  t.match(say({ '~layout': { bare: ['/version/=1.10'] } }), 'version must be a string')
  t.match(
    answerTo(harness, { '/prod/~layout': { bare: ['/shop/version/=1.10'] } }),
    'must be a string',
  )
  t.match(answerTo(harness, {}, emergency(inShop({ workers: 17 }))), 'at most 16')
  const rollback = { plan: 'ops', ops: opsOf(inShop({ workers: 17 })) } as const
  t.match(
    answerTo(harness, inShop({ workers: 1 }), { rollback }),
    /^In the rollback plan: .*at most 16/,
  )
  t.equal(say({ port: null, version: null }), 'ok', 'the whole file can be deleted')
  t.equal(answerTo(harness, { '/prod/shop2/workers': 17 }), 'ok')
})

await t.test('a promotion is checked against the file that it goes to', async (t) => {
  const harness = withShop({ port: 1 })
  approved(harness, { set: schemaAt('/live/shop') })
  approved(harness, { set: { '/staging/shop/port': 80, '/staging/shop/workers': 4 } })
  t.match(answerTo(harness, { '/live/shop/workers': 4 }), 'port is missing')
  t.equal(answerTo(harness, { '/live/shop/port': 80, '/live/shop/workers': 4 }), 'ok')
})

await t.test('of two changes that fit only alone, the second waits', async (t) => {
  const harness = checkedShop()
  const { changeId } = harness.propose({ by: 'alice', set: inShop({ port: 80 }) })
  const first = approved(harness, { set: inShop({ tls: true }) })
  for (const by of approvers) harness.approve(by, changeId)
  t.match(harness.change(changeId).explanation.blocked, [{ message: 'port must be 443' }])
  harness.askRollback('bob', first)
  harness.tick(minute)
  t.equal(harness.state(changeId), 'ACTIVE')
})

await t.test('the file must also fit for readers outside a rollout', async (t) => {
  const harness = checkedShop({ port: 80 })
  t.equal(harness.state(approved(harness, { set: inShop({ port: 443 }), stages })), 'ACTIVE')
  t.match(answerTo(harness, inShop({ tls: true })), /has not reached: .*port must be 443/)
  t.equal(answerTo(harness, inShop({ tls: false })), 'ok')
})

await t.test('rollbacks and lapses go through, although the file then fails', async (t) => {
  for (const way of ['granted', 'proposed', 'lapse']) {
    const harness = checkedShop({ port: 80 })
    const set = inShop({ port: 443 })
    const id =
      way === 'lapse' ? harness.carry(emergency(set), ['bob']).changeId : approved(harness, { set })
    if (way === 'lapse') harness.tick(minute)
    approved(harness, { set: inShop({ tls: true }) })
    if (way === 'granted') harness.askRollback('bob', id)
    else if (way === 'proposed') approved(harness, undoing(harness, id, inShop({ port: 80 })))
    else harness.tick(2 * day)
    t.same([harness.value('/prod/shop/port'), harness.value('/prod/shop/tls')], [80, true], way)
  }
})

await t.test('a secret is present and unchecked, also in a list', async (t) => {
  const harness = checkedShop({ port: 443, tls: true })
  const say = (...ops: Op[]): string => answerTo(harness, {}, { ops })
  t.equal(say(sealedAt('/prod/shop/port')), 'ok')
  t.match(say(sealedAt('/prod/shop/other')), 'other is not a known name')
  const list = opsOf(inShop({ users: [{ password: { '~sealed': '0/password' } }] }))
  const part = '/prod/shop/users/~sealed/0/password'
  t.equal(say(...list, sealedAt(part)), 'ok')
  t.match(say(...list), 'users[0].password must be a string')
  t.not(say(...list, ...opsOf({ [part]: 5 })), 'ok')
})

await t.test('no answer depends on a restricted neighbour', async (t) => {
  for (const port of [80, 443]) {
    const harness = withShop({ workers: 1 })
    approved(harness, { set: inShop({ port }) })
    approved(harness, { set: schemaAt('/prod/shop') })
    restrict(harness, '/prod/shop/port', ['alice', 'bob'])
    for (const by of ['alice', 'carol'])
      t.equal(answerTo(harness, inShop({ tls: true }), { by }), 'ok')
    t.match(answerTo(harness, inShop({ wokers: 1 }), { by: 'carol' }), 'wokers is not a known name')
    const guess = schemaAt('/prod/shop', { properties: { port: { const: 80 } } }, 'guess')
    t.match(answerTo(harness, guess, { by: 'carol' }), 'carol may not read')
  }
})

await t.test('a restricted file is checked whole only for its readers', async (t) => {
  const harness = checkedShop({ port: 80 })
  restrict(harness, '/prod/shop/**', ['alice', 'bob'])
  const set = inShop({ tls: true })
  t.match(answerTo(harness, set), 'port must be 443')
  t.notMatch(answerTo(harness, set, { by: 'carol' }), 'port')
  const command = harness.proposeCommand({ by: 'alice', set })
  t.ok(harness.machine.reads.hiddenInPreview(command, 'carol'))
  t.equal(harness.machine.reads.hiddenInPreview(command, 'bob'), null)
})

await t.test('a new file can arrive in parts that have different readers', async (t) => {
  const harness = withShop({ port: 1 })
  approved(harness, { set: schemaAt('/prod/till', { required: ['db', 'host', 'port'] }) })
  restrict(harness, '/prod/till/db/pin', ['alice', 'bob', 'carol'])
  t.equal(answerTo(harness, { '/prod/till/host': 'a', '/prod/till/port': 1 }), 'ok')
  t.equal(answerTo(harness, { '/prod/till/db/pin': 1 }), 'ok')
  t.match(answerTo(harness, { '/prod/till/host': 'a' }), ': port is missing (')
})

await t.test('after a raise, a failing file can be changed and repaired bit by bit', async (t) => {
  const harness = checkedShop({ port: 'x', workers: 17 }, 15)
  t.equal(answerTo(harness, inShop({ workers: 18 })), 'ok')
  approved(harness, raise)
  t.match(answerTo(harness, inShop({ workers: 18 })), 'at most 16')
  t.equal(answerTo(harness, inShop({ workers: 16 })), 'ok')
  t.equal(answerTo(harness, inShop({ version: 'a' })), 'ok')
})

await t.test('schemas that were written for single values stay so', async (t) => {
  const harness = withShop({ port: 1 }, 15)
  const flags = schemaAt('/prod/flags/*', { type: 'object', required: ['on'] }, 'flags')
  approved(harness, { set: flags })
  const { changeId } = harness.propose({ by: 'alice', ...raise })
  t.match(harness.change(changeId).warnings, [/only single values: flags/])
  approved(harness, raise)
  approved(harness, {
    set: {
      ...schemaAt('/prod/**', { required: ['on'] }, 'all'),
      ...schemaAt('/prod/*/timeout', { type: 'integer' }),
    },
  })
  const set = { '/prod/flags/team/new': { on: true }, '/prod/shop/timeout/read': 5 }
  t.equal(answerTo(harness, set), 'ok')
  approved(harness, { set: flags })
  t.match(answerTo(harness, set), '/prod/flags/team: on is missing')
})

await t.test('a new schema names the active files that fail it', async (t) => {
  const harness = withShop({ port: 'x' })
  approved(harness, { set: { '/prod/good/port': 1, '/prod/till/workers': 1 } })
  t.match(
    answerTo(harness, schemaAt('/prod/*')),
    /schema\. \/prod\/shop: port must .* \/prod\/till: port is missing/,
  )
})

await t.test('the defaults of a chart apply to a folder and to one value', async (t) => {
  const harness = withShop({ workers: 1 })
  approved(harness, {
    set: schemaAt('/prod/*', { ...shopSchema, 'x-chart-defaults': { port: 80, version: 'a' } }),
  })
  t.equal(answerTo(harness, { '/prod/one': { version: null } }), 'ok')
  t.match(answerTo(harness, { '/prod/one': { port: null } }), 'port is missing')
  t.match(
    answerTo(harness, inShop({ tls: 'yes', '~layout': { bare: ['/tls/=yes'] } })),
    ': port must be 443',
  )
})

await t.test('a schema that checks nothing says why', async (t) => {
  const warningOf = (set: Values): string => {
    const harness = withShop({ port: 1, 'text/app.yaml': 'port: 1\n' }, 16)
    approved(harness, { ops: [sealedAt('/prod/vault/port')] })
    return harness.change(harness.propose({ by: 'alice', set }).changeId).warnings?.join() ?? ''
  }
  const loose = { properties: { port: { type: 'integer' } } }
  t.equal(warningOf(schemaAt('/prod/shop', loose)), '')
  t.match(warningOf(schemaAt('/prod/sho', loose)), 'shop checks nothing at /prod/sho. No such')
  t.match(warningOf(schemaAt('/prod/shop/**', loose)), 'name its folder')
  t.match(warningOf(schemaAt('/prod/shop', { type: 'integer' })), 'write /prod/shop/**')
  t.match(warningOf(schemaAt('/prod/vault', loose)), 'sealed')
  t.match(warningOf(schemaAt('/prod/shop/text', loose)), 'one text')
})

await t.test('work is bounded, and a file that was too large before stays writable', async (t) => {
  const list = Array.from({ length: 700 }, (_, n) => n)
  const dear = { additionalProperties: { items: { enum: list } } }
  const harness = withShop({ list }, 15)
  approved(harness, { set: schemaAt('/prod/shop', dear) })
  approved(harness, raise)
  t.equal(answerTo(harness, inShop({ port: 1 })), 'ok')
  approved(harness, { set: schemaAt('/prod/more/*', dear, 'more') })
  t.match(answerTo(harness, { '/prod/more/a/list': list }), 'more than 200000 steps')
  const files = (count: number): Values =>
    Object.fromEntries(
      list.slice(0, count).map((n) => [`/prod/more/${n}/list`, list.slice(0, 600)]),
    )
  t.equal(answerTo(harness, files(5)), 'ok')
  t.match(answerTo(harness, files(7)), 'more than 1000000 steps')
})

await t.test('a large file is read in steps, and only once', async (t) => {
  const harness = withShop(Object.fromEntries(Array.from({ length: 900 }, (_, n) => [`n${n}`, 1])))
  approved(harness, { set: schemaAt('/prod/shop', { additionalProperties: { maximum: 1 } }) })
  const changeId = harness.newChangeId()
  const command = harness.proposeCommand({ by: 'alice', set: inShop({ n1: 0 }), changeId })
  const copy = await storedCopyOf(harness)
  const entry = { index: harness.index + 1, term: 1, command }
  const { result, all, most } = copy.take(paced(() => copy.machine.apply(entry, verifyStrict)))
  t.same([outcome(result), result.digest], ['OPEN', harness.apply(command).digest])
  t.ok(all >= 900 && most <= 150, `${most} of ${all}`)
  t.ok(copy.readsOf(() => copy.machine.reads.change(changeId)) < 20)
})
