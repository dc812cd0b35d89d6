/** The main use case with an installed program: nodes start, two people approve a change, and the value is read. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { promisify } from 'node:util'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'

const run = promisify(execFile)
const setting = '/prod/payments/timeout_ms'

/** `countersign` is the path of the installed program. Returns the output of the final `get`. */
export async function mainJob(countersign: string, folder: string): Promise<string> {
  const here = ['--dir', path.join(folder, 'cluster')]
  const places = loopbackHosts(3).map((host, n) => `--node=node-${n + 1}=${host}`)
  await run(countersign, ['init', '--example', ...places, ...here])
  const nodes = spawn(countersign, ['up', ...here], { stdio: ['ignore', 'pipe', 'inherit'] })
  const ended = once(nodes, 'close')
  try {
    await printed(nodes.stdout, 'Ctrl-C stops the nodes.')
    const propose = ['propose', '--as', 'alice', '--set', `${setting}=2500`, '--title', 'Raise it']
    const { stdout: proposed } = await run(countersign, [...propose, '--yes', '--json', ...here])
    const { changeId } = (JSON.parse(proposed) as { result: { changeId: string } }).result
    for (const person of ['bob', 'carol']) {
      await run(countersign, ['approve', changeId, '--as', person, '--yes', ...here])
    }
    return (await run(countersign, ['get', setting, ...here])).stdout
  } finally {
    nodes.kill('SIGINT')
    await ended
  }
}

async function printed(output: NodeJS.ReadableStream, text: string): Promise<void> {
  const heard: string[] = []
  for await (const line of createInterface(output)) {
    heard.push(line)
    if (line.includes(text)) {
      output.resume()
      return
    }
  }
  throw new Error(`The nodes did not start:\n${heard.join('\n')}`)
}
