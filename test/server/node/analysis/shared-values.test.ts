// @integration
/** The review of a service that reads its own prefix and a shared one. */
import t from 'tap'
import {
  readsOfDefaultPrefixes,
  type ReadMode,
  type ReplicaReport,
} from '../../../../src/core/approval/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import { noPauses } from '../../../../src/base/time-slices.js'
import { generateIdentity, sealValue } from '../../../../src/client/api/index.js'
import { analysesWith } from '../../../../src/server/node/analysis/analyses.js'
import { ServiceReview } from '../../../../src/server/node/analysis/services/service-review.js'
import { assess } from '../../../../src/domain/risk/index.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { approvalOf, listed } from '../../../support/choices.js'
import { ManualClock } from '../../../support/manual-clock.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import {
  json,
  minute,
  person,
  rule,
  signerOf,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'
import {
  approvers,
  undoing,
  withRollouts,
} from '../../../support/state-machine/required-rollouts.js'
import { joiningShop } from '../../../support/state-machine/scoped-services.js'

type Fields = Omit<ProposeFields, 'by'>

const own = '/prod/shop/'
const shared = '/prod/shared/'
const both = [own, shared]
const { recipient } = await generateIdentity()
const exec: ReadMode = { kind: 'environment', hasIdentity: true }
const library: ReadMode = { kind: 'library', hasIdentity: true }
const agent = (...more: string[]): ReadMode => ({
  kind: 'files',
  hasIdentity: true,
  inputs: [{ from: own, shared: more, as: 'yaml', isOptional: false }],
})

/** Names are relative to /prod/, and null deletes. */
const set = (values: Record<string, Json>): Fields => ({
  set: Object.fromEntries(Object.entries(values).map(([name, value]) => [`/prod/${name}`, value])),
})

async function sealing(path: string, target = { name: 'shop', recipient }): Promise<Fields> {
  return { ops: [{ action: 'put', path, sealed: await sealValue(path, 'x', [target]) }] }
}

function reading(prefixes: readonly string[], defaults = prefixes, name = 'shop'): Fields {
  const scope = prefixes.map((prefix) => `${prefix}**`).sort()
  const reads = defaults.length > 1 ? readsOfDefaultPrefixes(defaults) : scope
  return {
    kind: 'identity',
    set: {
      [`/sys/people/${name}`]: json(person(name, { kind: 'service', scope })),
      [`/sys/services/${name}`]: json({ name, recipient, reads, calls: [] }),
    },
  }
}

function cluster(prefixes: readonly string[], mode?: ReadMode) {
  const strict = rule('bank', ['/prod/bank/**'], {
    need: [{ count: 3, group: 'operators' }],
  })
  const options = withRollouts({ bake: { for: '15m', overlap: 'allow' } }, strict)
  const harness = new AuditHarness(
    {
      ...options,
      humans: ['alice', ...approvers, 'dave'],
      people: [...(options.people ?? []), person('dave')],
    },
    16,
  )
  harness.tick(minute)
  const carry = (fields: Fields): string => {
    const { changeId } = harness.propose({ by: 'alice', ...fields })
    for (const by of approvers) harness.approve(by, changeId)
    if (harness.state(changeId) !== 'ACTIVE') throw new Error(harness.state(changeId))
    return changeId
  }
  const joining = joiningShop(harness)
  carry({ ...joining, set: { ...joining.set, ...reading(prefixes).set } })
  carry(set({ 'shop/POOL': 5, 'shop/MAIL': 'mx', 'shared/REGION': 'eu' }))
  const clock = new ManualClock()
  const review = new ServiceReview({
    machine: harness.machine,
    clock,
    timeSlices: noPauses,
    log: { warn: (fields: unknown) => void t.fail('the review failed', { fields }) },
    watchModes: () => [],
  })
  const hear = (
    how: ReadMode,
    reads: readonly string[],
    more: Partial<ReplicaReport> = {},
  ): void => {
    const units = [{ unit: 'u', reads, revision: 1, readMode: how, ...more }]
    const head = { v: 1, clusterId: '', source: '', at: 0, everyMs: 2000 } as const
    review.hear({ ...head, person: 'shop', keyId: signerOf('shop').keyId, units })
  }
  if (mode !== undefined) hear(mode, prefixes)
  const said = async (fields: Fields, by = 'alice'): Promise<string> =>
    (await review.warnings(harness.proposeCommand({ by, ...fields }))).join('\n')
  const rollBack = (changeId: string): void => {
    harness.askRollback('bob', changeId)
    if (harness.state(changeId) !== 'ROLLED_BACK') throw new Error(harness.state(changeId))
  }
  const allow = (path: string, ...values: Json[]): Fields => ({
    kind: 'policy',
    set: { '/sys/standing/kill': approvalOf(harness.machine.logTime, [listed(path, ...values)]) },
  })
  return { rollBack, allow, harness, review, clock, carry, hear, said }
}

const clash = /^High risk: shop could not start with [^\n]* clash: [^\n]*$/
const move = set({ 'shop/MAIL': null, 'shared/MAIL': 'mx' })

await t.test('a clash or a copy is high from either side, however the service reads', async (t) => {
  for (const mode of [exec, library, agent(shared), undefined]) {
    const { said } = cluster(both, mode)
    t.match(await said(set({ 'shared/POOL': 6 })), clash)
    t.match(await said(set({ 'shop/region': 'eu' })), clash)
    t.match(await said(set({ 'shop/db/host': 1, 'shared/DB_HOST': 1 })), clash)
    t.match(await said(set({ 'shared/POOL': 5 })), /^High risk: .* would be copies/)
    t.equal(await said(set({ 'shared/OTHER': 5 })), '')
    t.equal(await said(move), '')
    t.equal(await said(set({ 'shared/REGION': null })), '', 'one prefix may be empty')
  }
})

await t.test('prefixes that are not joined do not clash', async (t) => {
  const inputs = both.map((from) => ({ from, as: 'yaml', isOptional: false }))
  t.equal(await cluster(both, { ...agent(), inputs }).said(set({ 'shared/POOL': 6 })), '')
  const { said, carry } = cluster([own], exec)
  carry(reading(both, [own]))
  t.equal(await said(set({ 'shared/POOL': 6 })), '')
})

await t.test('a rollback plan, a choice and a second open change can clash', async (t) => {
  const { said, carry, harness, review } = cluster(both, exec)
  const ops = [
    { action: 'put', path: `${shared}MAIL`, value: 'other' },
    { action: 'put', path: `${own}MAIL`, value: 'mx' },
  ] as const
  t.match(await said({ ...move, rollback: { plan: 'ops', ops } }), /rollback plan: .* clash/)
  const standing = approvalOf(harness.machine.logTime, [listed(`${shared}POOL`, 6, 7)])
  t.match(await said({ kind: 'policy', set: { '/sys/standing/pool': standing } }), clash)
  const { changeId } = harness.propose({ by: 'alice', ...set({ 'shop/NEW': 1 }) })
  carry(set({ 'shared/NEW': 2 }))
  t.match(await review.warnings(changeId), [clash])
  t.match(await said(set({ 'shared/LD_PRELOAD': 'x' })), /^High risk.*LD_PRELOAD/)
})

await t.test('an added prefix is compared with the values that the service has', async (t) => {
  for (const mode of [exec, library, agent(), undefined]) {
    const { said, carry } = cluster([own], mode)
    t.equal(await said(reading(both)), '')
    carry(set({ 'shared/MAIL': 'mx' }))
    t.match(await said(reading(both)), /^For shop.*copy at \/prod\/shop\/MAIL.*Restart.*delete/)
    carry(set({ 'shared/MAIL': 'other' }))
    t.match(await said(reading(both)), clash)
    t.match(await said(reading(both, both, 'cart')), /^High risk: cart could not.* clash/)
    carry(reading(both, [own]))
    t.match(await said(reading(both)), clash, 'the scope had it already')
  }
})

await t.test('two secrets are never taken for copies', async (t) => {
  const { said, carry } = cluster([own], exec)
  carry(await sealing(`${own}KEY`))
  carry(await sealing(`${shared}KEY`))
  t.match(await said(reading(both)), /^High risk: shop might not.*cannot compare secrets/)
})

await t.test('a secret with the name of another value is never said to clash', async (t) => {
  const unknown = /^High risk: shop might not start [^\n]*cannot compare secrets[^\n]*$/
  const { said, carry, review, allow } = cluster(both, exec)
  carry(await sealing(`${own}KEY`))
  t.match(await said(await sealing(`${shared}KEY`)), unknown)
  t.match(await said(set({ 'shared/KEY': 'x' })), unknown)
  t.match(await said(await sealing(`${shared}MAIL`)), unknown)
  t.match(await said(allow(`${shared}KEY`, 'x')), unknown)
  t.match(await said(await sealing(`${shared}key`)), clash, 'other names are never copies')
  const deletion = carry(set({ 'shop/KEY': null }))
  carry(await sealing(`${shared}KEY`))
  t.match(await review.warnings(deletion), [unknown], 'a rollback')
})

await t.test('a prefix with laxer rules gets a warning', async (t) => {
  const { said } = cluster(['/prod/bank/'])
  t.match(
    await said(reading(['/prod/bank/', shared])),
    /^Fewer people.*2 approvals under \/prod\/shared\/, and 3/,
  )
})

await t.test('a deletion says which value gets the name', async (t) => {
  const { said, carry } = cluster(both, exec)
  carry(set({ 'shared/POOL': 6, 'shared/MAIL': 'mx' }))
  t.match(await said(set({ 'shop/POOL': null })), /^High risk.*shared\/POOL takes over/)
  t.match(await said(set({ 'shared/POOL': null })), /^For shop.*shop\/POOL has that name/)
  t.equal(await said(set({ 'shop/MAIL': null })), '', 'a copy just goes')
  t.equal(await said(set({ 'shop/OTHER': 1 })), '', 'an old clash is not its fault')
})

await t.test('a restricted name or value does not show', async (t) => {
  const { said, carry } = cluster(both, exec)
  carry(set({ 'shop/vault/merger': 1 }))
  const readers = { paths: [`${own}vault/**`], people: ['alice'], groups: [] }
  carry({ kind: 'policy', set: { '/sys/readers/vault': readers } })
  const right = set({ 'shared/vault/merger': 1 })
  const wrong = set({ 'shared/vault/merger': 2 })
  t.match(await said(wrong), /^High risk: [^/]* restricted path[^/]*$/)
  t.equal(await said(right), await said(wrong))
  t.match(await said(wrong, 'bob'), /^Its author may not read all prefixes of shop/)
  t.equal(await said(wrong, 'bob'), await said(set({ 'shared/OTHER': 1 }), 'bob'))
  for (const fields of [right, wrong]) {
    carry(fields)
    t.match(await said(set({ 'shared/vault/merger': null })), 'restricted path')
  }
})

await t.test('a move is high until the last unit reads its destination', async (t) => {
  const { said, carry, hear } = cluster([own], exec)
  t.match(await said(move), /^High risk.*lose MAIL.*invite SERVICE --reads \/prod\/shared\//)
  t.match(await cluster([own]).said(move), /^High risk.*lose MAIL/)
  t.equal(await said(set({ 'shop/POOL': null, 'cart/POOL': 9 })), '', 'that is no move')
  carry(reading(both))
  t.match(await said(set({ 'shared/POOL': 6 })), clash, 'its next start counts already')
  hear(exec, [own], { unit: 'v' })
  for (const unit of ['u', 'v']) {
    t.match(await said(move), /^High risk.*lose MAIL.*when this was checked.*restart exec/)
    hear(exec, [own], { unit, presence: 'left' })
    hear(exec, both, { unit })
  }
  t.equal(await said(move), '')
})

await t.test(
  'a stopped exec will take the prefix, but a plan or a program must name it',
  async (t) => {
    for (const [mode, expected] of [
      [exec, /^$/],
      [library, /^High.*`prefix`/],
      [agent(), /^High.*`from`/],
    ] as const) {
      const { said, carry, clock } = cluster([own], mode)
      carry(set({ 'shared/MAIL': 'mx' }))
      carry(reading(both))
      t.match(await said(set({ 'shop/MAIL': null })), /^High risk.*lose MAIL/)
      clock.pass(minute)
      t.match(await said(set({ 'shop/MAIL': null })), expected)
    }
  },
)

await t.test('the risk rules raise no alarm about a move', async (t) => {
  const values = {
    MAIL_HOST: 'smtp.mail.example',
    MAIL_PORT: 587,
    MAIL_TLS_VERIFY: true,
    MAIL_TIMEOUT_MS: 3000,
    'db/host': 'db-main.internal',
    'db/port': 6432,
    'db/max_connections': 20,
    QUEUE: 'orders-main',
    CA_FILE: '/etc/certs/ca.pem',
    ALLOWED_HOSTS: ['a.example', 'b.example', 'c.example', 'd.example'],
  }
  const staying = {
    DB_URL: 'postgres://db-main.internal:6432/x',
    WORKER: 'work --queue orders-main --ca /etc/certs/ca.pem',
    'db/min_connections': 2,
  }
  const under = (folders: readonly string[], some: Record<string, Json>): Record<string, Json> =>
    Object.fromEntries(
      folders.flatMap((folder) =>
        Object.entries(some).map(([name, value]) => [`${folder}/${name}`, value]),
      ),
    )
  const gone = Object.fromEntries(Object.keys(values).map((name) => [name, null]))
  for (const movers of [['shop'], ['shop', 'cart', 'till']]) {
    const { harness, carry } = cluster(both, exec)
    carry(set({ ...under(['shop', 'cart', 'till'], values), ...under(['shop', 'cart'], staying) }))
    for (const name of movers.slice(1)) carry(reading([`/prod/${name}/`, shared], undefined, name))
    const moving = set({ ...under(movers, gone), ...under(['shared'], values) })
    const { changeId } = harness.propose({ by: 'alice', ...moving })
    const subject = atOnce(harness.machine.reads.subject(changeId, []))
    const report = subject && assess(subject, analysesWith([]), 'test')
    t.strictSame(
      report?.findings.map(({ ruleId, severity }) => `${severity} ${ruleId}`),
      ['low conflict.bake', 'low impact.blast-radius'],
    )
  }
})

await t.test('a value that changes as it moves is compared with the old one', async (t) => {
  const { harness, carry } = cluster(both, exec)
  carry(set({ 'shop/TIMEOUT_MS': 30_000 }))
  const moving = set({ 'shop/TIMEOUT_MS': null, 'shared/TIMEOUT_MS': 30 })
  const { changeId } = harness.propose({ by: 'alice', ...moving })
  const subject = atOnce(harness.machine.reads.subject(changeId, []))
  t.match(subject && assess(subject, analysesWith([]), 'test').findings, [
    { message: '1000 times less' },
  ])
})

await t.test('whatever makes a choice clash names its standing approval', async (t) => {
  const broken = /^High risk: For shop, this breaks a switch: The standing approval kill .*--renew/m
  const ofOwn = cluster(both, exec)
  ofOwn.carry(ofOwn.allow(`${own}MAIL`, 'mx', 'off'))
  t.match(await ofOwn.said(move), broken)
  t.equal(await ofOwn.said(set({ 'shop/MAIL': 'off' })), '')
  ofOwn.carry(move)
  t.equal(await ofOwn.said(set({ 'shared/MAIL': 'new' })), '', 'it was broken before')
  t.equal(await ofOwn.said(ofOwn.allow(`${shared}MAIL`, 'mx', 'off')), '', 'the advice works')
  t.match(
    await ofOwn.said(ofOwn.allow(`${own}REGION`, 'us')),
    /^High.*standing approval kill: .* clash/,
  )

  const ofShared = cluster(both, library)
  ofShared.carry(ofShared.allow(`${shared}REGION`, 'us'))
  t.match(await ofShared.said(set({ 'shop/REGION': 'eu' })), broken, 'an exact copy')

  for (const path of [`${own}REGION`, `${shared}POOL`]) {
    const { said, carry, allow } = cluster([own], exec)
    carry(allow(path, 'off'))
    t.match(await said(reading(both)), broken, 'an added prefix')
  }
})

await t.test('a rollback says that it takes the last copy, or makes a clash', async (t) => {
  const { said, carry, review, harness, rollBack } = cluster(both, exec)
  const copy = carry(set({ 'shared/MAIL': 'mx', 'shared/NEW': 1 }))
  t.strictSame(await review.warnings(copy), [])
  const deletion = carry(set({ 'shop/MAIL': null }))
  t.match(await review.warnings(copy), [/^High risk: shop .* rollback .* lose MAIL, because/])
  const proposed = undoing(harness, copy, { [`${shared}MAIL`]: null, [`${shared}NEW`]: null })
  t.match(await said(proposed), /^High risk: shop .* lose MAIL, because/)
  t.strictSame(await review.warnings(deletion), [])
  const edit = carry(set({ 'shared/MAIL': 'bad' }))
  t.strictSame(await review.warnings(edit), [])
  t.match(await review.warnings(deletion), [clash])
  rollBack(edit)
  rollBack(deletion)
  t.strictSame(await review.warnings(copy), [])
})

await t.test(
  'the warning of a rollback does not tell whether a restricted copy exists',
  async (t) => {
    const { carry, review } = cluster(both, exec)
    carry(set({ 'shop/vault/a': 1 }))
    const readers = { paths: [`${own}vault/**`], people: ['alice', ...approvers], groups: [] }
    carry({ kind: 'policy', set: { '/sys/readers/vault': readers } })
    const copy = carry(set({ 'shared/vault/a': 1 }))
    const before = await review.warnings(copy)
    t.match(before, [/lose vault\/a if it had a restricted copy/])
    carry(set({ 'shop/vault/a': null }))
    t.strictSame(await review.warnings(copy), before)
  },
)

await t.test('a deletion that depends on the copy keeps its rollback from taking it', async (t) => {
  const { carry, rollBack, harness } = cluster(both, exec)
  const copy = carry(set({ 'shared/MAIL': 'mx' }))
  const deletion = carry({ ...set({ 'shop/MAIL': null }), dependsOn: [copy] })
  t.match(harness.change(copy).wayBack, { state: 'closed', code: 'DEPENDED_ON' })
  rollBack(deletion)
  rollBack(copy)
  t.equal(harness.value(`${own}MAIL`), 'mx')
})

await t.test('a takeover is judged by the value that units run', async (t) => {
  const { said, carry, rollBack } = cluster(both, exec)
  const expectRunning = async (running: string, held: string): Promise<void> => {
    t.match(await said(set({ [running]: null })), /^High risk.* takes over/)
    t.match(await said(set({ [held]: null })), /^For shop.* has that name/)
  }
  carry(set({ 'shared/POOL': 6 }))
  const edit = carry(set({ 'shop/POOL': 7 }))
  await expectRunning('shop/POOL', 'shared/POOL')
  rollBack(edit)
  await expectRunning('shop/POOL', 'shared/POOL')

  const deletion = carry(set({ 'shop/MAIL': null }))
  carry(set({ 'shared/MAIL': 'other' }))
  rollBack(deletion)
  await expectRunning('shop/MAIL', 'shared/MAIL')

  carry(set({ 'shop/REGION': 'eu' }))
  carry(set({ 'shared/REGION': 'us' }))
  await expectRunning('shop/REGION', 'shared/REGION')
})

await t.test('a move to another value says so', async (t) => {
  t.match(
    await cluster(both, exec).said(set({ 'shop/MAIL': null, 'shared/MAIL': 'staging' })),
    /^For shop.*value of MAIL changes.*--set \/prod\/shared\/MAIL=/,
  )
})

await t.test('a shared prefix is no odd entry, and a retired service no reader', async (t) => {
  const { harness, carry } = cluster(both, exec)
  const reportOn = (fields: Fields): string => {
    const { changeId } = harness.propose({ by: 'alice', ...fields })
    const subject = atOnce(harness.machine.reads.subject(changeId, []))
    return JSON.stringify(subject && assess(subject, analysesWith([]), 'test').findings)
  }
  carry(set({ 'shared/REGION': null, 'a/POOL': 5, 'a/MAIL': 'mx', 'b/POOL': 5, 'b/MAIL': 'mx' }))
  t.match(reportOn(set({ 'shop/MAIL': null, 'c/MAIL': 'mx' })), 'lacks POOL')
  t.notMatch(reportOn(move), 'record.shape')

  carry(reading(['/prod/cart/', shared], undefined, 'cart'))
  t.match(reportOn(set({ 'shared/A': 1 })), '"read by cart, shop"')
  const scope = ['/prod/cart/**', `${shared}**`]
  const retired = json(person('cart', { kind: 'service', scope, status: 'removed' }))
  carry({ kind: 'identity', set: { '/sys/people/cart': retired } })
  t.match(reportOn(set({ 'shared/B': 1 })), '"read by shop"')
})
