/** The process in which `npm test` runs a group of test files. */
import { execFile } from 'node:child_process'
import path from 'node:path'
import { promisify } from 'node:util'
import t from 'tap'
import { repositoryRoot } from '../support/repository.js'

await t.test('two runs side by side share no fixture folder', async (t) => {
  const probe = `
    import t from ${JSON.stringify(import.meta.resolve('tap'))}
    t.comment('folder ' + t.testdirName)
    await t.test('subtest', async (t) => t.comment('folder ' + t.testdirName))`
  const cwd = t.testdir({ 'package.json': '{ "type": "module" }', dist: { 'probe.js': probe } })
  const script = path.join(repositoryRoot, 'scripts/test/test-group.js')
  const env = { TEST_FILES: '["probe.ts"]', TAP_TIMEOUT: '600' }
  const run = () => promisify(execFile)(process.execPath, [script, 'same-name'], { cwd, env })

  const runs = await Promise.all([run(), run()])

  const folders = runs.flatMap(({ stdout }) => stdout.match(/# folder .*/g) ?? [])
  t.equal(new Set(folders).size, 4)
})
