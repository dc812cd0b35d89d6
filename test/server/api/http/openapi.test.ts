// @integration
/** The published OpenAPI document is valid, and real nodes and edges answer as it says. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { Validator } from '@seriousme/openapi-schema-validator'
import type { FastifyInstance } from 'fastify'
import t, { type Test } from 'tap'
import { composeReadToken } from '../../../../src/client/api/index.js'
import { startRepairStatus } from '../../../../src/server/api/status-port/index.js'
import { pageOnly } from '../../../../src/server/api/http/index.js'
import { openPort } from '../../../daemons/local-port/port-harness.js'
import { repositoryRoot } from '../../../support/repository.js'
import { serveCluster } from '../access/served-cluster.js'
import { call, document, faultsOf, operations, type Request } from './openapi-client.js'

const generator = pathToFileURL(path.join(repositoryRoot, 'scripts/docs/openapi.js')).href
const { documentOf } = (await import(generator)) as {
  readonly documentOf: (routes: readonly object[]) => Promise<{ readonly paths: object }>
}

await t.test('the document is valid OpenAPI 3.1', async (t) => {
  const validator = new Validator()
  t.strictSame(await validator.validate(structuredClone({ ...document })), { valid: true })
  t.equal(validator.version, '3.1')
  const ids = operations.map(({ operationId }) => operationId)
  t.strictSame(ids, [...new Set(ids)], 'each operation has a name of its own')
})

await t.test('a route must be described or marked', async (t) => {
  const route = { method: 'GET', url: '/new', tag: 'node' }
  await t.rejects(documentOf([route]), /GET \/new of the node is neither described nor marked/)
  t.strictSame((await documentOf([{ ...route, config: pageOnly }])).paths, {})
})

const routes: object[] = []
function noteRoutes(message: unknown): void {
  const { fastify } = message as { readonly fastify: FastifyInstance }
  fastify.addHook('onRoute', (route) => void routes.push({ ...route, tag: 'real server' }))
}
subscribe('fastify.initialization', noteRoutes)
t.teardown(() => void unsubscribe('fastify.initialization', noteRoutes))

const operators = (count: number) => [{ count, group: 'operators' }]
const workingDirectory = t.testdir({
  'policy.json': JSON.stringify({
    format: 1,
    rules: [
      {
        id: 'undo',
        paths: ['/prod/**'],
        propose: { groups: ['operators'] },
        need: operators(2),
        bake: { for: '1h', overlap: 'allow' },
        rollback: { plan: 'inverse', by: operators(1) },
      },
    ],
  }),
})
const cluster = await serveCluster(workingDirectory)
const { carry, countersign } = cluster
await carry('propose', '--title=Rules', '--set-file=/sys/policies/more=policy.json')
const undone = await carry('propose', '--title=Undone', '--set=/prod/shop/mode=slow')
await countersign('rollback', undone, '--as=alice', '--comment=Back')
await cluster.propose('propose', '--title=Open', '--set=/prod/shop/items=9')
const changeId = await carry('propose', '--title=Active', '--set=/prod/shop/timeout=5')
await cluster.client.receipt(changeId)
const token = composeReadToken(await cluster.readerOf('alice'))
const { modRevision } = (await cluster.client.get('/prod/shop/timeout')).value
const localPort = await openPort(t, undefined, token)
localPort.serve(modRevision - 1, { mode: 'fast' })
localPort.serve(modRevision, { mode: 'fast', timeout: 5 })
const edge = await cluster.startEdge('edge', '--as=bob')
const urls = { node: cluster.place.url, edge: edge.url, replica: localPort.url }
const { bundlePath, logPaths } = await cluster.readLog()

await t.test('the real servers have the routes of the document, and no unmarked one', async (t) => {
  t.strictSame(Object.keys((await documentOf(routes)).paths), Object.keys(document.paths))
})

const value = { path: 'prod/shop/timeout' }
const shop = { prefix: 'prod/shop' }
const replica = { unit: 'shop-1', reads: ['/prod/shop/'], revision: 1 }

type Case = readonly [status: number, request: Request]
const plain: readonly Case[] = [[200, {}]]
const resources = [
  bundlePath,
  bundlePath.replace('entries', '0'),
  ...logPaths.filter((one) => one.startsWith('parts/')),
].map((resource): Case => [200, { params: { resource } }])

/** In this order, so that the lists have a replica. */
const cases: Readonly<Record<string, readonly Case[]>> = {
  sendReport: [
    [204, { body: { everyMs: 60_000, units: [replica] } }],
    [400, { body: { everyMs: 60_000, units: [{ ...replica, reads: ['no path'] }] } }],
  ],
  getValue: [
    [200, { params: value }],
    [200, { params: { path: '/prod/shop/timeout' }, query: { unit: 'shop-2', label: 'a=b' } }],
    [304, { params: value, headers: { 'If-None-Match': '*' } }],
    [404, { params: { path: 'prod/none' } }],
    [400, { params: value, query: { wait: 'soon' } }],
  ],
  listValues: [
    [200, { params: shop, schema: 'EntryList' }],
    [200, { params: { prefix: 'sys' }, query: { limit: '1' }, schema: 'EntryList' }],
    [200, { params: { prefix: '/' }, query: { limit: '1' }, schema: 'EntryList' }],
    [200, { params: shop, query: { tree: 'true' }, schema: 'Tree' }],
    [304, { params: shop, headers: { 'If-None-Match': '*' } }],
  ],
  getLiveness: plain,
  getReadiness: plain,
  getStatus: plain,
  getMetrics: plain,
  getGenesis: plain,
  searchChanges: [[200, { query: { q: 'shop' } }]],
  listWaiting: [[200, { query: { person: 'bob' } }]],
  listRollbacks: plain,
  listRelated: [...plain, [200, { query: { change: undone } }]],
  listDeployments: plain,
  listStanding: plain,
  listFreezes: plain,
  getTimeline: [...plain, [200, { query: { only: 'events' } }]],
  listIncidents: plain,
  getIncident: [
    [200, { params: { changeId: undone } }],
    [404, { params: { changeId } }],
  ],
  getIncidentMetrics: [[200, { params: { changeId: undone } }]],
  getAdoption: [changeId, undone].map((changeId) => [200, { params: { changeId } }]),
  listServices: plain,
  getService: [[200, { query: { name: 'shop' } }]],
  getReceipt: [[200, { params: { changeId }, query: { lineage: 'true' } }]],
  getLogCheckpoint: plain,
  getLogResource: resources,
  // This cluster has no witness, and no source of metrics.
  getWitnessedLogCheckpoint: [[503, {}]],
  getWitnessedLogResource: resources,
  exportMetrics: [[401, { body: {} }]],
}

await t.test('every operation is called below', async (t) => {
  t.strictSame(Object.keys(cases).sort(), operations.map(({ operationId }) => operationId).sort())
})

async function expectAnswer(t: Test, url: string, name: string, [status, request]: Case) {
  const answer = await call(url, name, { ...request, token })
  t.strictSame([answer.status, answer.faults], [status, []], `${name} ${JSON.stringify(request)}`)
}

for (const [server, url] of Object.entries(urls)) {
  await t.test(`the ${server} answers as the document says`, async (t) => {
    for (const [name, requests] of Object.entries(cases)) {
      const { tags = [] } = operations.find(({ operationId }) => operationId === name) ?? {}
      if (name === 'getService' && server === 'node')
        while (!(await call(url, 'listServices', {})).text.includes('"shop"')) await delay(50)
      if (tags.includes(server)) for (const one of requests) await expectAnswer(t, url, name, one)
      else {
        const { text } = await call(url, name, requests[0]?.[1] ?? {})
        // Without its token, a local port does not say which routes it has.
        t.match(text, server === 'replica' ? 'TOKEN_NEEDED' : 'UNKNOWN_ROUTE', name)
      }
    }
  })

  await t.test(`the events of the ${server} are as the document says`, async (t) => {
    const since = String(modRevision - 1)
    const answer = await call(url, 'listValues', {
      params: shop,
      query: { since },
      token,
      headers: { accept: 'text/event-stream' },
      until: /event: change\n[^]*\n\n$/,
    })
    t.match(answer.text, /event: position[^]*event: change/)
    t.strictSame([answer.status, answer.faults], [200, []])
  })
}

await t.test('a node in repair answers as the document says', async (t) => {
  const facts = () => ({ damages: [], missing: { from: 4, to: 9 }, rounds: 1 })
  const server = await startRepairStatus({ listen: '127.0.0.1:0', nodeId: 'node-1', facts })
  t.teardown(() => server.close())
  for (const name of ['getLiveness', 'getStatus', 'getMetrics'])
    await expectAnswer(t, server.url, name, [200, {}])
  await expectAnswer(t, server.url, 'getReadiness', [503, {}])
})

await t.test('a wrong, missing or unlisted field would be noticed', async (t) => {
  const list = { $ref: '#/components/schemas/EntryList' }
  const right = { revision: 1, entries: [], next: null }
  t.strictSame(faultsOf(list, right), [])
  for (const wrong of [{ revision: '1' }, { next: undefined }, { more: 1 }])
    t.equal(faultsOf(list, { ...right, ...wrong }).length, 1, Object.keys(wrong).join())
})
