// @slow
/**
 * A caller whose key or person is no longer valid reads exactly what an anonymous caller reads, and gets the reason. A
 * token that is itself faulty is refused, because its holder can fix it.
 */
import path from 'node:path'
import t, { type Test } from 'tap'
import { startApi } from '../../../../src/server/api/grpc/index.js'
import { composeReadToken, connect, type ReadAs } from '../../../../src/client/api/index.js'
import type { CountersignError } from '../../../../src/base/errors.js'
import { encodeCanonical, type Json } from '../../../../src/core/signing/index.js'
import { writeKeyFile } from '../../../../src/core/signing/key-file.js'
import { createStatusServer } from '../../../../src/server/api/status-port/server.js'
import { FakeCluster } from '../../../support/fake-cluster.js'
import { AuditHarness } from '../../../support/state-machine/audit-harness.js'
import { run } from '../../../cli/terminal.js'
import { json, signerOf } from '../../../support/state-machine/harness.js'

const quorum = ['bob', 'carol']

async function setup(t: Test) {
  const harness = new AuditHarness({ humans: ['alice', 'bob', 'carol', 'dan'] }, 8)
  harness.tickTo(Date.now())
  for (const path of ['/prod/open', '/prod/secret/a']) {
    harness.carry({ by: 'alice', set: { [path]: `at ${path}` } }, quorum)
  }
  const closed = { paths: ['/prod/secret/**'], people: ['alice'], groups: [] }
  harness.carry(
    { by: 'alice', set: { '/sys/readers/secret': json(closed) }, kind: 'policy' },
    quorum,
  )
  const cluster = new FakeCluster({ harness, size: 1 })
  const node = Object.assign(cluster.first, {
    onApplied: () => ({ close: () => undefined }),
    onLatency: () => ({ close: () => undefined }),
  })
  const audit = { checkpoint: () => null, witnessed: () => null }
  Object.defineProperty(node, 'audit', { value: audit })
  const api = await startApi({
    node,
    listen: '127.0.0.1:0',
    tls: 'plaintext',
    limits: { stopGraceMs: 10, watchProgressMs: 20 },
  })
  cluster.first.clientAddress = api.address
  t.teardown(() => api.stop())
  const http = createStatusServer({ node, listen: '' })
  t.teardown(() => http.close())
  const { clusterId } = harness

  const readAs = (person: string, more: Partial<ReadAs> = {}): ReadAs => ({
    clusterId,
    person,
    signer: signerOf(person),
    ...more,
  })
  const clientOf = (reader?: ReadAs) => {
    const client = connect({
      addresses: [api.address],
      plaintext: true,
      deadlineMs: 5000,
      ...(reader && { readAs: reader }),
    })
    t.teardown(() => {
      client.close()
    })
    return client
  }
  const change = (path: string, fields: object) => {
    const document = json({ ...(harness.value(path) as object), ...fields })
    harness.carry({ by: 'alice', set: { [path]: document } }, quorum)
    cluster.deliver()
  }
  const get = async (url: string, reader?: ReadAs, more: Record<string, string> = {}) => {
    const authorization = reader && `Bearer ${composeReadToken(reader)}`
    const headers = { ...(authorization && { authorization }), ...more }
    return http.inject({ url: `/config${url}`, headers })
  }
  return { address: api.address, harness, cluster, http, readAs, clientOf, change, get }
}

const ways = [
  {
    name: 'a revoked key',
    path: `/sys/keys/${signerOf('alice').keyId}`,
    fields: { status: 'revoked' },
    why: /^The key [0-9a-f]{8} of alice is revoked/,
  },
  {
    name: 'a removed person',
    path: '/sys/people/alice',
    fields: { status: 'removed' },
    why: /^alice is removed/,
  },
  {
    name: 'a suspended person',
    path: '/sys/people/alice',
    fields: { status: 'suspended' },
    why: /^alice is suspended/,
  },
] as const

for (const { name, path, fields, why } of ways) {
  await t.test(`${name} reads what nobody reads, and hears why`, async (t) => {
    const { change, clientOf, readAs, get } = await setup(t)
    const heard: string[] = []
    const alice = clientOf(readAs('alice', { notCounted: (why) => heard.push(why) }))
    const nobody = clientOf()
    t.match(await alice.get('/prod/secret/a'), { value: { path: '/prod/secret/a' } })
    t.same(heard, [])

    change(path, fields)
    t.same(await alice.get('/prod/open'), await nobody.get('/prod/open'))
    t.same(await alice.list('/'), await nobody.list('/'))
    t.equal(heard.length, 2, 'once an answer')
    t.match(heard[0], why)
    const refusal = await alice.get('/prod/secret/a').catch((error: unknown) => error)
    t.match(refusal, { code: 'TOKEN_NEEDED', details: { why, next: /./ } })
    await t.rejects(nobody.get('/prod/secret/a'), { code: 'TOKEN_NEEDED' })

    for (const url of ['/prod/open', '/prod/secret/a', '/prod/', '/']) {
      const mine = await get(url, readAs('alice'))
      const anybodys = await get(url)
      t.equal(mine.statusCode, anybodys.statusCode, url)
      if (mine.statusCode === 200) t.equal(mine.body, anybodys.body, url)
      t.match(mine.headers['countersign-reader'], /^nobody; /)
      t.notOk('countersign-reader' in anybodys.headers)
    }
  })
}

await t.test('somebody who is not registered yet reads as nobody too', async (t) => {
  const { clientOf, readAs, get } = await setup(t)
  const dave = readAs('dave', { signer: signerOf('dave') })
  t.match(await clientOf(dave).get('/prod/open'), { value: { path: '/prod/open' } })
  await t.rejects(clientOf(dave).get('/prod/secret/a'), {
    code: 'TOKEN_NEEDED',
    details: { why: /is not registered/ },
  })
  t.equal((await get('/prod/open', dave)).statusCode, 200)
})

await t.test('a program that must not run on less is refused', async (t) => {
  const { change, clientOf, readAs, get } = await setup(t)
  const { path, fields } = ways[0]
  const service = clientOf(readAs('alice', { isRequired: true }))
  t.match(await service.get('/prod/open'), { value: { path: '/prod/open' } })
  change(path, fields)
  const refused = { code: 'TOKEN_REFUSED', message: /is revoked/ }
  await t.rejects(service.get('/prod/open'), refused)
  await t.rejects(service.list('/prod/'), refused)
  await t.rejects(service.watch({ prefix: '/' }).next(), refused)
  const answer = await get('/prod/open', readAs('alice'), { 'countersign-reader': 'required' })
  t.equal(answer.statusCode, 401)
})

await t.test('an open watch ends with its key, and shows nothing more before', async (t) => {
  const { change, harness, cluster, clientOf, readAs } = await setup(t)
  const events = clientOf(readAs('alice')).watch({ prefix: '/prod/' })
  t.match(await events.next(), { value: { kind: 'started' } })
  const { path, fields } = ways[0]
  change(path, fields)
  harness.carry({ by: 'bob', set: { '/prod/secret/a': 'after it' } }, ['carol', 'dan'])
  cluster.deliver()
  const seen: unknown[] = []
  const end = await (async () => {
    for await (const event of events) seen.push(event)
    return null
  })().catch((error: unknown) => error as CountersignError)
  t.match(end, { code: 'TOKEN_REFUSED', message: /is revoked/ })
  t.notMatch(JSON.stringify(seen), /after it/)
  const again = clientOf(readAs('alice')).watch({ prefix: '/prod/' })
  t.match(await again.next(), { value: { kind: 'started' } }, 'opened again it is that of nobody')
  await again.return?.()
})

await t.test('an open watch ends when its prefix has become restricted', async (t) => {
  const { harness, cluster, clientOf, readAs } = await setup(t)
  const events = clientOf(readAs('alice')).watch({ prefix: '/prod/shop/' })
  t.match(await events.next(), { value: { kind: 'started' } })
  const set = { '/sys/readers/shop': { paths: ['/prod/shop/**'], people: ['bob'], groups: [] } }
  harness.carry({ by: 'bob', set, kind: 'policy' }, ['carol', 'dan'])
  harness.carry({ by: 'bob', set: { '/prod/shop/a': 'after it' } }, ['carol', 'dan'])
  cluster.deliver()
  const readAll = async (): Promise<void> => {
    for await (const { kind } of events) t.equal(kind, 'progress')
  }
  await t.rejects(readAll(), { code: 'NOT_A_READER' })
})

await t.test('an open stream over HTTP ends in the same way', async (t) => {
  const { change, http, readAs } = await setup(t)
  const url = await http.listen({ host: '127.0.0.1', port: 0 })
  const headers = {
    authorization: `Bearer ${composeReadToken(readAs('alice'))}`,
    accept: 'text/event-stream',
  }
  const answer = await fetch(`${url}/config/`, { headers })
  t.equal(answer.status, 200)
  const { path, fields } = ways[0]
  change(path, fields)
  const text = await answer.text()
  t.notMatch(text, /revoked/, 'the change that revoked it comes with the next stream')
})

/** The folder of somebody who works with the command line, with a key of alice. */
async function folderOf(t: Test, { harness, address }: Awaited<ReturnType<typeof setup>>) {
  const { clusterId, genesis } = harness
  const nodes = [{ id: 'node-1', client: address, status: address }]
  const workingDirectory = t.testdir({
    '.countersign': {
      'cluster.json': JSON.stringify({ format: 1, clusterId, name: 'x', ca: 'ca.pem', nodes }),
      'genesis.json': Buffer.from(encodeCanonical(genesis as unknown as Json)),
      'ca.pem': '',
      people: {},
    },
  })
  const keyFile = path.join(workingDirectory, '.countersign/people/alice.key.pem')
  await writeKeyFile(keyFile, signerOf('alice'))
  return workingDirectory
}

await t.test('the command line answers with a revoked key, and warns once', async (t) => {
  const there = await setup(t)
  const workingDirectory = await folderOf(t, there)
  const get = () =>
    run(['get', '/prod/open', '--as', 'alice'], { workingDirectory, plaintext: true })
  t.match(await get(), { exit: 0, stderr: '' })
  there.change(ways[0].path, ways[0].fields)
  const ran = await get()
  t.equal(ran.exit, 0)
  t.equal(ran.stdout, '"at /prod/open"\n')
  t.match(ran.stderr, /^warning: you see only what everybody may read\. The key .* is revoked\./)
})

await t.test('a key that was just made is not used to read', async (t) => {
  const workingDirectory = await folderOf(t, await setup(t))
  const answers = ['a passphrase', 'a passphrase']
  const made = await run(['key', 'new', '--as', 'erin'], {
    workingDirectory,
    plaintext: true,
    answers,
  })
  t.equal(made.exit, 0, made.stderr)
  t.equal(made.asked.length, 2, 'the passphrase and its repetition')
  t.notMatch(made.stderr, /warning/)
  t.match(made.stderr, /person add erin/)
  t.notMatch(made.stderr, /key add erin/, 'the cluster was asked, and does not know erin')
})
