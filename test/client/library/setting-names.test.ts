// @integration
/** The library and the OpenFeature provider find what `import` has written by its name in the file. */
import path from 'node:path'
import { ProviderEvents } from '@openfeature/server-sdk'
import t from 'tap'
import { LiveConfig } from '../../../src/client/library/config.js'
import { valueOf } from '../../../src/client/api/index.js'
import { CountersignProvider } from '../../../src/client/library/openfeature/index.js'
import { Values } from '../../../src/client/replica/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { loneMachine } from '../../cli/lone-machine.js'
import { run } from '../../cli/terminal.js'

const names = [
  'cart:undo',
  'dark mode',
  'größe',
  'GET /cart',
  '/api/',
  'a.io/b',
  '..',
  'é'.repeat(40),
]
const beta = {
  variants: { 'is on': true, off: false },
  otherwise: 'off',
  rules: [{ match: { plan: 'pro' }, variant: 'is on' }],
}
const flags = { ...Object.fromEntries(names.map((name, at) => [name, at])), 'ui:beta': beta }
const workingDirectory = t.testdir({ 'app.json': JSON.stringify({ flags, 'my db': { port: 1 } }) })
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))
const cs = (line: string) => run(`${line} --dir c --yes`.split(' '), { workingDirectory, client })
const id =
  / ([0-9a-f]{32}) /.exec(
    (await cs('import app.json --below /prod/app/ --as alice')).stdout,
  )?.[1] ?? ''
for (const by of ['bob', 'carol']) await cs(`approve ${id} --as ${by}`)
const { value: entries } = await client.list('/prod/app/')

function open(): { config: LiveConfig; set: (name: string, value?: Json) => Promise<unknown> } {
  let values = new Values(
    1,
    entries.map(({ path, content }) => [path, { value: valueOf(content) ?? null, revision: 1 }]),
  )
  const config = new LiveConfig('/prod/app/', values)
  return {
    config,
    set(name, value) {
      const at = config.pathOf(name)
      const revision = values.revision + 1
      values = values.with(
        new Map([[at, value === undefined ? null : { value, revision }]]),
        revision,
      )
      config.use(values)
      return config.change({ revision, paths: [at] })
    },
  }
}

await t.test('the library finds each name, and paths mean what they meant', async (t) => {
  const { config } = open()
  for (const [at, name] of names.entries()) t.equal(config.get(`flags/${name}`, -1), at, name)
  t.equal(config.get('/prod/app/flags/cart~3Aundo'), 0)
  t.ok(config.list('flags/').has('cart~3Aundo'))
  t.strictSame([...config.list('my db/')], [['port', 1]])
  t.strictSame(config.tree('flags/ui:beta'), beta)
  t.strictSame(config.get('flags'), flags)
  t.equal(config.get('my db', 7), 7)
  t.equal(config.pathOf('/'), '/')
  await t.rejects(config.secret('flags/dark mode'), /is not sealed/)
})

await t.test('a watch follows a mapping, and a name that goes and comes', async (t) => {
  const { config, set } = open()
  const seen: unknown[] = []
  config.watch('my db', { port: 0 }, ({ port }) => seen.push(port))
  config.watch('flags/GET /cart', -1, (value) => seen.push(value))
  await set('my db/port', 2)
  await set('flags/GET /cart')
  await set('flags/GET~20~2Fcart', 9)
  t.strictSame(seen, [1, 3, 2, -1, 9])
})

await t.test('a folder that is no tree gives the default, and one problem', async (t) => {
  const { config, set } = open()
  const codes: string[] = []
  config.on('problem', ({ code }) => codes.push(code))
  await set('my db/port/inner', 2)
  t.strictSame([config.get('my db', {}), config.get('my db', null)], [{}, null])
  await new Promise(setImmediate)
  t.strictSame(codes, ['INPUT_INVALID'])
})

await t.test('the provider evaluates an imported flag, and names it when it changes', async (t) => {
  const { config, set } = open()
  const provider = new CountersignProvider(config)
  const changed = new Set<string>()
  provider.events.addHandler(ProviderEvents.ConfigurationChanged, (details) => {
    for (const key of details?.flagsChanged as string[]) changed.add(key)
  })
  await provider.initialize()
  const evaluate = (plan: string) => provider.resolveBooleanEvaluation('ui:beta', false, { plan })
  t.match([await evaluate('pro'), await evaluate('free')], [{ value: true }, { variant: 'off' }])
  await set('flags/ui:beta/otherwise', 'is on')
  t.match(await evaluate('free'), { value: true })
  await set(`flags/${'é'.repeat(40)}`, 0)
  for (const key of ['ui:beta', 'ui~3Abeta/otherwise', 'é'.repeat(40)]) t.ok(changed.has(key), key)
})

await t.test('an empty mapping gives way to a setting beneath it, and comes back', async (t) => {
  const { config, set } = open()
  await set('limits', {})
  const seen: unknown[] = []
  config.watch('limits', {}, (value) => seen.push(value))
  await set('limits/cpu', 2)
  t.strictSame([config.get('limits'), config.tree('limits')], [{ cpu: 2 }, { cpu: 2 }])
  t.match(config.tree(), { limits: { cpu: 2 } })
  t.notOk(config.list().has('limits'))
  await set('limits/cpu')
  t.strictSame(seen, [{}, { cpu: 2 }, {}])
})
