// @integration
/** A provider whose clock differs from the node's, or which changes its key. */
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { SignJWT } from 'jose'
import t, { type Test } from 'tap'
import { Provider } from '../../../src/client/login/index.js'

const newKey = (kid: string) => ({ kid, ...generateKeyPairSync('ec', { namedCurve: 'P-256' }) })
const start = { state: 'state', nonce: 'nonce', verifier: 'v'.repeat(43) }
const callback = new URL('https://page.example/?code=1&state=state')

async function openProvider(t: Test) {
  const far = { key: newKey('one'), idToken: '', keyFetches: 0, authorization: '' }
  const server = createServer(({ url, headers }, response) => {
    if (url === '/token') far.authorization = headers.authorization ?? ''
    if (url === '/jwks') far.keyFetches += 1
    const answers: Record<string, object> = {
      '/jwks': { keys: [{ ...far.key.publicKey.export({ format: 'jwk' }), kid: far.key.kid }] },
      '/token': { access_token: 'a', token_type: 'bearer', id_token: far.idToken },
    }
    const metadata = {
      issuer,
      jwks_uri: `${issuer}/jwks`,
      token_endpoint: `${issuer}/token`,
      id_token_signing_alg_values_supported: ['ES256'],
    }
    response.setHeader('content-type', 'application/json')
    response.end(JSON.stringify(answers[url ?? ''] ?? metadata))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  const issuer = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const mint = (aheadSeconds = 0, { kid, privateKey } = far.key): Promise<string> => {
    const iat = Math.floor(Date.now() / 1000) + aheadSeconds
    const holder = { sub: 'dana', email: 'dana@corp.example', groups: ['eng'], nonce: start.nonce }
    return new SignJWT({ ...holder, iss: issuer, aud: 'c', iat, nbf: iat, exp: iat + 60 })
      .setProtectedHeader({ alg: 'ES256', kid })
      .sign(privateKey)
  }
  return { far, mint, provider: new Provider({ issuer, clientId: 'c', groups: ['eng'] }) }
}

await t.test('the clocks may differ by minutes, and by no more', async (t) => {
  const { far, mint, provider } = await openProvider(t)
  const redeem = async (aheadSeconds: number): Promise<string> => {
    far.idToken = await mint(aheadSeconds)
    return provider.redeem(callback, start, 'secret')
  }
  for (const ahead of [-240, 240]) t.equal(await redeem(ahead), far.idToken)
  for (const ahead of [-600, 600]) await t.rejects(redeem(ahead), { code: 'LOGIN_REFUSED' })
})

await t.test(
  'the header escapes only what it must, for providers that decode nothing',
  async (t) => {
    const { far, mint, provider } = await openProvider(t)
    far.idToken = await mint()
    await provider.redeem(callback, start, 'gto_a-b.c:d')
    t.equal(far.authorization, `Basic ${btoa('c:gto_a-b.c%3Ad')}`)
  },
)

await t.test('a new key works at once, and the dropped one no longer does', async (t) => {
  const { far, mint, provider } = await openProvider(t)
  const old = await mint()
  await provider.verify(old, start.nonce)
  far.key = newKey('two')
  t.match(await provider.verify(await mint(), start.nonce), { email: 'dana@corp.example' })
  await t.rejects(provider.verify(old, start.nonce), { code: 'EXPIRED' })
})

await t.test('tokens with unknown keys share their requests to the provider', async (t) => {
  const { far, mint, provider } = await openProvider(t)
  await provider.verify(await mint(), start.nonce)
  const unknown = await mint(0, newKey('other'))
  const refused = () => t.rejects(provider.verify(unknown, start.nonce), { code: 'EXPIRED' })
  await Promise.all(Array.from({ length: 20 }, refused))
  t.equal(far.keyFetches, 2)
})
