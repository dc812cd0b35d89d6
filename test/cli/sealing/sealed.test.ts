// @integration
/** A secret on its way from the author's machine to the file of a service; docs/guides/secrets.md tells it. */
import { copyFile, mkdir, readFile, stat, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { Readable } from 'node:stream'
import t from 'tap'
import { generateIdentity, type CountersignClient } from '../../../src/client/api/index.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran, type TerminalOptions } from '../terminal.js'

const workingDirectory = t.testdir({
  'secret.env': 'DB_PASSWORD=hunter2hunter2\n',
  'plain.env': 'PORT=80\n',
  'token.txt': 'hunter2\n',
  'shop.template': 'token = {{ /prod/shop/token }}\n',
  'shop.yaml':
    'service: shop\nidentity: shop.identity\nfiles: [{template: shop.template, to: shop.conf}]\n',
  'blind.yaml': 'service: shop\nfiles: [{template: shop.template, to: blind.conf}]\n',
})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))
const at = (name: string) => path.join(workingDirectory, name)
const cs = (words: readonly string[], more: Partial<TerminalOptions> = {}): Promise<Ran> =>
  run([...words, '--dir', 'c'], { workingDirectory, client, ...more })

const proposal = ['propose', '--as', 'alice', '--title', 't', '--yes']

async function carry(words: readonly string[], more?: Partial<TerminalOptions>): Promise<Ran> {
  const ran = await cs([...proposal, ...words], more)
  const id = / ([0-9a-f]{32}) /.exec(ran.stdout)?.[1] ?? ran.stderr
  for (const by of ['bob', 'carol']) await cs(['approve', id, '--as', by, '--yes'])
  return ran
}

const toShop = ['--seal', '/prod/shop/token=token.txt', '--for', 'shop']

await t.test('a service gets a recipient, and an identity that nobody writes over', async (t) => {
  t.match((await cs([...proposal, ...toShop])).stderr, /no service shop.*\n.*invite shop --reads/)
  const made = await cs(['sealed', 'key', 'shop'])
  t.equal(made.exit, 0, made.stderr)
  t.equal((await stat(at('shop.identity'))).mode & 0o777, 0o600)
  t.match((await cs(['sealed', 'key', 'shop'])).stderr, /already exists/)
  await carry(['--set-file', '/sys/services/shop=shop.service.json'])
})

await t.test('the machine of a service is told how to get the cluster files', async (t) => {
  const there = () => run(['sealed', 'key', 'till', '--dir', 'bare'], { workingDirectory, client })
  t.match((await there()).stderr, /no cluster files.*\n.*invite till --sealed/)
  await mkdir(at('bare'))
  for (const name of ['cluster.json', 'genesis.json', 'ca.pem']) {
    await copyFile(at(`c/${name}`), at(`bare/${name}`))
  }
  const made = await there()
  t.equal(made.exit, 0, made.stderr)
})

await t.test('nobody but the service sees what is sealed', async (t) => {
  const ran = await carry(toShop)
  t.match(ran.stderr, /\+ \/prod\/shop\/token\n +\+ \(sealed for shop\)/)
  const told = await cs(['get', '/prod/shop/token'])
  t.equal(told.stdout, '(sealed for shop)\n')
  const shown = await cs(['get', '/prod/shop/token', '--json'])
  const { entry } = shown.json.result as { readonly entry: { readonly content: object } }
  t.match(entry.content, { kind: 'sealed', ciphertext: /^YWdl/, keyReference: /^age:shop/ })
  const open = ['sealed', 'open', '/prod/shop/token']
  t.equal((await cs([...open, '--identity', 'shop.identity'])).stdout, 'hunter2')
  t.equal((await cs(open)).exit, 2)
  const environment = { COUNTERSIGN_IDENTITY: 'shop.identity' }
  t.match((await cs([...open, '--json'], { environment })).json.result, { value: 'hunter2' })
})

await t.test('the agent writes it into the file of the service', async (t) => {
  const ran = await cs(['agent', 'shop.yaml', '--once'])
  t.equal(ran.exit, 0, ran.stderr)
  t.equal(await readFile(at('shop.conf'), 'utf8'), 'token = hunter2\n')
  const blind = await cs(['agent', 'blind.yaml', '--once'])
  t.match(blind.stderr, /the value is sealed \(age:shop.*\n.*identity: <file>/)
})

await t.test('it says what has to be sealed again for a new recipient', async (t) => {
  const list = async () => (await cs(['sealed', 'list', '--json'])).json.result['values']
  t.match(await list(), [{ path: '/prod/shop/token', state: 'current', services: ['shop'] }])
  await cs(['sealed', 'key', 'shop', '--out', 'new.identity'])
  await carry(['--set-file', '/sys/services/shop=new.service.json'])
  t.match(await list(), [{ state: 'seal-again', changed: ['shop'] }])
  t.match((await cs(['sealed', 'list'])).stderr, 'countersign sealed reseal / --identity')

  const typed = ['--seal', '/prod/shop/token', '--for', 'shop']
  const again = await carry(typed, { answers: ['correct horse'] })
  t.match(again.stderr, /sealed for shop\), replaced/)
  t.same(again.asked, ['Secret for /prod/shop/token: '])
  t.match(await list(), [{ state: 'current' }])
  const old = await cs(['agent', 'shop.yaml', '--once'])
  t.match(old.stderr, /CANNOT_OPEN.*no identity in the file matches/)
  const both = await Promise.all(
    ['shop', 'new'].map((name) => readFile(at(`${name}.identity`), 'utf8')),
  )
  await writeFile(at('shop.identity'), both.join(''))
  t.equal((await cs(['agent', 'shop.yaml', '--once'])).exit, 0)
  t.equal(await readFile(at('shop.conf'), 'utf8'), 'token = correct horse\n')
})

await t.test(
  'a secret comes from another program as it is, but for the break that ends it',
  async (t) => {
    const input = Readable.from([Buffer.from('two\n'), Buffer.from('lines\n')])
    await carry(['--seal', '/prod/shop/key=-', '--for', 'shop'], { input })
    const open = ['sealed', 'open', '/prod/shop/key', '--identity', 'shop.identity']
    t.equal((await cs(open)).stdout, 'two\nlines\n')
    t.match((await cs([...proposal, '--seal', '/prod/a'])).stderr, /No service was invited to read/)
    const two = ['--seal', '/prod/a', '--seal', '/prod/b=-', '--for', 'shop']
    t.match((await cs([...proposal, ...two])).stderr, /Only one secret can come from stdin/)
  },
)

await t.test('approvers are told if a sealed value may hold further settings', async (t) => {
  await writeFile(at('db.json'), '{"db": {"password": "Xk3jd93kdlwp", "ssl": false}}')
  const how = [
    '--below=/prod/till/',
    '--levels=1',
    '--secret=db',
    '--seal-secrets=shop',
    '--as=alice',
  ]
  const { json } = await cs(['import', 'db.json', ...how, '--yes', '--json'])
  const [{ changeId }] = json.result['changes'] as [{ changeId: string }]
  t.match((await cs(['approve', changeId, '--as=bob', '--yes'])).stderr, 'further settings')
  t.notMatch((await carry(toShop)).stderr, 'further settings')
})

await t.test('a template of one path gets the secrets in its list', async (t) => {
  await writeFile(at('peers.template'), '{{ json /prod/post/peers }}')
  const files = 'files: [{template: peers.template, to: peers.conf}]'
  await writeFile(at('peers.yaml'), `service: shop\nidentity: shop.identity\n${files}\n`)
  await writeFile(at('peers.json'), '{"peers": [{"name": "post", "token": "Xk3jd93kdlwp"}]}')
  const how = ['--below=/prod/post/', '--seal-secrets=shop', '--as=alice', '--yes', '--json']
  const { json } = await cs(['import', 'peers.json', ...how])
  const [{ changeId }] = json.result['changes'] as [{ changeId: string }]
  for (const by of ['bob', 'carol']) await cs(['approve', changeId, '--as', by, '--yes'])
  const ran = await cs(['agent', 'peers.yaml', '--once'])
  t.equal(ran.exit, 0, ran.stderr)
  t.equal(await readFile(at('peers.conf'), 'utf8'), '[{"name":"post","token":"Xk3jd93kdlwp"}]')
})

await t.test('nothing is sealed for a recipient or an owner that a node makes up', async (t) => {
  const { recipient } = await generateIdentity()
  const { value: known } = await client.get('/sys/services/shop')
  const forged = {
    '/sys/services/shop': { name: 'shop', reads: [], calls: [], recipient },
    '/sys/people/shop': { id: 'shop', kind: 'service', status: 'active', scope: ['/prod/till/**'] },
  }
  const importing = (file: string) => [
    'import',
    file,
    '--below',
    '/prod/till/',
    '--as',
    'alice',
    '--yes',
  ]
  for (const [place, value] of Object.entries(forged)) {
    const entry = { ...known, path: place, content: { kind: 'value', value } } as const
    const liar: CountersignClient = {
      ...client,
      get: async (asked, options) =>
        asked === place ? { value: entry, revision: 1 } : client.get(asked, options),
      list: async (prefix, options) =>
        `${prefix}shop` === place ? { value: [entry], revision: 1 } : client.list(prefix, options),
    }
    const named = (option: string) => ('recipient' in value ? [option, 'shop'] : [])
    for (const words of [
      [...proposal, '--seal', '/prod/till/token=token.txt', ...named('--for')],
      [...importing('secret.env'), ...named('--seal-secrets')],
    ]) {
      t.match((await cs(words, { client: liar })).stderr, new RegExp(`UNPROVEN.*${place}`))
    }
    const plain = await cs([...importing('plain.env'), '--dry-run'], { client: liar })
    t.equal(plain.exit, 0, 'a file without secrets needs no proof')
  }
})
