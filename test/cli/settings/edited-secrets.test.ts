// @integration
/** Who can know whether the secret in a file is the sealed one, and what happens where nobody can. */
import { readdir, readFile, stat } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { Shop, type Copy } from './two-copies.js'

const shop = await Shop.open(t.testdir({}))
const identity = `--identity ${shop.identityFile}`
let machines = 0

async function onNewMachine(person: string, below: string, text: string): Promise<Copy> {
  const copy = await shop.copy(person, below, 'shop.yaml', { machine: `job-${(machines += 1)}` })
  await copy.write(text)
  return copy
}

async function imported(below: string, text: string): Promise<Copy> {
  const copy = await onNewMachine('alice', below, text)
  await shop.approve(await copy.propose())
  return copy
}

await t.test('a pipeline recognises its secrets by its key alone', async (t) => {
  const job = (password: string, pin = 4711) =>
    onNewMachine('alice', '/prod/a/', `password: ${password}\npin_secret: ${pin}\n`)
  const first = await (await job('grüner-tee-1')).propose()
  t.equal(await (await job('grüner-tee-1')).propose(), '', 'it waits already')
  await shop.approve(first)
  t.equal(await (await job('grüner-tee-1')).propose(), '')
  t.equal((await (await job('grüner-tee-1')).run('drift --as alice')).exit, 0)
  t.equal((await (await job('grüner-tee-1', 4712)).run('drift --as alice')).exit, 1)
  const second = await (await job('grüner-tee-2')).propose()
  await shop.cli(`revise ${second} --rollback inverse --as alice --yes`)
  await shop.approve(second)
  t.strictSame(await shop.values('/prod/a/'), { password: 'grüner-tee-2', pin_secret: 4711 })
  t.ok(await shop.rollBack(second))
  const again = await (await job('grüner-tee-2')).run('import --yes --json')
  t.equal(again.exit, 17, 'a secret that was rolled back is refused like any value')
})

await t.test(
  'for anybody else, a right and a wrong guess end alike, and neither passes',
  async (t) => {
    const { home } = await imported('/prod/b/', 'password: guess-me-1\n')
    const right = await onNewMachine('bob', '/prod/b/', 'password: guess-me-1\n')
    const wrong = await onNewMachine('bob', '/prod/b/', 'password: guess-me-2\n')
    for (const line of ['drift --as bob', 'import --yes', 'pull --as bob']) {
      const one = await right.run(line)
      const other = await wrong.run(line)
      t.equal(one.stdout + one.stderr, other.stdout + other.stderr)
      t.same([one.exit, other.exit], [4, 4], line)
    }
    t.equal((await right.run(`drift ${identity}`)).exit, 0)
    t.equal((await wrong.run(`drift ${identity}`)).exit, 1)
    const state = path.join(home, '.local')
    for (const name of await readdir(state, { recursive: true })) {
      const found = await stat(path.join(state, name))
      t.equal(found.mode & 0o077, 0)
      if (found.isFile()) t.notMatch(await readFile(path.join(state, name), 'utf8'), 'guess-me')
    }
  },
)

await t.test('a named secret that waits survives later imports, and its rejection', async (t) => {
  const alice = await imported('/prod/c/', 'pool: 1\n')
  await alice.write('door: sesame\npool: 1\n')
  const first = await alice.propose('--secret door')
  t.equal(await alice.propose(), '')
  await shop.cli(`withdraw ${first} --as alice --yes`)
  await alice.write('door: sesame\npool: 2\n')
  t.notMatch((await alice.run('drift')).stderr, 'sesame')
  await shop.approve(await alice.propose())
  t.equal((await shop.client.get('/prod/c/door')).value.content.kind, 'sealed')
  t.same(await shop.values('/prod/c/'), { door: 'sesame', pool: 2 })
})

await t.test('a false alarm can be taken back', async (t) => {
  const alice = await imported('/prod/d/', 'api_key: public-map-1\npool: 1\n')
  await alice.write('api_key: public-map-1\npool: 3\n')
  await alice.propose('--not-secret api_key')
  await alice.write('api_key: public-map-1\npool: 2\n')
  await shop.approve(await alice.propose())
  t.match((await shop.client.get('/prod/d/api_key')).value.content, { value: 'public-map-1' })
  t.equal(await alice.propose(), '', 'it is not sealed again')
})

await t.test('a secret that is taken out of the file stays in the cluster', async (t) => {
  const alice = await imported('/prod/e/', 'password: keep-me-12\npool: 1\n')
  for (const standIn of ['${PASSWORD}', 'changeme', '""']) {
    await alice.write(`password: ${standIn}\npool: 1\n`)
    t.equal((await alice.run('import --yes --json')).json.error.code, 'EDIT_CONFLICT', standIn)
  }
  await alice.write('pool: 1\n')
  t.match((await alice.run('import --yes --prune')).stderr, /sealed and in no file.*password/)
  await alice.run(`pull ${identity}`)
  t.equal(await alice.read(), 'pool: 1\n')
})

await t.test('pull brings a secret back that it has removed after a rollback', async (t) => {
  const alice = await imported('/prod/h/', 'pool: 1\n')
  await alice.write('pool: 1\ntoken: first-try-1\n')
  await shop.rollBack(await shop.approve(await alice.propose()))
  t.match((await alice.run('pull')).stderr, 'only copy')
  await alice.run('pull --use-cluster token')
  await shop.seal('/prod/h/token', 'second-try')
  t.match((await alice.run('pull')).stderr, 'sealed and in no file: /prod/h/token')
  await alice.run(`pull ${identity}`)
  t.equal(await alice.read(), 'pool: 1\ntoken: second-try\n')
})

await t.test('a secret that is renamed or nested stays one', async (t) => {
  const alice = await onNewMachine('alice', '/prod/i/', 'door: sesame\nlicence: bluehorse\n')
  await shop.approve(await alice.propose('--secret door --secret licence'))
  await alice.write('door:\n  front: barley\nshop_licence: bluehorse\n')
  for (const [line, exit] of [
    ['drift', 1],
    ['import --yes', 4],
    ['import --yes --use-file door', 0],
  ] as const) {
    const ran = await alice.run(line)
    t.equal(ran.exit, exit, line)
    t.notMatch(ran.stdout + ran.stderr, /barley|bluehorse/)
  }
})

await t.test('a new machine knows a named secret that waits or was rolled back', async (t) => {
  const job = () => onNewMachine('alice', '/prod/j/', 'door: 0471112\n')
  const first = await (await job()).propose('--secret door')
  t.notMatch((await (await job()).run('drift')).stderr, /\b0471112\b/)
  await shop.rollBack(await shop.approve(first))
  await shop.approve(await (await job()).propose(`--retry ${first}`))
  t.equal((await shop.client.get('/prod/j/door')).value.content.kind, 'sealed')
})

await t.test(
  'a rotation outlives its line, and an older file that undoes it is marked',
  async (t) => {
    const alice = await imported('/prod/k/', 'password: the-old-one\npool: 1\n')
    await alice.write('password: the-new-one\npool: 2\n')
    await alice.propose()
    await alice.write('pool: 3\n')
    await shop.approve(await alice.propose())
    t.same(await shop.values('/prod/k/'), { password: 'the-new-one', pool: 3 })
    await alice.write('password: the-old-one\npool: 3\n')
    t.match((await alice.run('import --dry-run')).stdout, /Undoes change .*password/)
  },
)

await t.test('a rotation by hand neither stops a pipeline nor is undone by it', async (t) => {
  await imported('/prod/l/', 'password: the-old-one\npool: 1\n')
  await shop.seal('/prod/l/password', 'the-new-one')
  await imported('/prod/l/', 'password: the-old-one\npool: 2\n')
  t.same(await shop.values('/prod/l/'), { password: 'the-new-one', pool: 2 })
  const job = await onNewMachine('alice', '/prod/l/', 'password: the-new-one\npool: 2\n')
  t.match((await job.run('import --dry-run')).stdout, /Overwrites change .*password/)
})

await t.test('a pipeline does not put its old certificate beside a new key', async (t) => {
  const text = 'cert: old\nprivate_key: the-old-one\n'
  await imported('/prod/m/', text)
  await shop.seal('/prod/m/private_key', 'the-new-one', '--for shop --set /prod/m/cert=new')
  const job = await onNewMachine('alice', '/prod/m/', text)
  t.equal((await job.run('import --yes --json')).json.error.code, 'EDIT_CONFLICT')
})

await t.test('after a lost identity, an import seals the secrets of its file again', async (t) => {
  const alice = await imported('/prod/f/', 'password: still-good-1\n')
  await shop.replaceIdentity()
  await t.rejects(shop.values('/prod/f/'))
  await shop.approve(await alice.propose())
  t.same(await shop.values('/prod/f/'), { password: 'still-good-1' })
})

await t.test('an edited secret is sealed for all services that had the old one', async (t) => {
  await shop.replaceIdentity('till')
  await shop.seal('/prod/g/password', 'for-both-1', '--for shop --for till')
  const alice = await onNewMachine('alice', '/prod/g/', 'password: for-both-2\n')
  await shop.approve(await alice.propose('--use-file password'))
  t.match((await shop.client.get('/prod/g/password')).value.content, { keyReference: /shop.*till/ })
})

await t.test('no path of a restricted list depends on the values in it', async (t) => {
  const readers = { paths: ['/prod/r/**'], people: ['alice', 'bob', 'carol'], groups: [] }
  const text = 'users:\n  - host: a\n    password: green-tea-1\n'
  const early = await imported('/prod/r/early/', text)
  await shop.change(`--set /sys/readers/r=${JSON.stringify(readers)}`)
  await shop.approve(await early.propose('--secret users'))
  await imported('/prod/r/late/', text)
  t.same(Object.keys(await shop.values('/prod/r/')), ['early/users', 'late/users'])
})
