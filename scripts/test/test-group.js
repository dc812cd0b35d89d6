/**
 * Runs several compiled test files in this process, one after the other, under one root test of tap.
 * The files come in TEST_FILES. The argument only names the group in a list of processes.
 */
import { existsSync, readFileSync } from 'node:fs'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import t from 'tap'

// tap would name the folders of `t.testdir()` after the command line, which two runs side by side can have in common.
t.testdirName = path.resolve('.tap/fixtures', `group-${process.pid}`)

// The files share the root test, so its teardown is collected here and run after each file.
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

/** Returns the processor time of this process and, on Linux, of its children that have ended. */
function processorSeconds() {
  const { user, system } = process.cpuUsage()
  const own = (user + system) / 1e6
  if (!existsSync('/proc/self/stat')) return own
  // proc(5): cutime and cstime are fields 16 and 17, in hundredths of a second. Field 2 ends with ")".
  const fields = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1).split(' ')
  return own + (Number(fields[13]) + Number(fields[14])) / 100
}

for (const file of JSON.parse(process.env['TEST_FILES'] ?? '[]')) {
  const startedMs = performance.now()
  const usedBefore = processorSeconds()
  const countsBefore = { ...t.assertTotals }
  const script = path.resolve('dist', file.replace(/\.ts$/, '.js'))
  // A preloaded module has no other way to tell which file runs.
  process.env['TEST_FILE'] = file
  t.setTimeout(Number(process.env['TAP_TIMEOUT']) * 1000)
  await attempt(file, () => import(pathToFileURL(script).href))
  // A file need not await its tests. One that is still open would be cut off below, and fail the process.
  while (t.subtests.length > 0 && !t.ended)
    await new Promise((resolve) => t.once('subtestEnd', resolve))
  while (teardowns.length > 0) await attempt(`the teardown of ${file}`, teardowns.pop())
  // The next files would wait for subtests that never run.
  if (t.ended) {
    console.log(`${file} has ended the root test, or run out of time.`)
    process.exit(1)
  }
  // tap holds back its last result, and each comment after it, in case that diagnostics follow.
  t.parser.emitResult()
  const wall = (performance.now() - startedMs) / 1000
  const processor = processorSeconds() - usedBefore
  const counts = Object.fromEntries(
    Object.entries(countsBefore).map(([name, before]) => [name, t.assertTotals[name] - before]),
  )
  // run-files.js reads this line.
  t.comment(`file ${JSON.stringify({ wall, processor, counts })}`)
  // If the next file blocked the process while this line is in a buffer, the wrong file would be blamed.
  await new Promise((resolve) => process.stdout.write('', resolve))
}
t.end()
