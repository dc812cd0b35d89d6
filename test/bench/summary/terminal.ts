/**
 * Measures what a person at a terminal waits for: `approve`, compared with starting an empty Node process, and `up`.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { programPath, runProgram } from '../../../cluster/testing/harness/program.js'
import { loopbackNodes } from '../bench-cluster.js'
import { median } from '../cost.js'
import { timed } from '../load.js'
import type { Measurements } from './measures.js'

export async function measureTerminal(sizes: {
  readonly approvals: number
  readonly restarts: number
}): Promise<Measurements> {
  const folder = await mkdtemp(path.join(tmpdir(), 'countersign-bench-'))
  const directory = path.join(folder, 'cluster')
  try {
    await countersign(directory, ['init', '--example', ...loopbackNodes(3)])
    const approve = await whileUp(directory, () => approvals(directory, sizes.approvals))
    const starts: number[] = []
    for (let n = 0; n < sizes.restarts; n += 1) {
      const begin = performance.now()
      starts.push(await whileUp(directory, () => Promise.resolve(performance.now() - begin)))
    }
    return { approve, up: { value: median(starts) } }
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}

/** Each approval is followed by the start of an empty Node process, so that both see the same machine load. */
async function approvals(directory: string, count: number) {
  const ours: number[] = []
  const bare: number[] = []
  while (ours.length < count) {
    const set = `/prod/bench/value-${ours.length}=1`
    const proposal = ['propose', '--as', 'alice', '--set', set, '--title', 'Measure', '--yes']
    const answer = await countersign(directory, [...proposal, '--json'])
    const { changeId } = (JSON.parse(answer) as { result: { changeId: string } }).result
    for (const person of ['bob', 'carol']) {
      const approval = ['approve', changeId.slice(0, 8), '--as', person, '--yes']
      ours.push(await timed(() => countersign(directory, approval)))
      bare.push(await timed(() => once(spawn(process.execPath, ['-e', '0']), 'close')))
    }
  }
  return { value: median(ours), beside: median(bare) }
}

/** Calls `use` when `countersign up` says that the cluster serves, and stops it afterwards. */
async function whileUp<Result>(directory: string, use: () => Promise<Result>): Promise<Result> {
  const up = spawn(process.execPath, [programPath, 'up', '--dir', directory, '--json'])
  const ended = once(up, 'close')
  let complaints = ''
  up.stderr.setEncoding('utf8').on('data', (text: string) => (complaints += text))
  try {
    const lines = createInterface({ input: up.stdout })
    const [firstLine] = (await Promise.race([once(lines, 'line'), ended])) as unknown[]
    if (!String(firstLine).includes('"event":"started"')) {
      throw new Error(`up failed:\n${String(firstLine)}\n${complaints}`)
    }
    return await use()
  } finally {
    up.kill('SIGINT')
    await ended
  }
}

async function countersign(directory: string, parameters: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runProgram([...parameters, '--dir', directory])
  if (code !== 0) throw new Error(`${parameters.join(' ')} failed:\n${stdout}${stderr}`)
  return stdout
}
