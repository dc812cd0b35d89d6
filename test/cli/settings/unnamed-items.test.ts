// @integration
/** An item without an id or a name never gets the secret of another. */
import t from 'tap'
import { tick } from '../lone-machine.js'
import { Shop, succeeded, type Copy } from './two-copies.js'

const folder = t.testdir()
const shop = await Shop.open(folder)
const one = 'Zk3-uW8p-r41Ta'
const two = 'Zk3-uW8p-r41Tb'
const newer = 'Zk3-uW8p-r41Tc'
const a = { host: 'a', password: one }
const b = { host: 'b', password: two }
const identity = `--identity ${shop.identityFile}`
const fileOf = (...users: unknown[]): string => `${JSON.stringify({ users })}\n`

async function delivered(below: string): Promise<unknown> {
  return JSON.parse(succeeded(await shop.cli(`sealed open ${below}users ${identity}`)).stdout)
}

async function activate(copy: Copy, users: readonly unknown[], options = ''): Promise<string> {
  await copy.write(fileOf(...users))
  return shop.approve(await copy.propose(options))
}

async function copiesOf(below: string): Promise<readonly [Copy, Copy]> {
  const alice = await shop.copy('alice', below, 'app.json')
  const bob = await shop.copy('bob', below, 'app.json')
  await activate(alice, [a, b])
  await bob.write(fileOf(a, b))
  succeeded(await bob.run(`pull ${identity}`))
  return [alice, bob]
}

await t.test('the deletion of an item is not promoted without the secrets', async (t) => {
  const rules = [
    {
      id: 'from-dev',
      paths: ['/prod/copy/**'],
      promote: { from: '/prod/dev/', to: '/prod/copy/', stood: '0s' },
    },
  ]
  await shop.change(`--set /sys/policies/dev=${JSON.stringify({ format: 1, rules })}`)
  const lists = {
    distinct: [a, b],
    equal: [a, { ...b, host: 'a' }],
    bare: [`db://u:${one}@h`, `db://u:${two}@h`],
  }
  for (const [name, users] of Object.entries(lists)) {
    const dev = await shop.copy('alice', `/prod/dev/${name}/`, 'app.json')
    const prod = await shop.copy('alice', `/prod/copy/${name}/`, 'app.json')
    await activate(dev, users)
    await activate(prod, users)
    await tick(shop.client, `${folder}/c`)
    const promoted = await shop.cli(
      `propose --promote ${await activate(dev, users.slice(1))} --as alice --yes`,
    )
    t.match(promoted.stderr, 'secrets are not copied', name)
    await activate(prod, users.slice(1))
    await tick(shop.client, `${folder}/c`)
    t.same(await delivered(`/prod/copy/${name}/`), users.slice(1))
  }
})

await t.test('a waiting secret does not reach the item that takes its place', async (t) => {
  for (const [name, users] of Object.entries({ deleted: [b], swapped: [b, a] })) {
    const [alice, bob] = await copiesOf(`/prod/${name}/`)
    await alice.write(fileOf({ ...a, password: newer }, b))
    const waiting = await alice.propose()
    await activate(bob, users)
    t.equal(await shop.stateOf(waiting), 'STALE')
    const again = await shop.cli(`propose --like ${waiting} --as alice --yes`)
    await shop.approve(/^change ([\da-f]{32})/m.exec(again.stdout)?.[1] ?? '')
    t.same(await delivered(`/prod/${name}/`), users)
  }
})

await t.test('rollbacks keep each secret with its item', async (t) => {
  const [alice] = await copiesOf('/prod/back/')
  const rotated = { ...a, password: newer }
  const rotation = await activate(alice, [rotated, b])
  const swap = await activate(alice, [b, rotated])
  t.notOk(await shop.rollBack(rotation))
  t.ok(await shop.rollBack(swap))
  t.same(await delivered('/prod/back/'), [rotated, b])
})

await t.test('an edited item keeps secrets that no scanner knows, and can be pulled', async (t) => {
  const [alice, bob] = await copiesOf('/prod/edit/')
  await alice.write(fileOf({ ...a, door: 'sesame' }, b))
  await alice.propose('--secret users.0.door')
  await activate(alice, [{ ...a, host: 'c', door: 'sesame' }, b])
  succeeded(await bob.run(`pull ${identity}`))
  const users = [{ ...a, host: 'd', door: 'sesame' }, b]
  await activate(bob, users)
  t.notMatch(JSON.stringify((await shop.client.list('/prod/edit/')).value), 'sesame')
  t.same(await delivered('/prod/edit/'), users)
  succeeded(await alice.run(`pull ${identity}`))
  t.same(JSON.parse(await alice.read()), { users })
})

await t.test("the edit of an item does not undo a colleague's secret unasked", async (t) => {
  const [alice, bob] = await copiesOf('/prod/ask/')
  await activate(alice, [{ ...a, password: newer }, b])
  const fresh = await shop.copy('bob', '/prod/ask/', 'app.json', { machine: 'fresh' })
  const decided = await shop.copy('bob', '/prod/ask/', 'app.json', { machine: 'decided' })
  await decided.write(fileOf(a, b))
  t.equal(
    await decided.propose('--use-cluster users[0].password --use-cluster users_1_password'),
    '',
  )
  const users = [{ ...a, host: 'c' }, b]
  for (const copy of [bob, fresh, decided]) {
    await copy.write(fileOf(...users))
    t.match((await copy.run('import --yes --json')).stdout, 'EDIT_CONFLICT')
  }
  await activate(bob, users, '--use-file users.0.password')
  t.same(await delivered('/prod/ask/'), users)
})

await t.test('words that take their type from the active list leave it deliverable', async (t) => {
  const copy = await shop.copy('alice', '/prod/typed/', 'app.yaml')
  await activate(copy, ['x'])
  await activate(copy, [80, one], '--secret users.1')
  t.same(await delivered('/prod/typed/'), ['80', one])
})

await t.test('splitting a sealed list warns of what it publishes', async (t) => {
  const alice = await shop.copy('alice', '/prod/split/', 'app.json')
  await activate(alice, [a], '--secret users')
  const { stderr } = await alice.run('import --dry-run --secret users.0.password')
  t.match(stderr, 'Its other fields become readable for ever')
})
