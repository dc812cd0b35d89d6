/** The process in which `npm test` runs a group of test files. */
import { execFile, spawn } from 'node:child_process'
import path from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { repositoryRoot } from '../support/repository.js'
import { runFiles, type FileResult } from './runner-scripts.js'

const script = path.join(repositoryRoot, 'scripts/test/test-group.js')

await t.test('two runs side by side share no fixture folder', async (t) => {
  const probe = `
    import t from ${JSON.stringify(import.meta.resolve('tap'))}
    t.comment('folder ' + t.testdirName)
    await t.test('subtest', async (t) => t.comment('folder ' + t.testdirName))`
  const cwd = t.testdir({ 'package.json': '{ "type": "module" }', dist: { 'probe.js': probe } })
  const env = { TEST_FILES: '["probe.ts"]', TAP_TIMEOUT: '600' }
  const run = () => promisify(execFile)(process.execPath, [script, 'same-name'], { cwd, env })

  const runs = await Promise.all([run(), run()])

  const folders = runs.flatMap(({ stdout }) => stdout.match(/# folder .*/g) ?? [])
  t.equal(new Set(folders).size, 4)
})

await t.test('a file that hangs, crashes or fails takes no other file with it', async (t) => {
  const bodies = {
    first: 't.pass()',
    blocks: 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 120_000)',
    second: 't.pass(); t.pass()',
    exits: 'process.exit(0)',
    fails: 't.fail()',
    last: 't.pass()',
  }
  const programs = Object.entries(bodies).map(([name, body]): [string, string] => [
    `${name}.js`,
    `import t from ${JSON.stringify(import.meta.resolve('tap'))}
    await t.test('${name}', async (t) => { ${body} })`,
  ])
  const cwd = t.testdir({
    'package.json': '{ "type": "module" }',
    dist: Object.fromEntries(programs),
  })
  const results: FileResult[] = []
  const limitMs = 600_000
  // The test fires the limit itself, so that a slow machine cannot reach it.
  const timers = t.capture(globalThis, 'setTimeout', setTimeout)
  const reachLimit = (): void => {
    const [fire] = timers.args().find(([, ms]) => ms === limitMs)!
    if (typeof fire === 'function') Reflect.apply(fire, undefined, [])
  }
  const start = (files: readonly string[]) => {
    const env = { TEST_FILES: JSON.stringify(files), TAP_TIMEOUT: '600' }
    return spawn(process.execPath, [script], { cwd, env })
  }

  const onFile = (result: FileResult): void => {
    if (results.push(result) === 1) reachLimit()
  }

  const files = Object.keys(bodies).map((name) => `${name}.ts`)
  await runFiles(files, { start, limitMs, onFile })

  t.same(
    results.map(
      ({ file, counts, failure }) => `${file} ${failure ? 'failed' : String(counts.pass)}`,
    ),
    [
      'first.ts 1',
      'blocks.ts failed',
      'second.ts 2',
      'exits.ts failed',
      'fails.ts failed',
      'last.ts 1',
    ],
  )
  t.match(results[1]?.failure?.at(-1), 'hung for 600 s')
})

await t.test('a test that its file does not await counts for that file', async (t) => {
  const header = `import t from ${JSON.stringify(import.meta.resolve('tap'))}`
  const cwd = t.testdir({
    'package.json': '{ "type": "module" }',
    dist: {
      'open.js': `${header}
        void t.test('open', async (t) => { t.pass(); await new Promise(setImmediate); t.pass() })
        void t.test('queued', async (t) => t.pass())`,
      'next.js': `${header}
        await t.test('next', async (t) => t.pass())`,
    },
  })
  const results: FileResult[] = []
  const start = (files: readonly string[]) => {
    const env = { TEST_FILES: JSON.stringify(files), TAP_TIMEOUT: '600' }
    return spawn(process.execPath, [script], { cwd, env })
  }

  await runFiles(['open.ts', 'next.ts'], {
    start,
    limitMs: 600_000,
    onFile: (result) => void results.push(result),
  })

  t.same(
    results.map(({ file, counts, failure }) => [file, counts.pass, failure]),
    [
      ['open.ts', 3, undefined],
      ['next.ts', 1, undefined],
    ],
  )
})
