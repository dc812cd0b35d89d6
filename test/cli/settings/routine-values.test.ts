// @integration
/** Commands that copy values meet temporary changes and the uses of a standing approval. */
import path from 'node:path'
import t from 'tap'
import { approvalOf, listed } from '../../support/choices.js'
import { tick } from '../lone-machine.js'
import { changeOf, Shop, succeeded, type Copy } from './two-copies.js'

const shop = await Shop.open(t.testdir({}))
await tick(shop.client, path.join(shop.folder, 'c'))
const signed = (line: string) => shop.cli(`${line} --as bob --yes`)
const end = async (id: string) => succeeded(await signed(`withdraw ${id}`))

/** Returns the copy that was imported, and one that remembers nothing, as in a pipeline. */
async function imported(below: string, text: string): Promise<readonly [Copy, Copy]> {
  const copies = [
    await shop.copy('alice', below, 'shop.yaml'),
    await shop.copy('bob', below, 'shop.yaml'),
  ] as const
  for (const copy of copies) await copy.write(text)
  await shop.approve(await copies[0].propose())
  return copies
}

async function switchOff(name: string, at: string): Promise<void> {
  await shop.change(
    `--set /sys/standing/${name}=${JSON.stringify(approvalOf(Date.now(), [listed(at, false)]))}`,
  )
  succeeded(await signed(`propose --set ${at}=false`))
}

await t.test('files that have the lasting values leave a temporary change alone', async (t) => {
  const text = 'pool: 1\nlevel: info\ngone: 1\n'
  const copies = await imported('/prod/a/', text)
  const first = await shop.change(
    '--set /prod/a/level=debug --set /prod/a/extra=1 --delete /prod/a/gone --for 1h',
  )
  const extended = await shop.change(`--extend ${first} --for 2h`)
  await end(await shop.change('--set /prod/a/level=trace --for 1h'))
  for (const copy of copies) {
    t.equal(await copy.propose('--prune'), '')
    t.match(await copy.run('drift'), {
      exit: 0,
      stderr: `set by change ${extended.slice(0, 8)}, which ends`,
    })
    t.match(await copy.run('pull'), {
      exit: 0,
      stderr: /not pulled from change .*\/prod\/a\/level/,
    })
    t.equal(await copy.read(), text)
  }
  await copies[1].write(text.replace('pool: 1', 'pool: 2'))
  await shop.approve(await copies[1].propose('--prune'))
  t.same(await shop.values('/prod/a/'), { extra: 1, level: 'debug', pool: 2 })
  await end(extended)
  t.equal((await copies[1].run('drift')).exit, 0)
})

await t.test('a file with the temporary value makes it permanent, and says so', async (t) => {
  const [copy] = await imported('/prod/b/', 'level: info\n')
  await shop.change('--set /prod/b/level=debug --for 1h')
  await copy.write('level: debug\n')
  const id = await copy.propose()
  t.match((await shop.cli(`show ${id}`)).stdout, 'sets /prod/b/level permanently, over change')
  t.equal(await copy.propose(), '', 'once')
  await shop.approve(id)
  t.notMatch(succeeded(await copy.run('drift')).stderr, 'which ends')
})

await t.test('a value that has ended can be imported without --retry', async (t) => {
  const [copy] = await imported('/prod/c/', 'level: info\n')
  await end(await shop.change('--set /prod/c/level=debug --for 1h'))
  await copy.write('level: debug\n')
  t.match((await shop.cli(`show ${await copy.propose()}`)).stdout, 'Undoes the end of change')
})

await t.test('import and pull call an end an end', async (t) => {
  const [copy] = await imported('/prod/f/', 'level: info\n')
  await shop.change('--set /prod/f/level=warn')
  await end(await shop.change('--set /prod/f/level=debug --for 1h'))
  for (const command of ['import --dry-run', 'pull']) {
    const { stdout, stderr } = await copy.run(command)
    t.match(stdout + stderr, '/prod/f/level, from the end of change')
  }
})

await t.test('an import keeps a use, or tells its approvers that it does not', async (t) => {
  const [known, fresh] = await imported('/prod/d/', 'flag: true\n')
  await switchOff('d', '/prod/d/flag')
  t.equal(await known.propose(), '')
  t.equal((await known.run('drift')).exit, 1)
  const { stdout } = await shop.cli(`show ${changeOf(await fresh.run('import --yes --json'))}`)
  t.match(stdout, 'replaces what bob has set at /prod/d/flag under the standing approval d')
  await known.run('pull')
  t.equal(await known.read(), 'flag: false\n')
})

await t.test('--rewrite waits for the end', async (t) => {
  await shop.change('--set /prod/e/level=info')
  await shop.change('--set /prod/e/level=debug --for 1h')
  const { stderr } = await signed('propose --rewrite /prod/e/')
  t.match(stderr, 'would make it permanent')
  succeeded(await signed(/countersign (withdraw \w+)/.exec(stderr)?.[1] ?? ''))
  t.equal((await signed('propose --rewrite /prod/e/')).exit, 0)
})

await t.test('--promote neither copies nor undoes routine changes', async (t) => {
  const from = '/prod/test/'
  const to = '/prod/live/'
  await shop.change(
    ['flag=true', 'level=info', 'pool=1', 'size=1'].map((one) => `--set ${from}${one}`).join(' '),
  )
  await shop.change(
    ['flag=true', 'level=info', 'pool=1', 'size=9'].map((one) => `--set ${to}${one}`).join(' '),
  )
  const rule = {
    id: 'live',
    paths: [`${to}**`],
    need: [{ count: 2, group: 'operators' }],
    promote: { from, to, stood: '1s' },
  }
  await shop.change(`--set /sys/policies/live=${JSON.stringify({ format: 1, rules: [rule] })}`)
  for (const value of [false, true]) await shop.change(`--set ${from}flag=${value}`)
  await switchOff('live', `${to}flag`)
  await end(await shop.change(`--set ${from}size=2 --for 1h`))
  const temporary = await shop.change(`--set ${from}level=debug --for 1h`)
  await shop.change(`--set ${from}pool=2`)
  const promoted = async (what: string) => {
    const { json } = succeeded(await signed(`propose --promote ${what} --json`))
    return (await shop.client.getChange(String(json.result['changeId']))).value.paths
  }
  t.same(await promoted(from), [`${to}pool`])
  t.match(await signed(`propose --promote ${temporary}`), {
    exit: 2,
    stderr: 'temporary in the source',
  })
  t.same(await promoted(`${to}flag`), [`${to}flag`], 'unless the path is named')
})
