// @integration
/** What the view of services says about replicas, switches and shared prefixes. */
import t from 'tap'
import { cellFacts, replicaValuesPhrase } from '../../../../src/domain/services/index.js'
import { plainText } from '../../../../src/domain/wording/index.js'
import { publicReads } from '../../../../src/server/api/access/index.js'
import { servicesMethods } from '../../../../src/wire/index.js'
import { FleetScene } from '../../../support/fleet-scene.js'
import { hour } from '../../../support/state-machine/harness.js'
import { routineHarness } from '../../../support/state-machine/routine-scene.js'
import { TrialScene } from '../../../support/state-machine/trial-stories.js'

const replicasOf = (scene: FleetScene): readonly string[] =>
  scene.service().units.map((one) => `${one.unit} ${plainText(replicaValuesPhrase(one))}`)

await t.test('each change that a replica lacks is counted by its title', (t) => {
  const scene = new FleetScene()
  scene.set({ 'shop/pool': 1 }, { title: 'First' })
  scene.start('a')
  t.strictSame(scene.sentences(), [['1 replica has "First"']])
  scene.set({ 'shop/log': 1 }, { title: 'More logs' })
  scene.start('b')
  const pool = scene.set({ 'shop/pool': 2 }, { title: 'A larger pool' })
  scene.start('c')
  t.strictSame(scene.sentences(), [
    ['1 of 3 replicas has "A larger pool"', '2 of 3 replicas have "More logs"'],
  ])
  t.strictSame(replicasOf(scene), [
    'a lacks "A larger pool", lacks "More logs"',
    'b lacks "A larger pool"',
    'c up to date',
  ])
  const { updates: _updates, ...bare } = scene.cell()
  const [running] = cellFacts({ cells: [bare] }, bare, { isBrief: true, nowMs: 0, time: String })
  t.equal(plainText(running?.lines ?? ''), '1 of 3 replicas has "A larger pool"', 'without updates')
  scene.rollBack(pool)
  scene.start('starting', { revision: 0 })
  scene.start('elsewhere', { reads: ['/prod/shop/log'] })
  t.strictSame(scene.sentences(), [
    [
      '"A larger pool" is rolled back, and 2 of 4 replicas have the earlier values',
      '3 of 5 replicas have "More logs"',
    ],
  ])
  t.end()
})

await t.test('a replica whose program has ended keeps its reason, and is not up to date', (t) => {
  const scene = new FleetScene()
  scene.set({ 'shop/pool': 1 })
  const when = { revision: scene.harness.index, since: 1 }
  const why = 'the program ended with exit code 1'
  scene.start('a', {
    problem: { kind: 'silent', ...when },
    diedOf: { kind: 'failing', why, ...when },
  })
  scene.start('b')
  t.match(scene.service(), { health: 'failing', units: [{ state: 'died', why }, {}] })
  t.strictSame(replicasOf(scene), ['a had the latest values', 'b up to date'])
  t.end()
})

await t.test('a switch has its position, and the end of a temporary one', (t) => {
  const scene = new FleetScene()
  scene.describe('shop', '/prod/shop/**')
  scene.allowValue('shop/LOG', 'debug')
  t.strictSame(scene.sentences(), [['prod: LOG is not set']])
  scene.set({ 'shop/LOG': 'info' })
  scene.use({ 'shop/LOG': 'debug' }, { lasts: '2h', title: 'Debug' })
  t.match(scene.sentences()[0]?.at(-1), /^prod: LOG is "debug" \(ends in \w+\)$/)
  scene.after(3 * hour)
  scene.start('a')
  t.strictSame(scene.sentences(), [
    ['"Debug" has ended, and 1 replica has the earlier values', 'prod: LOG is "info"'],
  ])
  t.end()
})

await t.test('neither a position nor a lacking change gets past a restriction', (t) => {
  const scene = new FleetScene()
  scene.set({ 'shop/a': 1 })
  scene.start('old')
  scene.set({ 'shop/closed/mode': 'canary' }, { title: 'canary' })
  scene.allowValue('shop/closed/mode', 'off')
  scene.readers('shop/closed/**', 'alice', 'bob', 'carol')
  t.match(scene.sentences().join(), 'closed/mode is "canary"')
  scene.reads = publicReads(scene.harness.machine.reads)
  t.notMatch(JSON.stringify([scene.list(), scene.service()]), /canary|positions|lacks/)
  t.strictSame(replicasOf(scene), ['old up to date'])
  t.end()
})

await t.test(
  'a shared prefix is no service, and what happens there is shown at each reader',
  (t) => {
    const scene = new FleetScene()
    scene.join('shop', '/prod/shop/', '/prod/mail/', '/common/shop/')
    scene.join('mail', '/prod/sender/', '/prod/mail/')
    scene.set({ 'mail/HOST': 'a' })
    scene.allowValue('mail/HOST', 'b')
    scene.propose({ 'mail/PORT': 25 }, { title: 'Port' })
    scene.start('tool', { reads: ['/prod/mail/'] })
    scene.start('unjoined', { reads: ['/prod/mail/', '/prod/cart/'] })
    t.strictSame(
      scene
        .list()
        .services.map(({ name, cells }) => [name, ...cells.map(({ folder }) => folder)].join(' ')),
      ['mail /prod/sender/', 'shop /prod/shop/', 'cart /prod/cart/'],
    )
    for (const name of ['shop', 'mail'])
      t.strictSame(scene.sentences(name), [
        ['"Port" needs approval', 'prod: /prod/mail/HOST is "a"'],
      ])
    t.end()
  },
)

await t.test('a replica that was started without a default prefix needs a restart', (t) => {
  const scene = new FleetScene()
  scene.join('shop', '/prod/shop/', '/prod/mail/')
  const reads = ['/prod/shop/', '/prod/mail/']
  scene.start('slow', { person: 'shop', reads })
  scene.set({ 'shop/a': 1, 'mail/HOST': 'a' }, { title: 'Both' })
  scene.start('old', { person: 'shop' })
  scene.start('new', { person: 'shop', reads })
  t.strictSame(scene.sentences(), [
    ['1 of 3 replicas needs a restart to read /prod/mail/', '2 of 3 replicas have "Both"'],
  ])
  t.strictSame(replicasOf(scene), [
    'old needs a restart to read /prod/mail/',
    'slow lacks "Both"',
    'new up to date',
  ])
  const { response } = servicesMethods.get
  const answer = { ...scene.service(), revision: 1 }
  t.strictSame(response.decode(response.encode(answer)), answer)
  scene.units.shift()
  t.equal(scene.cell().health, 'behind')
  scene.start('old', { person: 'shop', reads: ['/prod/mail/'] })
  scene.start('one-file', { person: 'shop', reads: ['/prod/shop/a'] })
  t.equal(scene.cell().health, 'healthy', 'a second watch counts, and single paths are a choice')
  t.end()
})

await t.test('a waiting change says that it has failed a trial', (t) => {
  const harness = routineHarness()
  const scene = new FleetScene(harness)
  const trials = new TrialScene(harness, 'site').withServices()
  const changeId = trials.open({ 'shop/a': 1 })
  const said = (): string => scene.sentences(trials.id('shop')).join()
  t.match(said(), /needs approval$/)
  trials.tried('shop', changeId, 'fail')
  t.match(said(), /needs approval, failed a trial$/)
  t.end()
})
