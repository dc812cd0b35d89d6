// @integration
/** `import`, `drift` and `pull` where the base is unknown or misleading, and where the author is asked. */
import { mkdir, readdir, readFile, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { Shop, succeeded, type Copy } from './two-copies.js'
import { CountersignError } from '../../../src/base/errors.js'

const shop = await Shop.open(t.testdir({}))

async function imported(below: string, text: string, name = 'shop.yaml'): Promise<Copy> {
  const copy = await shop.copy('alice', below, name)
  await copy.write(text)
  await shop.approve(await copy.propose())
  return copy
}

await t.test(
  'without a base, author and approvers see each line that undoes a change',
  async (t) => {
    await imported('/prod/a/', 'gone: 1\nmine: 1\npool: 1\nsame: 1\ntag: 1\n')
    const later = await shop.change(
      '--set /prod/a/pool=2 --set /prod/a/tag=2 --set /prod/a/added=2 --delete /prod/a/gone',
    )
    const bob = await shop.copy('bob', '/prod/a/', 'shop.yaml')
    await bob.write('gone: 1\nmine: 3\npool: 1\nsame: 1\ntag: 3\n')
    const own = await bob.run('import --prune --dry-run')
    const theirs = await shop.cli(`show ${await bob.propose('--prune')}`)
    const by = `change ${later.slice(0, 8)} by carol`
    for (const { stdout } of [own, theirs]) {
      t.same(stdout.match(/(Undoes|Overwrites) [\w ]+: \/\S+/g), [
        ...['added', 'gone', 'pool'].map((name) => `Undoes ${by}: /prod/a/${name}`),
        `Overwrites ${by}: /prod/a/tag`,
      ])
      t.match(stdout, /pool: 1\n.*!.*Undoes/, 'beside its line')
    }
  },
)

await t.test('a conflict is asked once, and shows both values and the other change', async (t) => {
  const alice = await imported('/prod/b/', 'a: 1\nb: 1\n')
  await shop.change('--set /prod/b/a=22 --set /prod/b/b=22')
  await alice.write('a: 33\nb: 33\n')
  t.equal((await alice.run('import', { answers: [''] })).exit, 130)
  const { stderr } = succeeded(
    await alice.run('import', { answers: ['what', 'f', 'cluster', 'y'] }),
  )
  t.match(stderr, /\/prod\/b\/a was changed both .* by carol \("Direct"\)[^]*22[^]*33/)
  t.match((await alice.run('import --yes --json')).json.result, {
    waiting: 1,
    changedInCluster: ['/prod/b/b'],
  })
  t.match((await alice.run('import --yes --use-file c')).stderr, 'c names no setting')
  await shop.approve(await alice.propose('--use-file /prod/b/'))
  t.match(await shop.values('/prod/b/'), { b: 33 })
})

await t.test('a value and the mapping that replaces it are one conflict', async (t) => {
  const alice = await imported('/prod/c/', 'db: one\nz: 1\n')
  await shop.change('--set /prod/c/db=two')
  await alice.write('db:\n  host: one\nz: 2\n')
  t.same((await alice.run('import --yes --json')).json.error.details['paths'], ['/prod/c/db'])
  await shop.approve(await alice.propose('--use-cluster db'))
  t.same(await shop.values('/prod/c/'), { db: 'two', z: 2 })
})

await t.test('a file that was exported again has no conflict with what it got', async (t) => {
  const alice = await imported('/prod/d/', 'pool: 1\n')
  await shop.change('--set /prod/d/pool=2')
  await shop.seal('/prod/d/code', 'open-sesame')
  const line = `get /prod/d/ --format yaml --identity ${shop.identityFile}`
  const { stdout } = await shop.cli(line, { environment: { HOME: alice.home } })
  await alice.write(stdout.replace('pool: 2', 'pool: 3'))
  t.same((await shop.client.getChange(await alice.propose())).value.paths, ['/prod/d/pool'])
})

await t.test('a job keeps no base, because its folder holds any commit', async (t) => {
  const alice = await imported('/prod/e/', 'pool: 1\n')
  await shop.change('--set /prod/e/pool=2')
  const environment = { HOME: alice.home, CI: 'true' }
  t.match((await alice.run('import --dry-run', { environment })).stdout, 'Undoes change')
})

await t.test('a damaged or unwritable state only loses the base', async (t) => {
  const copy = await shop.copy('alice', '/prod/f/', 'shop.yaml', { machine: 'damaged' })
  await copy.write('pool: 1\n')
  await shop.approve(await copy.propose())
  await shop.change('--set /prod/f/pool=2')
  const files = await readdir(copy.home, { recursive: true })
  const base = path.join(copy.home, files.find((name) => name.includes('base-')) ?? '')
  await writeFile(base, (await readFile(base, 'utf8')).replace('pairs', 'pears'))
  t.match((await copy.run('import --dry-run')).stdout, 'Undoes change')
  const ran = await copy.run('import --dry-run', { environment: { HOME: base } })
  t.match(ran, { exit: 0, stdout: 'Undoes change', stderr: 'XDG_STATE_HOME' })
})

await t.test('without a base, pull replaces unasked only what the history has', async (t) => {
  await imported('/prod/g/', 'a: 1\nb: 1\n')
  await shop.change('--set /prod/g/a=2 --set /prod/g/b=2')
  const bob = await shop.copy('bob', '/prod/g/', 'shop.yaml')
  await bob.write('a: 1 # old\nb: 3\nc: 3\n')
  t.same((await bob.run('pull --json')).json.error.details['paths'], ['/prod/g/b'])
  succeeded(await bob.run('pull --use-file b'))
  t.equal(await bob.read(), 'a: 2 # old\nb: 3\nc: 3\n')
})

await t.test('pull does not write over an edit that is made while it asks', async (t) => {
  const alice = await imported('/prod/h/', 'a: 1\n')
  await shop.change('--set /prod/h/a=2')
  await alice.write('a: 3\n')
  const editing = () => alice.write('a: 3\nb: 4\n').then(() => 'cluster')
  t.match((await alice.run('pull', { answers: [editing] })).stderr, 'edited in the meantime')
  t.equal(await alice.read(), 'a: 3\nb: 4\n')
})

await t.test('pull puts each change into its file of a folder', async (t) => {
  const alice = await shop.copy('alice', '/prod/i/', 'config')
  const at = (name: string): string => path.join(alice.home, 'prod/i/config', name)
  await mkdir(at(''))
  await writeFile(at('.env'), 'export PORT=80 # public\n')
  await writeFile(at('web.toml'), '# limits\n[rate]\nburst = 1.50\n')
  await shop.approve(await alice.propose())
  await shop.change('--set /prod/i/PORT=81 --set /prod/i/web/rate/per=60 --set /prod/i/db/pool=1')
  t.match((await alice.run('pull --json')).json.result, { unplaced: ['/prod/i/db/pool'] })
  t.equal(await readFile(at('.env'), 'utf8'), 'export PORT=81 # public\n')
  t.equal(await readFile(at('web.toml'), 'utf8'), '# limits\n[rate]\nburst = 1.50\nper = 60\n')
})

await t.test("a colleague's order stays, and pull brings it", async (t) => {
  const alice = await imported('/prod/j/', 'c: 1\nb: 1 # of b\na: 1\n')
  const bob = await shop.copy('bob', '/prod/j/', 'shop.yaml')
  await bob.write('b: 1\nc: 1\na: 1\n')
  await shop.approve(await bob.propose())
  await alice.write('c: 1\nb: 1 # of b\na: 2\n')
  await shop.approve(await alice.propose())
  succeeded(await alice.run('pull'))
  t.equal(await alice.read(), 'b: 1 # of b\nc: 1\na: 2\n')
  t.equal((await alice.run('drift')).exit, 0)
})

await t.test('a new number that was rolled back stays a number', async (t) => {
  const alice = await imported('/prod/k/', 'A=1\n', 'shop.env')
  await alice.write('A=1\nPOOL=5\n')
  await shop.rollBack(await shop.approve(await alice.propose()))
  t.equal((await alice.run('import --yes')).exit, 17)
  await alice.write('A=1\nPOOL=6\n')
  await shop.approve(await alice.propose())
  t.strictSame(await shop.values('/prod/k/'), { A: 1, POOL: 6 })
})

await t.test(
  'pull leaves out what another file has, and what is deeper than --levels',
  async (t) => {
    const alice = await imported('/prod/l/', 'a: 1\n')
    await imported('/prod/l/', 'b: 1\n', 'other.yaml')
    await shop.change('--set /prod/l/c=1 --set /prod/l/d/e=1')
    t.match((await alice.run('pull --levels 1')).stderr, 'not known which file is meant')
    t.match((await alice.run('pull --levels 1 --use-cluster c --json')).json.result, {
      unplaced: ['/prod/l/b', '/prod/l/d/e'],
    })
    t.equal(await alice.read(), 'a: 1\nc: 1\n')
  },
)

await t.test('printing the values in another format settles no conflict', async (t) => {
  const alice = await imported('/prod/m/', 'a: 1\n')
  await shop.change('--set /prod/m/a=2')
  await shop.cli('get /prod/m/ --format json', { environment: { HOME: alice.home } })
  await alice.write('a: 3\n')
  t.equal((await alice.run('import --yes --json')).json.error.code, 'EDIT_CONFLICT')
})

await t.test('what was added with revise outlives further imports', async (t) => {
  const alice = await imported('/prod/n/', 'a: 1\n')
  await alice.write('a: 2\n')
  succeeded(
    await shop.cli(
      `revise ${await alice.propose()} --rollback none --not-before +2h --as alice --yes`,
    ),
  )
  await alice.write('a: 3\n')
  await alice.propose()
  await alice.write('a: 4\n')
  t.match((await alice.run('import --dry-run')).stdout, /not before .*\n +rollback /)
  t.equal(await shop.stateOf(await shop.approve(await alice.propose())), 'APPROVED')
})

await t.test('lists of changes name an added setting, and not its layout', async (t) => {
  const alice = await imported('/prod/o/', 'b: 1\na: 1\n')
  await alice.write('b: 1\nnew: 2\na: 1\n')
  await alice.propose()
  const { value } = await shop.client.listChanges({ prefix: '/prod/o/', withDifference: true })
  t.match(value[0]?.difference, /^\+ new 2/)
})

await t.test('a path that the user may not read is not taken for deleted', async (t) => {
  const readers = JSON.stringify({
    paths: ['/prod/p/**'],
    people: ['alice', 'bob', 'carol'],
    groups: [],
  })
  await shop.change(`--set /sys/readers/p=${readers}`)
  const alice = await imported('/prod/p/', 'a: 1\n')
  const client: typeof shop.client = {
    ...shop.client,
    list: (prefix, how) => shop.client.list(prefix.replace('/prod/p/', '/prod/empty/'), how),
    get: (at, how) =>
      at === '/prod/p/a'
        ? Promise.reject(new CountersignError('TOKEN_NEEDED', at))
        : shop.client.get(at, how),
  }
  for (const command of ['drift', 'pull']) t.equal((await alice.run(command, { client })).exit, 5)
  t.equal(await alice.read(), 'a: 1\n')
})
