// @slow
/** The counts of a program reach the nodes through a real file agent, and through the local port of a real `exec`. */
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import { startProgram } from '../../support/started-program.js'

/** It ends with its input, because it outlives an `exec` that is killed. */
const pushing = `
process.stdin.on('end', () => process.exit()).resume()
const { COUNTERSIGN_SERVE_URL: url, COUNTERSIGN_SERVE_TOKEN: token } = process.env
const attributes = [{ key: 'http.response.status_code', value: { intValue: 200 } }]
const histogram = { aggregationTemporality: 1, dataPoints: [{ attributes, count: 10, sum: 0.1 }] }
const metrics = [{ name: 'http.server.request.duration', histogram }]
const body = JSON.stringify({ resourceMetrics: [{ scopeMetrics: [{ metrics }] }] })
const headers = { 'content-type': 'application/json', 'x-api-key': token }
setInterval(() => fetch(url + '/v1/metrics', { method: 'POST', headers, body }), 1000)
`

const cwd = t.testdir({ 'pushing.mjs': pushing })
const cluster = await ProcessCluster.open()
t.teardown(() => cluster.close())
await cluster.carry('First', { '/prod/shop/A': 'old', '/prod/cart/A': 'old' })

await t.test('the nodes know the traffic of both services', async (t) => {
  let total = 0
  const server = createServer(({ url }, response) => {
    response.end(url === '/stats' ? `sold_total{code="200",path="/buy"} ${(total += 10)}\n` : 'ok')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const plan = {
    service: 'shop',
    files: [{ from: '/prod/shop/', to: 'shop.json', format: 'json' }],
    health: `${origin}/alive`,
    metrics: `${origin}/stats#sold_total`,
  }
  await writeFile(path.join(cwd, 'shop.yaml'), JSON.stringify(plan))
  const as = ['--as=alice', `--dir=${cluster.directory}`]
  startProgram(t, ['agent', 'shop.yaml', '--replica=shop-1', ...as], { cwd })
  const exec = ['exec', '/prod/cart/', '--service=cart', '--replica=cart-1', '--serve=127.0.0.1:0']
  startProgram(t, [...exec, ...as, '--', process.execPath, 'pushing.mjs'], { cwd })

  const sets = ['--set=/prod/shop/A=new', '--set=/prod/cart/A=new']
  const proposed = await cluster.countersign('propose', ...sets, '--title=New', '--as=alice')
  if (!proposed.ok) throw new Error(proposed.error.message)
  async function withTraffic(id: string): Promise<readonly string[]> {
    const { services = [] } = (await cluster.client.getChange(id)).value.forecast ?? {}
    return services.flatMap(({ service, perSecond = 0 }) => (perSecond > 0 ? service : [])).sort()
  }
  const read = () => withTraffic(String(proposed.result['changeId']))
  const found = await cluster.until('traffic', read, ({ length }) => length === 2, 180_000)
  t.same(found, ['cart', 'shop'])
})
