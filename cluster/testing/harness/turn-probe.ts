/**
 * Preloaded into each measured process (`--import`). For each long iteration of the event loop, it appends the wall time and
 * the main thread's processor time to the file named by STALLS_FILE. Unlike wall time, processor time does not grow
 * when the machine is busy.
 */
import { openSync, readSync, writeSync } from 'node:fs'
import { isMainThread } from 'node:worker_threads'
import { afterEachIteration } from '../../../src/base/time-slices.js'

const noteworthyMs = 2

function watch(file: string): void {
  const output = openSync(file, 'a')
  const schedule = openSync('/proc/thread-self/schedstat', 'r')
  const text = Buffer.alloc(64)
  const processorMs = (): number =>
    Number.parseInt(text.toString('latin1', 0, readSync(schedule, text, 0, text.length, 0))) / 1e6
  let beforeMs = processorMs()
  afterEachIteration((wallMs) => {
    const untilMs = processorMs()
    // The kernel updates the counter only every few milliseconds.
    const usedMs = Math.min(wallMs, untilMs - beforeMs)
    beforeMs = untilMs
    if (wallMs >= noteworthyMs) writeSync(output, `${[wallMs, usedMs].join(' ')}\n`)
  })
}

const file = process.env['STALLS_FILE']
if (isMainThread && file !== undefined) watch(file)
