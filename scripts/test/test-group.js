/**
 * Several compiled test files in this one process, one after the other: tap counts them together.
 * Which ones stands in the environment: tap names the folders that tests ask for after the words of
 * the command line, and a file name has an end.
 */
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'

// The files share the root test. What one leaves to its teardown is done when that file has ended.
const teardowns = []
t.teardown = (teardown) => {
  teardowns.push(teardown)
}

async function attempt(what, work) {
  try {
    await work()
  } catch (error) {
    t.fail(`${what} ended with an error`, { found: String(error?.stack ?? error) })
  }
}

for (const file of JSON.parse(process.env['TEST_FILES'] ?? '[]')) {
  const startedMs = performance.now()
  t.setTimeout(Number(process.env['TAP_TIMEOUT']) * 1000)
  await attempt(file, () => import(pathToFileURL(path.resolve(file)).href))
  while (teardowns.length > 0) await attempt(`the teardown of ${file}`, teardowns.pop())
  // Else the rest would wait for subtests that never run.
  if (t.ended) {
    console.log(`${file} ended the root test, and so the other files of its process.`)
    process.exit(1)
  }
  t.comment(`file ${file} in ${((performance.now() - startedMs) / 1000).toFixed(1)} s`)
}
t.end()
