/** One run of the program. It shares our standard streams and process group, so it can use the terminal. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { systemCodeOf } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { maxOf } from '../../base/lists.js'
import { startBytesOf } from '../../domain/formats/settings/deliver.js'
import { exactCommand, type ExactCommand } from '../exact-command.js'
import type { Bystanders } from './bystanders.js'
import type { EnvironmentVariables } from './environments.js'
import type { ProcessTree } from './process-tree.js'
import { readProc } from './processes.js'

export type ProgramEnding = { readonly code: number } | { readonly signal: NodeJS.Signals }

export interface ProgramLaunch {
  readonly command: readonly string[]
  readonly workingDirectory: string
  /** The descriptors from 3 up that the program inherits, and the signals that it ignores from its start. */
  readonly descriptors: readonly number[]
  readonly ignored: readonly NodeJS.Signals[]
  readonly tree: ProcessTree
  readonly bystanders: Bystanders
  readonly stopMs: number
  readonly note: (line: string) => void
}

export class ChildProgram {
  readonly ended: Promise<ProgramEnding>
  readonly #child: ChildProcess
  readonly #launch: ProgramLaunch
  /** The processes that have got SIGTERM. Many take a second one as the order to skip their graceful shutdown. */
  readonly #asked = new Set<number>()
  #passed: Promise<unknown> = Promise.resolve()
  /** True from our own SIGTERM until the first that comes from outside, for which it stands. */
  #isStopping = false

  private constructor(child: ChildProcess, launch: ProgramLaunch) {
    this.#launch = launch
    this.#child = child
    this.ended = new Promise((resolve) => {
      child.once('exit', (code, signal) => {
        resolve(signal === null ? { code: code ?? 0 } : { signal })
      })
    })
    // A signal that cannot be delivered is an `error` event, which must not end this process.
    child.on('error', () => undefined)
  }

  /** Throws INPUT_INVALID. */
  static async start(
    launch: ProgramLaunch,
    environment: EnvironmentVariables,
  ): Promise<ChildProgram> {
    const { workingDirectory: cwd, descriptors, tree, command } = launch
    const variables = { ...Object.fromEntries(environment), ...tree.variables }
    const { words, variables: env } = exactCommand(
      { words: command, variables },
      stepsFor(launch, environment),
    )
    const [name = '', ...parameters] = words
    const stdio = Array.from({ length: maxOf([2, ...descriptors]) + 1 }, (_, one) =>
      one <= 2 || descriptors.includes(one) ? one : 'ignore',
    )
    try {
      const program = new ChildProgram(spawn(name, parameters, { cwd, env, stdio }), launch)
      await once(program.#child, 'spawn')
      return program
    } catch (thrown) {
      const cause = systemCodeOf(thrown) ?? 'unknown cause'
      throw badInput(
        `The program "${command[0] ?? ''}" cannot be started (${cause}).`,
        cause === 'E2BIG'
          ? 'Its environment is too large. Read a narrower prefix, or raise `ulimit -s`.'
          : 'Check its name, and that it may be executed.',
      )
    }
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal)
  }

  /** Sends a signal that we have just got, unless its sender has reached the program too. */
  passOn(signal: NodeJS.Signals): void {
    const { bystanders, tree } = this.#launch
    const isSent = signal === 'SIGTERM' && this.#isStopping
    if (isSent) this.#isStopping = false
    this.#passed = Promise.all([bystanders.reachOf(signal), this.#passed]).then(([hasGot]) => {
      const root = this.#root()
      if (root !== undefined && !isSent && !hasGot(root)) this.signal(signal)
      if (signal !== 'SIGTERM') return
      for (const pid of tree.list(root)) if (pid === root || hasGot(pid)) this.#asked.add(pid)
    })
  }

  /** Ends the program, if it still runs, and all that it has started. */
  async stop(): Promise<ProgramEnding> {
    const { tree, stopMs, note } = this.#launch
    this.#isStopping = true
    await this.#passed
    await tree.end(() => this.#root(), this.#asked, stopMs, note)
    return this.ended
  }

  #root(): number | undefined {
    const { exitCode, signalCode, pid } = this.#child
    return exitCode === null && signalCode === null ? pid : undefined
  }
}

/** For the program's path, the interpreter of a script, and our mark. */
const spareBytes = 4096

/** Linux gives variables and arguments a quarter of the stack's limit, between 128 KiB and 6 MiB. See execve(2). */
export function findStartBytesMax(
  words: ExactCommand['words'],
  variables: ExactCommand['variables'],
): number | undefined {
  // eslint-disable-next-line local/no-sentence-matching -- Linux wrote it.
  const [, stack] = /^Max stack size\s+(\w+)/m.exec(readProc('self/limits')) ?? []
  if (stack === undefined) return undefined
  const quarter = stack === 'unlimited' ? Infinity : Math.floor(Number(stack) / 4)
  const sizeOf = (one: ExactCommand): number =>
    startBytesOf(one.words, Object.entries(one.variables))
  const ofShell = sizeOf(exactCommand({ words, variables })) - sizeOf({ words, variables })
  return Math.max(128 * 1024, Math.min(quarter, 6 * 1024 * 1024)) - ofShell - spareBytes
}

/** What Node cannot set for a child is set by a shell, which then becomes the program. */
function stepsFor(
  { ignored }: ProgramLaunch,
  environment: EnvironmentVariables,
): readonly string[] {
  // systemd names the process for which its sockets and its watchdog are meant.
  const ids = ['LISTEN_PID', 'WATCHDOG_PID'].filter(
    (name) => environment.get(name) === String(process.pid),
  )
  return [
    ...ids.map((name) => `${name}=$$`),
    ...ignored.map((signal) => `trap '' ${signal.slice('SIG'.length)}`),
  ]
}
