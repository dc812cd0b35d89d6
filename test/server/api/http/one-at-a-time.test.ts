// @integration
/** A connection that pipelines its requests gets no more turns than another. */
import { once } from 'node:events'
import net from 'node:net'
import t, { type Test } from 'tap'
import { fastifyWithSchemasOnDemand } from '../../../../src/server/api/http/index.js'
import { pipelinedMax } from '../../../../src/server/api/http/limits.js'

const requestOf = (name: string): string =>
  `POST /${name} HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\nContent-Length: 1\r\n\r\nx`

async function open(t: Test, onRequest: (name: string) => void) {
  const server = fastifyWithSchemasOnDemand({ forceCloseConnections: true })
  t.teardown(() => server.close())
  server.post('/:name', ({ url }) => {
    onRequest(url.slice(1))
    return ''
  })
  const { port } = new URL(await server.listen({ host: '127.0.0.1', port: 0 }))
  return async (): Promise<net.Socket> => {
    const client = net.connect(Number(port), '127.0.0.1').on('error', () => undefined)
    t.teardown(() => client.destroy())
    await Promise.all([once(client, 'connect'), once(server.server, 'connection')])
    return client.resume()
  }
}

await t.test('another caller is answered in between, and all are answered in order', async (t) => {
  const names = Array.from({ length: pipelinedMax + 1 }, (_, n) => String(n))
  const begun: string[] = []
  const connect = await open(t, (name) => {
    if (begun.push(name) === 1) other.write(requestOf('other'))
    if (begun.length > names.length) burst.emit('served')
  })
  const burst = await connect()
  const other = await connect()
  burst.write(names.map(requestOf).join(''))
  await once(burst, 'served')
  t.ok(begun.indexOf('other') < names.length / 2)
  t.strictSame(
    begun.filter((name) => name !== 'other'),
    names,
  )
})

await t.test('a connection with too many waiting requests is closed', async (t) => {
  let begun = 0
  const burst = await (await open(t, () => (begun += 1)))()
  burst.write(requestOf('a').repeat(pipelinedMax + 2))
  await new Promise((resolve) => burst.once('close', resolve))
  t.equal(begun, 1)
})
