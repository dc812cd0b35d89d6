import fc from 'fast-check'
import t from 'tap'
import '../../../support/property-seed.js'
import { checkSettings, type RiskSetting } from '../../../../src/domain/risk/index.js'
import { findingsOf, settingsFrom, type Configuration } from './configurations.js'

await t.test('what is known of a key counts more than its name', async (t) => {
  t.same(findingsOf({ 'a.timeout': '30x' }), ['a.timeout unit'])
  t.same(findingsOf({ 'a.timeout': 'adaptive' }, { 'a.timeout': 'fixed-30' }), [])
  t.same(findingsOf({ depth: 'deep' }, { depth: '3' }), ['depth type'])
})

await t.test('one number does not show all that a CPU limit or a tag can be', async (t) => {
  t.same(findingsOf({ 'limits.cpu': '0.25' }, { 'limits.cpu': '1' }), [])
  t.same(findingsOf({ 'limits.cpu': '500m' }, { 'limits.cpu': '1' }), [])
  t.same(findingsOf({ 'image.tag': 'v2' }, { 'image.tag': '1' }), [])
})

await t.test('keys that are named alike tell of each other', async (t) => {
  const good = { 'a.quorum': '3', 'b.quorum': '5', 'c.quorum': '7' }
  t.same(findingsOf({ 'd.quorum': 'many' }, good), ['d.quorum type'])
  t.same(findingsOf({ 'd.quorum': 'many' }, { 'a.quorum': '3' }), [], 'one is not enough')
  t.same(findingsOf({ 'd.dir': 'x//y' }, { 'a.dir': 'x//y', 'b.dir': '/x' }), [], 'a habit here')
})

await t.test('what expires does so after a time, unless it is a switch', async (t) => {
  t.same(findingsOf({ 'cookie.expire': '3O' }), ['cookie.expire unit'])
  t.same(findingsOf({ 'cookie.expire': '30' }), [])
  t.same(findingsOf({ 'lazy-expire': 'no' }), [])
})

await t.test('a long value without blanks takes no longer than its length', async (t) => {
  t.same(findingsOf({ 'icon.data': 'x'.repeat(400_000) }), [])
})

await t.test('a number far from the accepted ones is a slip', async (t) => {
  t.same(findingsOf({ 'a.timeout': '30000' }, { 'a.timeout': '30' }, { 'a.timeout': '45' }), [
    'a.timeout range',
  ])
  t.same(findingsOf({ 'a.timeout': '300' }, { 'a.timeout': '30' }), [], 'tuning')
  t.same(
    findingsOf({ 'a.timeout': '30000ms' }, { 'a.timeout': '30s' }),
    [],
    'the same in another unit',
  )
  t.same(findingsOf({ 'a.timeout': '-1' }, { 'a.timeout': '30' }), ['a.timeout range'])
  t.same(
    findingsOf({ 'a.timeout': '-1' }, { 'a.timeout': '0' }),
    [],
    'where zero is taken, codes are',
  )
  t.same(findingsOf({ 'a.threads': '3000000000' }), ['a.threads range'])
})

await t.test('a word that is none of the choices is named with what was meant', async (t) => {
  const good = [{ mode: 'FORCED' }, { mode: 'TIMEOUT' }]
  const [finding] = checkSettings(settingsFrom({ mode: 'FROCED' }), good.map(settingsFrom))
  t.match(finding, { ruleId: 'values.choice', advice: 'Did you mean FORCED?' })
  t.same(findingsOf({ mode: 'forced' }, ...good), ['mode choice'], 'in another spelling')
  t.same(findingsOf({ mode: 'NEVER' }, ...good), [], 'two examples may not be all')
  t.same(findingsOf({ mode: 'NEVER' }, ...good, ...good, ...good), ['mode choice'])
  t.same(findingsOf({ zone: 'eu-b' }, { zone: 'eu-a' }), [])
})

await t.test('a description lists choices, excuses numbers and tells switches', async (t) => {
  const say = (text: string, note: string) =>
    checkSettings([{ name: 'x.limit', text, note }], []).map(({ ruleId }) => ruleId)
  t.same(say('fast', 'Possible values are slow and steady.'), ['values.choice'])
  t.same(say('steady', 'Possible values are slow and steady.'), [])
  t.same(say('-30', 'At most so many.'), ['values.range'])
  t.same(say('-30', 'At most so many; -30 for no limit.'), [])
  t.same(say('30', 'Whether there is a limit.'), ['values.type'])
})

await t.test('keys that bound each other are both named', async (t) => {
  t.same(findingsOf({ 'pool.min': '9', 'pool.max': '5' }), ['pool.min order', 'pool.max order'])
  t.same(findingsOf({ 'pool.min': '9', 'pool.max': '-1' }), [], 'no limit')
  t.same(findingsOf({ 'pool.min': '500ms', 'pool.max': '1s' }), [])
  t.same(findingsOf({ 'clients.per.host': '9', clients: '5' }), [
    'clients.per.host order',
    'clients order',
  ])
  t.same(findingsOf({ 'clients.per.hour': '9', clients: '5' }), [], 'a rate is no share')
  const odd = { 'pool.min': '3', 'pool.max': '2' }
  t.same(findingsOf({ 'pool.min': '9', 'pool.max': '5' }, odd), [], 'not so in this system')
})

await t.test('a switch that is off makes its keys idle, unless that is usual', async (t) => {
  const idle = { 'tls.enabled': 'false', 'tls.cert': 'a.pem' }
  t.same(findingsOf(idle), ['tls.enabled idle'])
  t.same(findingsOf({ ...idle, 'tls.enabled': 'true' }), [])
  t.same(findingsOf(idle, { 'tls.enabled': 'no', 'tls.key': 'b.pem' }), [])
})

await t.test('a name with a slip in it is told from a new one', async (t) => {
  const good = { 'sync.interval': '5', 'sync.address': 'localhost', 'other.size': '1' }
  t.same(findingsOf({ 'sync.adress': 'localhost' }, good), ['sync.adress name'])
  t.same(findingsOf({ 'sync.adress': 'a', 'sync.address': 'b' }, good), [], 'both are there')
  t.same(findingsOf({ 'sync.method': 'full' }, good), [])
})

await t.test('no secret is shown, neither the new one nor those that were accepted', async (t) => {
  const said = (written: Configuration, ...good: readonly Configuration[]) =>
    JSON.stringify(checkSettings(settingsFrom(written), good.map(settingsFrom)))
  const good = { 'db.password': 'hunter', 'cache.url': 'redis://host:1' }
  t.equal(said({ 'db.password': 'Huntre' }, good), '[]')
  t.match(said({ 'password.length': 'hunter2' }), 'The value is not a number')
  const url = said({ 'cache.url': 'redis://:hunter2@host:99999' }, good)
  t.match(url, 'redis://…@host:99999')
  t.notMatch(url, 'hunter2')
})

const name = fc.constantFrom(
  'a.port',
  'a.min',
  'a.max',
  'a.enabled',
  'a.dir',
  'b.timeout',
  'b.mode',
  'c',
  'd.url',
  'd.hosts',
)
const text = fc.oneof(
  fc.constantFrom(
    'true',
    'off',
    '7',
    '-3',
    '0.5',
    '30s',
    '64MB',
    'x//y',
    '10.0.0.300',
    'WORD',
    'word',
  ),
  fc.string({ maxLength: 12 }),
)
const configuration = fc.dictionary(name, text, { maxKeys: 10, noNullPrototype: true })

await t.test('a configuration that is known to be good has no findings', async () => {
  fc.assert(
    fc.property(fc.array(configuration, { maxLength: 5 }), configuration, (others, written) => {
      const findings = findingsOf(written, ...others, written)
      return findings.length === 0
    }),
  )
})

await t.test('the order of the examples does not matter', async (t) => {
  const examples = fc.array(configuration, { minLength: 1, maxLength: 6 })
  fc.assert(
    fc.property(examples, configuration, (good, written) => {
      const backwards = (settings: readonly RiskSetting[]) => settings.toReversed()
      const files = good.map(settingsFrom)
      t.same(
        checkSettings(settingsFrom(written), files.map(backwards).reverse()),
        checkSettings(settingsFrom(written), files),
      )
    }),
    { numRuns: 50 },
  )
})
