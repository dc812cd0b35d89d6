/** A server of the command line as a process: start it, hear what it says, end it. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { programPath } from './program.js'

export interface ServerProcess {
  readonly pid: number
  /** What it prints after the first line, a JSON object each. */
  readonly lines: readonly string[]
  /** Returns its exit code; null after SIGKILL. */
  kill(signal: NodeJS.Signals): Promise<number | null>
}

/** `Started`: what it says of itself in its first line, once it serves. */
export async function startServer<Started extends object>(
  parameters: readonly string[],
): Promise<ServerProcess & Started> {
  const child = spawn(process.execPath, [programPath, ...parameters, '--json'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  // Whatever ends this program, the server ends too.
  const end = () => child.kill('SIGKILL')
  process.once('exit', end)
  const exited = once(child, 'exit') as Promise<[number | null]>
  void exited.then(() => process.off('exit', end))
  const lines: string[] = []
  const reader = createInterface(child.stdout)
  const [first] = (await once(reader, 'line')) as [string]
  reader.on('line', (line) => lines.push(line))
  const { ok, result, error } = JSON.parse(first) as {
    readonly ok: boolean
    readonly result: Started
    readonly error?: unknown
  }
  if (!ok) throw new Error(JSON.stringify(error))
  return {
    ...result,
    pid: child.pid ?? 0,
    lines,
    async kill(signal) {
      child.kill(signal)
      return (await exited)[0]
    },
  }
}
