// @integration
/** Imports that nobody watches: beside drift, and beside secrets that they cannot compare. */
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

await t.test("a pipeline imports a plain edit beside a person's secret", async (t) => {
  const alice = await shop.copy('alice', '/prod/b/', 'shop.yaml')
  const job = await shop.copy('bob', '/prod/b/', 'shop.yaml')
  await alice.write('password: green-tea-1\npool: 1\n')
  await shop.approve(await alice.propose())
  await job.write('password: green-tea-1\npool: 2\n')
  const ran = succeeded(await job.run('import --yes --json', inPipeline))
  t.same(ran.json.result['notCompared'], ['/prod/b/password'])
  t.same((await shop.client.getChange(await shop.approve(changeOf(ran)))).value.paths, [
    '/prod/b/pool',
  ])
  t.match(await job.run('import --yes --prune', inPipeline), {
    exit: 0,
    stdout: '1 secret could not be compared',
    stderr: /^warning: .*password.*--use-file/m,
  })
  t.match(await job.run('drift', inPipeline), { exit: 4, stderr: 'accept exit code 4' })
  await job.write('password: ${PASSWORD}\npool: 2\n')
  t.equal((await job.run('import --yes', inPipeline)).exit, 0)
  await job.write('password: surely-another-one\npool: 2\n')
  t.equal((await job.run('import --yes', inPipeline)).exit, 4)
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

await t.test('in an older cluster, a script passes over a secret until it is edited', async (t) => {
  const old = await Shop.open(path.join(folder, 'old'), ['--feature-level', '15'])
  await old.seal('/prod/d/password', 'green-tea-1')
  const script = await old.copy('bob', '/prod/d/', 'shop.yaml')
  await script.write('password: green-tea-1\npool: 1\n')
  await old.approve(await script.propose())
  t.equal(await script.propose(), '')
  await script.write('password: green-tea-2\npool: 1\n')
  await old.approve(await script.propose())
  t.same(await old.values('/prod/d/'), { password: 'green-tea-2', pool: 1 })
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

await t.test(
  'approvers learn of a secret that is left out, and a known edit never is',
  async (t) => {
    await shop.seal('/prod/f/password', 'green-tea-1')
    const job = await shop.copy('bob', '/prod/f/', 'shop.yaml')
    await job.write('password: green-tea-2\nuser: new\n')
    const id = await shop.approve(changeOf(await job.run('import --yes --json', inPipeline)))
    t.match((await shop.cli(`show ${id}`)).stdout, 'leaves out /prod/f/password')
    await shop.approve(await job.propose('--use-file password'))
    const moved = await shop.copy('bob', '/prod/f/', 'moved.yaml')
    await moved.write('password: green-tea-3\nuser: new\n')
    t.equal((await moved.run('import --yes', inPipeline)).exit, 4)
  },
)
