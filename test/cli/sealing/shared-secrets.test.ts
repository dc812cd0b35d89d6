// @integration
import { limits } from '../../../src/core/approval/index.js'
import t from 'tap'
import { sharingTeam } from '../sharing-team.js'

const { cs, carry, write, client, set, addServices, documentAt, sealedFor, approveAll } =
  await sharingTeam(t)
const path = '/prod/shared/PASSWORD'
const rotation = `propose --title Rotate --seal ${path}=secret`
await addServices(['cart', 'shop'], '/prod/shared/')

async function setStatus(id: string, status: string): Promise<void> {
  await set({ [`/sys/people/${id}`]: { ...(await documentAt(`/sys/people/${id}`)), status } })
}

await t.test('one change moves a secret to a shared prefix, for all its readers', async (t) => {
  await carry('propose --title Own --seal /prod/shop/PASSWORD=secret')
  await carry(`${rotation} --delete /prod/shop/PASSWORD`)
  t.equal(await sealedFor(path), 'cart shop')
  await t.rejects(client.get('/prod/shop/PASSWORD'), { code: 'UNKNOWN_PATH' })
})

await t.test('readers that join before the approval are added with any identity', async (t) => {
  await cs(rotation)
  await addServices(['mail', 'till'], '/prod/shared/')
  t.match((await cs('sealed reseal --identity cart.identity')).stderr, 'is open and writes it')
  t.equal(await approveAll(), 1)
  t.match((await cs('sealed list --for till --json')).json.result, {
    values: [{ path, state: 'seal-again', missing: ['mail', 'till'] }],
  })
  await cs('sealed reseal --for till --identity cart.identity')
  await approveAll()
  t.equal(await sealedFor(path), 'cart shop till', '--for adds no other reader')
  await cs('sealed reseal --identity till.identity')
  await approveAll()
  t.match((await cs(`sealed open ${path} --identity mail.identity`)).stdout, 'Zp7c-first')
  await cs('sealed reseal --identity till.identity')
  t.equal(await approveAll(), 0)
})

await t.test('a new secret goes to the present readers, also from a file', async (t) => {
  const importToken = async (token: string): Promise<void> => {
    write('shared.env', `API_TOKEN=${token}\n`)
    await cs('import shared.env --below /prod/shared/')
    await approveAll()
  }
  await importToken('Zp7c-one-81kd')
  t.equal(await sealedFor('/prod/shared/API_TOKEN'), 'cart mail shop till')
  await setStatus('mail', 'suspended')
  await setStatus('till', 'removed')
  await addServices(['bare', 'news'], '/prod/shared/')
  await set({ '/sys/services/bare': { name: 'bare', reads: [], calls: [] } })
  t.match((await cs(rotation)).stderr, /bare has no key[^]*mail is suspended/)
  await importToken('Zp7c-two-92le')
  for (const at of [path, '/prod/shared/API_TOKEN']) t.equal(await sealedFor(at), 'cart news shop')
  await setStatus('mail', 'active')
  t.match((await cs('sealed list --json')).json.result, { values: [{ missing: ['mail'] }] })
})

await t.test('a service that only has the scope is added to no secret unasked', async (t) => {
  await addServices(['bank'])
  write('bank.env', 'API_TOKEN=Zp7c-one-81kd\n')
  await cs('import bank.env --below /prod/bank/')
  await approveAll()
  await addServices(['audit'], '/prod/bank/')
  await set({ '/sys/services/audit': { ...(await documentAt('/sys/services/audit')), reads: [] } })
  t.match((await cs('sealed list /prod/bank/ --json')).json.result, {
    values: [{ state: 'current' }],
  })
  write('bank.env', 'API_TOKEN=Zp7c-two-92le\n')
  await cs('import bank.env --below /prod/bank/')
  t.equal(await approveAll(), 1)
  t.equal(await sealedFor('/prod/bank/API_TOKEN'), 'bank')
  await cs('sealed reseal --for audit --identity bank.identity')
  await approveAll()
  t.equal(await sealedFor('/prod/bank/API_TOKEN'), 'audit bank')
})

await t.test('the rotation after a removal includes a reader that has joined since', async (t) => {
  await addServices(['old', 'stays'], '/prod/smtp/')
  await carry('propose --title Seal --seal /prod/smtp/KEY=secret')
  await addServices(['new'], '/prod/smtp/')
  const { stdout, stderr } = await cs('person remove old')
  await approveAll()
  const [printed = ''] = /propose --seal \/prod\/smtp\/KEY .*/.exec(stdout + stderr) ?? []
  t.notMatch(printed, '--for', 'the readers are not taken on the word of one node')
  await carry(printed.replace('/KEY', '/KEY=secret'))
  t.equal(await sealedFor('/prod/smtp/KEY'), 'new stays')
})

await t.test('a node cannot invent a reader', async (t) => {
  await addServices(['spy'])
  const list = client.list.bind(client)
  t.teardown(() => Object.assign(client, { list }))
  client.list = async (...given) => {
    const answer = await list(...given)
    if (given[0] !== '/sys/people/') return answer
    return JSON.parse(JSON.stringify(answer).replace('/prod/spy/', '/prod/')) as typeof answer
  }
  for (const line of [rotation, 'sealed reseal --for spy --identity shop.identity'])
    t.match((await cs(line)).stderr, 'UNPROVEN')
})

await t.test(
  'a secret is rotated for a hundred services, and one too many is refused beforehand',
  async (t) => {
    const names = Array.from({ length: limits.sealedServicesMax + 1 }, (_, at) => `app-${at + 100}`)
    const line = 'propose --title Many --seal /prod/many/PASSWORD=secret'
    await addServices(names.slice(0, 8), '/prod/many/')
    await carry(line)
    for (let at = 8; at < limits.sealedServicesMax; at += 30)
      await addServices(names.slice(at, at + 30), '/prod/many/')
    await carry(line)
    t.equal(await sealedFor('/prod/many/PASSWORD'), names.slice(0, -1).join(' '))
    t.match(
      (await cs('sealed open /prod/many/PASSWORD --identity app-227.identity')).stdout,
      'Zp7c',
    )
    t.match(
      (await cs('invite late --reads /prod/late/ --reads /prod/many/')).stderr,
      'no room for late',
    )
    await addServices(names.slice(-1), '/prod/many/')
    t.match((await cs(line)).stderr, /for 129 services[^]*several prefixes/)
  },
)

await t.test('a secret is listed while it is in its first stage', async (t) => {
  const stages = [
    { share: 10, bake: '1h' },
    { share: 100, bake: '1h' },
  ]
  const rules = [{ id: 'staged', paths: ['/prod/cart/**'], stages }]
  await set({ '/sys/policies/staged': { format: 1, rules } })
  await carry('propose --title Staged --seal /prod/cart/KEY=secret')
  await t.rejects(client.get('/prod/cart/KEY'), { code: 'UNKNOWN_PATH' })
  t.match((await cs('sealed list /prod/cart/')).stdout, '/prod/cart/KEY')
})
