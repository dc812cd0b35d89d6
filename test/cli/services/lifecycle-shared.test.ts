// @integration
/** Services that share a prefix and a secret are renamed and retired, one after the other. */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { openStates } from '../../../src/core/approval/index.js'
import { generateIdentity, openSealedJson, valueOf } from '../../../src/client/api/index.js'
import type { ServiceDetail } from '../../../src/domain/queries/index.js'
import { exampleTeam } from '../example-team.js'

const { cs, write, client, pass } = await exampleTeam(t, { certifies: true })
const running = new Set<string>()
client.getService = ({ name }) => {
  const cells = [{ record: name, states: { applied: running.has(name) ? 1 : 0 } }]
  return Promise.resolve({ value: { name, cells } as unknown as ServiceDetail, revision: 0 })
}

async function run(line: string): Promise<Record<string, unknown>> {
  const { ok, result, error } = (await cs(`${line} --json`)).json
  if (!ok) throw new Error(`${line}: ${error.message}`)
  return result
}

async function carry(line: string): Promise<Record<string, unknown>> {
  const result = await run(line)
  const ids = (await client.listChanges({ states: openStates })).value.map((one) => one.changeId)
  for (const by of ['bob', 'carol']) await run(`approve ${ids.reverse().join(' ')} --as ${by}`)
  await pass(1000)
  return result
}

const put = (at: string, value: unknown) =>
  carry(`propose --title Put --set ${at}=${JSON.stringify(value)}`)
const valueAt = async (at: string): Promise<unknown> =>
  valueOf((await client.get(at)).value.content)
const pathsIn = async (prefix: string): Promise<string[]> =>
  (await client.list(prefix)).value.map((one) => one.path)

const secret = '/prod/mail/PASSWORD'
async function opened(file: string): Promise<unknown> {
  const { content } = (await client.get(secret)).value
  const identity = readFileSync(path.join(t.testdirName, file), 'utf8')
  return content.kind === 'sealed' && openSealedJson(secret, content, identity)
}

// The shared prefix looks as if it were named after the last of them, whose own one does not.
for (const [name, own] of Object.entries({ shop: '/prod/shop', 'mail-sender': '/prod/outbox' })) {
  const { secret: identity, recipient } = await generateIdentity()
  write(`${name}.identity`, identity)
  const scope = ['/prod/mail/**', `${own}/**`]
  await put(`/sys/people/${name}`, {
    id: name,
    displayName: name,
    kind: 'service',
    status: 'active',
    scope,
  })
  const oneWay = name === 'shop' && { oneWay: ['/prod/mail/FORMAT'] }
  await put(`/sys/services/${name}`, {
    name,
    reads: [own, '/prod/mail'],
    calls: [],
    recipient,
    ...oneWay,
  })
  await put(`${own}/POOL`, 1)
}
const schema = { paths: ['/prod/mail/HOST'], schema: { type: 'string' } }
await put('/sys/schemas/mail', schema)
for (const word of ['first', 'second']) write(word, word)
await carry(`propose --title Secret --seal ${secret}=first`)

await t.test('a rename keeps the default prefixes, and all open the shared secret', async (t) => {
  running.add('shop')
  t.match((await cs('services rename shop store')).stderr, `--seal ${secret}=FILE`)
  await carry('services rename shop store --identity shop.identity')
  t.match(await valueAt('/sys/services/store'), { reads: ['/prod/store', '/prod/mail'] })
  t.match(await run('sealed list'), { values: [{ services: ['mail-sender', 'shop', 'store'] }] })
  for (const file of ['store-keys/sealed/store.identity', 'mail-sender.identity'])
    t.equal(await opened(file), 'first')
  const own = await run('propose --title Own --seal /prod/store/TOKEN=second')
  for (const by of ['bob', 'carol']) await run(`approve ${String(own['changeId'])} --as ${by}`)
  const { secrets, changeId } = await run('person remove shop')
  t.match(
    secrets,
    [{ path: secret }, { path: '/prod/store/TOKEN' }],
    'both names have one identity',
  )
  await run(`withdraw ${String(changeId)}`)
  running.clear()
  await run('services retire shop')
  await pass(1000)
  t.strictSame(await pathsIn('/prod/shop/'), [])
})

await t.test('after a retirement, the shared secret is rotated and rolled back', async (t) => {
  const { secrets, remarks } = await carry('services retire store')
  t.match(secrets, [{ path: secret, why: 'known', command: /PASSWORD --roll/ }])
  t.match(String(remarks), '/prod/mail/FORMAT will no longer be one-way')
  t.match((await cs('sealed list')).stdout, /seal again: [a-z, ]*store retired/)
  const { changeId } = await carry(`propose --title Rotation --seal ${secret}=second`)
  await t.rejects(opened('shop.identity'), { code: 'CANNOT_OPEN' })
  t.equal(await opened('mail-sender.identity'), 'second')
  await carry(`rollback ${String(changeId)} --propose`)
  t.equal(await opened('mail-sender.identity'), 'first')
})

await t.test('the last reader leaves the shared prefix, also in a second run', async (t) => {
  t.match(String((await carry('services retire mail-sender'))['remarks']), 'holds shared values')
  t.strictSame((await run('services retire mail-sender'))['changes'], [])
  t.strictSame(await pathsIn('/prod/'), [secret])
  t.same(await valueAt('/sys/schemas/mail'), schema)
})
