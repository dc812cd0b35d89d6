// @integration
import { readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { CountersignError } from '../../../src/base/errors.js'
import { openSealedContent } from '../../../src/client/api/secrets/sealing.js'
import { exampleTeam } from '../example-team.js'

const { cs, carry, write, client } = await exampleTeam(t, { certifies: true })

async function giveIdentity(service: string, name: string): Promise<void> {
  await cs(`sealed key ${service} --out ${name}.identity`)
  await carry(`propose --title Key --set-file /sys/services/${service}=${name}.service.json`)
}

async function opened(at: string, name: string): Promise<unknown> {
  const { content } = (await client.get(at)).value
  const identities = readFileSync(path.join(t.testdirName, `${name}.identity`), 'utf8')
  return content.kind === 'sealed' && openSealedContent(at, content, identities)
}

async function approveAll(): Promise<readonly string[]> {
  const ids = (await client.listChanges({ states: ['OPEN'] })).value.map((one) => one.changeId)
  for (const id of ids) for (const by of ['bob', 'carol']) await cs(`approve ${id} --as ${by}`)
  return ids
}

const binary = new Uint8Array(20_000).fill(0x80)
write('text', 'two\nlines\n')
write('binary', binary)
write('pin.json', '{"password": 123456}')
await giveIdentity('shop', 'old')
await giveIdentity('till', 'till')
await carry(
  'propose --title Hide --set /sys/readers/a={"paths":["/prod/bank/**"],"people":["alice","bob","carol"],"groups":[]}',
)
await carry('propose --title S --seal /prod/shop/both=text --for shop --for till')
for (const at of ['a', 'b'])
  await carry(`propose --title S --seal /prod/shop/${at}=binary --for shop`)
await cs('import pin.json --below /prod/bank/ --seal-secrets shop')
await approveAll()
await giveIdentity('shop', 'new')

await t.test('a node cannot add a service to those that get a secret', async (t) => {
  const list = client.list.bind(client)
  t.teardown(() => Object.assign(client, { list }))
  client.list = async (...given) => {
    const { value, revision } = await list(...given)
    const forged = value.map(({ content, ...entry }) => ({
      ...entry,
      content:
        content.kind === 'sealed' ? { ...content, keyReference: 'age:till/qqqqqqqq' } : content,
    }))
    return { value: forged, revision }
  }
  t.match((await cs('sealed reseal --identity old.identity')).stderr, 'UNPROVEN')
})

await t.test('a key that may not propose is told who runs it', async (t) => {
  t.match(
    (await cs('sealed reseal --identity old.identity --as pipeline')).stderr,
    'A person who may propose',
  )
})

await t.test('what the file does not open is named, and the rest is proposed', async (t) => {
  const { error } = (await cs('sealed reseal /prod/shop/ --identity till.identity --json')).json
  t.match(error, { code: 'CANNOT_OPEN', details: { paths: ['/prod/shop/a', '/prod/shop/b'] } })
  t.same(error.details['proposed'], await approveAll())
  for (const name of ['new', 'till']) t.equal(await opened('/prod/shop/both', name), 'two\nlines\n')
})

await t.test('secrets keep their types, are proposed once, and cannot go back', async (t) => {
  const reseal = async () => (await cs('sealed reseal --identity old.identity --json')).json.result
  const all = ['/prod/bank/password', '/prod/shop/a', '/prod/shop/b']
  t.match(await reseal(), { changes: all.map((at) => ({ paths: [at] })) })
  t.match(await reseal(), { waiting: all.map((at) => ({ path: at })) })
  const ids = await approveAll()
  t.equal(ids.length, 3)
  t.not((await cs(`rollback ${ids[0] ?? ''} --as bob`)).exit, 0)
  t.equal(await opened('/prod/bank/password', 'new'), 123456)
  t.same(await opened('/prod/shop/b', 'new'), binary)
  await t.rejects(opened('/prod/shop/b', 'old'), { code: 'CANNOT_OPEN' })
  t.same(await reseal(), { changes: [], waiting: [], unreadable: [] })
})

await t.test('a secret that is replaced meanwhile is not undone', async (t) => {
  await giveIdentity('till', 'till2')
  const notAfter = client.notAfter.bind(client)
  write('later', 'later')
  client.notAfter = async () => {
    Object.assign(client, { notAfter })
    await carry('propose --title S --seal /prod/shop/both=later --for shop --for till')
    return notAfter()
  }
  t.match((await cs('sealed reseal --identity till.identity')).stderr, 'STALE_BASE')
  t.equal(await opened('/prod/shop/both', 'till2'), 'later')
})

await t.test('the list says what the caller may not read', async (t) => {
  client.get = () => Promise.reject(new CountersignError('NOT_A_READER', 'No.'))
  t.match((await cs('sealed list /prod/bank/x/')).stderr, '/prod/bank/** are left out')
})
