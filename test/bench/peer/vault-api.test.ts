// @integration
/** The client that measures Vault keeps its connections, and counts no refusal as work. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import {
  authorityPem,
  issueServerCertificate,
  makeAuthority,
} from '../../../src/tasks/provisioning/index.js'
import { lanesOf, rateOf } from './load.js'
import { VaultApi } from './vault-api.js'

await t.test('a load on a server that answers with the status in the path', async (t) => {
  const authority = await makeAuthority('bench', { wallMs: Date.now() })
  const { certificate, privateKey } = await issueServerCertificate(authority, ['127.0.0.1'])
  const server = createServer({ cert: certificate, key: privateKey }, (request, response) => {
    response.writeHead(Number(request.url?.slice(-3))).end('{}')
  })
  let connections = 0
  server.on('connection', () => (connections += 1))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const api = new VaultApi((await authorityPem(authority)).certificate)
  t.teardown(async () => {
    await api.close()
    server.close()
  })
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const load = (status: number) =>
    rateOf(lanesOf(20, 1, () => () => api.call(address, { path: String(status), body: '{}' })))

  await load(200)
  // undici frees a connection one turn after its answer, so a client alternates between two.
  t.ok(connections <= 2, `20 calls took ${connections} connections`)
  for (const status of [307, 403, 429, 503]) {
    await t.rejects(load(status), new RegExp(`with ${status}`), `${status} gives no rate`)
  }
})
