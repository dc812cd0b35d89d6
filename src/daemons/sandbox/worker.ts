/** Runs one trial in a process of its own, so that a live unit never parses or renders what nobody has approved. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { constants, setPriority } from 'node:os'
import { text } from 'node:stream/consumers'
import { CountersignError } from '../../base/errors.js'
import { beforeOwnStart, toolPath } from '../own-tools.js'

const heapMiB = 512
const stopMs = 2000
const endsWithParent = [toolPath('setpriv'), '--pdeathsig', 'TERM', '--']

interface Worker {
  /** The script and its arguments. */
  readonly words: readonly string[]
  readonly variables: Readonly<NodeJS.ProcessEnv>
  readonly timeoutMs: number
  readonly signal: AbortSignal
}

/** Resolves with what the worker has printed. Rejects with its last words if it fails. */
export async function runWorker({ words, variables, timeoutMs, signal }: Worker): Promise<string> {
  signal.throwIfAborted()
  // `exec` knows its program's processes by their limit of file locks. A restart must not wait for a trial.
  const [program, ...unmarked] = [
    ...beforeOwnStart,
    toolPath('prlimit'),
    '--locks=unlimited:',
    '--',
  ]
  const child = spawn(
    program,
    [...unmarked, ...endsWithParent, process.execPath, `--max-old-space-size=${heapMiB}`, ...words],
    {
      env: variables,
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: timeoutMs,
      killSignal: 'SIGKILL',
    },
  )
  const stop = (): void => {
    child.kill('SIGTERM')
    setTimeout(() => child.kill('SIGKILL'), stopMs).unref()
  }
  signal.addEventListener('abort', stop)
  try {
    const [said, complaint] = await Promise.all([
      text(child.stdout),
      text(child.stderr),
      once(child, 'exit'),
      child.pid === undefined ? undefined : yieldToService(child.pid),
    ])
    if (child.exitCode === 0) return said
    const why =
      child.signalCode ?? (complaint.trim() || said.trim()).slice(-600).replace(/\s+/g, ' ')
    throw new CountersignError('CANCELLED', `Its process has ended: ${why}`)
  } finally {
    signal.removeEventListener('abort', stop)
  }
}

async function yieldToService(pid: number): Promise<void> {
  try {
    setPriority(pid, constants.priority.PRIORITY_BELOW_NORMAL)
    await writeFile(`/proc/${pid}/oom_score_adj`, '1000')
  } catch {
    // The worker has ended already.
  }
}
