/** OpenFeature's own web provider, in real Chromium, before a real edge of a private cluster. */
import { once } from 'node:events'
import http from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import { build } from 'esbuild'
import t from 'tap'
import { ProcessCluster } from '../../cluster/testing/harness/process-cluster.js'
import { startServer } from '../../cluster/testing/harness/server-process.js'
import type { Json } from '../../src/core/signing/index.js'
import { evaluateFlag } from '../../src/domain/flags/index.js'
import { forGlobexAnd } from '../support/flags.js'
import { visit } from './browser.js'

const shop = `
import { OpenFeature, ProviderEvents } from '@openfeature/web-sdk'
import { OFREPWebProvider } from '@openfeature/ofrep-web-provider'
const query = new URLSearchParams(location.search)
const client = OpenFeature.getClient()
const show = () => (document.body.textContent = ['checkout', 'hidden'].map((key) => client.getBooleanValue(key, false)).join(' '))
for (const event of [ProviderEvents.Ready, ProviderEvents.ConfigurationChanged]) client.addHandler(event, show)
globalThis.valueFor = async (targetingKey) => {
  await OpenFeature.setContext({ targetingKey })
  return client.getBooleanValue('checkout', false)
}
await OpenFeature.setContext({ targetingKey: 'user-0' })
await OpenFeature.setProviderAndWait(new OFREPWebProvider({ baseUrl: query.get('edge') })).catch(() => (document.body.textContent = 'refused'))`

const stdin = { contents: shop, resolveDir: import.meta.dirname }
const { outputFiles } = await build({ stdin, bundle: true, format: 'esm', write: false })
const site = http.createServer(({ url }, response) => {
  const isScript = url === '/shop.js'
  response.setHeader('content-type', isScript ? 'text/javascript' : 'text/html')
  response.end(
    isScript ? outputFiles[0]?.text : '<body><script type="module" src="/shop.js"></script>',
  )
})
await once(site.listen(0, '127.0.0.1'), 'listening')
t.teardown(() => site.close().closeAllConnections())
const { port } = site.address() as AddressInfo

const initOptions = () => Promise.resolve(['--example', '--private'])
const stage = await ProcessCluster.open({ nodes: 1, initOptions, readAs: 'alice' })
t.teardown(() => stage.close())
const setFlag = (flag: Json) => stage.carry('Flag', { '/prod/shop/flags/checkout': flag })
await setFlag(forGlobexAnd(40))
await stage.carry('Publish', {
  '/prod/shop/public-flags/checkout': true,
  '/prod/shop/flags/hidden': true,
})
const edge = await startServer<{ readonly flags: string }>([
  'edge',
  `--dir=${stage.directory}`,
  `--data=${path.join(stage.directory, '..', 'edge')}`,
  '--as=alice',
  '--http=127.0.0.1:0',
  '--flags=127.0.0.1:0',
  `--origin=http://localhost:${port}/`,
])
t.teardown(() => edge.kill('SIGKILL'))
await stage.until(
  'the edge',
  () => fetch(`${edge.flags}/readyz`),
  ({ ok }) => ok,
)
const pageAt = (host: string): string => `http://${host}:${port}/?edge=${edge.flags}/prod/shop`

await t.test('a page of another origin gets nothing', async (t) => {
  const { page } = await visit(t, pageAt('127.0.0.1'), { isForeign: true })
  await page.getByText('refused').waitFor()
  t.equal(await page.locator('body').innerText(), 'refused')
})

await t.test(
  'a page follows a flag, agrees with the library, and outlasts the nodes',
  async (t) => {
    const { page, complaints } = await visit(t, pageAt('localhost'), { isForeign: true })
    await page.getByText('false false').waitFor()
    await setFlag(forGlobexAnd(100))
    await page.getByText('true false').waitFor()
    await setFlag(forGlobexAnd(40))
    await page.getByText('false false').waitFor()

    await stage.cluster.stop()
    const users = Array.from({ length: 50 }, (_, n) => `user-${n}`)
    const seen: unknown[] = []
    for (const user of users) seen.push(await page.evaluate(`valueFor("${user}")`))
    const expected = users.map((targetingKey) =>
      evaluateFlag('checkout', forGlobexAnd(40), { targetingKey }),
    )
    t.strictSame(
      seen,
      expected.map((found) => found.kind === 'value' && found.value),
    )
    t.strictSame(complaints, [])
  },
)
