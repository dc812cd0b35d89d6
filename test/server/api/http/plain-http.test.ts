/** Which requests a private cluster refuses, by where they come from. */
import Fastify, { type InjectOptions } from 'fastify'
import t from 'tap'
import { CountersignError } from '../../../../src/base/errors.js'
import {
  addFailures,
  addProbes,
  onPagePort,
  refusePlainHttp,
} from '../../../../src/server/api/http/index.js'
import type { PresentState } from '../../../../src/server/node/ports/index.js'

async function answerTo(request: InjectOptions, { isPrivate = true, isPagePort = false } = {}) {
  const server = Fastify()
  const present = { filterFor: () => ({ isOutsider: isPrivate }) } as unknown as PresentState
  server.addHook('onRequest', ({ raw }, _reply, done) => {
    if (isPagePort) onPagePort.add(raw)
    done()
  })
  refusePlainHttp(server, present, 'Use https.')
  addProbes(server, { isReady: () => true })
  for (const url of ['/status', '/metrics']) server.all(url, () => ({}))
  server.get('/value', () => {
    throw new CountersignError('TOKEN_NEEDED', 'Send a token.')
  })
  addFailures(server, [], (error) => t.error(error))
  const answer = await server.inject({ url: '/status', remoteAddress: '192.0.2.1', ...request })
  return answer.json<{ error?: { code: string } }>().error?.code ?? 'served'
}

const token = { authorization: 'Bearer abc' }
const proxied = (protocol: string) => ({ ...token, 'x-forwarded-proto': protocol })

await t.test('another machine can send no token, session or message', async (t) => {
  for (const request of [
    { headers: token },
    { headers: { 'countersign-token': 'abc' } },
    { headers: { cookie: 'theme=dark; countersign-0123abcd=abc' } },
    { headers: { cookie: 'theme=dark;countersign-0123abcd=abc' } },
    { method: 'POST' as const },
  ]) {
    t.equal(await answerTo(request), 'TLS_NEEDED')
    t.equal(await answerTo(request, { isPrivate: false }), 'served', 'an open cluster takes it')
    t.equal(await answerTo({ ...request, remoteAddress: '127.0.0.1' }), 'served')
  }
})

await t.test('another machine is asked for TLS, and not for a token', async (t) => {
  t.equal(await answerTo({ url: '/value' }), 'TLS_NEEDED')
  t.equal(await answerTo({ url: '/value', remoteAddress: '127.0.0.1' }), 'TOKEN_NEEDED')
})

await t.test('monitors need no TLS', async (t) => {
  t.equal(await answerTo({}), 'served')
  for (const url of ['/healthz', '/readyz', '/metrics'])
    t.equal(await answerTo({ url, headers: token }), 'served', url)
  t.equal(await answerTo({ url: '/', method: 'OPTIONS' }), 'served')
})

await t.test('only the page port takes the word of a proxy on another machine', async (t) => {
  const isPagePort = true
  t.equal(await answerTo({ headers: proxied('https') }), 'TLS_NEEDED')
  t.equal(await answerTo({ headers: proxied('https') }, { isPagePort }), 'served')
  for (const headers of [token, proxied('http'), proxied('https, http')])
    t.equal(await answerTo({ headers }, { isPagePort }), 'TLS_NEEDED')
})

await t.test('a proxy on this machine is refused if it was reached without TLS', async (t) => {
  const remoteAddress = '127.0.0.1'
  t.equal(await answerTo({ remoteAddress, headers: proxied('https') }), 'served')
  t.equal(await answerTo({ remoteAddress, headers: proxied('http') }), 'TLS_NEEDED')
})
