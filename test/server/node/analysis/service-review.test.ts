// @integration
/** The review says which services could not start with a change, and blames no other change. */
import t from 'tap'
import {
  pathOfName,
  type Op,
  type ReadMode,
  type ReportBody,
  type Rule,
} from '../../../../src/core/approval/index.js'
import { atOnce } from '../../../../src/base/steps.js'
import { noPauses } from '../../../../src/base/time-slices.js'
import { generateIdentity, sealValue } from '../../../../src/client/api/index.js'
import { parseTemplate } from '../../../../src/daemons/file-agent/template.js'
import { analysesWith } from '../../../../src/server/node/analysis/analyses.js'
import {
  readModeKeptMs,
  readModesPerServiceMax,
} from '../../../../src/server/node/analysis/services/limits.js'
import { ServiceReview } from '../../../../src/server/node/analysis/services/service-review.js'
import {
  performDryRun,
  type ServiceDryRun,
} from '../../../../src/server/node/analysis/services/dry-run.js'
import type { WatchMode } from '../../../../src/server/node/ports/index.js'
import { partIds } from '../../../../src/core/approval/change-parts.js'
import { assess } from '../../../../src/domain/risk/index.js'
import type { Json } from '../../../../src/core/signing/index.js'
import { ManualClock } from '../../../support/manual-clock.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import {
  json,
  keyOf,
  minute,
  person,
  signerOf,
  type ProposeFields,
} from '../../../support/state-machine/harness.js'
import { approvers, withRollouts } from '../../../support/state-machine/required-rollouts.js'
import { joiningShop } from '../../../support/state-machine/scoped-services.js'
import { approvalOf, listed } from '../../../support/choices.js'

type Fields = Omit<ProposeFields, 'by'>

const own = await generateIdentity()
const other = await generateIdentity()
const shop = { name: 'shop', recipient: own.recipient }
const described = { ...shop, reads: ['/prod/shop/**'], calls: [] }
const exec: ReadMode = { kind: 'environment', hasIdentity: true }
const library: ReadMode = { kind: 'library', hasIdentity: true }
const files = (from: string, as: string): ReadMode => ({
  kind: 'files',
  hasIdentity: true,
  inputs: [{ from, as, isOptional: false }],
})
const binary = Uint8Array.of(0x30, 0x82, 0xff)

/** Unlike in `set`, null is a value here. */
const put = (values: Record<string, Json>, below = '/prod/shop/'): { ops: Op[] } => ({
  ops: Object.keys(values)
    .sort()
    .map((name) => ({ action: 'put', path: below + name, value: values[name] ?? null })),
})

async function sealed(secret: string | Uint8Array, target = shop): Promise<Fields> {
  const path = '/prod/shop/KEY'
  return { ops: [{ action: 'put', path, sealed: await sealValue(path, secret, [target]) }] }
}

const restriction = (glob: string, ...people: string[]): Fields => ({
  kind: 'policy',
  set: { '/sys/readers/some': { paths: [glob], people, groups: [] } },
})

const scoped = (glob: string, status: 'active' | 'suspended' | 'removed' = 'active'): Fields => ({
  set: { '/sys/people/shop': json(person('shop', { kind: 'service', scope: [glob], status })) },
})

function cluster(mode?: ReadMode, prod: Partial<Rule> = {}, level = 15) {
  const harness = new AuditHarness(withRollouts(prod), level)
  harness.tick(minute)
  const carry = (fields: Fields): void => {
    const { changeId } = harness.propose({ by: 'alice', ...fields })
    harness.report('analyser', changeId, 'low')
    for (const by of approvers) harness.approve(by, changeId)
    if (harness.state(changeId) !== 'ACTIVE') throw new Error(harness.state(changeId))
  }
  const joining = joiningShop(harness)
  carry({ ...joining, set: { ...joining.set, '/sys/services/shop': described } })
  carry(put({ db_host: 'a' }))
  const clock = new ManualClock()
  const watching: WatchMode[] = []
  const aside: ServiceDryRun[] = []
  const review = new ServiceReview({
    machine: harness.machine,
    clock,
    timeSlices: noPauses,
    log: { warn: (fields: unknown) => void t.fail('the review failed', { fields }) },
    watchModes: () => watching,
    performDryRun: (dryRun) => {
      aside.push(dryRun)
      return Promise.resolve(atOnce(performDryRun(structuredClone(dryRun))))
    },
  })
  const hear = (
    how: ReadMode,
    by = 'shop',
    prefix = '/prod/shop/',
    more: Partial<ReportBody> = {},
  ): void => {
    const units = [{ unit: 'u', reads: [prefix], revision: 1, readMode: how }]
    const head = { v: 1, clusterId: '', source: '', at: 0, everyMs: 2000 } as const
    review.hear({ ...head, person: by, keyId: signerOf(by).keyId, units, ...more })
  }
  if (mode !== undefined) hear(mode)
  const commandOf = (fields: Fields, by = 'alice') => harness.proposeCommand({ by, ...fields })
  const said = async (fields: Fields, by?: string): Promise<string> =>
    (await review.warnings(commandOf(fields, by))).join('\n')
  const rated = (fields: Fields) => review.findings(commandOf(fields))
  return { harness, review, clock, watching, aside, carry, hear, said, rated }
}

const stops = 'High risk: shop could not start with this: '

await t.test('values are tried as the service reads them', async (t) => {
  const env = cluster(exec)
  const yaml = cluster(files('/prod/shop/', 'yaml'))
  const toml = cluster(files('/prod/shop/', 'text-or-toml'))
  const code = cluster(library)
  for (const values of [
    { a: null },
    { '3D': 1 },
    { LD_PRELOAD: 'x' },
    { 'db/host': 'b' },
    { a: { b: '\0' } },
  ]) {
    t.match(await env.said(put(values)), stops)
    t.equal(await yaml.said(put(values)), '')
    t.equal(await code.said(put(values)), '')
    t.equal(await env.said(put(values, '/prod/shopping/')), '')
  }
  t.match(await toml.rated(put({ a: 1, b: null })), [{ severity: 'high', path: '/prod/shop/b' }])
  t.match(await yaml.said(put({ 'db_host/x': 1 })), 'both a value and a folder')
  t.equal(await cluster({ ...exec, allowed: ['PATH'] }).said(put({ PATH: '/bin' })), '')
  t.match(await env.said({ set: { '/prod/shop/db_host': null } }), `${stops}Nothing would be set`)
})

await t.test('a file without the flags need not be able to hold them', async (t) => {
  const alone = cluster(files('/prod/shop/', 'text-or-toml'))
  const beside = cluster({
    kind: 'files',
    hasIdentity: true,
    inputs: [{ from: '/prod/shop/', as: 'text-or-toml', omitsFlags: true }],
  })
  t.match(await alone.said(put({ 'flags/a': [null] })), stops)
  t.equal(await beside.said(put({ 'flags/a': [null] })), '')
  t.match(await beside.said(put({ a: null })), stops)
})

await t.test('a change is also tried after the ends that are pending', async (t) => {
  const { harness, carry, said, rated } = cluster(exec, {}, 16)
  carry(put({ mode: 'a' }))
  harness.tick()
  harness.tick(600 * minute)
  carry({ set: { '/prod/shop/db_host': null }, lasts: '30d' })
  t.match(await rated(put({ 'db/host': 'b' })), [
    { message: /^shop could not start with this after the temporary change \w{8} ends: / },
  ])
  t.match(await said(put({ mode: 'b' })), /^It must also work after .* of \/prod\/shop\/db_host\.$/)
  t.equal(await said(put({ db_host: 'b' })), '', 'what it overwrites does not return')
  t.equal(await said(put({ mode: 'b' }, '/prod/other/')), '')
})

await t.test('a fault that is there already neither blames nor shields a change', async (t) => {
  for (const count of [1, 20]) {
    const { carry, said } = cluster(exec)
    carry(put(Object.fromEntries(Array.from({ length: count }, (_, n) => [`a${n}`, null]))))
    t.equal(await said(put({ z: 1 })), '')
    t.equal(await said(put({ a0: 1 })), '')
    t.match(await said(put({ z: null })), /^[^\n]*"z" cannot[^\n]*$/)
  }
})

await t.test('a layout above the prefix reaches the service', async (t) => {
  const { said, carry } = cluster(exec)
  // Only a layout can give back a name that is too long for a path.
  const name = 'A'.repeat(300)
  carry({
    set: { [pathOfName('/prod/shop/', name)]: 1, '/prod/~layout': { order: { '/shop': [name] } } },
  })
  t.match(await said({ set: { '/prod/~layout': null } }), stops)
})

await t.test('a rollback plan is tried too, unless it restores what there is', async (t) => {
  const { said, carry } = cluster(exec)
  const planned: Fields = { ...put({ a: 1 }), rollback: { plan: 'ops', ...put({ a: null }) } }
  t.match(await said(planned), "could not start with this change's rollback plan")
  carry(put({ a: null }))
  t.equal(await said(planned), '')
})

await t.test('an open change is warned of once another one makes it fail', async (t) => {
  const { harness, review, carry } = cluster(exec)
  const { changeId } = harness.propose({ by: 'alice', ...put({ 'a-b': 1 }) })
  t.same(await review.warnings(changeId), [])
  carry(put({ a_b: 1 }))
  t.match(await review.warnings(changeId), [/both have the name a_b/])
})

await t.test('the review agrees with the template on what its tags take', async (t) => {
  const path = '/prod/shop/db_host'
  const tags = ['', 'text', 'json', 'tree', 'yaml', 'env', 'shell', 'toml', 'ini', 'properties']
  for (const text of tags.flatMap((tag) => [`{{ ${tag} ${path} }}`, `{{ ${tag} ${path} or 1 }}`])) {
    const { inputs, render } = parseTemplate(text, 'template')
    const { said } = cluster({ kind: 'files', hasIdentity: false, inputs })
    for (const value of [undefined, null, 'b', 'a\nb', [1]]) {
      const warned = await said(
        value === undefined ? { set: { [path]: null } } : put({ db_host: value }),
      )
      const rendering = () => render(new Map(value === undefined ? [] : [[path, value]]))
      t[warned === '' ? 'doesNotThrow' : 'throws'](rendering, `${text} ${JSON.stringify(value)}`)
    }
  }
})

await t.test('a secret for another name with the same identity stops nothing', async (t) => {
  t.equal(await cluster(exec).said(await sealed('x', { ...shop, name: 'store' })), '')
})

await t.test('a secret must be for the service, and text unless it is a file', async (t) => {
  const { said, harness, review } = cluster(exec)
  const foreign = await sealed('x', { name: 'till', recipient: other.recipient })
  t.equal(await said(await sealed('x')), '')
  t.match(await said(foreign), `${stops}/prod/shop/KEY is not sealed for`)
  t.match(await cluster().said(foreign), stops)
  t.equal(await cluster(library).said(foreign), '')
  t.match(await said(await sealed('a\0b')), 'is binary')
  t.equal(await cluster(files('/prod/shop/KEY', 'text-or-text')).said(await sealed(binary)), '')
  t.match(await cluster({ ...exec, hasIdentity: false }).said(await sealed('x')), 'no identity')

  const { changeId } = harness.propose({ by: 'alice', ...(await sealed(binary)) })
  const subject = atOnce(harness.machine.reads.subject(changeId, await review.findings(changeId)))
  t.match(subject && assess(subject, analysesWith([]), 'test'), {
    rating: 'high',
    findings: [{ ruleId: 'service.cannot-start' }],
  })
})

await t.test('a file agent that is too old for a secret of many services is named', async (t) => {
  const others = Array.from({ length: 30 }, (_, n) => ({ ...shop, name: `app-${n}` }))
  const path = '/prod/shop/KEY'
  const ops: Op[] = [{ action: 'put', path, sealed: await sealValue(path, 'x', [shop, ...others]) }]
  const agent = files(path, 'text-or-text')
  const saidOf = (mode: ReadMode): Promise<string> => {
    const { carry, said } = cluster(mode, {}, 18)
    const documents = others.map(
      (one) => [`/sys/services/${one.name}`, { ...one, reads: [], calls: [] }] as const,
    )
    carry({ kind: 'policy', set: Object.fromEntries(documents) })
    return said({ ops })
  }
  t.equal(await saidOf(agent), '')
  t.equal(await saidOf(exec), '')
})

await t.test('a retirement is a risk only while units run', async (t) => {
  const { said, rated, clock } = cluster(exec, {}, 16)
  const removal = scoped('/prod/shop/**', 'removed')
  const part: Fields = { ...removal, changeId: partIds('0123456789abcdef', 2)[1]! }
  const waiting: Fields = { ...part, activate: 'manual' }
  t.match(await said(part), stops)
  t.match(await said(waiting), /^Replicas of shop still run/)
  t.strictSame(await rated(waiting), [], 'the report outlives the replicas')
  clock.pass(10 * minute)
  t.strictSame([await said(part), await said(waiting)], ['', ''])
  t.match(await said(removal), stops)
})

await t.test('keys, status, scope and recipient', async (t) => {
  const { said, carry } = cluster(exec)
  const key = keyOf('shop', { uses: ['report'], status: 'revoked' })
  t.match(await said({ set: { [`/sys/keys/${key.keyId}`]: json(key) } }), 'the last key of shop')
  t.match(await said(scoped('/prod/shop/**', 'suspended')), `${stops}shop would be suspended`)
  carry(put({ a: null }, '/prod/till/'))
  t.match(await said(scoped('/prod/till/**')), /outside its scope[^]*\nHigh risk.*no null/)
  const rotated: Fields = {
    kind: 'policy',
    set: { '/sys/services/shop': { ...described, recipient: other.recipient } },
  }
  t.equal(await said(rotated), '')
  carry(await sealed('x'))
  t.match(await said(rotated), 'sealed for the old one (/prod/shop/KEY)')
  t.equal(await said(restriction('/prod/**', 'bob')), '', 'a scope stays readable')
  carry(restriction('/prod/**', 'alice', 'bob', 'carol'))
  t.match(await said(rotated), 'sealed for the old one.')
})

await t.test('a restriction that takes values from a reader', async (t) => {
  const { said, hear } = cluster()
  hear({ ...exec, service: 'cart' }, 'analyser')
  t.match(await said(restriction('/prod/**', 'bob')), /cart could not start.*Name analyser among/)
  t.match(await said(restriction('/prod/shop/db_host', 'bob')), 'to read /prod/shop/db_host')
  t.equal(await said(restriction('/prod/**', 'analyser')), '')
})

await t.test('a restriction of other paths that splits an earlier change', async (t) => {
  const { said, carry } = cluster(exec)
  const closing = restriction('/prod/till/**', 'bob')
  t.equal(await said(closing), '')
  carry(put({ 'shop/a': 1, 'till/a': 1 }, '/prod/'))
  t.match(await said(closing), /^High risk: shop could not start.*different readers/)
})

await t.test('a restricted name is neither shown nor can it be guessed', async (t) => {
  const { said, carry } = cluster(exec)
  carry(put({ 'vault/merger': 1 }))
  carry(restriction('/prod/shop/vault/**', 'alice'))
  const guess = put({ vault_merger: 2 })
  t.match(await said(guess), `${stops}The reason is at a restricted path.`)
  t.notMatch(await said(guess), 'merger')
  t.equal(await said(guess, 'bob'), '')
  t.equal(await said({ set: { '/prod/shop/db_host': null } }, 'bob'), '')
  t.match(await said(put({ a: null }), 'bob'), `${stops}"a"`)
})

await t.test('only the word of a service raises the tier', async (t) => {
  const bad = put({ a: null })
  const unknown = cluster()
  const watched = cluster(library)
  const human = cluster(library)
  const relayed = cluster(library)
  watched.watching.push({ prefix: '/prod/', mode: { kind: 'environment', hasIdentity: false } })
  human.hear(exec, 'bob')
  relayed.hear(exec, 'analyser', '/prod/shop/', { relays: 1 })
  t.match(await unknown.said(bad), /^No replica has said how shop reads. If it runs under exec/)
  const several = await unknown.said(put({ a: null, b: null }))
  t.equal(several.match(/could not start/g)?.length, 1, 'a mere condition is said once')
  t.match(several, 'ignore this. Otherwise: ')
  for (const { said, rated } of [unknown, watched, human, relayed]) {
    t.match(await said(bad), /^(?!High).*could not start/)
    t.same(await rated(bad), [])
  }
})

await t.test('an urgent change is warned of, and needs no more approvals', async (t) => {
  const { said, rated } = cluster(exec, {
    risk: { high: { need: [{ count: 2, group: 'operators' }] } },
  })
  const undoing: Fields = {
    ...put({ a: null }),
    kind: 'rollback',
    target: { changeId: 'a'.repeat(32), contentDigest: 'a'.repeat(64) },
  }
  t.match(await said(undoing), stops)
  t.same(await rated(undoing), [])
  t.equal((await rated(put({ a: null }))).length, 1)
})

await t.test('a way of reading outlasts its units, until another replaces it', async (t) => {
  const { said, clock, hear } = cluster(exec)
  clock.pass(60 * minute)
  t.match(await said(put({ PATH: 'x' })), stops)
  hear({ ...exec, allowed: ['PATH'] })
  t.equal(await said(put({ PATH: 'x' })), '')
  clock.pass(readModeKeptMs + minute)
  t.match(await said(put({ PATH: 'x' })), /^No replica/)
})

await t.test(
  'many values are delivered off the event loop, once for all who read alike',
  async (t) => {
    const { said, carry, hear, aside } = cluster(library)
    for (let n = 0; n < 30; n++) carry(put({ [`text${n}`]: 'x'.repeat(3000) }))
    for (let n = 0; n < 100; n++) hear({ ...exec, service: `s${n}` }, 'analyser')
    t.equal(await said(put({ a: null }, '/prod/till/')), '')
    t.match(
      await said(put({ 'db/host': 1 })),
      `s0, s1, s2 and ${readModesPerServiceMax - 3} more could not`,
    )
    t.equal(aside.length, 1)
  },
)

await t.test('a list that would lack one of its secrets is named', async (t) => {
  const path = '/prod/shop/peers/~sealed/a/pin'
  const part: Op = { action: 'put', path, sealed: await sealValue(path, 'x', [shop]) }
  const list = (port: number) => put({ peers: [{ name: 'a', port, pin: { '~sealed': 'a/pin' } }] })
  for (const mode of [exec, library, files('/prod/shop/peers', 'json')]) {
    const { said, carry } = cluster(mode)
    const both = { ops: [...list(1).ops, part] }
    t.match(await said(list(1)), `needs the secret ${path}`)
    t.match(await said({ ops: [part] }), `No item of /prod/shop/peers uses ${path}`)
    t.equal(await said(both), '')
    carry(both)
    t.equal(await said(list(2)), '')
    t.match(await said({ ops: [{ action: 'delete', path }] }), `needs the secret ${path}`)
  }
})

await t.test(
  'each choice of a standing approval is tried, also against the schema of its file',
  async (t) => {
    const { harness, carry, said, rated } = cluster(exec, {}, 16)
    const allowing = (...values: Json[]): Fields => ({
      kind: 'policy',
      set: {
        '/sys/standing/db': approvalOf(harness.machine.logTime, [
          listed('/prod/shop/db_host', ...values),
        ]),
      },
    })
    t.equal(await said(allowing('a', 'b', 'c')), '')
    t.match(
      await said(allowing('a', null, 'c')),
      'shop could not start with the choice /prod/shop/db_host=null: ',
    )
    const schema = { type: 'object', properties: { db_host: { enum: ['a', 'c'] } } }
    carry({ set: { '/sys/schemas/shop': { paths: ['/prod/shop'], schema } } })
    t.equal(await said(allowing('a', 'c')), '')
    t.match(await rated(allowing('a', 'b', 'c')), [
      { ruleId: 'values.refused-choice', message: 'db_host="b"' },
    ])
  },
)
