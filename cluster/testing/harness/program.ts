/** Runs the built command line as a child process. */
import { spawn } from 'node:child_process'
import path from 'node:path'

// This file runs from dist/cluster/testing/harness/, or from cluster/testing/harness/ under `npx tap`.
const above = path.resolve(import.meta.dirname, '..', '..', '..')

/** The folder of the build. */
export const distPath = path.basename(above) === 'dist' ? above : path.join(above, 'dist')
export const programPath = path.join(distPath, 'src', 'cli', 'main.js')

/** Keeps a program from finding or listing the user's own clusters: nothing can be written under a file. */
export const withoutOwnClusters = {
  XDG_CONFIG_HOME: programPath,
  COUNTERSIGN_CLUSTER: '',
  COUNTERSIGN_VIA: '',
  COUNTERSIGN_CEILING: path.dirname(distPath),
} as const

export interface Finished {
  readonly code: number | null
  readonly signal: NodeJS.Signals | null
  readonly stdout: string
  readonly stderr: string
}

export interface RunOptions {
  readonly cwd?: string
  /** Another build's `src/cli/main.js`. */
  readonly program?: string
  /** Added to this process's environment. */
  readonly environment?: Readonly<Record<string, string>>
  /** The program's standard input. Default: empty. */
  readonly input?: string
}

/** Runs `countersign` with these arguments and waits until it exits. */
export async function runProgram(
  parameters: readonly string[],
  options: RunOptions = {},
): Promise<Finished> {
  const child = spawn(process.execPath, [options.program ?? programPath, ...parameters], {
    cwd: options.cwd,
    env: { ...process.env, ...withoutOwnClusters, ...options.environment },
    stdio: 'pipe',
  })
  const stdout: Buffer[] = []
  const stderr: Buffer[] = []
  child.stdout.on('data', (part: Buffer) => stdout.push(part))
  child.stderr.on('data', (part: Buffer) => stderr.push(part))
  // A program may exit without reading its input, which closes the pipe.
  child.stdin.on('error', () => undefined)
  child.stdin.end(options.input ?? '')
  return new Promise((resolve, reject) => {
    child.once('error', reject)
    child.once('close', (code, signal) => {
      resolve({
        code,
        signal,
        stdout: Buffer.concat(stdout).toString('utf8'),
        stderr: Buffer.concat(stderr).toString('utf8'),
      })
    })
  })
}
