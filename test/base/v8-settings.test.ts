// @integration
import { execFile } from 'node:child_process'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import t from 'tap'
import { repositoryRoot } from '../support/repository.js'

const settings = pathToFileURL(path.join(repositoryRoot, 'dist/src/base/v8-settings.js')).href

/** The tag is a hash of all options of V8. */
const program = `
  import { cachedDataVersionTag as tag } from 'node:v8'
  import { applyV8Settings } from ${JSON.stringify(settings)}
  const before = tag()
  const takeBack = applyV8Settings(process.argv[1])
  const isChanged = tag() !== before
  takeBack()
  console.log(isChanged ? 'changed' : 'unchanged', tag() === before ? 'restored' : 'lost')`

async function said(kind: string, ...options: readonly string[]): Promise<string> {
  const line = [...options, '--input-type=module', '--eval', program, kind]
  const { stdout, stderr } = await promisify(execFile)(process.execPath, line)
  return stdout + stderr
}

await t.test('V8 knows the settings of each program, and they can be taken back', async (t) => {
  for (const kind of ['node', 'reader', 'at rest']) t.equal(await said(kind), 'changed restored\n')
})

await t.test('what the operator has set stays', async (t) => {
  t.equal(
    await said('node', '--heap_growing_percent=20', '--parallel-scavenge'),
    'unchanged restored\n',
  )
})
