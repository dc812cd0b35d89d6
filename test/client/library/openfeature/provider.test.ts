/** The provider through the SDK of OpenFeature, as a service has it. */
import { OpenFeature, ProviderEvents, type EvaluationContext } from '@openfeature/server-sdk'
import t from 'tap'
import { Values } from '../../../../src/client/replica/index.js'
import { LiveConfig } from '../../../../src/client/library/config.js'
import { CountersignProvider } from '../../../../src/client/library/openfeature/index.js'
import { CountersignError } from '../../../../src/base/errors.js'
import type { Json } from '../../../../src/core/signing/index.js'

const split = (percent: number): Json => ({
  variants: { on: true, off: false },
  otherwise: 'off',
  rules: [
    { match: { country: ['de', 'at'] }, variant: 'on' },
    { percent, variant: 'on' },
  ],
})

const flags: Readonly<Record<string, Json>> = {
  plain: true,
  limit: 3,
  colour: 'green',
  theme: { dark: true },
  hosts: ['a', 'b'],
  nothing: null,
  split: split(30),
  wider: split(60),
  broken: { variants: { on: true }, otherwise: 'off' },
}

const entry = (key: string, value: Json, revision: number) =>
  [`/prod/flags/${key}`, { value, revision }] as const
const values = new Values(
  1,
  Object.entries(flags).map(([key, value]) => entry(key, value, 1)),
)
const config = new LiveConfig('/prod/', values)
const provider = new CountersignProvider(config)
const client = OpenFeature.getClient()
const told: unknown[] = []
for (const event of [ProviderEvents.Stale, ProviderEvents.ConfigurationChanged] as const) {
  client.addHandler(event, (details) => {
    told.push(details?.flagsChanged ?? event)
  })
}
await OpenFeature.setProviderAndWait(provider)
// Nobody serves this configuration, which is told behind that the provider is ready.
await new Promise(setImmediate)

await t.test('values of all types', async (t) => {
  t.match(await client.getBooleanDetails('plain', false), { value: true, reason: 'STATIC' })
  t.equal(await client.getNumberValue('limit', 1), 3)
  t.equal(await client.getStringValue('colour', 'red'), 'green')
  t.same(await client.getObjectValue('theme', {}), { dark: true })
  t.same(await client.getObjectValue('hosts', ['c']), ['a', 'b'])
})

await t.test('a caller that edits an object changes no later evaluation', async (t) => {
  Object.assign(await client.getObjectValue<{ dark: boolean }>('theme', { dark: false }), {
    dark: 0,
  })
  t.strictSame(await client.getObjectValue('theme', {}), { dark: true })
})

await t.test('who expects an object gets neither null nor a list', async (t) => {
  const usual = { dark: false }
  for (const key of ['hosts', 'nothing', 'limit']) {
    const details = await client.getObjectDetails(key, usual)
    t.match(details, { value: usual, reason: 'ERROR', errorCode: 'TYPE_MISMATCH' }, key)
  }
  const list = await client.getObjectDetails('theme', ['c'])
  t.match(list, { value: ['c'], errorCode: 'TYPE_MISMATCH' })
})

await t.test('errors have the codes of the specification, and the default serves', async (t) => {
  const codes = async (key: string, context: EvaluationContext = {}): Promise<unknown> => {
    const { value, reason, errorCode } = await client.getBooleanDetails(key, true, context)
    return [value, reason, errorCode]
  }
  t.same(await codes('missing'), [true, 'ERROR', 'FLAG_NOT_FOUND'])
  t.same(await codes('limit'), [true, 'ERROR', 'TYPE_MISMATCH'])
  t.same(await codes('broken'), [true, 'ERROR', 'PARSE_ERROR'])
  t.same(await codes('split'), [true, 'ERROR', 'TARGETING_KEY_MISSING'])
})

await t.test('rules: attributes first, then a share that only grows', async (t) => {
  const of = (key: string, context: EvaluationContext) =>
    client.getBooleanDetails(key, false, context)
  t.match(await of('split', { country: 'de' }), {
    value: true,
    variant: 'on',
    reason: 'TARGETING_MATCH',
  })
  const people = Array.from({ length: 2000 }, (_, n) => ({ targetingKey: `person-${n}` }))
  const some = await Promise.all(people.map((person) => of('split', person)))
  const share = some.filter(({ value }) => value).length / people.length
  t.ok(share > 0.25 && share < 0.35, `${share} of them`)
  t.same(
    new Set(some.map(({ value, reason }) => (value ? reason : `${reason ?? ''} off`))),
    new Set(['SPLIT', 'DEFAULT off']),
  )
  t.same(await Promise.all(people.map((person) => of('split', person))), some, 'the same once more')
  config.use(values.with(new Map([entry('split', split(60), 2)]), 2))
  const more = await Promise.all(people.map((person) => of('split', person)))
  t.ok(
    some.every(({ value }, n) => !value || more[n]?.value === true),
    'nobody loses it',
  )
})

await t.test('what happens to the configuration is told', async (t) => {
  void config.change({ revision: 3, paths: ['/prod/limit', '/prod/flags/limit'] })
  config.fresh()
  config.stale(new CountersignError('UNREACHABLE', 'nobody answers'))
  await new Promise(setImmediate)
  t.same(told, [ProviderEvents.Stale, ['limit'], ProviderEvents.Stale])
  t.equal(client.providerStatus, 'STALE')
  config.fresh()
  await new Promise(setImmediate)
  t.equal(client.providerStatus, 'READY')
})

await t.test('the provider itself says that it is ready, and a handler runs once', async (t) => {
  const another = new CountersignProvider(config)
  const ready = { emitted: 0, handled: 0 }
  another.events.addHandler(ProviderEvents.Ready, () => {
    ready.emitted += 1
  })
  OpenFeature.getClient('another').addHandler(ProviderEvents.Ready, () => {
    ready.handled += 1
  })
  // The handler has run for the default provider, which served this domain so far.
  ready.handled = 0
  await OpenFeature.setProviderAndWait('another', another)
  await new Promise(setImmediate)
  t.same(ready, { emitted: 1, handled: 1 })
})

await OpenFeature.close()
