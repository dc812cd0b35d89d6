import { execFile } from 'node:child_process'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import t from 'tap'
import { repositoryRoot } from '../support/repository.js'

const settings = pathToFileURL(path.join(repositoryRoot, 'dist/src/server/v8-settings.js')).href

/** The tag is a hash of all options of V8. */
const program = `
  import { cachedDataVersionTag as tag } from 'node:v8'
  import { applyV8Settings } from ${JSON.stringify(settings)}
  const before = tag()
  const takeBack = applyV8Settings()
  const isChanged = tag() !== before
  takeBack()
  console.log(isChanged ? 'changed' : 'unchanged', tag() === before ? 'restored' : 'lost')`

async function said(...options: readonly string[]): Promise<string> {
  const line = [...options, '--input-type=module', '--eval', program]
  const { stdout, stderr } = await promisify(execFile)(process.execPath, line)
  return stdout + stderr
}

await t.test('V8 knows the settings of a node, and they can be taken back', async (t) => {
  t.equal(await said(), 'changed restored\n')
})

await t.test('what the operator has set stays', async (t) => {
  t.equal(await said('--heap_growing_percent=20', '--parallel-scavenge'), 'unchanged restored\n')
})
