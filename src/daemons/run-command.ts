/** Runs a reload or a health check within its time limit. */
import { spawn } from 'node:child_process'
import { messageOf } from '../base/errors.js'
import { exactCommand } from './exact-command.js'

export interface TimedCommand {
  readonly program: string
  readonly parameters: readonly string[]
  readonly folder: string
  readonly timeoutMs: number
}

/** Gets the standard output of a command, or the body of an answer, piece by piece. */
export type TakeOutput = (text: string) => void

export interface CommandFailure {
  /** A phrase to follow the name of the command. */
  readonly how: string
  readonly isTimeout?: true
}

/** Runs without a shell, by default with output to stderr. Returns null on success. */
export function runCommand(
  { program, parameters, folder, timeoutMs }: TimedCommand,
  env: Readonly<NodeJS.ProcessEnv>,
  output: 2 | 'ignore' | TakeOutput = 2,
): Promise<CommandFailure | null> {
  const { words, variables } = exactCommand({ words: [program, ...parameters], variables: env })
  return new Promise<CommandFailure | null>((resolve, reject) => {
    // In its own process group, the command does not get the agent's Ctrl-C, and a timeout kills its children too.
    const child = spawn(words[0] ?? program, words.slice(1), {
      cwd: folder,
      env: variables,
      detached: true,
      stdio:
        typeof output === 'function' ? ['ignore', 'pipe', 'ignore'] : ['ignore', output, output],
    })
    if (typeof output === 'function') child.stdout?.setEncoding('utf8').on('data', output)
    const timer = setTimeout(() => {
      resolve({ how: `timed out after ${timeoutMs / 1000} s`, isTimeout: true })
      if (child.pid !== undefined) process.kill(-child.pid, 'SIGKILL')
    }, timeoutMs)
    child.once('error', (error) => {
      clearTimeout(timer)
      reject(error)
    })
    // Wait for `exit`, not `close`: a service that the command leaves running keeps the streams open.
    child.once('exit', (code, signal) => {
      clearTimeout(timer)
      const finish = (): void => {
        child.stdout?.destroy()
        resolve(code === 0 ? null : { how: `failed with ${signal ?? `exit code ${String(code)}`}` })
      }
      // One more iteration of the event loop reads what is left in the pipe.
      if (child.stdout === null) finish()
      else setImmediate(() => setImmediate(finish))
    })
  }).catch((thrown: unknown) => ({ how: `could not be started: ${messageOf(thrown)}` }))
}
