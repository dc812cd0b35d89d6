// @integration
/** In a cluster that was founded below level 13, a pipeline gets the same paths from the same files as before. */
import path from 'node:path'
import t from 'tap'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'
import { lowerLevel } from '../../../cluster/testing/harness/older-cluster.js'

const workingDirectory = t.testdir({
  mixed: {
    'a.yaml': 'x: 1\n',
    'b.toml': 'x = 1\n',
    'c.CNF': '[s]\nx = 1\n',
    'd.cfg': '[s]\nx = 1\n',
  },
  'sections.ini': '[a]\nx = 1\n[empty]\n',
  'version.yaml': 'v: 1.10\n',
  policies: {
    'narrow.yaml':
      'format: 1\nrules: [{id: table, paths: [/prod/ruled/a], need: [{count: 2, group: operators}]}]\n',
  },
  'order.yaml': 'b: 1\na: 2\n',
})

async function foundedAt(level: number) {
  const dir = `level${level}`
  await run(['init', '--example', '--dir', dir], { workingDirectory })
  await lowerLevel(path.join(workingDirectory, dir), level)
  const client = await loneMachine(path.join(workingDirectory, dir))
  const cli = (line: string) =>
    run([...line.split(' '), '--dir', dir], { workingDirectory, client })
  /** Imports and approves, and returns the paths that were written. */
  async function imported(line: string): Promise<readonly string[]> {
    const { json } = await cli(`import ${line} --as alice --yes --json`)
    for (const { changeId } of json.result['changes'] as { changeId: string }[]) {
      for (const person of ['bob', 'carol']) await cli(`approve ${changeId} --as ${person} --yes`)
    }
    return (json.result['differences'] as { path: string }[]).map((each) => each.path)
  }
  return { cli, imported }
}

const older = await foundedAt(12)
const newer = await foundedAt(13)

await t.test('TOML, .cnf and .cfg files of a folder stay left out', async (t) => {
  const line = 'mixed --below /prod/mixed/'
  t.strictSame(await older.imported(line), ['/prod/mixed/a/x'])
  const { exit, stdout, stderr } = await older.cli(`drift ${line}`)
  const again = await older.cli(`import ${line} --as alice --dry-run`)
  for (const text of [stdout, again.stdout])
    t.match(text, '3 files were left out, and not compared')
  t.equal(exit, 0)
  t.match(stderr, /left out: b\.toml, c\.CNF, d\.cfg \(.*import each on its own\)/)
  t.strictSame(await older.imported('mixed/b.toml --below /prod/mixed/b/'), ['/prod/mixed/b/x'])
  t.strictSame(await older.imported(`${line} --prune`), [], 'their paths are not pruned')
  t.strictSame(
    await newer.imported(line),
    ['a/x', 'b/x', 'c/s/x', 'd/s/x'].map((name) => `/prod/mixed/${name}`),
  )
})

await t.test('an empty section is stored only with --format ini', async (t) => {
  const line = 'sections.ini --below /prod/sections/'
  t.strictSame(await older.imported(line), ['/prod/sections/a/x'])
  t.match(await older.cli(`drift ${line}`), { exit: 0, stderr: /\[empty\] is empty.*--format ini/ })
  t.strictSame(await older.imported(`${line} --format ini`), ['/prod/sections/empty'])
})

await t.test('a lost order is a warning that names --keep-order, and no drift', async (t) => {
  const line = 'order.yaml --below /prod/order/'
  const warning = /order\.yaml: readers get the names sorted.*Use --keep-order/
  t.match((await older.cli(`import ${line} --as alice --dry-run`)).stderr, warning)
  t.strictSame(await older.imported(line), ['/prod/order/a', '/prod/order/b'])
  t.match(await older.cli(`drift ${line}`), { exit: 0, stderr: warning })
  t.notMatch((await older.cli(`drift ${line} --no-keep-order`)).stderr, warning)
  t.strictSame(await older.imported(`${line} --keep-order`), ['/prod/order/~layout'])
  t.notMatch((await older.cli(`drift ${line}`)).stderr, warning)
})

await t.test(
  'below level 15, a layout over a narrower rule is left out, with a warning',
  async (t) => {
    await newer.imported('policies --below /sys/policies/ --levels 0')
    const line = 'order.yaml --below /prod/ruled/'
    t.match(
      (await newer.cli(`import ${line} --as alice --dry-run`)).stderr,
      /not kept.*narrow\/table/s,
    )
    t.strictSame(await newer.imported(line), ['/prod/ruled/a', '/prod/ruled/b'])
    t.equal((await newer.cli(`drift ${line}`)).exit, 0)
  },
)

await t.test('below level 15, marks have the form that older readers follow', async (t) => {
  await newer.imported('version.yaml --below /prod/version/')
  t.strictSame(JSON.parse((await newer.cli('get /prod/version/~layout --raw')).stdout), {
    bare: ['/v'],
  })
})
