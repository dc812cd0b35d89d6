// @slow
/**
 * The reflex, on three real nodes: each has a Prometheus of its own, notices by itself that errors begin, and
 * signs it. Two that agree put the old value back. Nobody of the test asks for it.
 */
import { readFile, writeFile } from 'node:fs/promises'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import t from 'tap'
import { ProcessCluster } from '../../../cluster/testing/harness/process-cluster.js'
import type { Json, JsonObject } from '../../../src/core/signing/index.js'

const timeout = '/prod/payments/timeout_ms'
const colour = '/prod/shop/colour'

/** What users suffer from: payments fail while their timeout is too short. */
let errors = 0.2

/** How often each node has asked so far. */
const asked = [0, 0, 0]

function prometheus(node: number): Promise<Server> {
  const server = createServer((_request, response) => {
    asked[node] = (asked[node] ?? 0) + 1
    const value = [Date.now() / 1000, String(errors)]
    const data = { resultType: 'vector', result: [{ metric: {}, value }] }
    response.setHeader('content-type', 'application/json')
    response.end(JSON.stringify({ status: 'success', data }))
  })
  return new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => {
      resolve(server)
    })
  })
}

const servers = await Promise.all(asked.map((_, node) => prometheus(node)))
t.teardown(() => {
  for (const server of servers) server.close()
})

const stage = await ProcessCluster.open({
  prepare: async (directory) => {
    for (const [n, server] of servers.entries()) {
      const file = path.join(directory, 'nodes', `node-${n + 1}`, 'node.json')
      const config = JSON.parse(await readFile(file, 'utf8')) as object
      const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
      await writeFile(file, JSON.stringify({ ...config, signals: [{ source: 'prom', url }] }))
    }
  },
})
t.teardown(() => stage.close())
const { client } = stage

const carry = (set: Readonly<Record<string, Json>>) => stage.carry('Try it', set)

const stateOf = async (changeId: string) => (await client.getChange(changeId)).value

const watched = (paths: readonly string[], bake: string): Json => ({
  format: 1,
  rules: [
    {
      id: 'watched',
      paths,
      bake: { for: bake, watch: ['errors'] },
      rollback: {
        plan: 'inverse',
        by: [
          { count: 2, group: 'detectors' },
          { count: 1, group: 'operators' },
        ],
      },
    },
  ],
})

// The example's own bake time would keep the shop's change a suspect for 15 minutes.
const example = (await client.get('/sys/policies/prod')).value.content
const { rules } = (example.kind === 'value' ? example.value : {}) as { rules: JsonObject[] }
const unwatched = rules.map(({ bake: _bake, rollback: _rollback, ...rule }) => rule)
await carry({ '/sys/policies/prod': { format: 1, rules: unwatched } })
await carry({ [timeout]: 2500, [colour]: 'blue' })
await carry({
  '/sys/signals/errors': {
    name: 'errors',
    unit: '1/s',
    direction: 'up',
    critical: 'yes',
    interval: '1s',
    sources: [{ id: 'prom', kind: 'prometheus', query: 'sum(rate(errors[10s]))' }],
    threshold: { milli: 500, of: 2, samples: 3 },
  },
  '/sys/policies/payments': watched(['/prod/payments/**'], '10m'),
  '/sys/policies/shop': watched(['/prod/shop/**'], '3s'),
})

await t.test('a change by which nothing goes wrong stays', async (t) => {
  const changeId = await carry({ [colour]: 'green' })
  const before = [...asked]
  await stage.until(
    'five more samples of each node',
    () => Promise.resolve(asked),
    () => asked.every((count, node) => count >= (before[node] ?? 0) + 5),
  )
  t.equal((await stateOf(changeId)).state, 'ACTIVE')
  t.match((await client.get(colour)).value, { content: { value: 'green' } })
})

await t.test('one that does harm goes back by itself', async (t) => {
  const changeId = await carry({ [timeout]: 25 })
  errors = 7
  const change = await stage.until(
    'two nodes to agree',
    () => stateOf(changeId),
    ({ state }) => state === 'ROLLED_BACK',
  )
  t.match((await client.get(timeout)).value, { content: { value: 2500 } })
  t.same(change.wayBack?.asked, [], 'no human asked for it')
  const [last] = (await client.history(timeout)).value
  t.match(last, { title: 'Rolled back: Try it', approvers: [/^detector-/, /^detector-/] })
  t.match((await client.get(colour)).value, { content: { value: 'green' } }, 'the other one stays')
})
