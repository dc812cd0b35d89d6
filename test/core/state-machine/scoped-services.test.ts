// @integration
/** A service with a scope: what its key cannot do, what it reads, and when its values count as the first. */
import t from 'tap'
import type { Rule } from '../../../src/core/approval/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { AuditHarness } from '../../support/state-machine/audit-harness.js'
import { comment } from '../../support/state-machine/comments.js'
import {
  group,
  hour,
  json,
  minute,
  outcome,
  person,
  opsOf,
  rule,
  type ProposeFields,
} from '../../support/state-machine/harness.js'
import {
  approved,
  approvers,
  stages,
  undoable,
  withRollouts,
} from '../../support/state-machine/required-rollouts.js'
import { joiningShop } from '../../support/state-machine/scoped-services.js'
import { generateIdentity, sealValue } from '../../../src/client/api/index.js'
import { atOnce } from '../../../src/base/steps.js'
import { findSealed } from '../../../src/domain/risk/index.js'

const scope = ['/prod/shop/**']
const set = { '/prod/shop/a': 1 }

function cluster(level = 15, rules = withRollouts()): AuditHarness {
  const harness = new AuditHarness(rules, level)
  harness.tick(minute)
  return harness
}

function withShop(harness = cluster()): AuditHarness {
  harness.carry(joiningShop(harness), approvers)
  harness.acknowledge('shop')
  return harness
}

const tried = (harness: AuditHarness, values: Record<string, Json> = set): string =>
  outcome(harness.propose({ by: 'alice', set: values }))

await t.test('one change registers it, from level 15 and with no other power', async (t) => {
  const old = cluster(14)
  const harness = cluster()
  const said = (fields: ProposeFields): string => outcome(harness.propose(fields))
  t.equal(outcome(old.propose(joiningShop(old))), 'KIND_MISMATCH')
  t.equal(said(joiningShop(harness, { scope }, ['propose', 'report'])), 'BODY_INVALID')
  t.equal(said(joiningShop(harness, {})), 'BODY_INVALID', 'no such key without a scope')
  for (const glob of ['/**', '/sys/**', '/prod/*/**', '/prod/a']) {
    t.equal(said(joiningShop(harness, { scope: [glob] })), 'BODY_INVALID', glob)
  }
  const fields = joiningShop(harness)
  const other = { '/sys/services/till': { name: 'till', reads: [], calls: [] } }
  t.equal(said({ ...fields, set: { ...fields.set, ...other } }), 'KIND_MISMATCH')
  const unscoped = { '/sys/people/shop': json(person('shop', { kind: 'service' })) }
  t.equal(tried(withShop(harness), unscoped), 'BODY_INVALID', 'it never loses its scope')
})

await t.test('its key signs nothing about a change', async (t) => {
  const harness = withShop()
  const id = approved(harness, { set, activate: 'manual' })
  t.equal(outcome(harness.propose({ by: 'shop', set })), 'KEY_USE')
  t.equal(outcome(harness.approve('shop', id)), 'AGENT_CANNOT_APPROVE')
  t.equal(outcome(comment(harness, 'shop', id)), 'KEY_USE')
  t.equal(outcome(harness.activate('shop', id)), 'KEY_USE')
  t.equal(outcome(harness.withdraw('shop', id)), 'KEY_USE')
  t.equal(outcome(harness.report('shop', id, 'low')), 'KEY_USE')
  t.equal(harness.state(id), 'APPROVED')
})

await t.test('it reads its scope, and nothing that its groups may read', async (t) => {
  const harness = withShop()
  approved(harness, { set: { '/sys/groups/units': json(group('units', ['shop'])) } })
  approved(harness, {
    kind: 'policy',
    set: { '/sys/readers/prod': { paths: ['/prod/**'], people: [], groups: ['units'] } },
  })
  const filter = harness.machine.reads.filterFor('shop')
  const own = ['/prod/shop/a', '/prod/shop/db/host', '/prod/shop/~layout']
  t.same([...own, '/prod/shopping/a', '/prod/till/~layout', '/prod/a'].filter(filter.sees), own)
  t.notOk(filter.seesAll, 'so the audit log stays closed')
  t.notOk(filter.seesAllBelow('/prod/'))
})

await t.test('only its first values skip the stages', async (t) => {
  t.equal(tried(cluster()), 'STAGES_REQUIRED', 'without the service')
  const harness = withShop()
  t.equal(tried(harness, { ...set, '/prod/b': 1 }), 'STAGES_REQUIRED')
  const second = harness.propose({ by: 'alice', set: { '/prod/shop/b': 1 } }).changeId
  t.equal(harness.state(approved(harness, { set })), 'ACTIVE')
  for (const by of approvers) harness.approve(by, second)
  t.match(harness.change(second).explanation.blocked, [{ code: 'STAGES_REQUIRED' }])
  harness.tick(hour)
  harness.tick(hour)
  harness.carry(
    { by: 'alice', ops: [{ action: 'delete', path: '/prod/shop/a' }], stages },
    approvers,
  )
  t.equal(tried(harness, { '/prod/shop/c': 1 }), 'STAGES_REQUIRED', 'an emptied prefix is not new')
})

await t.test('values that others may already depend on are not the first', async (t) => {
  const shared = withShop()
  const mapped = withShop()
  approved(shared, {
    kind: 'policy',
    set: { '/sys/services/proxy': { name: 'proxy', reads: ['/prod/**'], calls: [] } },
  })
  t.equal(tried(shared), 'STAGES_REQUIRED')
  approved(mapped, { set: { '/prod/shop': { b: 1 } }, stages })
  t.equal(tried(mapped), 'STAGES_REQUIRED')
})

await t.test('a folder is not new if it is part of something that runs', async (t) => {
  const inFile = withShop()
  const emptied = withShop()
  const nested = withShop()
  const widened = withShop()
  const scoped = (id: string, ...globs: string[]) => ({
    set: { [`/sys/people/${id}`]: json(person(id, { kind: 'service', scope: globs })) },
  })
  approved(inFile, { set: { '/prod/~layout': { order: { '': ['z'] } }, '/prod/z': 1 }, stages })
  t.equal(tried(inFile), 'STAGES_REQUIRED', 'a section of a file')
  emptied.askRollback('alice', approved(emptied, { set: { '/prod/shop': { b: 1 } }, stages }))
  t.equal(tried(emptied), 'STAGES_REQUIRED', 'a mapping that is gone')
  approved(nested, scoped('db', '/prod/shop/db/**'))
  t.equal(tried(nested, { ...set, '/prod/shop/db/a': 1 }), 'STAGES_REQUIRED', 'two services')
  approved(widened, { set })
  approved(widened, scoped('shop', '/prod/more/**', ...scope))
  t.equal(tried(widened, { '/prod/more/a': 1 }), 'STAGES_REQUIRED', 'a second folder')
})

await t.test(
  'first values keep the stages of the settings whose flat names they take',
  async (t) => {
    const other = rule('db', ['/prod/shop-db/**'], { ...undoable, stages })
    const harness = withShop(cluster(15, withRollouts({ stages }, other)))
    t.equal(tried(harness, { '/prod/shop/db/port': 1 }), 'STAGES_REQUIRED')
    t.equal(harness.state(approved(harness, { set })), 'ACTIVE')
  },
)

await t.test('the values around its folder show whether others may read it', async (t) => {
  const rows: readonly (readonly [earlier: string, first: string, isFirst: boolean])[] = [
    ['/prod/web/limit', '/prod/web/DB/HOST', false],
    ['/prod/web/http/limit', '/prod/web/DB/HOST', false],
    ['/prod/region', '/prod/shop/a', false],
    ['/prod/shop-db/port', '/prod/shop/db.port', false],
    ['/prod/shop-db/port', '/prod/shop/DB', false],
    ['/prod/shop/db', '/prod/shop-db/port', false],
    ['/prod/web/limit', '/prod/DEFAULT/limit', false],
    ['/prod/shop-db/port', '/prod/shop/port', true],
    ['/prod/shop/port', '/prod/shop-db/port', true],
    ['/prod/web/limit', '/prod/shop/limit', true],
    ['/prod/eu/till/limit', '/prod/eu/shop/limit', true],
    ['/staging/region', '/prod/shop/a', true],
  ]
  const till = json(person('till', { kind: 'service', scope: ['/prod/eu/till/**'] }))
  for (const [earlier, first, isFirst] of rows) {
    const outcomes = [15, 16].map((level) => {
      const harness = cluster(level)
      harness.carry({ by: 'alice', set: { '/sys/people/till': till } }, approvers)
      harness.carry({ by: 'alice', set: { [earlier]: 1 }, stages }, approvers)
      harness.carry(joiningShop(harness, { scope: [first.replace(/[^/]+$/, '**')] }), approvers)
      return tried(harness, { [first]: 1 })
    })
    t.same(outcomes, ['OPEN', isFirst ? 'OPEN' : 'STAGES_REQUIRED'], `${first} after ${earlier}`)
  }
})

await t.test('failing units roll back later values, but not the first', async (t) => {
  const bake = { for: '15m', reports: { from: ['operators'] } }
  const harness = withShop(cluster(15, withRollouts({ ...undoable, bake })))
  const ids = [set, { '/prod/shop/b': 1 }].map((values) => approved(harness, { set: values }))
  const delivered = harness.machine.reads
    .deliveries()
    .filter(({ changeId }) => ids.includes(changeId))
  t.same(
    delivered.map(({ triggers }) => triggers),
    [[], ['unit-reports']],
  )
})

await t.test('first secrets are no finding, unless a rule depends on the tier', async (t) => {
  const { recipient } = await generateIdentity()
  const path = '/prod/shop/password'
  const severities = async (rule: Partial<Rule>, name = 'shop'): Promise<string[]> => {
    const harness = withShop(cluster(15, withRollouts(rule)))
    approved(harness, {
      kind: 'policy',
      set: { [`/sys/services/${name}`]: { name, reads: [], calls: [], recipient } },
    })
    const sealed = await sealValue(path, 'secret', [{ name, recipient }])
    const ops = [...opsOf(set), { action: 'put', path, sealed } as const]
    const subject = atOnce(
      harness.machine.reads.subject(harness.propose({ by: 'alice', ops }).changeId),
    )
    t.same(subject?.sealed, [path])
    return findSealed(subject ?? {}).map(({ severity }) => severity)
  }
  t.same(await severities({}), [])
  t.same(await severities({}, 'till'), ['high'], 'sealed for another service')
  t.same(await severities({ risk: { high: { stages } } }), ['high'])
})
