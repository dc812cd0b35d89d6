// @slow
/** The option that shrinks the heap is V8's own, so each version of Node has to show that it still works. */
import { execFile } from 'node:child_process'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { promisify } from 'node:util'
import t from 'tap'
import { repositoryRoot } from '../support/repository.js'

const module = pathToFileURL(path.join(repositoryRoot, 'dist/src/base/shrink-heap.js')).href

/** The tag is a hash of all options of V8. The timer makes some garbage, as the timers of a server do. */
const program = `
  import { cachedDataVersionTag as tag, getHeapStatistics } from 'node:v8'
  import { shrinkHeapAtRest } from ${JSON.stringify(module)}
  const taken = () => getHeapStatistics().total_physical_size
  const text = JSON.stringify(Array(2000).fill([0]))
  const usual = tag()
  const stop = shrinkHeapAtRest()
  globalThis.held = Array.from({ length: 2_000_000 }, (_, at) => ({ at }))
  const loaded = taken()
  const timer = setInterval(() => {
    JSON.parse(text)
    const isAsked = tag() !== usual
    if (isAsked) globalThis.held = null
    if (taken() > loaded / 3) return
    clearInterval(timer)
    stop()
    console.log(isAsked ? 'shrunk when asked' : 'shrunk by itself', tag() === usual ? 'restored' : 'lost')
  }, 20)`

await t.test('V8 gives back the memory of a load when it is asked to', async (t) => {
  const line = ['--input-type=module', '--eval', program]
  const { stdout, stderr } = await promisify(execFile)(process.execPath, line)
  t.equal(stdout + stderr, 'shrunk when asked restored\n')
})
