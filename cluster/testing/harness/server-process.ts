/** Runs a server command, such as `countersign edge`, as a process and collects its output. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { programPath } from './program.js'

export interface ServerProcess {
  readonly pid: number
  /** The JSON lines that the server has printed after its first line. */
  readonly lines: readonly string[]
  /** Sends the signal and returns the exit code, which is null after SIGKILL. */
  kill(signal: NodeJS.Signals): Promise<number | null>
}

/** Resolves once the server is listening. `Started` is the type of the result in its first line of output. */
export async function startServer<Started extends object>(
  parameters: readonly string[],
): Promise<ServerProcess & Started> {
  const child = spawn(process.execPath, [programPath, ...parameters, '--json'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  // The server must not outlive this process.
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
