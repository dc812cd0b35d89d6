// @integration
/** The rows and cells of the view of services, and who sees what of them. */
import t from 'tap'
import type { KnownReplica } from '../../../../src/domain/rollouts/index.js'
import { Environments } from '../../../../src/domain/environments/index.js'
import { cellItemsMax, serviceReplicasMax } from '../../../../src/domain/queries/fleet/limits.js'
import { publicReads } from '../../../../src/server/api/access/index.js'
import { servicesMethods } from '../../../../src/wire/index.js'
import { FleetScene } from '../../../support/fleet-scene.js'
import { hour, json, person, rule } from '../../../support/state-machine/harness.js'
import { twoStages } from '../../../support/state-machine/routine-scene.js'
import { joiningShop } from '../../../support/state-machine/scoped-services.js'

const rowsOf = (scene: FleetScene): Record<string, string> =>
  Object.fromEntries(
    scene
      .list()
      .services.map(({ name, cells }) => [
        name,
        cells
          .map(({ environment, record = '-', units }) => `${environment} ${record} ${units}`)
          .join(', '),
      ]),
  )

await t.test('the rules and the paths name the environments', (t) => {
  const promoting = (from: string, to: string) =>
    rule('r', [`${to}**`], { promote: { from, to, stood: '0s' } })
  const environments = new Environments([promoting('/teams/try/shop/', '/teams/live/eu/shop/')])
  const folders = {
    '/teams/try/shop/': 'try teams/shop',
    '/teams/live/eu/shop/web/': 'live/eu teams/shop/web',
    '/search/prod/': 'prod search',
    '/blue/search/': 'blue search',
    '/search/': ' search',
    '/deployments/blue/shop/release': 'blue deployments/shop',
  }
  for (const [folder, expected] of Object.entries(folders))
    t.equal(Object.values(environments.locate(folder)).join(' '), expected)
  t.equal(environments.sourceOf('/teams/live/eu/shop/web/'), '/teams/try/shop/web/')
  t.strictSame(['live/eu', 'try'].sort(environments.compare), ['try', 'live/eu'])
  t.end()
})

await t.test('a service has one row, however it is known', (t) => {
  const scene = new FleetScene()
  scene.set({ 'legacy/a': 1 })
  scene.harness.carry(joiningShop(scene.harness), ['bob', 'carol'])
  scene.describe('shop-staging', '/staging/common/**', '/staging/shop/**')
  for (const name of ['web', 'worker']) {
    scene.describe(name, '/prod/app/**')
    scene.describe(`staging-${name}`, '/staging/app/**', '/staging/common/**')
  }
  scene.describe('search', '/prod/search/**', '/staging/search/**')
  scene.describe('database')
  scene.start('joined', { person: 'shop' })
  scene.start('older-key', { reads: ['/prod/shop/a'] })
  scene.start('gone', { presence: 'left' })
  scene.start('agent', { reads: ['/deployments/prod/shop/release'] })
  scene.start('reader', { reads: ['/prod/legacy/'], presence: 'unreporting' })
  scene.start('stranger', { reads: ['/prod/invented/'], presence: 'unreporting' })
  t.strictSame(rowsOf(scene), {
    shop: 'staging shop-staging 0, prod shop 2',
    web: 'staging staging-web 0, prod web 0',
    worker: 'staging staging-worker 0, prod worker 0',
    search: 'staging search 0, prod search 0',
    database: ' database 0',
    'deployments/shop': 'prod - 1',
    legacy: 'prod - 0',
  })
  t.equal(scene.service('shop-staging').name, 'shop')
  t.end()
})

await t.test('a suspended service says so, and a removed one is gone with its units', (t) => {
  const scene = new FleetScene()
  scene.harness.carry(joiningShop(scene.harness), ['bob', 'carol'])
  scene.start('one', { person: 'shop' })
  const healths = (['suspended', 'removed'] as const).map((status) => {
    scene.write({
      '/sys/people/shop': json(
        person('shop', { kind: 'service', scope: ['/prod/shop/**'], status }),
      ),
    })
    return scene.list().services[0]?.health
  })
  t.strictSame(healths, ['suspended', undefined])
  t.end()
})

await t.test('only units that report make a service healthy', (t) => {
  const scene = new FleetScene()
  scene.describe('shop', '/prod/shop/**')
  const healthWith = (...replicas: Partial<KnownReplica>[]): string => {
    scene.units = []
    for (const [at, replica] of replicas.entries()) scene.start(`u${at}`, replica)
    return scene.cell().health
  }
  const silent = { problem: { kind: 'silent', revision: 1, since: 1 } } as const
  t.equal(healthWith(), 'no-units')
  t.equal(healthWith({ presence: 'unreporting' }), 'unknown')
  t.equal(healthWith({}, { presence: 'unreporting' }), 'healthy')
  t.equal(healthWith({}, { revision: 0 }), 'updating')
  t.equal(healthWith({}, { presence: 'unknown' }), 'degraded')
  t.equal(healthWith({}, silent), 'degraded')
  t.equal(healthWith({}, { ...silent, isReplaced: true }), 'healthy')
  t.equal(healthWith(silent), 'failing')
  scene.isComplete = false
  t.equal(healthWith({}), 'unknown')
  t.end()
})

await t.test('an idle staging does not speak for the service, but an idle production does', (t) => {
  const scene = new FleetScene()
  scene.describe('shop', '/staging/shop/**', '/prod/shop/**')
  const failing = { problem: { kind: 'failing', revision: 1, since: 1 } } as const
  const staging = { reads: ['/staging/shop/'] }
  const rows: readonly (readonly [readonly Partial<KnownReplica>[], string])[] = [
    [[], 'no-units'],
    [[{}], 'healthy'],
    [[failing], 'failing'],
    [[staging], 'no-units'],
    [[{}, { ...staging, ...failing }], 'failing'],
  ]
  for (const [replicas, health] of rows) {
    scene.units = []
    for (const [at, replica] of replicas.entries()) scene.start(`u${at}`, replica)
    t.equal(scene.service().health, health, JSON.stringify(replicas))
  }
  t.end()
})

await t.test('a unit with edited files is shown apart, and hides no failure', (t) => {
  const scene = new FleetScene()
  scene.describe('shop', '/prod/shop/**')
  scene.set({ 'shop/a': 1 })
  scene.start('edited', { driftedAt: 0 })
  for (const name of ['a', 'b']) scene.start(name)
  t.hasStrict(scene.cell(), {
    health: 'drifted',
    states: { healthy: 2, drifted: 1 },
    running: [{ units: 2 }, { units: 1, isDrifted: true }],
  })
  t.match(scene.service('shop').units[0], {
    unit: 'edited',
    why: /restart the agent/,
    since: /^\d+$/,
  })
  scene.start('broken', { driftedAt: 0, problem: { kind: 'failing', revision: 1, since: 1 } })
  t.equal(scene.cell().health, 'failing')
  t.end()
})

await t.test('a unit that has only written its files is marked, and stays in its group', (t) => {
  const scene = new FleetScene()
  scene.set({ 'shop/a': 1 })
  scene.start('known')
  scene.start('written', { isOnlyWritten: true })
  t.hasStrict(scene.cell(), { health: 'healthy', running: [{ units: 2, isOnlyWritten: true }] })
  const marked = scene.service().units.filter(({ runs }) => runs?.isOnlyWritten === true)
  t.same(
    marked.map(({ unit }) => unit),
    ['written'],
  )
  t.end()
})

await t.test('a unit that is not healthy yet says why, and is no failure', (t) => {
  const scene = new FleetScene()
  scene.set({ 'shop/a': 1 })
  scene.start('well')
  scene.start('slow', { unready: 'got the status 404' })
  t.hasStrict(scene.cell(), { health: 'updating', states: { healthy: 1, unready: 1 } })
  const { response } = servicesMethods.get
  const { units } = response.decode(response.encode({ ...scene.service(), revision: 1 }))
  t.match(units[0], { unit: 'slow', state: 'unready', why: /health check got the status 404$/ })
  t.end()
})

await t.test('a cell has what is under way, and survives the wire', (t) => {
  const scene = new FleetScene()
  const { harness } = scene
  scene.write({ '/staging/shop/a': 1, '/staging/shop/only': 1 })
  scene.describe('shop', '/prod/shop/**', '/staging/shop/**')
  const rollout = scene.set({ 'shop/a': 1 }, { stages: twoStages })
  harness.steer('pause', 'alice', rollout)
  scene.allowValue('shop/debug', true)
  scene.use({ 'shop/debug': true }, { lasts: '1h' })
  const schedule = { notBefore: harness.now + hour }
  scene.set({ 'shop/later': 1 }, { schedule })
  scene.propose({ 'other/a': 1 })
  scene.start('one', { signer: 'edge' })
  t.hasStrict(scene.cell(), {
    rollouts: [{ changeId: rollout, state: 'paused', stage: 0, stages: 2 }],
    waiting: [{ state: 'APPROVED', ...schedule }],
    temporary: [{ changeId: scene.last }],
    switches: [{ text: 'any member of developers may alone set /prod/shop/debug to true' }],
    counts: { waiting: 1 },
    source: { environment: 'staging', differing: 2 },
  })
  const { response } = servicesMethods.get
  const answer = { ...scene.service(), revision: 1 }
  t.strictSame(response.decode(response.encode(answer)), answer)
  scene.write({ '/staging/shop/debug': true })
  t.strictSame(scene.service().differences, [
    { environment: 'prod', path: '/prod/shop/only', sourceValue: '1' },
  ])
  t.end()
})

await t.test('restricted values leave no trace, even after a reader of them has asked', (t) => {
  const scene = new FleetScene()
  scene.describe('shop', '/prod/shop/**', '/staging/shop/**')
  scene.write({ '/staging/shop/a': 1, '/staging/shop/closed/a': 1 })
  scene.set({ 'shop/a': 1 })
  scene.set({ 'shop/closed/a': 1 }, { title: 'canary' })
  scene.start('old', { unready: 'canary' })
  scene.set({ 'shop/closed/a': 'canary' }, { title: 'canary' })
  scene.propose({ 'shop/closed/b': 1 }, { title: 'canary' })
  scene.start('new', { problem: { kind: 'failing', revision: 1, since: 1, why: 'canary' } })
  scene.start('canary', { reads: ['/prod/shop/closed/canary/'] })
  scene.readers('shop/closed/**', 'alice', 'bob', 'carol')
  t.hasStrict(scene.cell(), { counts: { running: 2, waiting: 1 }, source: { differing: 1 } })
  scene.reads = publicReads(scene.harness.machine.reads)
  t.hasStrict(scene.cell(), {
    counts: { running: 1, waiting: 0 },
    source: { differing: 0 },
    isPartial: true,
  })
  t.notMatch(JSON.stringify([scene.list(), scene.service()]), 'canary')
  scene.readers('shop/**', 'alice', 'bob', 'carol')
  scene.reads = publicReads(scene.harness.machine.reads)
  t.hasStrict(scene.cell(), { health: 'restricted', units: 0, source: undefined })
  t.end()
})

await t.test('long lists are cut with trouble first, and the rest is counted', (t) => {
  const scene = new FleetScene()
  for (let n = 0; n <= cellItemsMax; n++) scene.propose({ [`shop/k${n}`]: 1 })
  for (let n = 0; n < serviceReplicasMax; n++) scene.start(`u${n}`)
  scene.start('z', { problem: { kind: 'died', revision: 1, since: 1 } })
  const { units, unitsTotal } = scene.service()
  t.strictSame(
    [units[0]?.unit, units.length, unitsTotal],
    ['z', serviceReplicasMax, serviceReplicasMax + 1],
  )
  t.equal(scene.service('shop', 'u99').unitsTotal, 1)
  for (let n = 0; n < 6000; n++) scene.start('u', { reads: [`/prod/${'a'.repeat(100)}${n}/`] })
  const { services, total } = scene.list()
  t.ok(total === 6001 && services.length < total)
  const [cell] = services[0]?.cells ?? []
  t.strictSame([cell?.waiting.length, cell?.counts.waiting], [cellItemsMax, cellItemsMax + 1])
  t.end()
})

await t.test('a restricted source does not tell whether it equals an open value', (t) => {
  const scene = new FleetScene()
  scene.describe('shop', '/prod/shop/**', '/staging/shop/**')
  scene.write({ '/staging/shop/a': 1 })
  scene.write({ '/staging/shop/closed/a': 'canary' })
  scene.set({ 'shop/a': 1, 'shop/closed/a': 1 })
  const readers = {
    paths: ['/staging/shop/closed/**'],
    people: ['alice', 'bob', 'carol'],
    groups: [],
  }
  scene.harness.carry(
    { by: 'alice', kind: 'policy', set: { '/sys/readers/closed': json(readers) } },
    ['bob', 'carol'],
  )
  t.equal(scene.cell().source?.differing, 1)
  scene.reads = publicReads(scene.harness.machine.reads)
  t.equal(scene.cell().source?.differing, 0)
  t.notMatch(JSON.stringify(scene.service()), 'canary')
  t.end()
})

await t.test('a unit with several reporters counts once, and none hides its problem', (t) => {
  const scene = new FleetScene()
  scene.set({ 'shop/a': 1 })
  scene.start('one', { signer: 'edge-1' })
  scene.start('one', { problem: { kind: 'failing', revision: 1, since: 1 } })
  scene.start('one', { signer: 'edge-2' })
  t.strictSame(scene.cell().states, { failing: 1 })
  t.end()
})

await t.test('a setting is compared under whichever prefix the service gets it', (t) => {
  const scene = new FleetScene()
  scene.join('cart-staging', '/staging/cart/', '/staging/shared/')
  scene.join('cart', '/prod/cart/', '/prod/shared/')
  scene.write({ '/staging/cart/a': 1, '/staging/shared/moved': 1, '/staging/shared/mail': 1 })
  scene.set({ 'cart/a': 1, 'cart/moved': 1, 'shared/mail': 2 })
  const { cells, differences } = scene.service('cart')
  t.equal(cells.at(-1)?.source?.differing, 1)
  t.strictSame(differences, [
    {
      environment: 'prod',
      path: '/prod/cart/mail',
      sharedPath: '/prod/shared/mail',
      value: '2',
      sourceValue: '1',
    },
  ])
  t.end()
})
