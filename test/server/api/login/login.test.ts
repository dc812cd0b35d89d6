// @integration
/** What a login gives, and what the provider's administrator, a node and a removed member get out of it. */
import path from 'node:path'
import t from 'tap'
import {
  clientSecret,
  logIn,
  LoginProvider,
  sessionOf,
} from '../../../../cluster/testing/harness/login-provider.js'
import { reservePort } from '../../../../cluster/testing/harness/ports.js'
import { nonceOf } from '../../../../src/client/api/invitations/index.js'
import { privacy } from '../../../../src/core/approval/index.js'
import { shortCode } from '../../../../src/core/signing/index.js'
import { generateSigner, readKeyFile } from '../../../../src/core/signing/key-file.js'
import { signSession } from '../../../../src/server/api/login/session-token.js'
import { makeKeyRequest } from '../../../../src/tasks/provisioning/index.js'
import { run } from '../../../cli/terminal.js'
import { askEverything, leakIn } from '../access/every-route.js'
import { serveClusterWith } from '../access/served-cluster.js'

const port = await reservePort()
const place = { node: `http://127.0.0.1:${port}`, page: `http://localhost:${port}/` }
const provider = await LoginProvider.open([place.page])
t.teardown(() => provider.stop())
const workingDirectory = t.testdir({ secret: clientSecret })
const environment = {
  COUNTERSIGN_LISTEN_PAGE: `127.0.0.1:${port}`,
  COUNTERSIGN_ADVERTISE_PAGE: place.page,
  COUNTERSIGN_ACCESS_LOGIN_SECRET_FILE: path.join(workingDirectory, 'secret'),
}
const cluster = await serveClusterWith({ environment }, workingDirectory, '--private')
const { carry, propose, countersign, tried, client } = cluster
const { clusterId } = await cluster.readerOf('alice')

const write = (at: string, value: unknown): Promise<string> =>
  carry('propose', '--title=Access', `--set=${at}=${JSON.stringify(value)}`)
const admit = (...groups: readonly string[]): Promise<string> =>
  write(privacy.path, { ...privacy.document, login: provider.readers(...groups) })
const cookieOf = async (email: string): Promise<string> =>
  sessionOf(await logIn(provider, place, email))
/** An ingress adds this header. */
const headers = { 'x-forwarded-for': '192.0.2.1', 'content-type': 'application/json' }
const read = async (cookie: string, at = '/prod/last'): Promise<number> =>
  (await fetch(`${place.node}/values/current?path=${at}`, { headers: { ...headers, cookie } }))
    .status
const printed = async (...words: readonly string[]): Promise<string> => {
  const { stdout, stderr } = await run(words, { workingDirectory })
  return (stdout + stderr).replace(/\s+/g, ' ')
}

await t.test('there is no login until people have approved one', async (t) => {
  t.match(await (await logIn(provider, place, 'dana@corp.example')).text(), 'has no login')
  t.equal(await read(''), 401)
  t.strictSame(await (await fetch(`${place.node}/example`)).json(), { people: [] })
})

await admit('engineering')
const payments = { paths: ['/prod/payments/**'], people: [], groups: ['operators'] }
await write('/sys/readers/payments', { ...payments, login: provider.readers('payments') })
await write('/sys/readers/staff', {
  paths: ['/prod/staff/**'],
  people: [],
  groups: [],
  members: true,
})
await carry('propose', '--title=Canary', '--set=/prod/staff/canary=canary')
await carry('propose', '--title=Canary', '--set=/prod/payments/canary=canary')
const open = await propose('propose', '--title=Canary open', '--set=/prod/payments/canary=more')
const last = await carry('propose', '--title=Last', '--set=/prod/last=the-end')

await t.test('a login reads what names its groups, and no route tells it more', async (t) => {
  await carry('person', 'rename', 'bob', '--account=email:bob@corp.example')
  // The administrator can log in as any member.
  const cookie = await cookieOf('bob@corp.example')
  t.equal(await read(cookie), 200)
  const subjects = {
    ...cluster,
    last,
    logPaths: (await cluster.readLog()).logPaths,
    prefixes: ['/', '/prod/', '/prod/payments/', '/prod/staff/'],
    paths: ['/prod/payments/canary', '/prod/staff/canary'],
    messages: await cluster.messagesAbout(open, '/prod/last'),
  }
  const onPage = { ...cluster.place, url: place.node, cookie }
  for await (const [name, answers] of askEverything(subjects, onPage, undefined))
    t.equal(leakIn(answers.replace(/\/prod\/\w+\/canary/g, ''), /canary/i), undefined, name)

  provider.accounts.set('pat@corp.example', { groups: ['engineering', 'payments', 'chess'] })
  const pat = await cookieOf('pat@corp.example')
  t.strictSame(
    [await read(pat, '/prod/payments/canary'), await read(pat, '/prod/staff/canary')],
    [200, 401],
  )
})

await t.test('an address that the provider calls unverified reads by its groups', async (t) => {
  provider.accounts.set('una@corp.example', { email_verified: false })
  t.equal(await read(await cookieOf('una@corp.example')), 200)
})

await t.test('a session ends with its time, its group and its member', async (t) => {
  const nodeKey = await readKeyFile(
    path.join(workingDirectory, '.countersign/nodes/node-1/node.key.pem'),
    {},
  )
  const body = {
    clusterId,
    node: 'node-1',
    notAfter: Date.now() + 3_600_000,
    email: 'dana@corp.example',
    login: provider.readers('engineering'),
  }
  const readWith = (more: object, key = nodeKey): Promise<number> =>
    read(`other=1; countersign-${clusterId.slice(0, 8)}=${signSession({ ...body, ...more }, key)}`)
  t.equal(await readWith({}), 200)
  for (const [name, more] of Object.entries({
    expired: { notAfter: Date.now() - 1 },
    'too long': { notAfter: Date.now() + 9 * 3_600_000 },
    'another cluster': { clusterId: '0'.repeat(64) },
    'no member node': { node: 'node-9' },
    'another provider': { login: { ...body.login, issuer: 'https://other.example' } },
  }))
    t.equal(await readWith(more), 401, name)
  t.equal(await readWith({}, generateSigner()), 401, 'another key')

  const cookie = await cookieOf('dana@corp.example')
  await admit('staff')
  t.equal(await read(cookie), 401, 'its group is no longer named')
  await admit('engineering')

  await countersign('key', 'new', '--as=dana')
  await carry('person', 'add', 'dana')
  const removal = await printed('person', 'remove', 'dana', '--as=alice', '--yes')
  t.match(removal, 'can still read by logging in')
  const [changeId = ''] = /[0-9a-f]{32}/.exec(removal) ?? []
  for (const who of ['bob', 'carol']) await countersign('approve', changeId, `--as=${who}`)
  t.equal(await read(cookie), 200, 'the nodes do not guess whose address it is')
  await carry('person', 'rename', 'dana', '--account=email:dana@corp.example')
  t.equal(await read(cookie), 401)
  t.match(await (await logIn(provider, place, 'DANA@corp.example')).text(), 'who is removed')
})

async function requestOf(person: string, email: string, claims: object = {}) {
  const holder = { clusterId, person, nowMs: Date.now() }
  const key = await makeKeyRequest(holder, generateSigner(), ['approve', 'propose'])
  const idToken = await provider.mint(email, { nonce: nonceOf({ ...holder, ...key }), ...claims })
  return { idToken, key }
}

const handIn = async (request: object): Promise<string> =>
  (
    await fetch(`${place.node}/join-requests`, {
      method: 'POST',
      headers,
      body: JSON.stringify(request),
    })
  ).text()

await t.test('only the provider can make a request, and only for a new person', async (t) => {
  const erin = await requestOf('erin', 'erin@corp.example')
  const stranger = await LoginProvider.open([place.page])
  t.teardown(() => stranger.stop())
  const nonce = nonceOf({ clusterId, person: 'erin', keyId: erin.key.keyId })
  const forged = await stranger.mint('erin@corp.example', { iss: provider.issuer, nonce })
  const weekAgo = Math.floor(Date.now() / 1000) - 8 * 86_400
  const cases = [
    [
      { ...(await requestOf('erin', 'erin@corp.example')), idToken: erin.idToken },
      'for another key',
    ],
    [{ ...erin, idToken: forged }, 'signature verification failed'],
    [{ ...erin, idToken: 'a.b.c' }, 'LOGIN_REFUSED'],
    [await requestOf('erin', 'erin@corp.example', { aud: 'wiki' }), 'LOGIN_REFUSED'],
    [await requestOf('erin', 'erin@corp.example', { azp: 'wiki' }), 'for another client'],
    [await requestOf('erin', 'erin@corp.example', { groups: ['sales'] }), 'in no group'],
    [await requestOf('erin', 'erin@corp.example', { iat: weekAgo }), 'EXPIRED'],
    [await requestOf('carol', 'carol@corp.example'), 'a login adds no key to a member'],
    [await requestOf('robert', 'bob@corp.example'), 'belongs to bob already'],
  ] as const
  for (const [request, why] of cases) t.match(await handIn(request), why)
  t.strictSame(await client.mailbox.list(undefined, {}), [])
})

await t.test('a member proposes a request in the terminal, and approvers check it', async (t) => {
  // The token has expired, as it will have when people get to it.
  const iat = Math.floor(Date.now() / 1000) - 86_400
  const frank = await requestOf('frank', 'frank@corp.example', { iat, exp: iat + 60 })
  t.equal(
    await handIn({ ...frank, key: { ...frank.key, accounts: ['github:bob'] } }),
    '{"rivals":[]}',
  )
  t.match(await handIn({ ...frank, idToken: 'a.b.c' }), 'LOGIN_REFUSED', 'junk is not passed on')
  t.match(
    await printed('inbox', '--as=alice'),
    'frank asks to join after a login as frank@corp.example',
  )
  const changeId = await propose('person', 'add', 'frank', '--group=operators')
  const review = await printed('show', changeId, '--as=bob')
  t.match(review, `${provider.issuer} confirms that frank@corp.example logged in`)
  t.match(review, `logged in on ${new Date(iat * 1000).toISOString().slice(0, 10)}`)
  t.match(review, /second vote, because these have no address in the cluster: alice,? (and )?carol/)
  t.notMatch(review, /whether they were shown|github|credentials/)
  for (const part of frank.idToken.split('.')) t.notMatch(review, part.slice(0, 16))

  provider.stop()
  t.match(
    await printed('show', changeId, '--as=bob'),
    /Ask frank whether .* proves nothing: The login provider/,
  )
  for (const who of ['bob', 'carol']) await countersign('approve', changeId, `--as=${who}`)
  t.match((await client.get('/sys/people/frank')).value.content, {
    value: { accounts: ['email:frank@corp.example', /^login:/] },
  })
  await provider.start()
})

await t.test('another address neither outlives a removal nor joins again', async (t) => {
  provider.accounts.set('frank@corp.example', { email: 'franky@corp.example' })
  t.match(await handIn(await requestOf('franky', 'frank@corp.example')), 'belongs to frank already')
  const cookie = await cookieOf('frank@corp.example')
  t.equal(await read(cookie), 200)
  await carry('person', 'remove', 'frank')
  t.equal(await read(cookie), 401)
  t.match(await (await logIn(provider, place, 'frank@corp.example')).text(), 'who is removed')
})

await t.test('a removed member who has only an address cannot edit it to read', async (t) => {
  provider.accounts.set('dana@corp.example', { email: 'new@corp.example', email_verified: false })
  t.teardown(() => provider.accounts.delete('dana@corp.example'))
  const answer = await logIn(provider, place, 'dana@corp.example')
  t.match(await answer.text(), 'could be that of a removed member')
})

await t.test('an address that is not verified reads, and spares no fingerprint', async (t) => {
  // Entra sends up to 200 groups.
  const groups = ['engineering', ...Array.from({ length: 199 }, () => crypto.randomUUID())]
  provider.accounts.set('ida@corp.example', { email_verified: undefined, groups })
  t.equal(await read(await cookieOf('ida@corp.example')), 200)
  t.equal(await handIn(await requestOf('ida', 'ida@corp.example')), '{"rivals":[]}')
  const review = await printed('show', await propose('person', 'add', 'ida'), '--as=bob')
  t.match(review, /Ask ida whether .* has not verified their address ida@corp.example/)
  t.notMatch(review, 'confirms')
})

await t.test('once the provider has dropped its key, only the fingerprint counts', async (t) => {
  const jo = await requestOf('jo', 'jo@corp.example')
  await handIn(jo)
  provider.hasDroppedKey = true
  t.teardown(() => (provider.hasDroppedKey = false))
  t.match(
    await printed('person', 'add', 'jo', '--as=alice', '--yes'),
    /can no longer confirm .* Nothing was proposed.* person add jo --fingerprint FINGERPRINT/,
  )
  const changeId = await propose('person', 'add', 'jo', `--fingerprint=${shortCode(jo.key.keyId)}`)
  const review = await printed('show', changeId, '--as=bob')
  t.match(review, /Ask jo whether .* proves nothing: The provider does not have the key/)
  t.notMatch(review, 'jo@corp.example', 'nothing is taken from the token')
})

await t.test("another login for somebody's key does not replace their request", async (t) => {
  const kim = await requestOf('kim', 'kim@corp.example')
  await handIn(kim)
  const nonce = nonceOf({ clusterId, person: 'kim', keyId: kim.key.keyId })
  await handIn({ ...kim, idToken: await provider.mint('lee@corp.example', { nonce }) })
  const changeId = await propose('person', 'add', 'kim')
  t.match(await printed('show', changeId, '--as=bob'), 'confirms that kim@corp.example')
})

await t.test('a request waits again after a withdrawal, unless it was rejected', async (t) => {
  const max = await requestOf('max', 'max@corp.example')
  await handIn(max)
  await countersign('withdraw', await propose('person', 'add', 'max'), '--as=alice')
  t.match(await printed('inbox', '--as=alice'), 'max asks to join')
  const changeId = await propose('person', 'add', 'max')
  await countersign('reject', changeId, '--reason=Not expected', '--as=bob')
  await countersign('withdraw', changeId, '--as=alice')
  t.notMatch(await printed('inbox', '--as=alice'), 'max asks to join')
  t.match(await handIn(max), 'was rejected')
})

await t.test(
  'rival requests are told apart, and one address cannot fill the mailbox',
  async (t) => {
    for (const id of ['grace', 'grace', 'grace', 'grace'])
      await handIn(await requestOf(id, 'grace@corp.example'))
    t.match(await client.mailbox.list(undefined, {}), { length: 3, 0: { isContested: true } })
    t.match(
      (await tried('person', 'add', 'grace', '--as=alice')).stdout,
      '3 requests ask to join as grace',
    )
  },
)

await t.test("a stranger's bad codes use up only the logins of that address", async (t) => {
  const start = { state: 'a', nonce: 'a', verifier: 'v'.repeat(43) }
  const callback = `${place.page}?code=x&state=a&iss=${provider.issuer}`
  const body = JSON.stringify({ ...start, callback })
  const tries = Array.from({ length: 40 }, async (_, at) => {
    const forwarded = { ...headers, 'x-forwarded-for': `198.51.100.${at}, 192.0.2.9:${1000 + at}` }
    return (await fetch(`${place.node}/login`, { method: 'POST', headers: forwarded, body })).status
  })
  t.strictSame([...new Set(await Promise.all(tries))].sort(), [403, 429])
  t.equal(await read(await cookieOf('pat@corp.example')), 200)
})

await t.test('a client that is registered for the secret in a header logs in too', async (t) => {
  provider.refusesSecretInForm = true
  t.equal(await read(await cookieOf('pat@corp.example')), 200)
})

await t.test('the port closes when the cluster is no longer private', async (t) => {
  const events = await fetch(`${place.node}/events`)
  const ended = t.rejects(events.text())
  await carry('propose', '--title=Open', `--delete=${privacy.path}`)
  await ended
  t.equal(await read(''), 403)
  t.equal((await fetch(`${place.node}/healthz`)).status, 200)
})
