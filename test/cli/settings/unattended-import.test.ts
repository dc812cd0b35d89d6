// @integration
/** Imports that nobody watches: beside drift, and beside secrets that they cannot compare. */
import { mkdir, rename, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { changeOf, Shop, succeeded } from './two-copies.js'

const folder = t.testdir({})
const shop = await Shop.open(path.join(folder, 'new'))
const inPipeline = { environment: { CI: 'true' } }

await t.test('a job that prunes proposes the drift, once and with marks', async (t) => {
  const job = await shop.copy('alice', '/prod/a/', 'shop.yaml')
  await job.write('b: 1\na: 1\n')
  await shop.approve(await job.propose())
  await shop.change('--set /prod/a/a=2 --set /prod/a/c=2 --delete /prod/a/b')
  t.match((await job.run('import --yes')).stdout, 'still differs from the files at /prod/a/a')
  t.match((await job.run('import --prune', { answers: [] })).stdout, 'still differs')
  t.equal(await job.propose('--prune --use-cluster /prod/a/'), '')
  const id = await job.propose('--prune')
  t.match((await shop.cli(`show ${id}`)).stdout, /Undoes change \w+ by carol: \/prod\/a\/a/)
  t.equal(await job.propose('--prune'), '')
  await shop.approve(id)
  succeeded(await job.run('drift'))
})

await t.test(
  'a pipeline fails on a secret that it cannot compare, until it has sealed it',
  async (t) => {
    const alice = await shop.copy('alice', '/prod/b/', 'shop.yaml')
    const job = await shop.copy('bob', '/prod/b/', 'shop.yaml')
    await alice.write('password: green-tea-1\npool: 1\n')
    await shop.approve(await alice.propose())
    await job.write('password: green-tea-2\npool: 1\n')
    for (const line of ['import --yes', 'import --yes --prune'])
      t.match(await job.run(line, inPipeline), { exit: 4, stderr: '--use-file /prod/b/password' })
    t.match(await job.run('drift', inPipeline), { exit: 4, stderr: 'accept exit code 4' })
    const imported = async (more = ''): Promise<string> =>
      shop.approve(changeOf(await job.run(`import --yes --json${more}`, inPipeline)))
    await imported(' --use-file /prod/b/password')
    await job.write('password: green-tea-2\npool: 2\n')
    t.same((await shop.client.getChange(await imported())).value.paths, ['/prod/b/pool'])
    await job.write('password: green-tea-3\npool: 2\n')
    await imported()
    t.same(await shop.values('/prod/b/'), { password: 'green-tea-3', pool: 2 })
  },
)

await t.test('a reference in the file of a pipeline is no new secret', async (t) => {
  await shop.seal('/prod/f/password', 'green-tea-1')
  const job = await shop.copy('bob', '/prod/f/', 'shop.yaml')
  await job.write('password: ${PASSWORD}\npool: 2\n')
  await shop.approve(changeOf(await job.run('import --yes --json', inPipeline)))
  t.same(await shop.values('/prod/f/'), { password: 'green-tea-1', pool: 2 })
  await job.write('password: /y03bO6it8JqWrb5oA5F/ARM\npool: 2\n')
  const ran = await job.run('import --yes --json', inPipeline)
  t.equal(ran.json.error.code, 'EDIT_CONFLICT', 'a secret can look like the path of a file')
})

await t.test('a new certificate does not go without a key that may be new', async (t) => {
  const pair = (id: string): string =>
    `cert: "-----BEGIN CERTIFICATE-----${id}"\nprivate_key: "-----BEGIN PRIVATE KEY-----${id}"\n`
  const alice = await shop.copy('alice', '/prod/c/', 'tls.yaml')
  const job = await shop.copy('bob', '/prod/c/', 'tls.yaml')
  await alice.write(pair('a'))
  await shop.approve(await alice.propose('--secret private_key'))
  await job.write(pair('b'))
  t.equal((await job.run('import --yes --json', inPipeline)).json.error.code, 'EDIT_CONFLICT')
})

await t.test('in an older cluster, a script passes over no secret either', async (t) => {
  const old = await Shop.open(path.join(folder, 'old'), 15)
  await old.seal('/prod/d/password', 'green-tea-1')
  const script = await old.copy('bob', '/prod/d/', 'shop.yaml')
  await script.write('password: green-tea-2\npool: 1\n')
  t.equal((await script.run('import --yes --json')).json.error.code, 'EDIT_CONFLICT')
})

await t.test('a job that prunes fails on a secret that was rotated by hand', async (t) => {
  const job = await shop.copy('alice', '/prod/e/', 'shop.yaml')
  await job.write('password: green-tea-1\n')
  await shop.approve(await job.propose())
  await shop.seal('/prod/e/password', 'rotated-by-hand')
  for (const where of [{}, inPipeline]) {
    t.equal((await job.run('drift', where)).exit, 1)
    t.match(await job.run('import --yes --prune', where), { exit: 1, stderr: /DRIFTED.*password/ })
    succeeded(await job.run('import --yes --prune --use-cluster password', where))
  }
})

await t.test('an edit that waits hides no drift, and a later edit drops none', async (t) => {
  const job = await shop.copy('alice', '/prod/g/', 'shop.yaml')
  await job.write('a: 1\nb: 1\nc: 1\n')
  await shop.approve(await job.propose())
  await job.write('a: 2\nb: 1\nc: 1\n')
  const edit = await job.propose('--prune')
  await shop.change('--set /prod/g/b=9')
  const undo = await job.propose('--prune')
  t.not(undo, '')
  t.equal(await job.propose('--prune'), '')
  await job.write('a: 2\nb: 1\nc: 2\n')
  const later = await job.propose('--prune')
  t.equal(await job.propose('--prune'), '')
  for (const id of [edit, undo, later]) await shop.approve(id)
  succeeded(await job.run('drift'))
})

await t.test('a job that prunes comes to rest when edit and drift share a layout', async (t) => {
  const old = await Shop.open(path.join(folder, 'whole-layouts'), 15)
  const job = await old.copy('alice', '/prod/h/', 'shop.yaml')
  const bob = await old.copy('bob', '/prod/h/', 'shop.yaml')
  await job.write('z: 1\nb: 1\na: 1\n')
  await old.approve(await job.propose())
  await bob.write('z: 1\na: 1\nb: 1\n')
  await old.approve(await bob.propose())
  await job.write('new: 1\nz: 1\nb: 1\na: 1\n')
  await job.propose('--prune')
  const whole = await job.propose('--prune')
  t.equal(await job.propose('--prune'), '')
  await old.approve(whole)
  succeeded(await job.run('drift'))
})

await t.test('a job that prunes fails if a skipped file keeps values alive', async (t) => {
  const at = (name: string): string => path.join(shop.folder, 'config', name)
  const run = (line: string) => shop.cli(`import ${line} --below /prod/i/ --as alice --yes --json`)
  await mkdir(at(''))
  for (const name of ['a.env', 'b.env', '.env.live', 'README.md', 'a.sh', 'nginx.conf'])
    await writeFile(at(name), 'X=1\n')
  for (const place of ['config', 'config/.env.live --format env'])
    await shop.approve(changeOf(await run(place)))
  await shop.change('--set /prod/i/nginx.conf=text')
  t.equal((await run('config --prune')).exit, 0, 'other files, and those imported on their own')
  await rename(at('b.env'), at('b.env.gpg'))
  const left = { code: 'DRIFTED', details: { paths: ['/prod/i/b/X'] } }
  t.match((await run('config --prune')).json.error, left)
  await writeFile(at('a.env'), 'X=2\n')
  const { error } = (await run('config --prune')).json
  t.match(error, left)
  t.match(error.details['changes'], [{ state: 'OPEN' }], 'the edit is proposed all the same')
  t.match((await run('config --prune')).json.error, left)
  succeeded(await run('config --prune --use-cluster b'))
})
