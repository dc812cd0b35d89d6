// @integration
/** What the view of services says about images, releases, the deployments that wait, and what the replicas run. */
import t from 'tap'
import { linkedId } from '../../../../src/core/approval/linked-change.js'
import { artifactOf } from '../../../../src/core/approval/index.js'
import type { KnownReplica } from '../../../../src/domain/rollouts/index.js'
import { cellFacts, runningByTarget } from '../../../../src/domain/services/index.js'
import { groupWaiting } from '../../../../src/domain/promotions/index.js'
import { plainText } from '../../../../src/domain/wording/index.js'
import { deploymentPath } from '../../../../src/domain/deployments/index.js'
import { targetApprovalsMax } from '../../../../src/domain/queries/fleet/limits.js'
import { publicReads } from '../../../../src/server/api/access/index.js'
import { sha256OfText, type Json } from '../../../../src/core/signing/index.js'
import { Table } from '../../../../src/core/state-machine/state/table.js'
import { servicesMethods } from '../../../../src/wire/index.js'
import { FleetScene } from '../../../support/fleet-scene.js'
import { hour, json, policy, type ProposeFields } from '../../../support/state-machine/harness.js'
import { usualRule } from '../../../support/state-machine/routine-scene.js'

type Writes = Readonly<Record<string, Json>>

const digestOf = (name: string): string => `sha256:${sha256OfText(name)}`
const pathOf = (name: string, target = 'prod/shop'): string =>
  deploymentPath({ target, digest: digestOf(name) })
const image = (name: string, target = 'prod/shop'): Writes => ({
  [pathOf(name, target)]: { artifact: `registry.example/${name}`, digest: digestOf(name), target },
})

const pinned = (name: string): string => `registry.example/${name}@${digestOf(name)}`

function release(commit: string, name: string): Writes {
  const containers = [{ name: 'web', image: pinned(name) }]
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'web' }, spec: { containers } }
  const value = { format: 1, target: 'prod/shop', source: { commit }, objects: { 'Pod/web': pod } }
  return { '/deployments/prod/shop/release': value, ...image(name) }
}

class Shop extends FleetScene {
  constructor() {
    super()
    this.write({ '/sys/policies/deploy': json(policy(usualRule({ paths: ['/deployments/**'] }))) })
    this.describe('shop', '/prod/shop/**', '/staging/shop/**')
  }

  ask(set: Writes, fields: Partial<ProposeFields> = {}): string {
    return this.harness.propose({ by: 'alice', set, ...fields }).changeId
  }

  approve(changeId: string): string {
    for (const person of ['bob', 'carol']) this.harness.approve(person, changeId)
    this.harness.tick()
    return changeId
  }

  deploy(set: Writes, fields: Partial<ProposeFields> = {}): string {
    return this.approve(this.ask(set, fields))
  }

  /** Adds a replica that says it runs this. */
  run(artifact: string, more: Partial<KnownReplica> = {}): void {
    this.start(`shop-${this.units.length}`, { artifact: artifactOf(artifact), ...more })
  }

  deployed(isBrief = true): readonly string[] {
    const facts = cellFacts(this.service(), this.cell(), { isBrief, nowMs: 0, time: String })
    const { lines = [], more = [] } = facts.find(({ label }) => label === 'deployed') ?? {}
    return lines.map(plainText).concat(more)
  }

  production(): string {
    return this.sentences().at(-1)?.join('; ') ?? ''
  }
}

await t.test('the approved image follows approvals, rollbacks, revocations and ends', (t) => {
  const shop = new Shop()
  const first = shop.ask(image('shop:v1'))
  t.equal(shop.production(), 'shop:v1 needs approval')
  shop.approve(first)
  const second = shop.deploy(image('shop:v2'))
  t.equal(shop.production(), 'shop:v2 is approved')
  shop.rollBack(second)
  t.equal(shop.production(), 'shop:v1 is approved; shop:v2 was rolled back')
  shop.deploy(image('shop:v3'))
  shop.deploy({ [pathOf('shop:v3')]: null })
  t.equal(shop.production(), 'shop:v1 is approved; shop:v3 was revoked')
  t.equal(shop.cell().deployments?.[0]?.changeId, first)
  shop.deploy(image('shop:v4'), { lasts: '1h' })
  shop.after(2 * hour)
  t.equal(shop.production(), 'shop:v1 is approved; shop:v4 is no longer approved')
  shop.deploy(image('shop:v5'))
  shop.deploy({ [pathOf('shop:v1')]: null })
  t.equal(shop.production(), 'shop:v5 is approved', 'revoking an old version is no news')
  t.end()
})

await t.test('an older version that takes effect after a newer one does not hide it', (t) => {
  const shop = new Shop()
  const older = shop.ask(image('shop:v1'))
  const hotfix = shop.deploy(image('shop:v2'))
  shop.approve(older)
  t.equal(shop.production(), 'shop:v2 is approved; shop:v1 is approved')
  shop.rollBack(hotfix)
  t.equal(shop.production(), 'shop:v1 is approved')
  t.end()
})

await t.test('each image of its own target counts, and nothing that the gate refuses', (t) => {
  const shop = new Shop()
  for (const name of ['worker:v1', 'web:v1', 'web:v2']) shop.deploy(image(name))
  for (const target of ['prod', 'prod/shop/eu', 'prod/shop-2', 'shop']) {
    shop.deploy(image('web:v3', target))
    shop.ask(image('web:v4', target))
  }
  shop.deploy({ [pathOf('web:v5')]: image('web:v6')[pathOf('web:v6')]! })
  t.strictSame(shop.sentences(), [[], ['web:v2 is approved', 'worker:v1 is approved']])
  t.end()
})

await t.test('a release is shown with its images, also at the agent that applies it', (t) => {
  const shop = new Shop()
  shop.deploy(release('aaaaaaaa11', 'shop:v1'))
  const second = shop.deploy(release('bbbbbbbb22', 'shop:v2'))
  t.equal(shop.production(), 'release bbbbbbbb is approved; shop:v2 is approved')
  shop.rollBack(second)
  t.equal(
    shop.production(),
    'release aaaaaaaa is approved; shop:v1 is approved; shop:v2 was rolled back',
  )
  shop.deploy({ [pathOf('shop:v1')]: null })
  t.match(shop.production(), 'release aaaaaaaa is approved; shop:v1 was revoked')
  shop.start('agent', { reads: ['/deployments/prod/shop/release'] })
  t.strictSame(shop.service('deployments/shop').cells[0]?.deployments, shop.cell().deployments)
  t.end()
})

await t.test('a linked deployment is one line, which moves on to production', (t) => {
  const shop = new Shop()
  const first = shop.ask(image('shop:v2', 'staging/shop'))
  const follow = (name: string, digit: string): string =>
    shop.ask(image(name), { changeId: linkedId(digit.repeat(32), first), dependsOn: [first] })
  const rows = (): readonly (readonly string[])[] =>
    groupWaiting(
      shop.harness.machine.reads.changes({ states: ['OPEN', 'APPROVED'], limit: 9 }),
    ).map((row) => row.map(({ changeId }) => changeId))
  const second = follow('shop:v2', 'e')
  t.strictSame(shop.sentences(), [['shop:v2 needs approval, then goes to prod'], []])
  const other = follow('miner:v1', 'f')
  t.match(shop.sentences()[0]?.[0], /, then miner:v1 in prod$/, 'a link hides no other image')
  t.strictSame(rows(), [[other], [first, second]])
  shop.approve(second)
  t.strictSame(rows(), [[other], [second], [first]])
  shop.approve(first)
  t.strictSame(shop.sentences(), [
    ['shop:v2 is approved'],
    ['shop:v2 waits to take effect, follows staging', 'miner:v1 needs approval, follows staging'],
  ])
  const { response } = servicesMethods.get
  const answer = { ...shop.service(), revision: 1 }
  t.strictSame(response.decode(response.encode(answer)), answer)
  t.end()
})

await t.test('restricted deployments leave no trace, even after a reader has asked', (t) => {
  const shop = new Shop()
  shop.deploy(release('canary', 'canary:v1'))
  shop.deploy(image('canary:v2'))
  shop.ask(image('canary:v3'))
  shop.run(pinned('canary:v2'))
  shop.document(
    'readers',
    { paths: ['/deployments/prod/**'], people: ['alice', 'bob', 'carol'], groups: [] },
    { kind: 'policy' },
  )
  t.hasStrict(shop.cell().counts, { deployments: 3, waiting: 1 })
  t.equal(shop.cell().artifacts?.total, 1)
  shop.reads = publicReads(shop.harness.machine.reads)
  t.notMatch(JSON.stringify([shop.list(), shop.service()]), /canary|sha256|deployments/)
  t.equal(shop.cell().counts.waiting, 0)
  t.end()
})

await t.test('only the newest approvals are searched, however many there are', (t) => {
  const asked = new Shop()
  const unasked = new Shop()
  let version = 0
  const deploy = (name = `web:v${++version}`): void => {
    for (const shop of [asked, unasked]) shop.deploy(image(name))
  }
  const costOfNext = (): readonly number[] => {
    asked.list()
    deploy()
    const spies = (['get', 'idsFrom'] as const).map((name) =>
      t.capture(Table.prototype, name, Reflect.get(Table.prototype, name)),
    )
    asked.list()
    for (const spy of spies) spy.restore()
    return spies.map((spy) => spy().length)
  }
  deploy('worker:v1')
  const early = costOfNext()
  while (version < targetApprovalsMax - 1) deploy()
  t.match(asked.production(), 'worker:v1 is approved')
  t.strictSame(costOfNext(), early)
  t.equal(early[1], 0, 'no paths are listed again')
  for (const shop of [asked, unasked]) t.equal(shop.production(), `web:v${version} is approved`)
  t.end()
})

await t.test(
  'a rolling deployment has a count for each version, of the replicas that are heard',
  (t) => {
    const shop = new Shop()
    shop.deploy(image('shop:v1'))
    shop.run('')
    t.strictSame([shop.deployed(), shop.deployed(false)], [[], ['not reported']])
    shop.deploy(image('shop:v2'))
    for (const name of ['shop:v1', 'shop:v2', 'shop:v2']) shop.run(pinned(name))
    const problem = (kind: 'silent' | 'failing') => ({ kind, revision: 1, since: 1 })
    shop.run(pinned('shop:v2'), { problem: problem('failing') })
    for (const gone of [
      { problem: problem('silent') },
      { presence: 'unknown' },
      { presence: 'left', problem: problem('failing') },
      { isReplaced: true },
    ] as const)
      shop.run(pinned('shop:v0'), gone)
    t.strictSame(shop.deployed(), [
      '1 of 5 replicas runs shop:v1, which differs: another version was approved since',
      '3 of 5 replicas run shop:v2, as approved',
      '1 of 5 replicas reports no version',
    ])
    const { response } = servicesMethods.get
    const answer = { ...shop.service(), revision: 1 }
    t.strictSame(response.decode(response.encode(answer)), answer)
    t.end()
  },
)

await t.test('only a digest shows that a replica differs, and its health stays', (t) => {
  const shop = new Shop()
  for (const name of ['shop:1-arm64', 'shop:1-amd64', 'worker:v1']) shop.deploy(image(name))
  shop.deploy(image('mail:v1', 'prod/shop/mail'))
  const stateOf = (artifact: string): string | undefined => {
    shop.units = []
    shop.run(artifact)
    t.equal(shop.cell().health, 'healthy')
    return shop.cell().artifacts?.listed[0]?.state
  }
  const approved = digestOf('worker:v1')
  const other = digestOf('other')
  for (const [artifact, state] of [
    [pinned('shop:1-arm64'), 'approved'],
    [`mirror.example/worker:latest@${approved}`, 'approved'],
    [approved, 'approved'],
    ['registry.example/worker:v1', undefined],
    ['registry.example/worker:v0', undefined],
    [approved.slice(0, 19), undefined],
    [other, undefined],
    [pinned('mail:v1'), undefined],
    [`registry.example/worker:v1@${other}`, 'unapproved'],
  ] as const)
    t.equal(stateOf(artifact), state, artifact)
  t.strictSame(shop.deployed(), [
    `1 replica runs worker:v1 (${other.slice(0, 19)}), which differs: its digest is not approved`,
  ])
  stateOf('worker:v1, as approved')
  t.strictSame(shop.deployed(false), [
    '1 replica runs "worker:v1, as approved", not compared: no digest is reported',
  ])
  t.end()
})

await t.test('what runs is compared again after a rollback, a revocation and a hotfix', (t) => {
  const shop = new Shop()
  const states = (): string =>
    (shop.cell().artifacts?.listed ?? [])
      .toSorted((a, b) => a.name.localeCompare(b.name))
      .map(({ state }) => state)
      .join(' ')
  for (const name of ['shop:v1', 'shop:v2']) shop.run(pinned(name))
  shop.deploy(image('shop:v1'))
  t.equal(states(), 'approved unapproved')
  shop.rollBack(shop.deploy(image('shop:v2')))
  t.equal(states(), 'approved rolled-back')
  shop.deploy({ [pathOf('shop:v1')]: null })
  t.equal(states(), 'revoked rolled-back')
  t.strictSame([...runningByTarget(shop.list()).keys()], ['prod/shop'])
  const older = shop.ask(image('shop:v1'))
  shop.deploy(image('shop:v2'))
  shop.approve(older)
  t.equal(states(), 'approved approved', 'either may be the newer one')
  shop.deploy(release('aaaaaaaa11', 'shop:v2'))
  t.equal(states(), 'superseded approved')
  const path = '/deployments/prod/shop/release'
  shop.deploy({ [path]: release('bbbbbbbb22', 'shop:v1')[path]! })
  t.equal(states(), 'approved superseded', 'a release goes back to an old approval')
  t.end()
})

await t.test('many versions do not hide the one that differs', (t) => {
  const shop = new Shop()
  shop.deploy(image('shop:v1'))
  for (let at = 0; at < 20; at++) shop.run(`build-${at % 10}`)
  shop.run(pinned('shop:v2'))
  t.match(shop.deployed(), [/shop:v2, which differs/, /build-0/, /build-1/, 'and 8 more'])
  t.match(shop.list().services[0]?.cells.at(-1)?.artifacts, { total: 11, listed: { length: 5 } })
  t.end()
})
