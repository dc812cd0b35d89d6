// @integration
/** A list with secrets, from its import to each kind of reader. */
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { LiveConfig } from '../../../src/client/library/config.js'
import { valueOf } from '../../../src/client/api/index.js'
import { SecretOpener } from '../../../src/client/api/secrets/secret-opener.js'
import { OpenedSecrets } from '../../../src/client/replica/index.js'
import { ProgramEnvironments } from '../../../src/daemons/exec/environments.js'
import { parseTemplate } from '../../../src/daemons/file-agent/template.js'
import type { Json } from '../../../src/core/signing/index.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'

const secret = 'Zk3-uW8p-r41Tq'
const file = `peers:
  - name: post
    token: ${secret}
    tls: no
    share: 2.0
  - name: bank
    pin: 4711
`
const workingDirectory = t.testdir({ 'shop.yaml': file })
const inFolder = (name: string): string => path.join(workingDirectory, name)
await run(['init', '--example'], { workingDirectory })
const client = await loneMachine(inFolder('.countersign'))
const environment = { XDG_STATE_HOME: inFolder('state') }
const cs = (line: string) => run(line.split(' '), { workingDirectory, client, environment })

/** Returns what the last approver has read. */
async function activate(line: string): Promise<string> {
  const { stdout, stderr } = await cs(`${line} --title x --as alice --yes`)
  const id = /^change ([\da-f]{32})/m.exec(stdout)?.[1]
  if (id === undefined) throw new Error(stdout + stderr)
  await cs(`approve ${id} --as bob --yes`)
  const sheet = await cs(`approve ${id} --as carol --yes`)
  await tick(client, inFolder('.countersign'))
  return sheet.stdout + sheet.stderr
}

const stored = async (prefix = '/prod/shop/'): Promise<Map<string, Json>> =>
  new Map((await client.list(prefix)).value.map((one) => [one.path, valueOf(one.content) ?? null]))

await cs('sealed key shop --as alice')
await activate('propose --set-file /sys/services/shop=shop.service.json')
const identity = await readFile(inFolder('shop.identity'), 'utf8')
const sheet = await activate(
  'import shop.yaml --below /prod/shop/ --seal-secrets shop --secret peers.bank.pin',
)
const list = '/prod/shop/peers'
const token = `${list}/~sealed/post/token`
const whole = `[{"name":"post","share":"2.0","tls":"no","token":"${secret}"},{"name":"bank","pin":4711}]`

const environmentOf = (values: Map<string, Json>) =>
  new ProgramEnvironments({
    prefix: '/prod/shop/',
    command: [],
    inherited: {},
    allowed: [],
    identity,
  }).of([...values])

async function render(text: string, sealed: Map<string, Json>, key = identity): Promise<string> {
  const { values, secrets } = await new SecretOpener({ identity: key, whyClosed: () => null }).open(
    sealed,
  )
  return parseTemplate(text, 't').render(values, undefined, secrets)
}

function configOf(values: Map<string, Json>): LiveConfig {
  const held = new Map(Array.from(values, ([at, value]) => [at, { value, revision: 1 }]))
  return new LiveConfig(
    '/prod/shop/',
    Object.assign(held, { revision: 1 }),
    new OpenedSecrets(identity),
  )
}

await t.test('approvers read all but the secrets', async (t) => {
  t.match(sheet, /token: \(sealed[^]*tls: no[^]*pin: \(sealed/)
  t.notMatch(sheet + JSON.stringify([...(await stored())]), secret)
})

await t.test('every reader gets the list with its secrets', async (t) => {
  const values = await stored()
  t.equal((await cs('get /prod/shop/ --format yaml --identity shop.identity')).stdout, file)
  t.match(await cs(`get ${list} --format json --identity shop.identity`), {
    stdout: secret,
    stderr: /^$/,
  })
  t.equal((await cs(`sealed open ${list} --identity shop.identity`)).stdout, whole)
  t.match([...(await environmentOf(values))], [['peers', secret]])
  t.equal(await render(`{{ ${list}#0.token }}`, values), secret)
  t.equal(
    await render('{{ each /prod/shop/ }}{{ name }} {{ value#1.pin }}{{ end }}', values),
    'peers 4711',
  )
  const config = configOf(values)
  t.equal(await config.secret('peers'), whole)
  t.match(config.get('peers'), [{ token: { ciphertext: String } }])
  t.same(Object.fromEntries(config.list()), config.tree())
  let calls = 0
  config.watch('peers', [], () => calls++)
  await config.change({ revision: 2, paths: [token] })
  t.equal(calls, 2, 'a new secret is a change of its list')
})

await t.test('no reader delivers a placeholder, a ciphertext or another secret', async (t) => {
  t.match((await cs(`get ${list} --format json`)).stderr, 'is sealed')
  await t.rejects(render(`{{ json ${list} }}`, await stored(), ''), /cannot be opened/)
  const missing = await stored()
  missing.delete(token)
  const moved = (await stored()).set(list, [{ name: 'post', banner: { '~sealed': 'post/token' } }])
  const unfolding = (await stored()).set(token, { more: 1 })
  for (const [values, why] of [
    [missing, /which is not set/],
    [moved, /without its secret/],
    [unfolding, /one text or number/],
  ] as const) {
    await t.rejects(environmentOf(values), why)
    await t.rejects(render(`{{ json ${list} }}`, values), why)
    await t.rejects(configOf(values).secret('peers'), { code: 'CANNOT_OPEN', message: why })
  }
})

await t.test('a false alarm in one field leaves the other secrets sealed', async (t) => {
  await writeFile(inFolder('b.yaml'), `l: [{token: word-piece, password: ${secret}}]`)
  await activate('import b.yaml --below /prod/b/ --seal-secrets shop --not-secret l[0].token')
  t.match((await stored('/prod/b/')).get('/prod/b/l'), [
    { token: 'word-piece', password: { '~sealed': /^0~~\w{8}\/password$/ } },
  ])
})

await t.test('a file that was printed from one mapping goes back into it', async (t) => {
  await activate('propose --set /prod/c={"a":1,"b":{"c":2}}')
  await writeFile(
    inFolder('c.env'),
    (await cs('get /prod/c --format env')).stdout.replace('2', '3'),
  )
  await activate('import c.env --below /prod/c')
  t.same([...(await stored('/prod/c'))], [['/prod/c', { a: 1, b: { c: 3 } }]])
})

await t.test(
  'a list goes from whole to parts and back, and its parts follow its items',
  async (t) => {
    const line = 'import d.yaml --below /prod/d/'
    const write = (...names: string[]) =>
      writeFile(
        inFolder('d.yaml'),
        `l: [${names.map((name) => `{name: ${name}, pin: x${name}}`).join()}]`,
      )
    const paths = async () => [...(await stored('/prod/d/')).keys()].map((at) => at.slice(8))
    await write('a')
    await activate(`${line} --seal-secrets shop --secret l`)
    await write('a', 'b')
    await activate(line)
    t.same(await paths(), ['l'])
    await activate(`${line} --secret l.a.pin --secret l.b.pin`)
    t.same(await paths(), ['l', 'l/~sealed/a/pin', 'l/~sealed/b/pin'])
    await write('c', 'b')
    await activate(line)
    t.same(await paths(), ['l', 'l/~sealed/b/pin', 'l/~sealed/c/pin'])
    await activate(`${line} --not-secret l.b.pin`)
    t.same(await paths(), ['l', 'l/~sealed/c/pin'])
    t.equal((await cs('drift d.yaml --below /prod/d/ --identity shop.identity')).exit, 0)
    await activate(`${line} --secret l`)
    t.same(await paths(), ['l'])
  },
)

for (const [name, list] of [
  ['plain', '[a, b]'],
  ['secret', `[{name: a, password: ${secret}}]`],
] as const) {
  await t.test(`a ${name} list that is deleted leaves nothing, and is pulled`, async (t) => {
    const place = `${name}.yaml --below /prod/${name}/`
    await writeFile(inFolder(`${name}.yaml`), `keep: 1\nl: ${list}\n`)
    await activate(`import ${place} --seal-secrets shop`)
    await activate(`propose --delete /prod/${name}/l`)
    t.same([...(await stored(`/prod/${name}/l`))], [])
    t.match((await cs(`drift ${place}`)).stderr, 'error DRIFTED')
    t.match(
      await cs(`pull ${place} --yes`),
      name === 'secret' ? { stderr: /EDIT_CONFLICT.*only copy/ } : { exit: 0 },
    )
    const pulled = await cs(`pull ${place} --use-cluster /prod/${name}/ --yes`)
    t.equal(await readFile(inFolder(`${name}.yaml`), 'utf8'), 'keep: 1\n', pulled.stderr)
  })
}

await t.test('pull asks before a list loses a secret, and not when it only moves', async (t) => {
  const place = 'e.yaml --below /prod/e/'
  const item = (port: number, password: string): string => `{port: ${port}, password: ${password}}`
  const fileOf = (...items: string[]): string => `l: [${items.join(', ')}]\n`
  const other = 'Qm7-xT2v-b93Lw'
  const theirs = async (text: string): Promise<void> => {
    await writeFile(inFolder('theirs/e.yaml'), text)
    await activate('import theirs/e.yaml --below /prod/e/ --identity shop.identity')
  }
  const mine = (): Promise<string> => readFile(inFolder('e.yaml'), 'utf8')
  await writeFile(inFolder('e.yaml'), fileOf(item(1, secret), item(2, other)))
  await activate(`import ${place} --seal-secrets shop`)
  await mkdir(inFolder('theirs'))
  await writeFile(inFolder('theirs/e.yaml'), await mine())
  await cs('pull theirs/e.yaml --below /prod/e/ --identity shop.identity')

  await theirs(fileOf(item(1, secret), item(3, other)))
  t.match(await cs(`pull ${place} --identity shop.identity`), { exit: 0 })
  t.match(await mine(), new RegExp(`port: 3,\\s+password: ${other}`))

  await theirs(fileOf(item(1, secret)))
  t.match((await cs(`pull ${place}`)).stderr, /EDIT_CONFLICT.*only copy/)
  t.match(await mine(), other)
  t.match(await cs(`pull ${place} --use-cluster l`), { exit: 0 })
  t.notMatch(await mine(), other)
})

await t.test(
  'the question names the loss on both sides if items cannot be told apart',
  async (t) => {
    const both = `l: [{password: ${secret}}, {password: Qm7-xT2v-b93Lw}]\n`
    for (const name of ['f.yaml', 'theirs/f.yaml']) await writeFile(inFolder(name), both)
    await activate('import f.yaml --below /prod/f/ --seal-secrets shop')
    await cs('pull theirs/f.yaml --below /prod/f/ --identity shop.identity')
    await writeFile(inFolder('theirs/f.yaml'), 'l: [{password: Qm7-xT2v-b93Lw}]\n')
    await activate('import theirs/f.yaml --below /prod/f/ --identity shop.identity')
    const { stderr } = await cs('pull f.yaml --below /prod/f/ --identity shop.identity')
    t.match(stderr, /EDIT_CONFLICT.*would delete the secret.*only copy/)
    t.equal(await readFile(inFolder('f.yaml'), 'utf8'), both)
  },
)
