/** A process that a test starts through `sh`, so that the test can set its redirections and limits. */
import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process'
import { once } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import type { Test } from 'tap'
import { programPath, withoutOwnClusters } from '../../cluster/testing/harness/program.js'

export interface StartOptions {
  readonly cwd: string
  /** A shell line in which `"$@"` is the program. */
  readonly shell?: string
  readonly variables?: Readonly<Record<string, string>>
  readonly nodeOptions?: readonly string[]
  readonly program?: string
}

export interface StartedProgram {
  readonly child: ChildProcessWithoutNullStreams
  /** The exit code, or the signal that has ended it. */
  readonly ended: Promise<number | string>
  /** What it has written so far, to stdout and stderr. */
  output(): string
  printed(text: string | RegExp): Promise<void>
}

export function startProgram(
  t: Test,
  words: readonly string[],
  { cwd, shell = 'exec "$@"', variables, nodeOptions = [], program = programPath }: StartOptions,
): StartedProgram {
  const line = ['-c', shell, 'sh', process.execPath, ...nodeOptions, program, ...words]
  const env = { ...process.env, NODE_OPTIONS: '', ...withoutOwnClusters, ...variables }
  const child = spawn('sh', line, { cwd, env })
  let isClosed = false
  const ended = once(child, 'close').then(([code, signal]) => {
    isClosed = true
    return (code ?? signal) as number | string
  })
  t.teardown(async () => {
    child.stdin.destroy()
    child.kill('SIGKILL')
    await ended
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', (part: Buffer) => (output += part.toString()))
  }
  return {
    child,
    ended,
    output: () => output,
    async printed(text) {
      while (!(typeof text === 'string' ? output.includes(text) : text.test(output))) {
        if (isClosed) throw new Error(`It ended before it printed ${String(text)}: ${output}`)
        await delay(20)
      }
    },
  }
}
