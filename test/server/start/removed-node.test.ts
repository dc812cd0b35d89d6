// @integration
/** What a node serves on its ports once it knows that it was removed, and whose word it takes for that. */
import t, { type Test } from 'tap'
import { connect } from '../../../src/client/api/index.js'
import type { ServingNode } from '../../../src/server/node/cluster-node.js'
import { startStatus } from '../../../src/server/api/status-port/index.js'
import { startApi } from '../../../src/server/api/grpc/index.js'
import { encodeCanonical, type Json } from '../../../src/core/signing/index.js'
import { InProcessCluster, until } from '../../support/in-process-cluster.js'

const refusal = { code: 'NODE_ISOLATED', details: { removed: true } }

async function startCluster(t: Test): Promise<InProcessCluster> {
  const cluster = new InProcessCluster({ certifies: true })
  await cluster.startAll()
  t.teardown(() => cluster.stopAll())
  await cluster.govern({ '/prod/limit': 7 })
  await until(() => [...cluster.machines.values()].every(({ reads }) => reads.get('/prod/limit')))
  return cluster
}

async function openPorts(t: Test, node: ServingNode) {
  const listen = '127.0.0.1:0'
  const api = await startApi({ node, listen, tls: 'plaintext', limits: { stopGraceMs: 10 } })
  const http = await startStatus({ node, listen })
  t.teardown(() => Promise.all([api.stop(), http.close()]))
  return { address: api.address, url: http.url }
}

for (const role of ['follower', 'leader']) {
  await t.test(
    `a removed ${role} sends its readers away, and proves the new members`,
    async (t) => {
      const cluster = await startCluster(t)
      const leader = await cluster.leader()
      const follower = [...cluster.running.values()].find((node) => node !== leader) ?? leader
      const [leaves, stays] = role === 'leader' ? [leader, follower] : [follower, leader]
      const { nodeId } = leaves.status()
      const { address, url } = await openPorts(t, leaves)
      const other = await openPorts(t, stays)
      const watcher = connect({ addresses: [address], plaintext: true })
      const trust = { genesis: encodeCanonical(cluster.genesis as unknown as Json) }
      const only = connect({ addresses: [address], plaintext: true, trust })
      t.teardown(() => [watcher, only].forEach((client) => client.close()))
      const { changeId, modRevision } = (await only.get('/prod/limit', { local: true })).value
      const watch = watcher.watch({ prefix: '/prod/' })
      const next = async (): Promise<unknown> => {
        const event = await watch.next()
        return event.done !== true && event.value.kind === 'progress' ? next() : event.value
      }
      t.match(await next(), { kind: 'started', address })
      const stream = await fetch(`${url}/config/prod/`, {
        headers: { accept: 'text/event-stream' },
      })
      const headers = { 'if-none-match': `"${modRevision}"` }
      const poll = fetch(`${url}/config/prod/limit?wait=60s`, { headers })
      await until(() => leaves.status().watchers === 3)

      const comes = cluster.newNode(4)
      await cluster.start(comes.id)
      await cluster.govern({
        [`/sys/nodes/${nodeId}`]: null,
        '/sys/nodes/node-4': comes as unknown as Json,
      })
      t.match(await next(), { kind: 'resuming', error: refusal })
      t.match(await (await poll).json(), { error: refusal })
      t.match(await stream.text(), /event: position/, 'the stream ends')

      const paths = [
        '/config/prod/limit',
        '/config/',
        '/config/sys/nodes/?wait=1s',
        '/values',
        '/changes',
      ]
      for (const path of [...paths, '/incidents', '/tlog/checkpoint', `/receipts/${changeId}`]) {
        t.match(await (await fetch(url + path)).json(), { error: refusal }, path)
      }
      await t.rejects(only.checkpoint(address), refusal)
      const { value: nodes } = await only.list('/sys/nodes/', { local: true })
      t.equal(nodes.at(-1)?.path, '/sys/nodes/node-4')
      const receipt = `/receipts/${nodes.at(-1)?.changeId ?? ''}`
      for (const path of ['/', '/healthz', '/status', '/metrics', '/config/sys/nodes/', receipt]) {
        t.equal((await fetch(url + path)).status, 200, path)
      }
      for (const path of ['/healthz', '/readyz', '/status']) {
        t.match(await (await fetch(url + path)).text(), /"removed":true|was removed/, path)
      }
      t.match(await only.status(address), { removed: true, ready: false })

      await cluster.govern({ '/prod/limit': 8 })
      await stays.read('linearizable', () => null)
      const fresh = connect({ addresses: [address, other.address], plaintext: true })
      t.teardown(() => fresh.close())
      t.match((await fresh.get('/prod/limit', { local: true })).value.content, { value: 8 })
    },
  )
}

await t.test('it takes the word of two members, and outlasts a restart', async (t) => {
  const cluster = await startCluster(t)
  const { network } = cluster
  const refuse = (): void => cluster.node('node-3').refuseClients()
  for (const peer of ['node-1', 'node-1', 'stranger']) network.sayRemoved(peer, 'node-3')
  t.doesNotThrow(refuse)
  network.reconnect('node-3')
  network.sayRemoved('node-2', 'node-3')
  t.doesNotThrow(refuse, 'a peer that accepts the node again has taken its word back')
  network.sayRemoved('node-1', 'node-3')
  t.throws(refuse, refusal)
  await cluster.stopAll()
  await cluster.start('node-3')
  t.throws(refuse, refusal)
})
