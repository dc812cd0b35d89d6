// @integration
/** The local port: who may ask it, where it listens, and its routes of /config. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import http from 'node:http'
import os from 'node:os'
import path from 'node:path'
import t from 'tap'
import { markSealed } from '../../../src/client/api/secrets/sealed-mark.js'
import { parseServeAddress, variablesOfPort } from '../../../src/daemons/serve-address.js'
import { eventsOf } from '../../support/flags.js'
import { openPort, token } from './port-harness.js'

const asStream = { accept: 'text/event-stream' }

await t.test('only loopback and sockets are addresses', (t) => {
  const parse = (text: string) => parseServeAddress('--serve', text, '/srv')
  t.strictSame(parse('[::1]:0'), { host: '::1', port: 0 })
  t.strictSame(parse('unix:a.sock'), { path: '/srv/a.sock' })
  t.strictSame(parse('unix:///run/a.sock'), { path: '/run/a.sock' })
  for (const text of ['0.0.0.0:7600', '10.0.0.1:7600', '[::]:1', 'example.com:1', '7600', 'unix:'])
    t.throws(() => parse(text), { code: 'INPUT_INVALID' }, text)
  t.throws(() => parse(`unix:${'a'.repeat(100)}`), { message: /more than 103 bytes/ })
  t.notOk('OFREP_ENDPOINT' in variablesOfPort('unix:///run/a.sock', token))
  t.end()
})

await t.test('all but the health checks need the token', async (t) => {
  const port = await openPort(t)
  const statusOf = async (route: string, init: RequestInit = {}) =>
    (await fetch(port.url + route, init)).status
  t.equal(await statusOf('/healthz'), 200)
  t.equal(await statusOf('/readyz'), 503)
  t.equal((await port.get('/config/prod/shop/a')).status, 503, 'no value is not the same as unset')
  port.serve(5, { a: 1 })
  t.equal(await statusOf('/readyz'), 200)
  const wrong = [
    {},
    { authorization: 'Bearer ' },
    { 'x-api-key': `${token}x` },
    { 'x-api-key': '' },
  ]
  for (const headers of wrong) {
    for (const route of ['/config/prod/shop/a', '/config/', '/ofrep/v1/events', '/nothing'])
      t.equal(await statusOf(route, { headers }), 401, route)
    for (const route of ['/ofrep/v1/evaluate/flags', '/ofrep/v1/evaluate/flags/a'])
      t.equal(await statusOf(route, { headers, method: 'POST' }), 401, route)
  }
  t.equal(await statusOf('/config/prod/shop/a', { headers: { 'x-api-key': token } }), 200)
})

await t.test(
  'it serves the values of its prefixes, with the secrets that are opened',
  async (t) => {
    const port = await openPort(t)
    const sealed = () => markSealed({ ciphertext: 'abc', keyReference: 'age' })
    const stored = { 'db/password': sealed(), other: sealed(), '/prod/shared/region': 'eu' }
    port.serve(5, { ...stored, '/prod/mail/host': 'relay' }, { 'db/password': 'open' })
    const read = async (route: string): Promise<unknown> =>
      (await port.get(`/config${route}`)).json()
    t.equal(await read('/prod/shop/db/password'), 'open')
    t.equal(await read('/prod%2Fshared%2Fregion'), 'eu')
    t.strictSame(await read('/prod/shop/db/?tree'), { password: 'open' })
    t.match(await read('/prod/mail/host'), { error: { code: 'UNKNOWN_PATH' } })
    t.strictSame(await read('/?limit=1&after=/prod/shop/db/password'), {
      revision: 5,
      entries: [
        {
          path: '/prod/shop/other',
          revision: 5,
          sealed: { ciphertext: 'abc', keyReference: 'age' },
        },
      ],
      next: '/prod/shop/other',
    })
  },
)

await t.test('a long list comes whole', async (t) => {
  const port = await openPort(t)
  const many = Object.fromEntries(Array.from({ length: 2500 }, (_, n) => [`v${n}`, n]))
  port.serve(5, many)
  t.strictSame(await (await port.get('/config/prod/shop/?tree')).json(), many)
})

await t.test('streams and long polls follow the replica, also back to older values', async (t) => {
  const port = await openPort(t)
  port.serve(5, { a: 1 })
  const events = eventsOf(await port.get('/config/prod/shop/?since=5', asStream))
  port.serve(9, { a: 2, b: 1 })
  t.match((await events.next()).value, {
    data: { revision: 9, written: [{ value: 2 }, { path: '/prod/shop/b', value: 1 }] },
  })
  const poll = port.get('/config/prod/shop/a?wait=60s', { 'if-none-match': '"9"' })
  port.serve(5, { a: 1 })
  const back = { revision: 10, written: [{ value: 1, revision: 5 }, { deleted: true }] }
  t.match((await events.next()).value, { data: back })
  t.equal(await (await poll).json(), 1)
  const resumed = await port.get('/config/prod/shop/', { ...asStream, 'last-event-id': '9.1' })
  t.match((await eventsOf(resumed).next()).value, { data: back })
  for (const since of [3, 40])
    t.equal((await port.get(`/config/prod/shop/?since=${since}`, asStream)).status, 410)
})

await t.test('a socket that a killed process has left is replaced, and nothing else', async (t) => {
  const folder = mkdtempSync(path.join(os.tmpdir(), 'countersign-port-'))
  t.teardown(() => rmSync(folder, { recursive: true }))
  const socketPath = path.join(folder, 'socket')
  const file = path.join(folder, 'file')
  writeFileSync(file, 'kept')
  const script = `require('net').createServer().listen(process.argv[1], () => console.log('up'))`
  const child = spawn(process.execPath, ['-e', script, socketPath])
  t.teardown(() => void child.kill())
  await once(child.stdout, 'data')
  await t.rejects(openPort(t, { path: socketPath }), { message: /EADDRINUSE/ })
  child.kill('SIGKILL')
  await once(child, 'exit')
  const port = await openPort(t, { path: socketPath })
  port.serve(2, { a: 1 })
  const request = http.get({
    socketPath,
    path: '/config/prod/shop/a',
    headers: { 'x-api-key': token },
  })
  t.match(await once(request, 'response'), [{ statusCode: 200 }])
  await t.rejects(openPort(t, { path: file }), { code: 'INPUT_INVALID' })
  t.equal(readFileSync(file, 'utf8'), 'kept')
})
