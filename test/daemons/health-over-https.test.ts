// @integration
/** A health check of a program whose certificate nobody trusts, and which is for another name. */
import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import { askHealth } from '../../src/daemons/health.js'
import { madeUpCertificate, madeUpKey } from '../../src/daemons/made-up/certificates.js'

const server = createServer(
  { key: madeUpKey(), cert: madeUpCertificate() },
  ({ url }, response) => {
    response.writeHead(url === '/down' ? 503 : 200)
    response.write('an ', () => (url === '/cut' ? response.destroy() : response.end('answer')))
  },
)
await once(server.listen(0, '127.0.0.1'), 'listening')
t.teardown(() => void server.close())
const at = (path: string): URL =>
  new URL(`https://127.0.0.1:${(server.address() as AddressInfo).port}${path}`)

await t.test('the status counts, and the certificate does not', async (t) => {
  t.equal(await askHealth(at('/'), {}), null)
  t.equal(await askHealth(at('/down'), {}), 'got the status 503')
})

await t.test('a query for the stamp gets the whole body, or fails', async (t) => {
  const pieces: string[] = []
  const take = (text: string): void => void pieces.push(text)
  t.same([await askHealth(at('/'), {}, take), pieces.join('')], [null, 'an answer'])
  t.equal(await askHealth(at('/cut'), {}, take), 'got no answer (ECONNRESET)')
})
