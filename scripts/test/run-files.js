/** Runs test files one after the other in a shared process. A file that hangs or crashes fails alone. */
import { once } from 'node:events'
import { createInterface } from 'node:readline'

/**
 * `start(files)` spawns test-group.js. `onFile` gets `{ file, wall, processor, counts, failure }` for each file, where
 * `failure` is the output of one that has failed. A process that spends `limitMs` on one file is killed.
 */
export async function runFiles(files, how) {
  const left = [...files]
  while (left.length > 0) await runProcess(left, how)
}

/** Takes at least one file off `left`. */
async function runProcess(left, { start, limitMs, onFile }) {
  const child = start(left)
  const lastFile = left.at(-1)
  let isHung = false
  const limit = setTimeout(() => {
    isHung = true
    child.kill('SIGKILL')
    // A program that the test has started may still hold the pipes.
    child.stdout.destroy()
    child.stderr.destroy()
  }, limitMs)
  // The output of the current file, without the tests and assertions that passed.
  let lines = []
  let testStart = 0
  let hasFailed = false
  const showsFailure = () => lines.some((line) => line.startsWith('not ok '))

  function read(line) {
    const [, result] = /^# file (\{.*\})$/.exec(line) ?? []
    if (result === undefined) {
      if (line.startsWith('# Subtest')) testStart = lines.length
      if (line.startsWith('ok ')) lines.splice(testStart)
      else if (!/^ *ok /.test(line)) lines.push(line)
      if (line.startsWith('not ok ')) testStart = Infinity
      return
    }
    limit.refresh()
    hasFailed ||= showsFailure()
    onFile({ ...JSON.parse(result), file: left.shift(), ...(showsFailure() && { failure: lines }) })
    lines = []
  }
  for (const input of [child.stdout, child.stderr]) createInterface({ input }).on('line', read)

  const [code, signal] = await once(child, 'close')
  clearTimeout(limit)
  if (left.length === 0 && code === (hasFailed ? 1 : 0) && !showsFailure()) return
  const why = isHung ? `hung for ${limitMs / 1000} s` : `ended with ${code ?? signal}`
  const failure = [...lines, `not ok - the process ${why}`]
  const counts = { total: 1, fail: 1 }
  onFile({ file: left.shift() ?? lastFile, wall: 0, processor: 0, counts, failure })
}
