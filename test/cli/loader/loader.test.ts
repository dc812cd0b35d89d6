// @integration
/** The loader of the bundle keeps compiled code, and runs the same without it. */
import { execFile } from 'node:child_process'
import fs from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import t, { type Test } from 'tap'
import { CodeCache } from '../../../src/cli/loader/code-cache.js'
import { repositoryRoot } from '../../support/repository.js'

const loader = path.join(repositoryRoot, 'dist/bundle/loader.cjs')

/** A bundle of two files. Its program prints a word, and has then done the job that it is given. */
function installation(t: Test) {
  const root = t.testdir({
    'start.cjs': `require(${JSON.stringify(loader)}).loadBundle(require.resolve('./bundle/main.cjs'))`,
    bundle: {
      'word.cjs': `exports.word = () => 'one'`,
      'main.cjs': `console.log(require('./word.cjs').word())
        const job = process.argv[2]
        // Large buffers cause full collections, as a long run does.
        for (let n = 0; job === 'long' && n < 200; n++) globalThis.last = new ArrayBuffer(4e7)
        if (job) require('node:diagnostics_channel').channel('countersign:work-done').publish(job)`,
    },
  })
  const bundle = path.join(root, 'bundle')
  const cache = path.join(root, 'code-cache')
  fs.chmodSync(bundle, 0o755)
  const files = () => (fs.existsSync(cache) ? fs.readdirSync(cache) : []).sort()
  return {
    bundle,
    cache,
    files,
    /** A file that is written again is another inode: both exist until the new one is renamed. */
    inodes: () => files().map((name) => fs.statSync(path.join(cache, name)).ino),
    run: async (job: string, variables: Record<string, string> = {}): Promise<string> => {
      const env = { PATH: process.env['PATH'], ...variables }
      const start = [path.join(root, 'start.cjs'), job]
      const { stdout, stderr } = await promisify(execFile)(process.execPath, start, { env })
      return (stdout + stderr).trim()
    },
  }
}

await t.test('code is kept after a job, once for each job and each engine', async (t) => {
  const { run, files, inodes } = installation(t)
  t.equal(await run(''), 'one')
  t.equal(await run('a', { NODE_DISABLE_COMPILE_CACHE: '1' }), 'one')
  t.same(files(), [])
  await run('a')
  const first = inodes()
  t.equal(first.length, 2)
  t.equal(await run('a'), 'one')
  t.same(inodes(), first, 'V8 has taken it')
  await run('b')
  const second = inodes()
  t.notSame(second, first)
  await run('a')
  t.same(inodes(), second, 'it holds both jobs')
  t.equal(await run('a', { NODE_OPTIONS: '--disallow-code-generation-from-strings' }), 'one')
  t.equal(files().length, 4)
})

await t.test('a long run, in which V8 discards code, leaves the cache as it is', async (t) => {
  const { run, inodes } = installation(t)
  await run('a')
  const before = inodes()
  t.equal(await run('long'), 'one')
  t.same(inodes(), before)
})

await t.test('a reader keeps its code apart from that of other commands', async (t) => {
  const { run, files } = installation(t)
  await run('a')
  t.equal(await run('exec'), 'one')
  t.match(files(), ['main.cjs.command-', 'main.cjs.exec-', 'word.cjs.command-', 'word.cjs.exec-'])
})

await t.test('stale or damaged code is not run, and is replaced', async (t) => {
  const { run, files, bundle, cache } = installation(t)
  await run('a')
  // V8 itself compares only the length.
  fs.writeFileSync(path.join(bundle, 'word.cjs'), `exports.word = () => 'two'`)
  t.equal(await run('a'), 'two')
  const file = path.join(cache, files()[1]!)
  const damages = [
    (bytes: Buffer) => Buffer.from(bytes.toString('latin1').replace('two', 'six'), 'latin1'),
    (bytes: Buffer) => bytes.subarray(0, -9),
    () => Buffer.alloc(0),
  ]
  for (const damage of damages) {
    const damaged = damage(fs.readFileSync(file))
    fs.writeFileSync(file, damaged)
    t.equal(await run('a'), 'two')
    t.notSame(fs.readFileSync(file), damaged)
  }
})

await t.test('a program runs, and says nothing, where no cache can be made', async (t) => {
  const { run, cache } = installation(t)
  fs.writeFileSync(cache, 'in the way')
  t.equal(await run('a'), 'one')
})

await t.test('nothing is taken that somebody else could have written', (t) => {
  const { bundle, cache: folder } = installation(t)
  const compiled = { jobs: ['a'], data: Buffer.from('code') }
  const cache = new CodeCache(bundle)
  cache.write('x', 7, () => compiled)
  for (const place of [folder, path.join(folder, 'x')]) {
    t.same(cache.read('x', 7), compiled)
    const { mode, uid, gid } = fs.statSync(place)
    for (const opened of [0o020, 0o002]) {
      fs.chmodSync(place, mode | opened)
      t.equal(cache.read('x', 7), null)
    }
    fs.chmodSync(place, mode)
    // Only root can give a file away.
    if (uid !== 0) continue
    fs.chownSync(place, 1, gid)
    t.equal(cache.read('x', 7), null)
    fs.chownSync(place, uid, gid)
  }
  fs.renameSync(folder, `${folder}-elsewhere`)
  fs.symlinkSync(`${folder}-elsewhere`, folder)
  t.equal(cache.read('x', 7), null)
  t.end()
})
