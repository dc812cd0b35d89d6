// @integration
import { once } from 'node:events'
import net, { type AddressInfo } from 'node:net'
import tls from 'node:tls'
import t, { type Test } from 'tap'
import { tlsHandshake } from '../../src/base/tls-handshake.js'
import { authorityOf, identityOf } from './certificate-pairs.js'

const host = '127.0.0.1'
const now = Date.now()
const authority = await authorityOf(now)

async function listen(t: Test, server: net.Server): Promise<number> {
  server.on('connection', (socket: net.Socket) => socket.on('error', () => undefined))
  await once(server.listen(0, host), 'listening')
  t.teardown(() => server.close())
  return (server.address() as AddressInfo).port
}

await t.test('a handshake gives what was read, or the code of its failure', async (t) => {
  const cases = [
    { days: 100, rejectUnauthorized: true, expected: { shown: true } },
    { days: -1, rejectUnauthorized: true, expected: { code: 'CERT_HAS_EXPIRED' } },
    { days: -1, rejectUnauthorized: false, expected: { shown: false } },
  ]
  for (const { days, rejectUnauthorized, expected } of cases) {
    const { ca, certificate, key } = await identityOf(authority, now, { days })
    const port = await listen(t, tls.createServer({ cert: certificate, key }))
    const options = { host, port, ca, servername: 'node-1.node', rejectUnauthorized }
    t.strictSame(await tlsHandshake(options, 60_000, (socket) => socket.authorized), expected)
  }
})

await t.test('a silent server gives neither', async (t) => {
  const port = await listen(
    t,
    net.createServer((socket) => socket.resume()),
  )
  t.strictSame(await tlsHandshake({ host, port }, 20, () => true), {})
})
