/** Runs a command in a process group of its own, with a time limit, and measures it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, openSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'

/** The time that a program has to stop its nodes and remove its folders after SIGTERM. */
const graceMs = 20_000
const pollMs = 100

/**
 * Writes the id of the group to descriptor 3, and at the end the processor time. `set -m` makes the group. Node's
 * `detached` would also make a session, and Linux shares the processors equally among sessions, whatever their priority.
 */
const wrapper = `
  set -m; nice -n "$0" "$@" 3>&- & set +m
  trap '' INT TERM HUP
  echo $! >&3
  wait $!; code=$?
  times >&3
  exit $code`

/**
 * Appends the command's output to the file `log`. The group is ended after `limitSeconds`, or when `signal` is aborted.
 * Returns `{ code, isTimedOut, wall, processor }`, with the times in seconds.
 */
export async function runInGroup(command, { cwd, env, log, priority, limitSeconds, signal }) {
  const startedMs = performance.now()
  const output = openSync(log, 'a')
  const child = spawn('bash', ['-c', wrapper, String(priority), ...command], {
    cwd,
    env,
    stdio: ['ignore', output, output, 'pipe'],
  })
  closeSync(output)
  const lines = []
  const reader = createInterface({ input: child.stdio[3] }).on('line', (line) => lines.push(line))
  const closed = once(child, 'close')
  await Promise.race([once(reader, 'line'), closed])

  const over = new AbortController()
  const limit = delay(limitSeconds * 1000, 'limit', { signal: over.signal })
  const aborted = signal.aborted || once(signal, 'abort', { signal: over.signal })
  const isTimedOut = (await Promise.race([closed, limit, aborted])) === 'limit'
  over.abort()
  // This also ends what a command that has exited left running.
  if (lines.length > 0) await endGroup(Number(lines[0]))
  const [code] = await closed
  const wall = (performance.now() - startedMs) / 1000
  return { code, isTimedOut, wall, processor: sumOfTimes(lines.slice(1).join(' ')) }
}

async function endGroup(id) {
  const endMs = performance.now() + graceMs
  signalGroup(id, 'SIGTERM')
  while (signalGroup(id, 0) && performance.now() < endMs) await delay(pollMs)
  signalGroup(id, 'SIGKILL')
}

/** Returns false if the group has no process left that this user may signal. */
function signalGroup(id, signal) {
  try {
    return process.kill(-id, signal)
  } catch {
    return false
  }
}

/** Adds up the output of `times`, such as `0m0.002s 1m3.500s`. Some locales write a comma. */
function sumOfTimes(text) {
  return [...text.replaceAll(',', '.').matchAll(/(\d+)m([\d.]+)s/g)].reduce(
    (sum, [, minutes, seconds]) => sum + 60 * Number(minutes) + Number(seconds),
    0,
  )
}
