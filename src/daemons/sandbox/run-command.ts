/** Runs the command of a check or a validator to its end, and bounds its time and its output. */
import { spawn } from 'node:child_process'
import type { TimedCommand } from '../run-command.js'

export interface CommandRun {
  /** `trouble` says nothing about the content: the command could not do its work. */
  readonly ending: 'passed' | 'failed' | 'trouble'
  /** A phrase to follow the name of the command, such as "failed with exit code 1". */
  readonly how: string
  /** The start and the end of what it wrote to stdout and stderr, in whole lines. */
  readonly output: string
  /** Its stdout alone, up to `stdoutLengthMax`. Absent if it did not start. */
  readonly stdout?: string
  /** Absent unless it exited by itself. */
  readonly code?: number
}

export type CheckCommand = Omit<TimedCommand, 'folder'>

export interface CommandPlace {
  readonly folder: string
  readonly variables: Readonly<NodeJS.ProcessEnv>
  /** A confined command finds these files empty. */
  readonly withheld?: readonly string[]
  /** Aborting kills the command, and the run is `trouble`. */
  readonly signal: AbortSignal
}

/** EX_TEMPFAIL of sysexits.h, and the codes with which shells and `env` say that they could not start a program. */
export const troubleCodes: ReadonlySet<number> = new Set([75, 126, 127])
/** These signals come from an operator, a supervisor or the kernel, not from a crash on the content. */
const troubleSignals: ReadonlySet<string> = new Set(['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGKILL'])
/** How long to read on after the command has ended. A process that left its group can hold the pipes for ever. */
const drainMs = 1000
/** A linter's log describes all its rules, so it can be large. */
const stdoutLengthMax = 8 * 2 ** 20

export function runCommand(
  { program, parameters, timeoutMs }: CheckCommand,
  { folder, variables, signal }: CommandPlace,
): Promise<CommandRun> {
  if (signal.aborted) return Promise.resolve({ ending: 'trouble', how: 'was stopped', output: '' })
  return new Promise((resolve) => {
    // `detached` gives the command its own process group, so that its children can be killed with it.
    const child = spawn(program, parameters, {
      cwd: folder,
      env: variables,
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    const output = new BoundedOutput()
    let stdout = ''
    let end: Omit<CommandRun, 'output'> | undefined
    const finish = (): void => {
      clearTimeout(timer)
      signal.removeEventListener('abort', stop)
      child.stdout.destroy()
      child.stderr.destroy()
      if (end !== undefined) resolve({ ...end, output: output.text(), stdout })
    }
    const endWith = (ending: CommandRun['ending'], how: string): void => {
      if (end !== undefined) return
      end = { ending, how, ...(child.exitCode !== null && { code: child.exitCode }) }
      killGroup(child.pid)
      clearTimeout(timer)
      timer = setTimeout(finish, drainMs)
    }
    const stop = (): void => {
      endWith('trouble', 'was stopped')
    }
    let timer = setTimeout(() => {
      endWith('failed', `timed out after ${timeoutMs / 1000} s`)
    }, timeoutMs)
    signal.addEventListener('abort', stop)
    child.once('error', (error) => {
      endWith('trouble', `could not be started: ${error.message}`)
    })
    child.once('exit', (code, killer) => {
      const { ending, how } = endingOf(code, killer ?? '')
      endWith(ending, how)
    })
    child.once('close', finish)
    child.stdout.on('data', (text: string) => {
      stdout += text.slice(0, stdoutLengthMax - stdout.length)
    })
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding('utf8').on('data', (text: string) => {
        output.add(text)
      })
    }
  })
}

export function endingOf(code: number | null, killer: string): Pick<CommandRun, 'ending' | 'how'> {
  if (code === 0) return { ending: 'passed', how: 'passed' }
  if (code === null) {
    return {
      ending: troubleSignals.has(killer) ? 'trouble' : 'failed',
      how: `ended with ${killer}`,
    }
  }
  return troubleCodes.has(code)
    ? { ending: 'trouble', how: `could not run (exit code ${code})` }
    : { ending: 'failed', how: `failed with exit code ${code}` }
}

export function killGroup(leader: number | undefined): void {
  if (leader === undefined) return
  try {
    process.kill(process.platform === 'win32' ? leader : -leader, 'SIGKILL')
  } catch {
    // The group has no process left.
  }
}

const keptLength = 4096

/** Keeps both ends of an output, because some programs name the fault first and others last. */
class BoundedOutput {
  #head = ''
  #tail = ''
  #isCut = false

  add(text: string): void {
    const room = keptLength - this.#head.length
    this.#head += text.slice(0, room)
    const tail = this.#tail + text.slice(room)
    this.#isCut ||= tail.length > keptLength
    this.#tail = tail.slice(-keptLength)
  }

  /** Drops the two lines that were cut, because a part of a secret would not be recognised. */
  text(): string {
    if (!this.#isCut) return this.#head + this.#tail
    const head = this.#head.slice(0, this.#head.lastIndexOf('\n') + 1)
    return `${head}...\n${this.#tail.replace(/^[^\n]*\n?/, '')}`
  }
}
